//! The examples with which each help ends. `tests/actors/help.rs` runs them, and understands the
//! marks that "Documentation" in CONTRIBUTING.md lists.

const FAILS: &str = "exit status 1";
const SERVES: &str = "runs until Ctrl-C";

/// A command's arguments, and a comment.
type Example = (String, &'static str);

/// The parts of the examples that differ between the models.
struct Parts {
    /// A size that takes about a second or less.
    small: &'static str,
    mutant: &'static str,
    /// The flags of a check that shows another side of the model, and a comment.
    further: (&'static str, &'static str),
}

fn parts(model: &str) -> Parts {
    match model {
        "2pc" => Parts {
            small: "--participants 2",
            mutant: "presumes-nothing",
            further: ("--participants 2 --engine stateright", ""),
        },
        "paxos" => Parts {
            small: "--acceptors 2",
            mutant: "keeps-own-value",
            further: ("--quorums 2,1", FAILS),
        },
        "raft" => Parts {
            small: "--terms 1 --commands 0",
            mutant: "votes-twice",
            further: ("--broken-links 1-3", FAILS),
        },
        _ => Parts {
            small: "--ballots 1 --commands 1",
            mutant: "skips-phase-1",
            further: ("--scenario eviction", ""),
        },
    }
}

fn with_model(verb: &str, model: &str) -> Vec<Example> {
    let Parts {
        small,
        mutant,
        further,
    } = parts(model);
    let example = |flags: &str, comment| (format!("{verb} {model} {flags}"), comment);
    let planted = format!("--mutant {mutant}");
    match verb {
        "check" => vec![
            example(small, ""),
            example(&planted, FAILS),
            example(further.0, further.1),
        ],
        "simulate" => vec![
            example("--seeds 2", ""),
            example("--seed 100 --time 60", "slow"),
        ],
        "sample" => vec![
            example("--runs 5 --from start", ""),
            example("--runs 5 --from start --delay-ms 5..10", ""),
        ],
        "explore" => vec![example(small, SERVES), example(&planted, SERVES)],
        _ => vec![example("", SERVES), example("--no-client", SERVES)],
    }
}

pub fn of_program() -> String {
    let mut examples = vec![(String::new(), "slow; checks all four protocols")];
    examples.extend(with_model("check", "raft").into_iter().take(2));
    section(&examples)
}

pub fn of_variant(model: &str) -> String {
    section(&[
        (String::new(), "runs all checks"),
        (format!("check {}", parts(model).small), "checks one size"),
        ("explore".to_owned(), SERVES),
    ])
}

pub fn of_command(verb: &str) -> String {
    if verb == "mutants" {
        let listing = ("mutants paxos".to_owned(), "");
        return section(&[listing, with_model("check", "paxos").remove(1)]);
    }
    let mut examples = with_model(verb, "raft");
    examples[0] = with_model(verb, "paxos").remove(0);
    section(&examples)
}

pub fn of_model(verb: &str, model: &str) -> String {
    section(&with_model(verb, model))
}

fn section(examples: &[Example]) -> String {
    let mut text = "Examples:".to_owned();
    for (arguments, comment) in examples {
        text += format!("\n  {} {arguments}", super::name()).trim_end();
        if !comment.is_empty() {
            text += &format!("  # {comment}");
        }
    }
    text
}
