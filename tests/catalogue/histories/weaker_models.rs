//! Linearizability decides the weaker models, and an undecided verdict gives its reason.

use itertools::Itertools;
use libtest_mimic::Trial;
use quorate::consistency::Consistency;
use serde_json::json;

use crate::command::{check, edn};

pub fn trials() -> Vec<Trial> {
    trials![
        a_linearizable_history_satisfies_every_weaker_model_without_its_search,
        a_long_linearizable_history_of_any_object_is_causal,
        the_evidence_for_an_implied_model_is_one_linearization_of_all_keys,
        one_key_that_is_not_linearizable_leaves_a_weaker_model_to_its_own_search,
        a_model_of_registers_is_refused_for_other_operations_even_if_they_are_linearizable,
        a_verdict_that_runs_out_of_steps_names_the_limit,
        a_causal_search_of_too_many_operations_names_its_limit_and_not_the_steps,
        a_verdict_without_effects_or_with_a_deciding_tie_gives_that_reason,
    ]
}

fn a_linearizable_history_satisfies_every_weaker_model_without_its_search() {
    let mut rounds = (0..200).map(|n| format!("{} do write {n}; 7 do read nil -> {n}", n % 5));
    let history = edn(&rounds.join("; "));
    let models = Consistency::ALL.map(Consistency::name);
    for model in models.into_iter().chain(["k-atomic --k 3"]) {
        let flags = format!("--consistency {model} --steps 100 --format json");
        check(&history, &flags).expect(0, r#""verdict":"holds""#);
    }
}

/// A counter that one process increments `adds` times, and that another then reads.
fn counter(adds: usize, result: usize) -> String {
    let adds = "0 do add 1; ".repeat(adds);
    edn(&format!("{adds}1 do read nil -> {result}"))
}

fn a_long_linearizable_history_of_any_object_is_causal() {
    for model in ["causal", "causal-memory", "causal-convergence"] {
        check(counter(100, 100), &format!("--consistency {model}"))
            .expect(0, &format!("{model}, because it is linearizable"));
    }
}

fn the_evidence_for_an_implied_model_is_one_linearization_of_all_keys() {
    let history = edn(
        "0 invoke read [:x nil]; 1 do write [:y 1]; 1 do write [:x 2]; 0 ok read [:x 2]; \
         0 do read [:y nil] -> [:y 1]",
    );
    let report = check(history, "--consistency pram --format json").json();
    assert_eq!(report["implied_by"], "linearizable");
    assert_eq!(report["orders"], json!([[2, 4, 1, 7]]));
}

fn one_key_that_is_not_linearizable_leaves_a_weaker_model_to_its_own_search() {
    let history = |reader| {
        edn(&format!(
            "0 do write [:x 1]; 0 do write [:y 1]; {reader} do read [:y nil]"
        ))
    };
    check(history(0), "--consistency pram").expect(1, "not pram");
    let run = check(history(1), "--consistency pram");
    assert!(!run.expect(0, "pram").says("linearizable"), "{run:#?}");
}

fn a_model_of_registers_is_refused_for_other_operations_even_if_they_are_linearizable() {
    for history in [edn("0 do write 1; 0 do cas [1 2]"), counter(1, 1)] {
        for model in ["monotonic-writes", "regular-weak", "k-atomic --k 2"] {
            check(&history, &format!("--consistency {model}"))
                .expect(2, "applies only to reads and writes of registers");
        }
    }
}

fn a_verdict_that_runs_out_of_steps_names_the_limit() {
    let history = edn(
        "0 do write 1 :time 1; 0 do write 2 :time 2; 0 do write 1 :time 3; 1 do read 1 :time 4",
    );
    let reason = "the search needs more than 0 steps (--steps)";
    for model in ["linearizable", "pram", "k-atomic", "delta-atomic", "all"] {
        let flags = format!("--steps 0 --consistency {model}");
        check(&history, &flags).expect(3, &format!("undecided, because {reason}"));
        let report = check(&history, &format!("{flags} --format json")).json();
        match model {
            "all" => assert_eq!(report["reasons"]["pram"], reason),
            _ => assert_eq!(report["reason"], reason),
        }
    }
}

fn a_causal_search_of_too_many_operations_names_its_limit_and_not_the_steps() {
    let reason = "causal: undecided, because the search for a causal order is limited to 64";
    for model in ["causal", "all"] {
        check(counter(64, 99), &format!("--consistency {model}")).expect(3, reason);
    }
    check(counter(63, 99), "--consistency causal --steps 0").expect(3, "(--steps)");
}

fn a_verdict_without_effects_or_with_a_deciding_tie_gives_that_reason() {
    for model in ["linearizable", "pram", "k-atomic", "all"] {
        check(edn("0 lose write 1"), &format!("--consistency {model}"))
            .expect(3, "undecided, because nothing took effect");
    }
    let tied = edn(
        "0 do write [0 1] :time 1 -> nil :time 2; 0 do read [1 nil] :time 2 -> 1 :time 3; \
         1 do write [1 1] :time 1 -> nil :time 2; 1 do read [0 nil] :time 2 -> nil :time 3",
    );
    let reason = "undecided, because the verdict depends on events with the same time";
    check(tied, "--keyed").expect(3, reason);
}
