//! Raft on a disk of your own: a file with a JSON line for each record.
//!
//! `cargo run -p quorate-protocol-examples --example own-disk`

use std::error::Error;
use std::fs::{self, File};
use std::io::Write;
use std::path::Path;

use quorate::protocol::{DiskState, Driver, Input, Outside, ProcessId, Protocol};
use quorate::raft::{Durable, Limits, Output, Proposal, Raft, Register, Request, Timer};

type Server = Raft<Register>;
const ME: ProcessId = ProcessId(0);

/// The application collects the server's outputs. A cluster of one server sends no messages, and this program expires its timers.
#[derive(Default)]
struct Application {
    outputs: Vec<Output<Register>>,
}

impl Outside<Server> for Application {
    fn send(&mut self, to: ProcessId, _: <Server as Protocol>::Message) {
        unreachable!("{to:?} does not exist")
    }

    fn emit(&mut self, output: Output<Register>) {
        self.outputs.push(output);
    }

    fn set_timer(&mut self, _: Timer) {}

    fn cancel_timer(&mut self, _: Timer) {}
}

/// A server, its disk, and its application.
struct Node {
    raft: Server,
    driver: Driver<Server>,
    disk: File,
    application: Application,
}

impl Node {
    /// Starts the server with the records that its disk has.
    fn start(path: &Path) -> Result<Self, Box<dyn Error>> {
        let mut durable = Durable::default();
        for line in fs::read_to_string(path).unwrap_or_default().lines() {
            durable.apply(&serde_json::from_str(line)?);
        }
        let raft = Server::new(1, Limits::default())?;
        let mut application = Application::default();
        let driver = Driver::start(&raft, ME, durable, &mut application);
        let disk = File::options().create(true).append(true).open(path)?;
        let mut node = Self {
            raft,
            driver,
            disk,
            application,
        };
        node.write_records()?;
        Ok(node)
    }

    fn step(&mut self, input: Input<Server>) -> Result<(), Box<dyn Error>> {
        self.driver
            .step(&self.raft, ME, input, &mut self.application);
        self.write_records()
    }

    /// Makes pending records durable. Only then does the driver release the messages and outputs that depend on them.
    fn write_records(&mut self) -> Result<(), Box<dyn Error>> {
        while self.driver.pending().len() > 0 {
            for record in self.driver.pending() {
                writeln!(self.disk, "{}", serde_json::to_string(record)?)?;
            }
            self.disk.sync_data()?;
            let count = self.driver.pending().len();
            self.driver
                .durable(&self.raft, ME, count, &mut self.application);
        }
        Ok(())
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let path = std::env::temp_dir().join(format!("quorate-own-disk-{}", std::process::id()));
    let mut node = Node::start(&path)?;
    node.step(Input::Timeout(Timer::Election))?;
    let command = Proposal::Command {
        origin: None,
        command: 42,
    };
    node.step(Input::Submit(Request::Propose(vec![command])))?;
    drop(node);

    // After a restart the log is there. The server applies it when it leads again.
    let mut node = Node::start(&path)?;
    node.step(Input::Timeout(Timer::Election))?;
    node.step(Input::Submit(Request::Read(vec![(1, ())])))?;
    fs::remove_file(path)?;
    let answer = Output::Answered {
        ticket: 1,
        reply: 42,
    };
    assert!(node.application.outputs.contains(&answer));
    println!("the register still holds 42 after a restart");
    Ok(())
}

#[test]
fn a_server_has_after_a_restart_what_it_committed() {
    main().expect("the disk works");
}
