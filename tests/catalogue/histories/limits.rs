//! The limits on input, time and memory, and the output during long work.

use std::io::{self, BufRead, BufReader, Read, Write};

use libtest_mimic::Trial;
use quorate_histories::{Reading, read_live};
use quorate_test_support::Running;

use crate::command::{check, edn, history};
use crate::formats::gzip;

pub fn trials() -> Vec<Trial> {
    let mut trials = trials![
        the_time_limit_stops_a_search_after_the_verdicts_so_far,
        the_memory_limit_stops_a_search,
        a_long_value_is_abridged_in_a_message,
    ];
    // Without optimisation, each of these takes several seconds.
    let slow = trials![
        an_endless_line_or_value_is_refused,
        a_gzip_bomb_is_refused,
        long_work_shows_progress,
    ];
    trials.extend(slow.into_iter().map(|trial| trial.with_ignored_flag(true)));
    trials
}

/// A counter history that is violated at once, and on which a weaker model's search takes ages.
fn hard_history() -> String {
    let adds = (1..50).map(|process| format!("; {process} lose add {}", 2_i64 << process));
    edn(&format!("0 do read nil -> 1{}", adds.collect::<String>()))
}

const UNLIMITED: &str = "--steps 1000000000000";

fn the_time_limit_stops_a_search_after_the_verdicts_so_far() {
    let flags = format!("{UNLIMITED} --time 1 --consistency all");
    let run = check(hard_history(), &flags);
    run.expect(3, "linearizable: violated");
    run.expect(
        3,
        "undecided: stopped at the time limit of 1 s while checking",
    );
}

fn the_memory_limit_stops_a_search() {
    let flags = format!("{UNLIMITED} --memory 1 --consistency sequential --format json");
    let run = check(hard_history(), &flags);
    run.expect(3, "stopped at the memory limit of 1 MiB");
    assert_eq!(run.json()["verdict"], "undecided");
}

fn a_long_value_is_abridged_in_a_message() {
    let run = check(edn(&format!("0 do cas {}", "x".repeat(100_000))), "");
    assert!(run.expect(2, "cas requires two values").stderr.len() < 1_000);
}

fn refusal(input: impl Read) -> String {
    let error = read_live(BufReader::new(input), &Reading::default()).err();
    error.expect("it is refused").message
}

/// Repeats its bytes forever.
struct Endless(io::Cursor<Vec<u8>>);

impl Read for Endless {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.0.fill_buf()?.is_empty() {
            self.0.set_position(0);
        }
        self.0.read(buffer)
    }
}

fn an_endless_line_or_value_is_refused() {
    for (start, repeated, message) in [
        ("", "x", "longer than 64 MiB"),
        ("{:value \"", "x\n", "longer than 64 MiB"),
        ("{\"value\": \"", "x", "longer than 64 MiB"),
        ("{:value [", "[1 1 1]", "limit of 4000000 values"),
        ("{\"value\": [", "[1, 1, 1],", "limit of 4000000 values"),
        ("", "y\n", "expected JSON"),
    ] {
        let endless = Endless(io::Cursor::new(repeated.repeat(4096).into()));
        let refusal = refusal(start.as_bytes().chain(endless));
        assert!(refusal.contains(message), "{start}: {refusal}");
    }
}

fn a_gzip_bomb_is_refused() {
    let refusal = refusal(Endless(io::Cursor::new(gzip(&[b' '; 1 << 20]))));
    assert!(refusal.contains("the gzip data expands"), "{refusal}");
}

fn long_work_shows_progress() {
    let mut running = Running::start_piped(history(["-"]));
    let progress = running.line();
    assert!(progress.starts_with("-: reading ("), "{progress}");
    let (mut stdin, events) = (running.child.stdin.take().unwrap(), edn("0 do write 1"));
    stdin.write_all(events.as_bytes()).unwrap();
    drop(stdin);
    assert!(running.ends().0.success());
    let verdict = io::read_to_string(running.child.stdout.take().unwrap()).unwrap();
    assert!(verdict.contains("linearizable"), "{verdict}");
}
