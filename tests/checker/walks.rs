//! `simulate` and `sample --from faults` on a user's actor model.

use std::borrow::Cow;
use std::process::{Command, ExitCode};

use quorate_checker::{Condition, Liveness, Property};
use quorate_test_support::{Running, Text, http, status_and_text, with_captured_output};
use serde_json::{Value, json};
use stateright::actor::{Actor, ActorModel, Id, Network, Out};

use crate::durations::milliseconds;
use crate::scripted::{
    ANY,
    Do::{Increment, SetFor},
    On::{Start, Timer},
    script,
};

/// Passes the variant of the program, and its arguments, to a child process.
const WORDS: &str = "QUORATE_TEST_WALKS";
const ENTRIES: u8 = 40;
/// The leader keeps this many entries for a follower that lags.
const KEPT: u8 = 16;
const CATCHES_UP: &str = "each follower can catch up";

/// Actor 0 leads. It sends the next entry as soon as either follower has acknowledged the last, so
/// a follower falls far behind only if it is cut off for long.
struct Replica {
    panics: bool,
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Log {
    length: u8,
    acknowledged: [u8; 2],
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
enum Message {
    Append(u8),
    Stored(u8),
}

impl Log {
    fn append(&mut self, out: &mut Out<Replica>) {
        self.length += 1;
        out.broadcast(&[Id::from(1), Id::from(2)], &Message::Append(self.length));
    }

    fn lag(&self) -> u8 {
        self.acknowledged[0].abs_diff(self.acknowledged[1])
    }
}

impl Actor for Replica {
    type Msg = Message;
    type State = Log;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Log {
        if id == Id::from(0) {
            out.set_timer((), milliseconds(10)..milliseconds(10));
        }
        Log::default()
    }

    fn on_timeout(&self, _: Id, log: &mut Cow<Log>, (): &(), out: &mut Out<Self>) {
        log.to_mut().append(out);
    }

    fn on_msg(&self, _: Id, log: &mut Cow<Log>, src: Id, message: Message, out: &mut Out<Self>) {
        let log = log.to_mut();
        match message {
            Message::Append(index) => {
                assert!(!self.panics || index < 3, "the disk is full");
                log.length = index;
                out.send(src, Message::Stored(index));
            }
            Message::Stored(index) => {
                log.acknowledged[usize::from(src) - 1] = index;
                if index == log.length && index < ENTRIES {
                    log.append(out);
                }
            }
        }
    }
}

fn main(variant: &str, arguments: Vec<&str>) -> ExitCode {
    let panics = variant.ends_with("panics");
    let model = ActorModel::new((), ())
        .actors([0, 1, 2].map(|_| Replica { panics }))
        .init_network(Network::new_ordered([]));
    let mut check = quorate_checker::actors(model)
        .witness("an empty log", |it| it.history(|_| true))
        .witness("a miracle", |it| it.history(|_| false));
    if variant.ends_with("lags") {
        check = check.invariant(CATCHES_UP, |it| {
            it.each_actor(Log::lag, |lag, _| *lag < KEPT)
        });
    }
    if variant.starts_with("asynchronous") {
        return check.main_with_args(arguments);
    }
    let fair = Property::holds("a fair end", Condition::eventually(|_, _| false));
    let length = ENTRIES + u8::from(variant == "stuck");
    let deadline = milliseconds(if variant == "late" { 9 } else { 10 });
    let goal = Liveness::<Replica>::eventually_always("the log fills", move |all| {
        all[0].1.length == length
    });
    let check = check.property(fair).partial_synchrony().with_durations();
    check
        .liveness(goal.within_without_delays(deadline))
        .main_with_args(arguments)
}

fn command(words: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["walks::simulate_finds_and_shrinks", "--nocapture"]);
    command.env(WORDS, words).env("RUST_BACKTRACE", "0");
    command
}

#[track_caller]
fn output(words: &str, expected_status: i32) -> String {
    let (status, text) = status_and_text(&mut command(words));
    assert_eq!(status, expected_status, "{text}");
    text
}

/// The rest of the first line that contains `start`.
fn after<'a>(text: &'a str, start: &str) -> &'a str {
    let (_, rest) = text.split_once(start).unwrap_or_else(|| panic!("{text}"));
    rest.lines().next().unwrap()
}

fn report(words: &str, expected_status: i32) -> Value {
    let text = output(&format!("{words} --format json"), expected_status);
    serde_json::from_str(&format!("{{{}", after(&text, "{"))).unwrap()
}

#[test]
fn simulate_finds_and_shrinks_a_bug_that_needs_a_lasting_fault() {
    if let Ok(words) = std::env::var(WORDS) {
        let mut words: Vec<_> = words.split(' ').collect();
        let variant = std::mem::replace(&mut words[0], "log");
        let status = main(variant, words);
        let code = (0..=u8::MAX).find(|code| status == ExitCode::from(*code));
        std::process::exit(code.unwrap().into());
    }
    for variant in ["lags", "asynchronous-lags"] {
        for seed in [0, 1000, 2000] {
            let text = output(&format!("{variant} simulate --seed {seed}"), 1);
            text.assert_contains(&format!("{CATCHES_UP} (violated)"));
            // The shortest run has a timeout, and one round trip for each entry.
            let steps = after(&text, "#/steps/").matches('/').count();
            assert_eq!(steps, 1 + 2 * usize::from(KEPT), "{text}");
        }
    }
}

#[test]
fn a_sample_finds_that_bug_only_from_faults_and_its_seed_repeats_it() {
    let sample = "lags sample --delay-ms 1";
    output(&format!("{sample} --from start --runs 20"), 0);
    let text = output(&format!("{sample} --from faults --runs 256"), 1);
    let seed = after(&text, "(seed ");
    let seed: String = seed.chars().take_while(char::is_ascii_digit).collect();
    output(&format!("{sample} --from faults --runs 1 --seed {seed}"), 1);
}

#[test]
fn the_printed_seed_repeats_the_counterexample() {
    let text = output("lags simulate --threads 3", 1);
    let again = output(&format!("lags {}", after(&text, "Repeat:  log ")), 1);
    assert_eq!(after(&again, "Open:"), after(&text, "Open:"));
}

#[test]
fn the_hints_of_a_walk_open_it_in_both_explorers() {
    let last_steps = [
        ("lags", "Stored(16)"),
        ("asynchronous-lags", "Stored(16)"),
        ("late", "stabilis"),
    ];
    for (variant, step) in last_steps {
        let text = output(&format!("{variant} simulate"), 1);
        let (explore, run) = (after(&text, "Explore: log "), after(&text, "#/steps/"));
        for explore in [explore, explore.trim_end_matches(" --quorate")] {
            let words = format!("{variant} {explore} --address 127.0.0.1:0");
            let mut server = Running::watch_stdout(command(&words));
            let mut lines = std::iter::repeat_with(|| server.line());
            let line = lines.find(|line| line.contains("http://")).unwrap();
            let host = after(&line, "http://").trim_end_matches('/');
            http::get(host, &format!("/api/run/{run}")).assert_contains(step);
        }
    }
}

#[test]
fn a_missed_deadline_and_a_dead_end_are_violations() {
    output("late simulate", 1).assert_contains_all(&[
        "the log fills (violated)",
        "deadline",
        "9 ms",
    ]);
    output("stuck simulate", 1).assert_contains_all(&["the log fills (violated)", "forever"]);
}

#[test]
fn a_panic_names_its_action() {
    for variant in ["panics", "asynchronous-panics"] {
        let panic = &report(&format!("{variant} simulate"), 1)["panic"];
        assert_eq!(panic["message"], "the disk is full");
        panic["action"]
            .to_string()
            .assert_contains("receives Append(3) from");
    }
}

#[test]
fn simulate_counts_witnesses_and_goals_and_names_the_liveness_that_it_skips() {
    let words = "correct simulate --seeds 30 --steps 1";
    output(words, 0).assert_contains_all(&[
        "✓ witness   an empty log (30 of 30)",
        "? witness   a miracle (0 of 30)",
        "in 30 of 30 walks, within ",
        "not checked a fair end\n",
    ]);
    let walks = &report(words, 0)["walks"];
    assert_eq!(walks["shown"], json!({"an empty log": 30}));
    let goal = &walks["goals"]["the log fills"];
    assert_eq!(
        (&goal["reached"], &goal["unreached"]),
        (&json!(30), &json!(0))
    );
    assert!(goal["longest_wait_milliseconds"].as_f64().unwrap() <= 10.0);
}

#[test]
fn a_walk_that_is_timed_from_its_start_goes_beyond_the_first_timeouts() {
    with_captured_output(|| {
        let again = SetFor(0, 4, 4);
        let clock = script(&[(0, Start, &[again]), (ANY, Timer(0), &[Increment, again])]);
        let check = quorate_checker::actors(ActorModel::new((), ()).actor(clock))
            .invariant("early", |it| it.each_actor(|own| *own, |own, _| *own < 100))
            .partial_synchrony()
            .with_durations()
            .timed_from_start()
            .assume_no_transient_faults();
        assert_eq!(
            check.main_with_args(["clock", "simulate"]),
            ExitCode::from(1)
        );
    });
}
