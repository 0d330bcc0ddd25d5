//! Seeded fuzzing of the parsers. `QUORATE_FUZZ_CASES` sets the number of cases for a longer run.

use std::io::BufReader;

use clojure_reader::edn::Edn;
use fastrand::Rng;
use itertools::Itertools;
use libtest_mimic::Trial;
use quorate::consistency::{Budget, Consistency};
use quorate_histories::datum::Datum;
use quorate_histories::files::{FileError, Numbered, events};
use quorate_histories::{Finding, Reading, picture, read_live};
use serde_json::Value;

use crate::command::edn;
use crate::formats::{SAMPLES, gzip, utf16};

pub fn trials() -> Vec<Trial> {
    trials![
        damaged_files_never_panic_and_read_the_same_in_any_chunks,
        our_edn_parser_agrees_with_an_independent_one,
        our_json_parser_agrees_with_an_independent_one,
    ]
}

pub fn seeds() -> std::ops::Range<u64> {
    let cases = std::env::var("QUORATE_FUZZ_CASES");
    0..cases.map_or(2_000, |cases| cases.parse().expect("it is a number"))
}

const TOKENS: &str = "[|]|{|}|(|)|#|#_|#{|##|\\|\\u|\"|;|,|:|\n|\r|\t| |-|.|e|N|M|nil|\u{feff}|é|0|\
    9223372036854775807|1e999|:ok|:info|:fail|:invoke|:read|:drain|:key 1|:time 0.5|jepsen.util: ";

fn damage(random: &mut Rng, bytes: &mut Vec<u8>) {
    let at = random.usize(..=bytes.len());
    let end = (at + random.usize(..60)).min(bytes.len());
    let (range, replacement) = match random.u8(..6) {
        0 => (at..end, Vec::new()),
        1 => (at..at, bytes[at..end].to_vec()),
        2 => (at..end.min(at + 1), vec![random.u8(..)]),
        3 => (at..end.min(at + 1), vec![random.digit(10) as u8]),
        _ => {
            let tokens: Vec<&str> = TOKENS.split('|').collect();
            (at..at, tokens[random.usize(..tokens.len())].into())
        }
    };
    bytes.splice(range, replacement);
}

fn parsed(bytes: &[u8], chunk: usize) -> Result<Vec<Numbered>, FileError> {
    events(BufReader::with_capacity(chunk, bytes))?.collect()
}

fn damaged_files_never_panic_and_read_the_same_in_any_chunks() {
    let histories = [
        "0 do write [1 2] :time 5; 1 do cas [1 [2 3]] :time 3; 2 do read [1 nil] :time 7 -> [1 4] :time 9",
        "0 do enqueue 1; 0 lose enqueue 2; 1 invoke drain nil; 2 do drain nil -> [2]; 1 ok drain [1 3]",
        "0 do add 1; 0 lose add 2; 1 do remove 1; 1 do read nil -> #{1 2}",
        "0 do txn [[:w :x 1] [:r :y nil]] -> [[:w :x 1] [:r :y 2]]",
    ];
    let samples = SAMPLES.map(String::from).into_iter();
    let samples: Vec<String> = samples.chain(histories.map(edn)).collect();
    let mut accepted = 0;
    for seed in seeds() {
        let random = &mut Rng::with_seed(seed);
        let sample = &samples[random.usize(..samples.len())];
        let (mut bytes, is_plain) = match random.u8(..40) {
            0 => (gzip(sample.as_bytes()), false),
            1 | 2 => (utf16(&format!("\u{feff}{sample}"), u16::to_le_bytes), false),
            _ => (sample.clone().into_bytes(), true),
        };
        for _ in 0..random.u8(..4) {
            damage(random, &mut bytes);
        }
        let (whole, chunked) = (parsed(&bytes, 1 << 16), parsed(&bytes, random.usize(1..40)));
        // A decoder reports its error for a whole chunk, so only the line of that may differ.
        match is_plain {
            true => assert_eq!(whole, chunked, "seed {seed}"),
            false => assert_eq!(whole.ok(), chunked.ok(), "seed {seed}"),
        }
        let Ok(history) = read_live(&bytes[..], &Reading::default()) else {
            continue;
        };
        accepted += 1;
        let judged = history.judge(Consistency::Linearizable, Budget::new(1_000));
        for judgement in judged.expect("it applies to every object") {
            if let Finding::Violated(operations) = judgement.finding {
                let picture = picture::text(&operations);
                assert!(!picture.contains(|c: char| c.is_control() && c != '\n'));
            }
        }
    }
    assert!(accepted > seeds().end / 10, "only {accepted} were valid");
}

/// A value in the part of EDN that `clojure-reader` supports.
fn random_value(random: &mut Rng, depth: u32) -> String {
    let separator = [" ", ", ", "\n", " ; }\n", " #_ [0] "][random.usize(..5)];
    let count = random.usize(..4);
    let kind = random.u8(..if depth < 3 { 9 } else { 5 });
    let mut value = || random_value(random, depth + 1);
    match kind {
        5 => format!("[{}]", (0..count).map(|_| value()).join(separator)),
        6 => format!("({})", (0..count).map(|_| value()).join(separator)),
        7 => {
            let mut elements = (0..count).rev().map(|n| format!("[{n} {}]", value()));
            format!("#{{{}}}", elements.join(separator))
        }
        8 => {
            let mut entries = (0..count).rev().map(|n| format!(":k{n} {}", value()));
            format!("{{{}}}", entries.join(separator))
        }
        0 => ["nil", "true", "false", "a/b", "-x"][random.usize(..5)].into(),
        1 => (random.i64(..) >> random.u8(..64)).to_string(),
        2 => format!(":{}?", random.alphabetic()),
        _ => {
            let parts = ["a", " ", "é", "\\\"", "\\\\", "\\n", "\\t", ";", "}", "#_"];
            let mut parts = (0..count).map(|_| parts[random.usize(..parts.len())]);
            format!("\"{}\"", parts.join(""))
        }
    }
}

fn datum(edn: &Edn<'_>) -> Datum {
    match edn {
        Edn::Nil => Datum::Nil,
        Edn::Bool(value) => Datum::Bool(*value),
        Edn::Int(value) => Datum::Integer(*value),
        Edn::Str(text) => Datum::Text(text.to_string()),
        Edn::Key(name) | Edn::Symbol(name) => Datum::Name(name.to_string()),
        Edn::Vector(values) | Edn::List(values) => Datum::List(values.iter().map(datum).collect()),
        Edn::Set(values) => Datum::List(values.iter().map(datum).sorted().collect()),
        Edn::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(key, value)| (datum(key), datum(value)));
            Datum::map(entries.collect())
        }
        other => Datum::Other(other.to_string()),
    }
}

fn our_edn_parser_agrees_with_an_independent_one() {
    for seed in seeds() {
        let value = random_value(&mut Rng::with_seed(seed), 0);
        let theirs = clojure_reader::edn::read_string(&value).expect("it is valid");
        let event = format!("{{:process 0 :type :invoke :f :write :value {value}}}");
        let ours = parsed(event.as_bytes(), 1 << 16).expect("it is valid");
        assert_eq!(ours[0].1.value, datum(&theirs), "{value}");
    }
}

/// Whether two values are equal once our numbers are rounded as `serde_json` rounds them.
fn agrees(ours: &Datum, theirs: &Value) -> bool {
    match (ours, theirs) {
        (Datum::Nil, Value::Null) => true,
        (Datum::Bool(ours), Value::Bool(theirs)) => ours == theirs,
        (Datum::Text(ours), Value::String(theirs)) => ours == theirs,
        (Datum::Integer(_) | Datum::Other(_), Value::Number(theirs)) => {
            let ours: f64 = ours.to_string().parse().expect("it is a number");
            let theirs = theirs.as_f64().expect("it is finite");
            (ours - theirs).abs() <= 1e-14 * theirs.abs().max(f64::MIN_POSITIVE)
        }
        (Datum::List(ours), Value::Array(theirs)) => {
            ours.len() == theirs.len() && ours.iter().zip(theirs).all(|(a, b)| agrees(a, b))
        }
        (Datum::Other(ours), Value::Object(_)) => ours.starts_with('{'),
        _ => false,
    }
}

fn our_json_parser_agrees_with_an_independent_one() {
    let sample =
        r#"[10, -0.50e+2,0, 1E-3, "é", "\u00e9\n", null,true, [[], false], {"a": {}, "": 1}]"#;
    for seed in seeds() {
        let random = &mut Rng::with_seed(seed);
        let mut value = sample.as_bytes().to_vec();
        for _ in 0..random.u8(..3) {
            damage(random, &mut value);
        }
        let value = String::from_utf8_lossy(&value);
        let event = format!(r#"{{"process": 0, "type": "ok", "f": "read", "value": [{value}]}}"#);
        let ours = parsed(event.as_bytes(), 1 << 16);
        match serde_json::from_str::<Value>(&event) {
            Ok(theirs) => {
                match ours {
                    Ok(ours) => assert!(agrees(&ours[0].1.value, &theirs["value"]), "{value}"),
                    // `serde_json` rounds a tiny number to zero.
                    Err(error) => assert!(error.message.contains("the exponent of"), "{value}"),
                }
            }
            // A double cannot hold the number.
            Err(error) if error.to_string().starts_with("number out of range") => {}
            Err(_) => assert!(ours.is_err(), "{value}"),
        }
    }
}
