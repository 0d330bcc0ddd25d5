//! Runs the examples as child processes.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};

/// The exit status, and the standard output followed by the standard error.
pub fn run(program: &str, arguments: &[&str]) -> (i32, String) {
    let output = Command::new(program).args(arguments).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().expect("it exits"), text)
}

/// A server that is killed when it is dropped.
pub struct Running(Child);

impl Running {
    pub fn start(command: &mut Command) -> Self {
        Self(
            command
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()
                .unwrap(),
        )
    }

    /// Waits for the first URL on standard output.
    pub fn announced_url(&mut self) -> String {
        let mut lines = BufReader::new(self.0.stdout.as_mut().unwrap()).lines();
        let url = lines.find_map(|line| {
            let line = line.unwrap();
            Some(line[line.find("http://")?..].split(' ').next()?.to_owned())
        });
        url.expect("it prints its URL")
            .trim_end_matches('/')
            .to_owned()
    }

    #[track_caller]
    pub fn assert_is_running(&mut self) {
        if let Some(status) = self.0.try_wait().unwrap() {
            let mut errors = String::new();
            let stderr = self.0.stderr.as_mut().unwrap();
            stderr.read_to_string(&mut errors).unwrap();
            panic!("{status}: {errors}");
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // It may have exited.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub fn get(url: &str) -> String {
    let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let mut response = agent.get(url).call().unwrap();
    response.body_mut().read_to_string().unwrap()
}
