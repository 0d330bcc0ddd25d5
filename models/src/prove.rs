//! The command `prove`, which proves the abstract protocols of [`quorate_proofs`] for all sizes.

use std::num::NonZeroU16;
use std::time::{Duration, Instant};

use clap::{Arg, ArgMatches, Command, value_parser};
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;
use quorate_proofs::{PROTOCOLS, Proof, Solver, Specification, prove};
use serde_json::json;

/// The command `prove`.
#[derive(Clone, Copy, Debug)]
pub struct ProveCommand;

impl AddedCommand for ProveCommand {
    fn command(&self) -> Command {
        let flag = |name: &'static str, value| Arg::new(name).long(name).value_name(value);
        let arguments = [
            (Arg::new("protocol").value_name("PROTOCOL"))
                .help("2pc, paxos, raft or a file that ends in .spec [default: all three]"),
            (flag("solver", "NAME").value_parser(["z3", "cvc5"]))
                .default_value("z3")
                .help("SMT solver, which must be on the PATH"),
            (flag("query-seconds", "SECONDS").value_parser(value_parser!(NonZeroU16)))
                .default_value("300")
                .help("Fail if the solver needs longer for one query"),
            (flag("without-guard", "TEXT").requires("protocol"))
                .help("Remove the guards whose sentences contain TEXT, to see the proof fail"),
        ];
        Command::new("prove")
            .about("Prove the safety of the abstract protocols for any number of nodes")
            .args(arguments)
    }

    fn run(&self, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
        let specifications = specifications(matches)?;
        let seconds: &NonZeroU16 = matches.get_one("query-seconds").expect("it has a default");
        let limit = Duration::from_secs(seconds.get().into());
        let solver = match matches.get_one::<String>("solver").map(String::as_str) {
            Some("cvc5") => Solver::cvc5(limit),
            _ => Solver::z3(limit),
        };
        let version = (solver.version()).map_err(|error| UsageError(error.to_string()))?;
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let mut outcome = Outcome::AsExpected;
        for (name, specification) in &specifications {
            let start = Instant::now();
            let result = prove(specification, &solver, threads).map_err(|it| it.to_string());
            let seconds = start.elapsed().as_secs_f64();
            if result.is_err() {
                outcome = Outcome::NotAsExpected;
            }
            match (format, result) {
                (Format::Json, result) => json(&json!({
                    "protocol": name,
                    "solver": version,
                    "proved": result.is_ok(),
                    "properties": specification.properties().collect::<Vec<_>>(),
                    "axioms": specification.axioms().collect::<Vec<_>>(),
                    "failure": result.err(),
                    "seconds": seconds,
                })),
                (Format::Table, Ok(proof)) => print_proof(name, specification, proof, seconds),
                (Format::Table, Err(failure)) => print(&format!("{name}: NOT PROVED\n{failure}\n")),
            }
        }
        if (format, outcome) == (Format::Table, Outcome::AsExpected) {
            paragraph(&format!(
                "Proved by {version}. These proofs are about the abstract protocols. The code is \
                 checked against them only on explored steps (--refinement), and its liveness only \
                 within bounds."
            ));
        }
        Ok(outcome)
    }
}

fn print_proof(name: &str, specification: &Specification, proof: Proof, seconds: f64) {
    print(&format!("{name}: proved for all sizes in {seconds:.1} s"));
    for property in specification.properties() {
        paragraph(&format!("  ✓ {property}"));
    }
    for axiom in specification.axioms() {
        paragraph(&format!("  Assumed: {axiom}"));
    }
    paragraph(&format!(
        "  Obligations: {}. Conjuncts of the invariant: {}.",
        proof.obligations, proof.conjuncts
    ));
    paragraph(&format!(
        "  The invariant admits each of the {} actions, and needs each of the {} guards.",
        proof.actions, proof.guards
    ));
    print("");
}

/// The chosen specifications with their names.
fn specifications(matches: &ArgMatches) -> Result<Vec<(&str, Specification)>, UsageError> {
    let texts = match matches.get_one::<String>("protocol") {
        None => (PROTOCOLS
            .iter()
            .map(|&(name, text)| (name, text.to_owned())))
        .collect(),
        Some(name) => vec![text(name)?],
    };
    let parse = |(name, text): (_, String)| {
        let parsed = Specification::parse(&text);
        let mut specification = parsed.map_err(|error| UsageError(format!("{name}: {error}")))?;
        if specification.properties().next().is_none() {
            return Err(UsageError(format!("{name} has no property to prove")));
        }
        if let Some(text) = matches.get_one::<String>("without-guard") {
            let removed = specification.remove_guards(text);
            if removed.is_empty() {
                return Err(UsageError(format!("no guard of {name} contains '{text}'")));
            }
            (removed.iter()).for_each(|guard| eprintln!("Removed the guard: {guard}"));
        }
        Ok((name, specification))
    };
    texts.into_iter().map(parse).collect()
}

fn text(name: &str) -> Result<(&str, String), UsageError> {
    if name.ends_with(".spec") {
        let text = std::fs::read_to_string(name);
        return Ok((
            name,
            text.map_err(|it| UsageError(format!("{name}: {it}")))?,
        ));
    }
    let name = crate::catalogue::model(name).map_or(name, |entry| entry.name());
    match PROTOCOLS.iter().find(|protocol| protocol.0 == name) {
        Some(&(name, text)) => Ok((name, text.to_owned())),
        None => {
            let known = PROTOCOLS.iter().map(|protocol| protocol.0);
            Err(UsageError::unknown("abstract protocol", name, known))
        }
    }
}
