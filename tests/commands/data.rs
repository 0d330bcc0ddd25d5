//! Keys and values of any bytes, from arguments, standard input and files, and results for programs.

use quorate_test_support::{Cluster, Text, output_with_input, quorate};
use serde_json::{Value, json};

/// Each byte once.
fn all_bytes() -> Vec<u8> {
    (0..=u8::MAX).collect()
}

#[test]
fn any_bytes_come_back_from_standard_input_from_files_and_as_arguments_with_escapes() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    let bytes = all_bytes();
    let mut put = quorate(["put", "piped", "--from", "-", "--config"]);
    let output = output_with_input(put.arg(cluster.file()), &bytes);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(cluster.ask(["get", "piped", "--to", "-"]).stdout, bytes);
    let file = cluster.data().join("value");
    let path = file.to_str().unwrap();
    cluster.prints(0, ["get", "piped", "--to", path]);
    assert_eq!(std::fs::read(&file).unwrap(), bytes);
    cluster.prints(0, ["put", "filed", "--from", path]);
    // What is printed with escapes can be given back.
    let escaped = cluster.prints(0, ["get", "filed", "--escaped"]);
    assert_eq!(escaped.lines().count(), 1, "{escaped}");
    let escaped = escaped.trim_end_matches('\n');
    cluster.prints(0, ["put", escaped, escaped, "--escaped"]);
    let range = cluster.prints(0, ["range"]);
    range.assert_starts_with(&format!("{escaped}\t{escaped}\n"));
    assert_eq!(range.lines().count(), 3, "{range}");
    let text = r"Ünïcode text, and \x20 as it stands";
    cluster.prints(0, ["put", "text", text]);
    let escaped = cluster.prints(0, ["get", "text", "--escaped"]);
    assert_eq!(escaped, format!("{}\n", text.replace('\\', r"\\")));
    // Longer than any value.
    std::fs::write(&file, vec![0; (1 << 20) + 1]).unwrap();
    cluster.prints(1, ["put", "long", "--from", path]);
}

#[test]
fn a_long_range_is_printed_whole_or_says_how_to_go_on() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    let value = "x".repeat(100_000);
    // More than fits into one answer.
    for key in 0..25 {
        cluster.prints(0, ["put", &format!("{key:02}"), &value]);
    }
    assert_eq!(cluster.prints(0, ["range"]).lines().count(), 25);
    let first = cluster.ask(["range", "--limit", "12"]);
    let told = String::from_utf8(first.stderr).unwrap();
    let next = shlex::split(&told).unwrap().pop().unwrap();
    let rest = cluster.prints(0, ["range", "--escaped", &next]);
    assert_eq!(first.stdout.split(|byte| *byte == b'\n').count() - 1, 12);
    assert_eq!((rest.lines().count(), &rest[..2]), (13, "12"));
}

#[test]
fn results_are_json_where_that_is_asked_for() {
    let cluster = Cluster::new();
    let _running = cluster.run();
    let ask = |arguments: &[&str]| -> Vec<Value> {
        let arguments = arguments.iter().copied().chain(["--format", "json"]);
        let printed = cluster.prints(0, arguments);
        let lines = printed.lines();
        lines
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    };
    for put in [
        &["put", "key", "a \"value\""][..],
        &["put", "--escaped", r"\xff", "b"],
    ] {
        assert_eq!(ask(put), [json!({"done": true})]);
    }
    assert_eq!(ask(&["get", "key"]), [json!({"value": "a \"value\""})]);
    let pairs = [
        json!({"key": "key", "value": "a \"value\""}),
        json!({"key-base64": "/w==", "value": "b"}),
    ];
    assert_eq!(ask(&["range"]), pairs);
    let nodes = ask(&["status"]);
    let leaders = nodes.iter().filter(|node| node["role"] == "leader").count();
    assert_eq!((nodes.len(), leaders), (3, 1), "{nodes:?}");
    assert!(nodes.iter().all(|node| node["keys"].is_u64()), "{nodes:?}");
}
