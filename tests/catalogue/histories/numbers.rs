//! Numbers are compared exactly, in every format and in every field.

use libtest_mimic::Trial;

use crate::command::{check, edn};
use crate::formats::{edn_value, json_value};

pub fn trials() -> Vec<Trial> {
    trials![
        a_stale_read_of_a_number_that_rounds_to_the_new_one_is_a_violation,
        keys_that_round_to_the_same_double_are_different_objects,
        processes_that_round_to_the_same_double_are_different_or_refused,
        times_that_round_to_the_same_double_keep_their_order,
        a_time_with_too_many_decimal_places_is_refused,
        a_set_loses_an_element_that_rounds_to_another,
        a_counter_is_exact_and_refuses_numbers_beyond_64_bits,
        the_suggested_initial_value_is_exact,
        large_and_precise_numbers_are_equal_regardless_of_their_spelling,
        a_number_whose_exponent_is_out_of_range_is_refused,
    ]
}

/// Pairs of different numbers that round to the same double.
const NEIGHBOURS: [(&str, &str); 8] = [
    (
        "170141183460469231731687303715884105727",
        "170141183460469231731687303715884105726",
    ),
    (
        "1000000000000000000000000000000000000000000000000000000000001",
        "1000000000000000000000000000000000000000000000000000000000000",
    ),
    ("18446744073709551616", "18446744073709551617"),
    ("-9223372036854775809", "-9223372036854775810"),
    ("9007199254740993.0", "9007199254740992.0"),
    ("0.1", "0.10000000000000000000000001"),
    ("1e-400", "0.0"),
    ("1e400", "2e400"),
];

/// Converts the notation of [`edn`] to JSON. Values must contain no keywords and no spaces.
fn json(events: &str) -> String {
    let event = |line: &str| {
        let words = Vec::from_iter(line[1..line.len() - 1].split(' '));
        let word = |word: &str| match word.strip_prefix(':') {
            Some(name) => format!("\"{name}\""),
            None => word.replace("nil", "null"),
        };
        let field = |pair: &[&str]| format!("{}: {}", word(pair[0]), word(pair[1]));
        let fields = Vec::from_iter(words.chunks(2).map(field));
        format!("{{{}}}\n", fields.join(", "))
    };
    edn(events).lines().map(event).collect()
}

/// The history in JSON, in EDN, and as Jepsen's table and log. It must have no keys and no times.
fn in_every_format(events: &str) -> [String; 4] {
    let columns = |prefix: &str| {
        let text = edn(events).replace("{:process ", prefix);
        let text = text.replace(" :type ", "\t").replace(" :f ", "\t");
        text.replace(" :value ", "\t").replace("}\n", "\n")
    };
    let log = columns("INFO jepsen.util - ");
    [json(events), edn(events), columns(""), log]
}

fn a_stale_read_of_a_number_that_rounds_to_the_new_one_is_a_violation() {
    for (old, new) in NEIGHBOURS {
        for (result, status) in [(old, 1), (new, 0)] {
            let events = format!("0 do write {old}; 0 do write {new}; 1 do read nil -> {result}");
            for history in in_every_format(&events) {
                check(history, "").expect(status, "linearizable");
            }
        }
        let nested = |number| format!(r#"[{{"a" {number}}}]"#);
        assert_ne!(edn_value(&nested(old)), edn_value(&nested(new)));
        let nested = |number| format!(r#"[{{"a": {number}}}]"#);
        assert_ne!(json_value(&nested(old)), json_value(&nested(new)));
    }
}

fn keys_that_round_to_the_same_double_are_different_objects() {
    for (one, other) in NEIGHBOURS {
        let paired = format!("0 do write [{one},7]; 1 do read [{other},nil] -> [{other},7]");
        let field = format!("0 do write 7 :key {one}; 1 do read 7 :key {other}");
        let fields = [json(&field), edn(&field)];
        for history in in_every_format(&paired).into_iter().chain(fields) {
            check(history, "").expect(1, "not linearizable");
        }
    }
}

fn processes_that_round_to_the_same_double_are_different_or_refused() {
    let events = |(one, other)| format!("{one} invoke write 1; {other} ok write 1");
    let within_64_bits = events(("9007199254740993.0", "9007199254740992.0"));
    check(json(&within_64_bits), "").expect(2, "has none pending");
    let [json, edn, table, log] = in_every_format(&events(NEIGHBOURS[0]));
    for history in [json, edn] {
        check(history, "").expect(2, "a process number must be a signed 64-bit integer");
    }
    for history in [table, log] {
        check(history, "").expect(2, "has none pending");
    }
}

fn times_that_round_to_the_same_double_keep_their_order() {
    for prefix in [
        "1700000000.00000000",
        "1700000000000000000.",
        "0.0000000000000000000000000000000000000",
    ] {
        for quote in ["", "\""] {
            let [a, b, c, d] = [1, 2, 3, 4].map(|digit| format!("{quote}{prefix}{digit}{quote}"));
            let events = format!(
                "1 do read nil :time {c} -> nil :time {d}; 0 do write 1 :time {a} -> 1 :time {b}"
            );
            for history in [json(&events), edn(&events)] {
                check(history, "").expect(1, "not linearizable");
            }
        }
    }
}

fn a_time_with_too_many_decimal_places_is_refused() {
    let events = "0 do write 1 :time 1e-39";
    for history in [json(events), edn(events)] {
        check(&history, "").expect(2, "at most 38 decimal places; --ignore-times");
        check(&history, "--ignore-times").expect(0, "linearizable");
    }
}

fn a_set_loses_an_element_that_rounds_to_another() {
    for (kept, lost) in NEIGHBOURS {
        let events = format!("0 do add {kept}; 0 do add {lost}; 1 do read nil -> [{kept}]");
        check(json(&events), "--workload set").expect(1, "1 lost");
    }
}

fn a_counter_is_exact_and_refuses_numbers_beyond_64_bits() {
    let stale = "0 do add 9007199254740992; 0 do add 1; 1 do read nil -> 9007199254740992.0";
    check(json(stale), "").expect(1, "not linearizable");
    check(json(&stale.replace("2.0", "3.0")), "").expect(0, "linearizable");
    for history in in_every_format("0 do add 9223372036854775808") {
        check(history, "").expect(2, "a counter value must be a signed 64-bit integer");
    }
}

fn the_suggested_initial_value_is_exact() {
    for (one, other) in NEIGHBOURS {
        for history in in_every_format(&format!("0 do read nil -> {one}")) {
            let report = check(&history, "--format json").json();
            let initial = report["holds_with_initial"].as_str().expect("it has one");
            check(&history, &format!("--initial {initial}")).expect(0, "linearizable");
            check(&history, &format!("--initial {one}")).expect(0, "linearizable");
            check(&history, &format!("--initial {other}")).expect(1, "not linearizable");
        }
    }
}

fn large_and_precise_numbers_are_equal_regardless_of_their_spelling() {
    let huge = format!("1{}", "0".repeat(400));
    for (one, other) in [
        ("18446744073709551615", "18446744073709551615.0"),
        ("-9223372036854775808", "-92233720368547758.08E+2"),
        ("1e400", &huge),
        ("0.00120e-400", "12e-404"),
    ] {
        assert_eq!(json_value(one), json_value(other));
    }
    for (one, other) in [("1e2M", "100.0M"), ("1e400", "10.0E399"), ("0.0", "-0.0")] {
        assert_eq!(edn_value(one), edn_value(other));
    }
    assert_ne!(edn_value("1e400"), edn_value(&huge));
}

fn a_number_whose_exponent_is_out_of_range_is_refused() {
    for history in in_every_format("0 do write 1e-99999999999") {
        check(history, "").expect(2, "-:1: the exponent of 1e-99999999999 is out of range");
    }
}
