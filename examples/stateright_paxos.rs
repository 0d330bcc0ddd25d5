//! Quorate's Paxos with Stateright's own checker, Explorer and UDP runtime. The model is in
//! `models/actors/src/paxos.rs`.
//!
//! `cargo run --release -p quorate-examples --bin stateright-paxos`

use std::net::SocketAddrV4;
use std::process::ExitCode;

use quorate_actors::mutants::{self, Code};
use quorate_actors::paxos::{self, Size};
use quorate_actors::spawn::Cluster;
use stateright::report::WriteReporter;
use stateright::{Checker, Expectation, HasDiscoveries, Model};

const USAGE: &str = r#"Usage:
  stateright-paxos check [ACCEPTORS] [--no-storage]
  stateright-paxos explore [ACCEPTORS] [--no-storage] [HOST:PORT]
  stateright-paxos spawn [IP:PORT ...]

check and explore model two proposers, ACCEPTORS acceptors (default 2) and a learner. Any process
may crash and recover. --no-storage makes a crash lose all records, which violates agreement.
With three acceptors, there are millions of states: use `cargo actors` instead. explore listens
on 127.0.0.1:3000 by default.

spawn runs two proposers, the acceptors and a learner on the given UDP addresses, in that order.
The default is 127.0.0.1:3001 to 127.0.0.1:3006. Each process keeps its records in the file
IP:PORT.storage in the current directory. Delete these files to choose a new value. To propose:

  echo '{"Propose":"X"}' | nc -u -w 1 127.0.0.1 3001"#;

/// The two proposers and the learner.
const OTHER_PROCESSES: usize = 3;

fn size(acceptors: usize) -> Result<Size, String> {
    let mut size = Size::default();
    size.acceptors = match acceptors {
        1..=62 => acceptors as u8,
        _ => return Err("the model needs 1 to 62 acceptors".to_owned()),
    };
    Ok(size)
}

fn spawn(arguments: &[String]) -> Result<ExitCode, String> {
    let defaults = [3001, 3002, 3003, 3004, 3005, 3006].map(|port| format!("127.0.0.1:{port}"));
    let texts = match arguments.len() {
        0 => &defaults,
        1..=OTHER_PROCESSES => return Err("spawn needs at least four addresses".to_owned()),
        _ => arguments,
    };
    let parse = |text: &String| text.parse().map_err(|error| format!("{text}: {error}"));
    let addresses: Vec<SocketAddrV4> = texts.iter().map(parse).collect::<Result<_, _>>()?;
    let model = paxos::model(size(addresses.len() - OTHER_PROCESSES)?, Code::default());
    let cluster = Cluster::new(&model, &addresses)?;
    for (name, address) in &cluster.processes {
        println!("{address} {name}");
    }
    cluster.run().map(|()| ExitCode::SUCCESS)
}

fn run(command: &str, arguments: &[String]) -> Result<ExitCode, String> {
    if command == "spawn" {
        return spawn(arguments);
    }
    let (mut acceptors, mut code, mut address) = (2, Code::default(), "127.0.0.1:3000");
    for argument in arguments {
        match argument.parse() {
            Ok(count) => acceptors = count,
            Err(_) if argument == "--no-storage" => {
                let mutant = mutants::paxos()
                    .into_iter()
                    .find(|it| it.name == "no-storage");
                code = mutant.expect("Paxos has this mutant").code;
            }
            Err(_) if command == "explore" && argument.contains(':') => address = argument,
            Err(_) => return Err(format!("unexpected argument '{argument}'")),
        }
    }
    let checker = paxos::check(size(acceptors)?, code)
        .for_stateright()
        .checker();
    if command == "explore" {
        println!("Explorer: http://{address}");
        checker.serve(address);
        return Ok(ExitCode::SUCCESS);
    }
    let checker = checker
        .threads(std::thread::available_parallelism().map_or(1, usize::from))
        .finish_when(HasDiscoveries::AllOf(["agreement"].into()))
        .spawn_bfs()
        .join_and_report(&mut WriteReporter::new(&mut std::io::stdout()));
    let passes = checker.model().properties().iter().all(|property| {
        checker.discovery(property.name).is_some()
            == (property.expectation == Expectation::Sometimes)
    });
    Ok(ExitCode::from(u8::from(!passes)))
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let result = match arguments.first().map(String::as_str) {
        Some(command @ ("check" | "explore" | "spawn")) => run(command, &arguments[1..]),
        None | Some("--help" | "-h") => {
            println!("{USAGE}");
            Ok(ExitCode::SUCCESS)
        }
        Some(other) => Err(format!("unknown command '{other}'")),
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {error}\n\n{USAGE}");
        ExitCode::from(2)
    })
}
