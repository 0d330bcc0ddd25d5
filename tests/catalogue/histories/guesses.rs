//! What the command infers: keys, objects, initial values and the order of events.

use libtest_mimic::Trial;
use serde_json::json;

use crate::command::{check, edn};

pub fn trials() -> Vec<Trial> {
    trials![
        independent_keys_are_recognised_for_every_object,
        pairs_that_cannot_be_keys_are_values,
        ambiguous_pairs_are_refused_with_the_flags_that_decide,
        the_report_states_what_was_assumed_and_not_what_was_given,
        a_violation_names_the_initial_value_that_removes_it,
        a_map_gives_each_register_its_initial_value,
        transactional_workloads_are_refused_by_name,
        concatenated_files_are_ordered_by_time,
        equal_times_in_concatenated_files_overlap,
        times_that_cannot_order_the_events_are_refused,
        a_violation_that_depends_on_a_tie_names_the_flag,
        the_order_of_concatenated_files_does_not_break_ties,
        the_initial_value_is_compared_by_the_rules_of_the_format,
        initial_values_for_absent_registers_are_reported,
        a_map_that_the_history_contains_is_the_value_of_every_register,
        a_model_of_several_registers_suggests_a_value_for_each,
        a_read_may_have_its_key_only_in_its_completion,
        a_completion_with_another_key_names_the_flags,
        a_keyed_cas_of_three_values_is_refused_with_a_form_that_works,
        a_history_without_effects_is_undecided_for_every_question,
        a_last_event_without_a_newline_may_have_been_cut_off,
    ]
}

fn independent_keys_are_recognised_for_every_object() {
    for events in [
        "0 do write [1 7]; 0 do write [2 8]; 1 do read [1 nil] -> [1 7]",
        "0 do write [1 7]; 0 do write [2 8]; 1 do cas [1 [7 9]]",
        "0 do put [:a 7]; 0 do put [:b 8]; 1 do get [:a nil] -> [:a 7]",
        "0 do add [1 7]; 0 do add [2 8]; 1 do read [1 nil] -> [1 #{7}]",
        "0 do add [1 7]; 0 do add [2 8]; 1 do read [1 nil] -> [1 7]",
        "0 do enqueue [1 7]; 0 do enqueue [2 8]; 1 do dequeue [2 nil] -> [2 8]",
        "0 do acquire [1 nil]; 1 do acquire [2 nil]",
        "0 do txn [1 [[:w :x 7]]]; 1 do txn [2 [[:r :x nil]]]",
    ] {
        check(edn(events), "").expect(0, "keys independent");
    }
}

fn pairs_that_cannot_be_keys_are_values() {
    let pairs = edn("0 do write [1 7]; 0 do write [2 8]; 1 do read nil -> [1 7]");
    check(pairs, "").expect(1, "The written pairs are taken as values");
    check(edn("0 do cas [nil 1]; 0 do cas [1 2]"), "").expect(0, "keys none");
    let transaction = edn("0 do txn [[:w :x 1] [:w :y 2]]");
    check(transaction, "").expect(0, "keys none");
}

fn ambiguous_pairs_are_refused_with_the_flags_that_decide() {
    let completed = "0 do write [1 7]; 0 do write [2 8]; 1 do read [1 7]";
    for events in [
        completed,
        "0 do write [1 7]; 1 do read [1 nil] -> 7",
        "0 do write 7; 1 do read [1 nil] -> [1 7]",
        "1 do read [1 nil]; 0 do write 7",
    ] {
        let run = check(edn(events), "");
        run.expect(2, "--keyed").expect(2, "--no-keys");
    }
    check(edn(completed), "--keyed").expect(0, "1: linearizable");
    check(edn(completed), "--no-keys").expect(1, "not linearizable");
}

fn the_report_states_what_was_assumed_and_not_what_was_given() {
    let history = edn("0 do write 1");
    let all = "assumed: format EDN, object register, keys none, initial value nil";
    check(&history, "").expect(0, all);
    let flags = "--format json --object register --no-keys --initial 0";
    let expected = json!({
        "format": "EDN", "object": null, "keys": null, "initial": null,
        "reordered": false, "notes": [],
    });
    assert_eq!(check(&history, flags).json()["assumed"], expected);
}

fn a_violation_names_the_initial_value_that_removes_it() {
    for (events, initial) in [
        ("0 do read nil -> 0; 0 do write 1", "0"),
        ("0 do cas [:a :b]", ":a"),
        ("0 do add 5; 0 do read nil -> 105", "100"),
        ("0 do read [1 nil] -> [1 5]", "5"),
        ("0 do get nil -> \"x\"", "\"x\""),
        ("0 do read nil -> 10; 0 do add 1; 0 do read nil -> 11", "10"),
        (
            "0 do txn [[:r :x nil] [:r :y nil]] -> [[:r :x 1] [:r :y 2]]",
            "{:x 1, :y 2}",
        ),
    ] {
        let history = edn(events);
        check(&history, "").expect(1, &format!("disappears with --initial '{initial}'"));
        let flags = format!("--initial {}", initial.replace(' ', ","));
        check(&history, &flags).expect(0, "linearizable");
    }
    let zero = edn("0 do read nil -> 0");
    check(&zero, "--consistency all").expect(0, "is linearizable with --initial '0'");
    check(&zero, "--consistency k-atomic").expect(1, "is linearizable with --initial '0'");
    assert_eq!(
        check(&zero, "--format json").json()["holds_with_initial"],
        "0"
    );
    let stale = check(
        edn("0 do read nil -> 0; 0 do write 1; 0 do read nil -> 0"),
        "",
    );
    assert!(!stale.expect(1, "not linearizable").says("disappears"));
}

fn a_map_gives_each_register_its_initial_value() {
    let keyed = edn(
        "0 do read [\"a\" nil] -> [\"a\" 1]; 0 do cas [\"b\" [2 nil]]; \
                     0 do read [\"b\" nil]; 0 do read [\"c\" nil]",
    );
    for model in ["linearizable", "sequential", "causal"] {
        check(
            &keyed,
            &format!("--initial {{:a,1,:b,2}} --consistency {model}"),
        )
        .expect(0, model);
    }
    // The picture shows the values of the file.
    check(&keyed, "--initial {:a,1,:b,2,:c,3}").expect(1, "\"c\": read nil");
    check(&keyed, "--initial {:a,2,:b,2}").expect(1, "\"a\": read 1");
    let single = edn("0 do read nil -> {:a 1}; 0 do write 2");
    check(single, "--initial {:a,1}").expect(0, "linearizable");
    let strings = edn("0 do get nil :key :a");
    check(strings, "--initial {:a,1}").expect(2, "applies only to registers");
}

fn transactional_workloads_are_refused_by_name() {
    for (events, name) in [
        ("0 do read nil -> {0 10, 1 10}", "bank"),
        ("0 do read nil -> [10 10]", "bank"),
        ("0 do transfer {:from 0 :to 1 :amount 3}", "bank"),
        (
            "0 do txn [[:r 1 nil]]; 0 do txn [[:append 1 2]]",
            "list-append",
        ),
        ("0 do txn [5 [[:append 1 2]]]", "list-append"),
        ("0 do write [[:w 1 2]]", "read-write transaction"),
        ("0 do send [[:send 1 2]]", "kafka"),
        ("0 do txn [[:poll]]", "kafka"),
    ] {
        check(edn(events), "").expect(2, name).expect(2, "Elle");
    }
    let unnamed = r#"[{"process": 0, "type": "invoke", "value": [["append", 1, 2]]}]"#;
    check(unnamed, "").expect(2, "list-append");
}

/// The events of a reader, and then those of a writer, with these four times.
fn reader_then_writer(result: &str, [a, b, c, d]: [&str; 4]) -> String {
    edn(&format!(
        "1 do read nil :time {a} -> {result} :time {b}; 0 do write 1 :time {c} -> 1 :time {d}"
    ))
}

fn concatenated_files_are_ordered_by_time() {
    for times in [
        ["30", "40", "10", "20"],
        ["0.003", "0.004", "0.001", "0.002"],
        ["\"30\"", "40", "10", "20"],
    ] {
        let stale = reader_then_writer("nil", times);
        check(&stale, "").expect(1, "order by time");
        check(&stale, "--ignore-times").expect(0, "linearizable");
        check(reader_then_writer("1", times), "").expect(0, "order by time");
    }
    let stale = reader_then_writer("nil", ["30", "40", "10", "20"]);
    check(stale, "--consistency delta-atomic").expect(0, "the smallest delta is 10");
}

fn equal_times_in_concatenated_files_overlap() {
    let touching = edn(
        "0 do write 1 :time 10 -> 1 :time 20; 0 do write 2 :time 50; \
                        1 do read nil :time 20 -> nil :time 30",
    );
    check(touching, "").expect(0, "order by time");
    let own = edn("1 do write 2 :time 50; 0 do write 1 :time 20; 0 do read nil :time 20");
    let run = check(own, "");
    assert!(!run.expect(1, "not linearizable").says("a tie"));
    let tied = edn(
        "2 do write 2 :time 50; 0 do write 1 :time 20; 0 do write 1 :time 20; \
                    1 do write 1 :time 20; 1 do write 1 :time 20",
    );
    check(tied, "").expect(0, "linearizable");
}

fn times_that_cannot_order_the_events_are_refused() {
    for (times, message) in [
        (
            ["30", "25", "40", "50"],
            "-:2: the time of process 1 goes backwards",
        ),
        (["30", "40", "10", "nil"], "-:4: this event has no time"),
        (
            ["\"noon\"", "2", "3", "4"],
            "-:1: time must be a non-negative number",
        ),
    ] {
        let history = reader_then_writer("nil", times);
        check(&history, "")
            .expect(2, message)
            .expect(2, "--ignore-times");
        check(&history, "--ignore-times").expect(0, "linearizable");
    }
}

fn a_violation_that_depends_on_a_tie_names_the_flag() {
    let (write, read) = (
        "0 do write 1 :time 1 -> 1 :time 2",
        "1 do read nil :time 2 -> nil :time 3",
    );
    let in_order = edn(&format!("{write}; {read}"));
    check(&in_order, "").expect(1, "use --overlap-ties");
    check(&in_order, "--consistency all").expect(0, "use --overlap-ties");
    check(&in_order, "--overlap-ties").expect(0, "linearizable");
    check(edn(&format!("{read}; {write}")), "").expect(0, "linearizable");
    let stale = check(edn(&format!("{write}; {read}; 1 do read nil :time 4")), "");
    assert!(!stale.expect(1, "not linearizable").says("a tie"));
    let set = edn("0 do add 1 :time 1 -> 1 :time 2; 1 do read nil :time 2 -> [] :time 3");
    check(set, "--workload set").expect(1, "use --overlap-ties");
}

fn the_order_of_concatenated_files_does_not_break_ties() {
    let client = |process, result| {
        edn(&format!(
            "{process} do write [{process} 1] :time 1 -> nil :time 2; \
             {process} do read [{} nil] :time 2 -> {result} :time 3",
            1 - process
        ))
    };
    for (results, status, text) in [
        (["nil", "1"], 0, "linearizable"),
        (["1", "nil"], 3, "depends on a tie"),
        (["1", "7"], 1, "not linearizable"),
    ] {
        let (zero, one) = (client(0, results[0]), client(1, results[1]));
        check(format!("{zero}{one}"), "--keyed").expect(status, text);
        check(format!("{one}{zero}"), "--keyed").expect(status, text);
    }
}

fn json_read(key: &str, value: &str) -> String {
    let event = |kind, value| {
        format!(
            r#"{{"process": 0, "type": "{kind}", "f": "read", "key": {key}, "value": {value}}}"#
        )
    };
    event("invoke", "null") + &event("ok", value)
}

fn the_initial_value_is_compared_by_the_rules_of_the_format() {
    for (key, value, initial) in [
        ("null", "3.0", "3.0"),
        ("null", "[3, 0.5]", "[3.0,0.5]"),
        ("null", r#"{"a": 3}"#, "{:a,3.0}"),
        ("1", "3", "{1.0,3.0}"),
    ] {
        check(json_read(key, value), &format!("--initial {initial}")).expect(0, "linearizable");
    }
    check(edn("0 do read nil -> 3"), "--initial 3.0").expect(1, "not linearizable");
}

fn initial_values_for_absent_registers_are_reported() {
    let history = json_read("\"1\"", "0");
    check(&history, "--initial {1,0}").expect(1, "match no register: 1.");
    assert!(
        !check(&history, "--initial {\"1\",0}")
            .expect(0, "linearizable")
            .says("match no")
    );
    check(edn("0 do txn [[:w :x 1]]"), "--initial {:x,0,:y,0}").expect(0, "match no register: :y.");
}

fn a_map_that_the_history_contains_is_the_value_of_every_register() {
    let history = edn("0 do read [1 nil] -> [1 {:a 1}]");
    check(&history, "--keyed --initial {:a,1}").expect(0, "the value of every register");
    check(&history, "--keyed").expect(1, "not linearizable");
}

fn a_model_of_several_registers_suggests_a_value_for_each() {
    let history = edn("0 do read [1 nil] -> [1 0]; 0 do read [2 nil] -> [2 5]");
    check(&history, "--consistency sequential").expect(1, "with --initial '{1 0, 2 5}'");
    check(&history, "--consistency sequential --initial {1,0,2,5}").expect(0, "sequential");
}

fn a_read_may_have_its_key_only_in_its_completion() {
    let history = |result| {
        edn(&format!(
            "0 do write [1 3]; 0 do write [2 4]; 0 do read nil -> [1 3]; 1 lose read nil; \
             0 do cas [1 [3 4]]; 0 do read nil -> {result}"
        ))
    };
    check(history("[1 4]"), "").expect(2, "use --keyed");
    check(history("[1 4]"), "--keyed").expect(0, "1: linearizable");
    check(history("[1 3]"), "--keyed").expect(1, "1: not linearizable");
    check(history("4"), "--keyed").expect(2, "--keyed requires [key value]");
}

fn a_completion_with_another_key_names_the_flags() {
    let set = edn("0 do add [0 1]; 0 do add [0 2]; 0 do read [0 nil] -> [1 2]");
    check(set, "--workload set").expect(2, "--no-keys");
    let register = edn("0 do read [nil nil]; 0 do write [1 2]; 0 do read [nil nil] -> [1 2]");
    check(&register, "").expect(2, "--no-keys");
    check(&register, "--no-keys --initial [nil,nil]").expect(0, "linearizable");
}

fn a_keyed_cas_of_three_values_is_refused_with_a_form_that_works() {
    let advice = "write it as [key [expected new]] and use --keyed";
    for events in [
        "0 do cas CAS",
        "0 do write [:x nil]; 0 do cas CAS",
        "0 do read [:x nil]; 0 do cas CAS; 0 do read [:x nil] -> [:x 2]",
        "0 do read nil -> [:x nil]; 0 do cas CAS",
        "0 do get [:x nil]; 0 do cas [:x [nil 2]] -> CAS",
    ] {
        for flags in ["", "--keyed", "--no-keys"] {
            check(edn(&events.replace("CAS", "[:x nil 2]")), flags).expect(2, advice);
        }
        let advised = edn(&events.replace("CAS", "[:x [nil 2]]"));
        check(advised, "--keyed").expect(0, "x: linearizable");
    }
    let json = |value| {
        let event = |kind| format!(r#"{{"process":0,"type":"{kind}","f":"cas","value":{value}}}"#);
        event("invoke") + &event("ok")
    };
    check(json("[1, null, 2]"), "").expect(2, "as [key, [expected, new]] and use --keyed");
    check(json("[1, [null, 2]]"), "--keyed").expect(0, "1: linearizable");
    // The event already has a key, so a key in its value would not help.
    let run = check(edn("0 do cas [1 2 3] :key :x"), "");
    assert!(!run.expect(2, "[expected new], but has 3").says("--keyed"));
}

fn a_history_without_effects_is_undecided_for_every_question() {
    let history = edn("0 invoke write 1; 0 fail write 1");
    for model in ["linearizable", "all", "k-atomic"] {
        let run = check(&history, &format!("--consistency {model}"));
        run.expect(3, "No operation is known to have taken effect");
        assert!(!run.says("holds"), "{run:?}");
    }
    let timed = r#"{"process": 0, "type": "invoke", "f": "write", "value": 1, "time": 1}"#;
    for flags in ["", "--delta 1"] {
        check(timed, &format!("--consistency delta-atomic {flags}")).expect(3, "undecided");
    }
    check(edn("0 lose enqueue 1"), "--workload queue").expect(3, "undecided");
    check(edn("0 lose add 1"), "--workload counter").expect(3, "undecided");
    check(edn("0 invoke add 1; 0 fail add 1"), "--workload set").expect(3, "never read");
}

fn a_last_event_without_a_newline_may_have_been_cut_off() {
    for prefix in ["", "INFO jepsen.print: "] {
        let history = format!("{prefix}0 :invoke :read nil\n{prefix}0 :ok :read 1");
        check(&history, "").expect(1, "on line 2, has no newline");
        assert!(!check(history + "\n", "").says("newline"));
    }
    assert!(!check(edn("0 do write 1").trim_end(), "").says("newline"));
}
