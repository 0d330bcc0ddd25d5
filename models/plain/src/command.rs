//! The command line of `cargo plain`.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;

use quorate::protocol::Protocol;
use stateright::actor::ActorModel;

use crate::adapter::Process;
use crate::check::{Output, check, check_shallow};
use crate::{explore, paxos, raft, two_phase_commit};

const USAGE: &str = "\
Usage: cargo plain [PROTOCOL] [--bug]
       cargo plain PROTOCOL explore [HOST:PORT] [--bug]

Checks PROTOCOL with Stateright alone. PROTOCOL is 2pc, paxos or raft. The default is all three.

  explore   Serve Stateright's Explorer, by default on 127.0.0.1:3000.
  --bug     Plant a bug in the protocol.

The models and their sizes are in models/plain/src/.
The exit status is 1 if a property fails or cannot be judged, and 2 if an argument is wrong.";

const OMISSIONS: &str = "\
Left out: duplicates, lost writes, most timers, and liveness after faults. \
`cargo actors` adds them.";

const DEFAULT_ADDRESS: &str = "127.0.0.1:3000";

#[derive(Clone, Copy)]
enum ProtocolName {
    TwoPhaseCommit,
    Paxos,
    Raft,
}

/// What to do with the models of a protocol.
#[derive(Clone, Copy)]
enum Task<'a> {
    /// Serve the first model on this address.
    Explore(&'a str),
    CheckShallow,
    Check,
}

struct Arguments {
    protocols: Vec<ProtocolName>,
    /// The Explorer's address, or `None` for a check.
    explorer: Option<String>,
    has_bug: bool,
    wants_help: bool,
}

/// Runs the command with the program's arguments, and returns its exit status.
pub fn main() -> ExitCode {
    let words: Vec<String> = std::env::args_os()
        .skip(1)
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let error = match parse(&words) {
        Ok(arguments) => match run(&arguments) {
            Ok(status) => return status,
            Err(error) => error.to_string(),
        },
        Err(cause) => format!("{cause}\n\n{USAGE}"),
    };
    // If standard error is closed, the status still reports the failure.
    let _ = writeln!(io::stderr(), "error: {error}");
    ExitCode::from(2)
}

fn parse(words: &[String]) -> Result<Arguments, String> {
    let mut has_bug = false;
    let mut wants_help = false;
    let mut operands = Vec::new();
    for word in words {
        match word.as_str() {
            "--bug" => has_bug = true,
            "--help" | "-h" => wants_help = true,
            flag if flag.starts_with('-') => return Err(format!("unknown flag '{flag}'")),
            operand => operands.push(operand),
        }
    }
    let protocols = match operands.first().copied() {
        None => vec![
            ProtocolName::TwoPhaseCommit,
            ProtocolName::Paxos,
            ProtocolName::Raft,
        ],
        Some("2pc") => vec![ProtocolName::TwoPhaseCommit],
        Some("paxos") => vec![ProtocolName::Paxos],
        Some("raft") => vec![ProtocolName::Raft],
        Some(other) => return Err(format!("unknown protocol '{other}'")),
    };
    let explorer = match operands[..] {
        [] | [_] => None,
        [_, "explore"] => Some(DEFAULT_ADDRESS.to_owned()),
        [_, "explore", address] => Some(address.to_owned()),
        [_, "explore", _, other, ..] | [_, other, ..] => {
            return Err(format!("unexpected argument '{other}'"));
        }
    };
    Ok(Arguments {
        protocols,
        explorer,
        has_bug,
        wants_help,
    })
}

fn run(arguments: &Arguments) -> io::Result<ExitCode> {
    if arguments.wants_help {
        writeln!(io::stdout(), "{USAGE}")?;
        return Ok(ExitCode::SUCCESS);
    }
    let tasks = match &arguments.explorer {
        Some(address) => vec![Task::Explore(address)],
        // A shallow bug must not wait for the full search of any model.
        None => vec![Task::CheckShallow, Task::Check],
    };
    let mut status = ExitCode::SUCCESS;
    let mut protocols = arguments.protocols.clone();
    for task in tasks {
        for name in std::mem::take(&mut protocols) {
            if run_protocol(name, arguments.has_bug, task)? {
                protocols.push(name);
            } else {
                status = ExitCode::FAILURE;
            }
        }
    }
    writeln!(io::stdout(), "{OMISSIONS}")?;
    Ok(status)
}

/// Returns `false` if a property of the protocol fails.
fn run_protocol(name: ProtocolName, has_bug: bool, task: Task<'_>) -> io::Result<bool> {
    match name {
        ProtocolName::TwoPhaseCommit => {
            let rules: &dyn quorate::two_phase_commit::Rules = if has_bug {
                &two_phase_commit::Bug
            } else {
                &quorate::two_phase_commit::Published
            };
            let models = two_phase_commit::SIZES.map(|size| two_phase_commit::model(size, rules));
            run_models(models, task)
        }
        ProtocolName::Paxos => {
            let rules: &dyn quorate::paxos::Rules = if has_bug {
                &paxos::Bug
            } else {
                &quorate::paxos::Published
            };
            let models = paxos::SIZES.map(|size| paxos::model(size, rules));
            run_models(models, task)
        }
        ProtocolName::Raft => {
            let rules: &dyn quorate::raft::Rules = if has_bug {
                &raft::Bug
            } else {
                &quorate::raft::Published
            };
            let models = raft::SIZES.map(|size| raft::model(size, rules));
            run_models(models, task)
        }
    }
}

/// Takes the models in order, and returns `false` as soon as one fails.
fn run_models<P, C, H>(
    models: impl IntoIterator<Item = ActorModel<Process<P>, C, H>>,
    task: Task<'_>,
) -> io::Result<bool>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
    C: Clone + Display + Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    let mut out = Output {
        report: &mut io::stdout(),
        progress: if io::stderr().is_terminal() {
            &mut io::stderr()
        } else {
            &mut io::sink()
        },
    };
    for model in models {
        let has_passed = match task {
            Task::Explore(address) => return explore::serve(model, address).map(|()| true),
            Task::CheckShallow => check_shallow(&model, &mut out)?,
            Task::Check => check(&model, &mut out)?,
        };
        if !has_passed {
            return Ok(false);
        }
    }
    Ok(true)
}
