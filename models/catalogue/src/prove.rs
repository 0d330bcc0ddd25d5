//! The command `prove`, which proves the protocols of [`quorate_proofs`] for any number of nodes.

use std::fs::File;
use std::io::read_to_string;
use std::num::NonZeroU16;
use std::time::{Duration, Instant};

use clap::{Arg, ArgMatches, Command, value_parser};
use encoding_rs_io::DecodeReaderBytes;
use itertools::Itertools;
use quorate_checker::cli::{AddedCommand, Format, json, paragraph, print};
use quorate_checker::entry::UsageError;
use quorate_checker::report::Outcome;
use quorate_checker::tell;
use quorate_proofs::{PROTOCOLS, Proof, Solver, Specification, prove};
use serde_json::{Value, json};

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

    fn run(&self, _: &str, matches: &ArgMatches, format: Format) -> Result<Outcome, UsageError> {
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
            let attempt = Attempt::new(name, specification, &solver, threads);
            if attempt.result.is_err() {
                outcome = Outcome::NotAsExpected;
            }
            match format {
                Format::Json => json(&attempt.json(&version)),
                Format::Table => attempt.print(),
            }
        }
        if (format, outcome) == (Format::Table, Outcome::AsExpected) {
            let scope = match specifications.iter().any(|(name, _)| is_file(name)) {
                true => "The proof is about this specification, not about any code.",
                false => {
                    "These proofs are about the abstract protocols. The code is checked against \
                     them only on explored steps (--refinement), and its liveness only within \
                     bounds."
                }
            };
            paragraph(&format!("Proved by {version}. {scope}"));
        }
        Ok(outcome)
    }
}

fn is_file(name: &str) -> bool {
    name.ends_with(".spec")
}

/// The verdict on one specification.
struct Attempt<'a> {
    name: &'a str,
    specification: &'a Specification,
    result: Result<Proof, String>,
    warnings: Vec<String>,
    seconds: f64,
}

impl<'a> Attempt<'a> {
    /// Runs the proof. For a built-in protocol, a warning counts as a failure so that CI catches
    /// it.
    fn new(
        name: &'a str,
        specification: &'a Specification,
        solver: &Solver,
        threads: usize,
    ) -> Self {
        let (start, mut warnings) = (Instant::now(), Vec::new());
        let result = match prove(specification, solver, threads) {
            Ok((_, found)) if !is_file(name) && !found.is_empty() => Err(found.iter().join("\n")),
            Ok((proof, found)) => {
                warnings.extend(found.iter().map(ToString::to_string));
                Ok(proof)
            }
            Err(failure) => Err(failure.to_string()),
        };
        Self {
            name,
            specification,
            result,
            warnings,
            seconds: start.elapsed().as_secs_f64(),
        }
    }

    fn json(&self, solver: &str) -> Value {
        let specification = self.specification;
        let size = |proof: &Proof| {
            json!({
                "obligations": proof.obligations,
                "conjuncts": proof.conjuncts,
                "actions": proof.actions,
                "reached_actions": proof.reached,
                "needed_guards": proof.guards,
            })
        };
        json!({
            "protocol": self.name,
            "solver": solver,
            "proved": self.result.is_ok(),
            "properties": specification.properties().collect_vec(),
            "axioms": specification.axioms().collect_vec(),
            "assumptions": specification.assumptions().collect_vec(),
            "initial_conditions": specification.initial_conditions().collect_vec(),
            "proof": self.result.as_ref().ok().map(size),
            "warnings": self.warnings,
            "failure": self.result.as_ref().err(),
            "seconds": self.seconds,
        })
    }

    fn print(&self) {
        let (name, specification, seconds) = (self.name, self.specification, self.seconds);
        let proof = match &self.result {
            Ok(proof) => proof,
            Err(failure) => return print(&format!("{name}: NOT PROVED\n{failure}\n")),
        };
        let warned = match self.warnings.len() {
            0 => String::new(),
            1 => ", with 1 warning".to_owned(),
            count => format!(", with {count} warnings"),
        };
        print(&format!(
            "{name}: proved for all sizes in {seconds:.1} s{warned}"
        ));
        let line = |label: &str, text: &str| paragraph(&format!("  {label} {text}"));
        (specification.properties()).for_each(|it| line("✓", it));
        (specification.assumptions()).for_each(|it| line("Assumed:", it));
        (specification.initial_conditions()).for_each(|it| line("Initially:", it));
        paragraph(&format!(
            "  Obligations: {}. Conjuncts of the invariant: {}.",
            proof.obligations, proof.conjuncts
        ));
        paragraph(&format!(
            "  Actions that a run reaches: {} of {}. Guards that the proof needs: {}.",
            proof.reached, proof.actions, proof.guards
        ));
        (self.warnings.iter()).for_each(|it| line("Warning:", it));
        print("");
    }
}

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
            (removed.iter()).for_each(|guard| tell!("Removed the guard: {guard}"));
        }
        Ok((name, specification))
    };
    texts.into_iter().map(parse).collect()
}

fn text(name: &str) -> Result<(&str, String), UsageError> {
    if is_file(name) {
        let text = File::open(name).and_then(|file| read_to_string(DecodeReaderBytes::new(file)));
        let text = text.map_err(|error| UsageError(format!("{name}: {error}")))?;
        return Ok((name, text));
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
