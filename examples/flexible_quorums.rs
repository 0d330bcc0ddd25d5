//! Raft with flexible quorums: checks the variant, and measures it beside the original.

use std::process::ExitCode;
use std::time::Duration;

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{Configuration, Published, Purpose, Raft, Rules};
use quorate::replicated_log::{ClientId, Limits, Output, Proposal, Register, Request};
use quorate_actors::Variant;
use quorate_node::deployment::{Bench, Deployment, Error, Measurement};

/// An election needs three of the four servers, and every other decision needs two.
struct Flexible;

impl Rules for Flexible {
    fn is_quorum(&self, _: &Configuration, purpose: Purpose, servers: ProcessSet) -> bool {
        match purpose {
            Purpose::Election => servers.len() >= 3,
            Purpose::Commitment | Purpose::Reading | Purpose::Leading => servers.len() >= 2,
        }
    }
}

/// The flags of `cargo actors check raft`, for three searches with four servers.
const CHECKS: [&str; 3] = [
    // A crash loses the writes that are not synced yet.
    "--servers 4 --terms 2 --commands 0 --entries 1 --rounds",
    // Figure 8 of Raft's paper needs four terms, and one entry in each message.
    "--servers 4 --terms 4 --commands 0 --entries 2 --single-entries --rounds --lost-writes none",
    // Liveness, also with a server down.
    "--servers 4 --terms 1 --commands 0 --early-safety --lost-writes none",
];

fn measure(rules: &'static dyn Rules) -> Result<Measurement, Error> {
    let raft = Raft::<Register>::new(4, Limits::default()).expect("4 is valid");
    let addresses = (7001..=7004).map(|port| format!("127.0.0.1:{port}"));
    let cluster = Deployment::new("variant", raft.by_rules(rules), addresses, answers)?;
    // Nodes 0 and 1 are neighbours, and nodes 2 and 3 are 20 ms away from all others.
    let delay = |_, higher| Duration::from_millis(if higher >= 2 { 20 } else { 0 });
    let bench = Bench::default().leader(ProcessId(0)).delays(delay);
    cluster.bench(&bench.rounds(3), |ticket| (ProcessId(0), request(ticket)))
}

/// Opening a session takes one log entry, and the response repeats the ticket.
fn request(ticket: u64) -> Request<Register> {
    let client = ClientId([0; 16]);
    Request::Propose(vec![Proposal::OpenSession { client, ticket }])
}

fn answers(sent: &Request<Register>, output: &Output<Register>) -> bool {
    matches!(output, Output::Opened { ticket, .. } if *sent == request(*ticket))
}

fn main() -> Result<ExitCode, Error> {
    let status = Variant::raft(&Flexible).checks(CHECKS).main();
    if status == ExitCode::SUCCESS && std::env::args_os().len() == 1 {
        eprintln!("measuring both variants, in three rounds each");
        println!("majorities: {}", measure(&Published)?);
        println!("flexible:   {}", measure(&Flexible)?);
    }
    Ok(status)
}
