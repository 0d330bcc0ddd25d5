//! Runs the examples, and tests that print, as child processes.

use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};

/// The exit status, and the standard output followed by the standard error.
pub fn run(program: &str, arguments: &[&str]) -> (i32, String) {
    let output = Command::new(program).args(arguments).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().expect("it exits"), text)
}

const IS_CHILD: &str = "QUORATE_TEST_IS_CHILD";
const FINISHED: &str = "The body of the test has returned.";

/// Runs the body of the current test in a child process, and shows its output only if it fails. A
/// command line writes directly to standard output, which the test harness does not capture.
pub fn with_captured_output(body: impl FnOnce()) {
    if std::env::var_os(IS_CHILD).is_some() {
        body();
        println!("{FINISHED}");
        return;
    }
    let thread = std::thread::current();
    output_of_test(thread.name().expect("the thread has the name of its test"));
}

/// The output of a test that uses [`with_captured_output`]. The test must pass.
pub fn output_of_test(test: &str) -> String {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([test, "--exact", "--include-ignored", "--nocapture"]);
    let output = command.env(IS_CHILD, "1").output().unwrap();
    let text = [output.stdout, output.stderr].concat();
    let text = String::from_utf8_lossy(&text);
    // A name that matches no test would also exit with 0.
    assert!(output.status.success() && text.contains(FINISHED), "{text}");
    text.into_owned()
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
