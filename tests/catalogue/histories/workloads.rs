//! `--workload`, and the linearizability of the same histories.

use libtest_mimic::Trial;
use serde_json::json;

use crate::command::{check, edn};

pub fn trials() -> Vec<Trial> {
    trials![
        a_set_lists_its_lost_unexpected_and_divergent_elements,
        a_stale_read_is_eventually_consistent_but_not_linearizable,
        set_full_notices_an_element_that_was_read_and_then_lost,
        an_element_that_one_read_has_twice_is_duplicated,
        a_duplicate_is_reported_in_every_format,
        a_duplicate_belongs_to_its_key_and_hides_no_other_anomaly,
        a_read_with_a_duplicate_violates_every_consistency_model,
        marked_final_reads_replace_the_inferred_ones,
        a_workload_without_final_reads_is_undecided,
        each_read_of_a_counter_must_be_within_its_bounds,
        the_final_reads_of_a_counter_must_agree_on_a_possible_sum,
        a_final_read_among_too_many_possible_sums_does_not_pass,
        a_queue_lists_its_lost_unexpected_and_duplicated_elements,
        a_drain_is_a_sequence_of_dequeues,
        each_key_has_its_own_verdict,
        a_later_read_does_not_excuse_a_final_read,
        a_process_whose_last_read_failed_has_no_final_read,
        a_counter_names_the_initial_value_that_removes_a_violation,
    ]
}

fn a_set_lists_its_lost_unexpected_and_divergent_elements() {
    let history = edn(
        "0 do add 1; 0 do add 2; 0 do add 3; 0 lose add 4; 1 lose add 5; \
                       2 invoke add 6; 2 fail add 6; \
                       3 do read nil -> [1 3 4 6 9]; 4 do read nil -> [1 4 6 9]",
    );
    for workload in ["set", "g-set", "broadcast"] {
        let run = check(&history, &format!("--workload {workload} --format json"));
        let expected = json!({
            "lost": ["2"], "unexpected": ["6", "9"], "divergent": ["3"], "stale": [], "unread": [],
            "duplicated": [],
        });
        assert_eq!(run.expect(1, "violated").json()["anomalies"], expected);
    }
    check(&history, "--workload set").expect(1, "2 unexpected (read, but never added): 6, 9");
    let removal = edn("0 do remove 1");
    check(removal, "--workload set").expect(2, "line 1 removes an element");
}

fn a_stale_read_is_eventually_consistent_but_not_linearizable() {
    let history = edn("0 do broadcast 1; 1 do read nil -> []; 1 do read nil -> [1]");
    check(&history, "").expect(1, "use --workload set");
    for workload in ["set", "set-full", "g-set", "broadcast"] {
        check(&history, &format!("--workload {workload}")).expect(0, "1 stale");
    }
}

fn set_full_notices_an_element_that_was_read_and_then_lost() {
    let history = edn("0 do add 0; 0 lose add 1; 1 do read nil -> [0 1]; 1 do read nil -> [0]");
    check(&history, "--workload set").expect(0, "holds");
    check(&history, "--workload set-full").expect(1, "1 lost");
    let concurrent = "0 do add 0; 0 invoke add 1; 1 invoke read nil; 0 ok add 1; 1 ok read [0]";
    check(edn(concurrent), "--workload set-full").expect(0, "1 unread");
}

fn an_element_that_one_read_has_twice_is_duplicated() {
    let history = |read: &str| {
        edn(&format!(
            "0 do add 1; 0 do add 2; 0 do add 2; 0 do add 3; \
             1 do read nil -> {read}; 1 do read nil -> [1 2 3]"
        ))
    };
    let expected = json!({
        "lost": [], "unexpected": [], "divergent": [], "duplicated": ["1", "2"], "stale": [],
        "unread": [],
    });
    for (workload, status, allowed) in [
        ("set", 0, "; allowed"),
        ("set-full", 1, ""),
        ("g-set", 1, ""),
        ("broadcast", 1, ""),
    ] {
        let flags = format!("--workload {workload}");
        assert!(
            !check(history("[3 2 1]"), &flags)
                .expect(0, "holds")
                .says("duplicated")
        );
        let history = history("[2 1 3 2 1 2]");
        let text = format!("2 duplicated (more than once in a single read{allowed}): 1, 2");
        check(&history, &flags).expect(status, &text);
        let run = check(&history, &format!("{flags} --format json"));
        assert_eq!(run.expect(status, "").json()["anomalies"], expected);
    }
}

fn a_duplicate_is_reported_in_every_format() {
    let events = |read: &str, line: fn([&str; 3]) -> String| {
        let events = [
            ["invoke", "add", "7"],
            ["ok", "add", "7"],
            ["invoke", "read", "nil"],
            ["ok", "read", read],
        ];
        events.map(line).join("\n") + "\n"
    };
    let as_edn: fn([&str; 3]) -> String =
        |[kind, f, value]| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}");
    let as_json: fn([&str; 3]) -> String = |[kind, f, value]| {
        let value = value.replace("nil", "null");
        format!(r#"{{"process": 0, "type": "{kind}", "f": "{f}", "value": {value}}}"#)
    };
    for history in [
        events("[7 7]", as_edn),
        events("(7 7N)", as_edn),
        events("#{7 7}", as_edn),
        events("[7, 7]", as_json),
        events("[7, 7.0]", as_json),
        events("[7 7]", |[kind, f, value]| {
            format!("0\t:{kind}\t:{f}\t{value}")
        }),
        events("[7 7]", |[kind, f, value]| {
            format!("INFO jepsen.util: 0\t:{kind}\t:{f}\t{value}")
        }),
    ] {
        check(&history, "--workload set-full").expect(1, "1 duplicated");
        check(&history, "").expect(1, "read {7 (duplicated)}");
    }
}

fn a_duplicate_belongs_to_its_key_and_hides_no_other_anomaly() {
    let history = edn("0 do add [:a 1]; 0 do add [:b 1]; \
                       0 do read [:a nil] -> [:a [1]]; 0 do read [:b nil] -> [:b [1 1]]");
    let run = check(history, "--workload set-full");
    run.expect(1, "a: workload set-full: holds");
    run.expect(1, "b: workload set-full: violated");

    let history = edn("0 do add 1; 0 do read nil -> [1 1 9 9]; 0 do read nil -> []");
    let run = check(history, "--workload set-full --format json");
    let expected = json!({
        "lost": ["1"], "unexpected": ["9"], "divergent": [], "duplicated": ["1", "9"], "stale": [],
        "unread": [],
    });
    assert_eq!(run.expect(1, "violated").json()["anomalies"], expected);
}

fn a_read_with_a_duplicate_violates_every_consistency_model() {
    // A remove makes linearizability need a search.
    for start in ["0 do add 1", "0 do add 1; 0 do remove 1; 0 do add 1"] {
        let history = |read: &str| edn(&format!("{start}; 0 do read nil -> {read}"));
        for model in [
            "linearizable",
            "sequential",
            "causal",
            "causal-convergence",
            "causal-memory",
            "pram",
            "consistent-prefix",
        ] {
            let flags = format!("--consistency {model}");
            check(history("[1]"), &flags).expect(0, "");
            check(history("[1 1]"), &flags).expect(1, "read {1 (duplicated)}");
        }
    }
}

fn marked_final_reads_replace_the_inferred_ones() {
    let history = |early: &str, late: &str| {
        edn(&format!(
            "0 do add 1; 1 do read nil {early} -> []; 2 do read nil {late} -> [1]"
        ))
    };
    let mark = ":final? true";
    check(history("", ""), "--workload g-set").expect(1, "1 divergent");
    check(history("", mark), "--workload g-set").expect(0, "1 final read");
    check(history("", ""), "--workload set-full").expect(0, "1 stale");
    check(history(mark, mark), "--workload set-full").expect(1, "1 divergent");
}

fn a_workload_without_final_reads_is_undecided() {
    for workload in ["set", "set-full", "g-set", "g-counter"] {
        check(edn("0 do add 1"), &format!("--workload {workload}")).expect(3, "undecided");
    }
    let early = edn("0 do add 1; 0 do read nil -> [1]; 0 do add 2");
    check(early, "--workload set").expect(3, "began after the last add");
}

fn each_read_of_a_counter_must_be_within_its_bounds() {
    let history = |value: i32| {
        edn(&format!(
            "0 do add 5; 0 do add -1; 1 lose add 2; 2 invoke add 100; 2 fail add 100; \
             3 invoke read nil; 0 do add -3; 3 ok read {value}; 0 do add 50"
        ))
    };
    for value in [1, 6] {
        check(history(value), "--workload counter").expect(0, "holds");
    }
    for value in [0, 7] {
        let message = format!("{value} on line 9 (expected 1 to 6)");
        check(history(value), "--workload counter").expect(1, &message);
    }
    check(history(11), "--workload counter --initial 10").expect(0, "holds");
    check(history(1), "").expect(0, "use --workload counter");
}

fn the_final_reads_of_a_counter_must_agree_on_a_possible_sum() {
    let history = |early: i32, one: i32, other: i32| {
        edn(&format!(
            "0 do add 5; 1 do read nil -> {early}; 0 do add -2; 0 lose add 10; \
             1 do read nil -> {one}; 2 do read nil -> {other}"
        ))
    };
    let flags = "--workload pn-counter";
    check(history(0, 3, 3), flags).expect(0, "2 final reads");
    check(history(0, 13, 13), flags).expect(0, "holds");
    check(history(0, 3, 3), "--workload counter").expect(1, "out-of-bounds");
    check(history(6, 3, 3), flags).expect(1, "6 on line 3 (expected 0 to 5)");
    check(history(0, 8, 8), flags).expect(1, "8 on line 9 (expected 3 or 13)");
    check(history(0, 3, 13), flags).expect(1, "2 divergent");
}

fn a_final_read_among_too_many_possible_sums_does_not_pass() {
    let history = |unknown: u32, read: i32| {
        let adds = (1..=unknown).map(|power| format!("{power} lose add {}; ", 1 << power));
        edn(&format!(
            "{}0 do read nil -> {read}",
            adds.collect::<String>()
        ))
    };
    let flags = "--workload g-counter";
    // Every possible sum is even.
    check(history(8, 2), flags).expect(0, "holds");
    check(history(8, 3), flags).expect(1, "wrong-sum");
    check(history(9, 3), flags).expect(3, "too many possible sums");
    check(history(9, 5000), flags).expect(1, "wrong-sum");
}

fn a_queue_lists_its_lost_unexpected_and_duplicated_elements() {
    let start = "0 do enqueue 1; 0 do enqueue 2; 0 do enqueue 2; 0 lose enqueue 3; \
                 1 do dequeue nil -> 1";
    let run = |drained| {
        let history = edn(&format!("{start}; 1 do drain nil -> {drained}"));
        check(history, "--workload queue --format json")
    };
    run("[2 1 2]").expect(0, "holds");
    let expected = json!({"lost": ["2"], "unexpected": ["9"], "duplicated": ["1"]});
    let run = run("[1 2 3 9]");
    assert_eq!(run.expect(1, "violated").json()["anomalies"], expected);
}

fn a_drain_is_a_sequence_of_dequeues() {
    let run = |rest: &str| check(edn(&format!("0 do enqueue 1; 0 do enqueue 2; {rest}")), "");
    run("1 do drain nil -> [1 2]").expect(0, "use --workload queue");
    run("1 do drain nil -> [2 1]").expect(1, "dequeue 2");
    run("1 do drain nil -> [1]").expect(1, "dequeue nil");
    let concurrent = "0 do enqueue 3; 1 invoke drain nil; 2 do drain nil -> [2]; 1 ok drain [1 3]";
    run(concurrent).expect(0, "linearizable");
    run(&concurrent.replace("[1 3]", "[3 1]")).expect(1, "not linearizable");
    run("1 lose drain nil").expect(2, "the outcome of this drain is unknown");
    run("1 invoke drain nil").expect(2, "the outcome of this drain is unknown");
}

fn each_key_has_its_own_verdict() {
    let history = edn("0 do add [:a 1]; 0 do add [:b 2]; \
                       0 do read [:a nil] -> [:a [1]]; 0 do read [:b nil] -> [:b []]");
    let run = check(history, "--workload set");
    run.expect(1, "a: workload set: holds");
    run.expect(1, "b: workload set: violated");
}

fn a_later_read_does_not_excuse_a_final_read() {
    let history = edn("0 do add 1; 0 do read nil :final? true -> []; 1 do read nil -> [1]");
    for workload in ["set", "set-full", "g-set", "broadcast"] {
        let run = check(&history, &format!("--workload {workload}"));
        assert!(!run.expect(1, "1 lost").says("guessed"));
    }
}

fn a_process_whose_last_read_failed_has_no_final_read() {
    for outcome in ["info", "fail"] {
        for (workload, stale, all) in [("broadcast", "[]", "[1]"), ("g-counter", "0", "1")] {
            let failed =
                format!("1 do read nil -> {stale}; 1 invoke read nil; 1 {outcome} read nil");
            let complete = format!("0 do read nil -> {all}");
            let run = |reads| {
                check(
                    edn(&format!("0 do add 1; {reads}")),
                    &format!("--workload {workload}"),
                )
            };
            run(format!("{failed}; {complete}")).expect(0, "final reads were guessed");
            run(format!("{complete}; {failed}")).expect(0, "1 final read");
            run(failed).expect(3, "undecided");
        }
    }
}

fn a_counter_names_the_initial_value_that_removes_a_violation() {
    let history = edn("0 do add 5; 0 do read nil -> 105");
    for workload in ["counter", "g-counter"] {
        check(&history, &format!("--workload {workload}")).expect(1, "with --initial '100'");
    }
}
