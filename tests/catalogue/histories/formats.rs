//! The syntax and the encodings of history files.

use std::io::Write;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;
use libtest_mimic::Trial;
use quorate_histories::datum::Datum;
use quorate_histories::files::events;

use crate::command::{check, edn, run_in};

pub fn trials() -> Vec<Trial> {
    let mut trials = trials![
        every_encoding_of_every_format_gives_the_same_events,
        bytes_that_are_not_utf8_remain_distinct,
        unsupported_and_damaged_encodings_are_named,
        all_of_edn_is_read_in_values_and_in_ignored_fields,
        values_are_equal_regardless_of_their_spelling,
        entries_and_errors_of_logs_may_span_lines,
        a_damaged_line_of_a_table_is_not_skipped,
        an_error_in_a_one_line_array_has_a_column,
        control_characters_never_reach_the_terminal,
    ];
    trials.extend(include_str!("forms/cases.tsv").lines().skip(1).map(form));
    trials
}

/// The trial for a line of `forms/cases.tsv`.
fn form(line: &'static str) -> Trial {
    let [file, initial, status, part] = line.split('\t').collect::<Vec<_>>()[..] else {
        panic!("{line:?} does not have four columns");
    };
    Trial::test(format!("forms/{file} exits with {status}"), move || {
        let forms = Path::new(env!("CARGO_MANIFEST_DIR")).join("histories/forms");
        let arguments = [file, "--initial", initial];
        let count = if initial.is_empty() { 1 } else { 3 };
        run_in(&forms, arguments.into_iter().take(count), b"").expect(status.parse()?, part);
        Ok(())
    })
}

pub fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(bytes).expect("it is a vector");
    encoder.finish().expect("it is a vector")
}

pub fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

fn values(file: impl AsRef<[u8]>) -> Vec<Datum> {
    let events = events(file.as_ref()).expect("it has events");
    let values = events.map(|event| event.expect("it is valid").1.value);
    values.collect()
}

/// In each format, a write of `["é😀" 2]` with an unknown outcome.
pub const SAMPLES: [&str; 6] = [
    "{\"process\": 0, \"type\": \"invoke\", \"f\": \"write\", \"value\": [\"é😀\", 2], \"time\": 1.5, \"x\": -1.5e-3}\n\
     {\"process\": \"nemesis\", \"type\": \"info\", \"f\": [\"a\"], \"value\": {\"n1\": [null]}}\n\
     {\"process\": 0, \"type\": \":info\", \"f\": \"write\", \"value\": [\"\\u00e9😀\", 2.0e0]}\n",
    "[\n  {\n    \"process\": 0,\n    \"type\": \"invoke\",\n    \"f\": \"write\",\n    \
     \"value\": [\n\"é😀\",\n2\n]\n  },\n  {\"process\": 0, \"type\": \"info\", \"f\": \"write\", \
     \"value\": [\"é😀\", 2], \"error\": {\"}\": true}}\n]",
    "; comment\n[{:process 0, :type :invoke, :f :write, :value [\"é😀\" 2], :x #{##Inf \\a 1/2}}\n\
     #_{:process 1} #a.Op{:process 0, :type :info, :f :write, :value [\"\\u00e9\\ud83d\\ude00\" 2N]}]",
    "0\t:invoke\t:write\t[\"é😀\" 2]\n:nemesis\t:info\t:start\t#<Foo>\n\
     0\t:info\t:write\t[\"é😀\" 2]\ttimeout\n  at Foo.bar\n",
    "INFO  jepsen.util - 0   :invoke :write  [\"é😀\" 2]\nINFO  jepsen.util - 0 :info :write [\"é😀\" 2]",
    "Compiling\n[main] WARN jepsen.util: retrying\n\
     INFO [2031-05-06 07:08:09,000] jepsen worker 0 - jepsen.print 0\t:invoke\t:write\t[\"é😀\"\n 2]\n\
     INFO\t[jepsen worker 0] jepsen.print: 0\t:info\t:write\t[\"é😀\" 2]\t{:error\n\tat jepsen.util$f\n",
];

fn every_encoding_of_every_format_gives_the_same_events() {
    let value = Datum::List(vec![Datum::Text("é😀".into()), Datum::Integer(2)]);
    for sample in SAMPLES {
        let marked = format!("\u{feff}{}", sample.replace('\n', "\r\n"));
        let (head, tail) = sample.as_bytes().split_at(20);
        for file in [
            sample.into(),
            sample.replace('\n', "\r").into(),
            marked.clone().into(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
            gzip(&utf16(&marked, u16::to_be_bytes)),
            [gzip(head), gzip(tail)].concat(),
        ] {
            assert_eq!(values(file), [value.clone(), value.clone()], "{sample}");
        }
        assert_eq!(values(format!("{marked}\n{sample}")).len(), 4, "{sample}");
    }
}

fn bytes_that_are_not_utf8_remain_distinct() {
    let history = |read: u8| {
        let write = b"0 :invoke :write \"\xe9\"\n0 :ok :write \"\xe9\"\n";
        [
            write,
            &b"0 :invoke :read nil\n0 :ok :read \""[..],
            &[read, b'"'],
        ]
        .concat()
    };
    check(history(0xe9), "").expect(0, "linearizable");
    check(history(0xe8), "").expect(1, "read \"è\"");
}

fn unsupported_and_damaged_encodings_are_named() {
    let history = edn("0 do write 1");
    let compressed = gzip(history.as_bytes());
    check(&compressed[..compressed.len() - 4], "").expect(2, "gzip: ");
    check(gzip(&compressed), "").expect(2, "gzip twice");
    check(b"\x28\xb5\x2f\xfd", "").expect(2, "zstd");
    let text = utf16(&format!("\u{feff}{history}"), u16::to_le_bytes);
    check(&text[..text.len() - 1], "").expect(2, "");
}

pub fn edn_value(value: &str) -> Datum {
    let event = format!("{{:process 0 :type :invoke :f :write :x {value} :value {value}}}");
    values(event).remove(0)
}

pub fn json_value(value: &str) -> Datum {
    let event = format!(r#"{{"process": 0, "type": "invoke", "f": "write", "value": {value}}}"#);
    values(event).remove(0)
}

fn all_of_edn_is_read_in_values_and_in_ignored_fields() {
    let forms = r##"nil|true|12|-12|123456789012345678901234567890N|123456789012345678901234567891N
        1.5M|1.5|12.0|1e300|1/3|##Inf|##-Inf|##NaN|"caf\u00e9"|"\"\\\t\n\r\b\f"|"; }"|""|\a|\newline
        \u00e9|\}|\"|\\|\;|:a|:a.b/c|sym|/|-|<=>|[]|[[]]|{}|{[1] {:a #{}}}|{:a "1"}|{:a 1}|{:a :1}
        #inst "1985-04-12T23:20:50.52Z"|#uuid "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"|#a/b #c [1]
        #object[a.B 0x1f "a.B@1f"]|#:a{:b 1}|#"\d\""|#'a/b|#_ #_ 1 2 3"##;
    let forms: Vec<&str> = forms.split(['|', '\n']).collect();
    let distinct: std::collections::BTreeSet<_> = forms.iter().map(|f| edn_value(f)).collect();
    assert_eq!(distinct.len(), forms.len(), "{distinct:?}");
}

fn values_are_equal_regardless_of_their_spelling() {
    for (one, other) in [
        ("12N", "+12"),
        ("1.50M", "1.5M"),
        ("1e1", "10.0"),
        ("\\u0061", "\\a"),
        ("(1 ; one\n #_2 3)", "[1, 3]"),
        ("#{2 1}", "#{1 2}"),
        ("{:a 1N :b 2}", "{:b 2, :a 1}"),
    ] {
        assert_eq!(edn_value(one), edn_value(other));
    }
    for (one, other) in [
        ("3.0", "3"),
        ("[3e0, -0.0, 0.50]", "[3, 0, 0.5]"),
        (r#"{"a": 1.0, "b": {}}"#, r#"{"b": {}, "a": 1}"#),
    ] {
        assert_eq!(json_value(one), json_value(other));
    }
    assert_ne!(json_value("3.5"), json_value("3"));
    assert_eq!(json_value(r#"{"a": [0.5]}"#), edn_value(r#"{"a" [0.5]}"#));
}

fn entries_and_errors_of_logs_may_span_lines() {
    let log = b"INFO toy.db: ung\xfcltig\n more \xff\n\
        INFO jepsen.util: 0\t:invoke\t:write\t{:a 1,\n :b 2}\n\
        INFO jepsen.util: 0\t:ok\t:write\t{:a 1, :b 2}\n\
        INFO jepsen.util: 1\t:invoke\t:read\tnil\n\
        INFO jepsen.util: 1\t:fail\t:read\tnil\tung\xfcltig [\n\"\n\
        INFO jepsen.util: 1\t:invoke\t:read\tnil\n\
        INFO jepsen.util: 1\t:ok\t:read\tnil\n";
    check(log, "").expect(1, "write {:a 1, :b 2}");
}

fn a_damaged_line_of_a_table_is_not_skipped() {
    let table = "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\ttimeout\n";
    check(format!("{table}1\t:invok\t:read\tnil\n"), "").expect(2, "-:3: type must be");
    check("0\t:invoke\t:write\t1\nnoise\n", "").expect(2, "-:2: the type is missing");
    check(format!("a title\n{table}"), "").expect(2, "-:1: expected JSON");
}

fn an_error_in_a_one_line_array_has_a_column() {
    let event = r#"{"process":0,"type":"invoke","f":"read"}"#;
    check(format!("[{event},{event}]"), "").expect(2, "is pending (at column 43)");
}

fn control_characters_never_reach_the_terminal() {
    let name = r#""a\u001b[2J\u009b\u202e\n""#;
    let event = |process: &str, kind: &str, function: &str, value: &str| {
        format!(
            r#"{{"process":{process},"key":{name},"type":"{kind}","f":{function},"value":{value}}}"#
        )
    };
    let read = |value: &str| {
        event(name, "invoke", "\"read\"", "null") + &event(name, "ok", "\"read\"", value)
    };
    for (history, flags, status) in [
        (read(name), "", 1),
        (read(&format!("[{name}]")), "--workload set", 1),
        (event(name, "ok", "\"read\"", "null"), "", 2),
        (event("0", "invoke", name, "null"), "", 2),
    ] {
        let run = check(history, flags);
        run.expect(status, "a\\u{1b}[2J");
        let output = run.stdout + &run.stderr;
        assert!(!output.contains(['\x1b', '\u{9b}', '\u{202e}']), "{output}");
    }
    check(read(name), "--format json").expect(1, r"a\u001b[2J\u009b\u202e\n");
    run_in(Path::new("."), ["no\x1bfile"], b"").expect(2, "no\\u{1b}file");
}
