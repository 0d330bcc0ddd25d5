//! The check of a user's state machine.

use std::collections::{BTreeSet, HashSet};
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::UNIX_EPOCH;

use quorate::replicated_log::StateMachine;
use quorate_actors::state_machine::MachineCheck;
use quorate_test_support::Text;
use serde::{Deserialize, Serialize};

use Command::*;

/// One machine has all the faults, because each type would compile both models again. It is correct
/// as long as it gets only `Add`, `Take` and `SetTags`.
#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
struct Jobs {
    waiting: Vec<Job>,
    /// Snapshots omit this field and the next.
    finished: u64,
    tickets: Uncompared,
    /// Snapshots list these in the order of a hash table.
    tags: BTreeSet<u64>,
}

/// `restore` rejects more jobs.
const JOBS_MAX: usize = 7;

#[derive(Clone, Debug, Default, Eq)]
struct Uncompared(u64);

impl PartialEq for Uncompared {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Hash for Uncompared {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Job {
    Plain(u64),
    Tag(u64),
    Skipped {
        #[serde(skip)]
        id: u64,
    },
    Optional {
        #[serde(skip_serializing_if = "Option::is_none")]
        id: Option<u64>,
    },
}

const ONE: Job = Job::Plain(1);
const TWO: Job = Job::Plain(2);
const SKIPPED: Job = Job::Skipped { id: 1 };

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Command {
    Add(Job),
    Take,
    SetTags,
    Finish,
    DrawTicket,
    AddOptional,
    ReplySkipped,
    PickAny,
    AddSeconds,
    AddGlobalId,
    TakeOrPanic,
}

#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
enum Query {
    Find(Job),
    Any,
    Skipped,
}

impl StateMachine for Jobs {
    type Command = Command;
    type Query = Query;
    type Reply = Option<Job>;
    type Chunk = Job;

    fn apply(&mut self, command: &Command) -> Option<Job> {
        static IDS: AtomicU64 = AtomicU64::new(0);
        match command {
            Add(job) => self.waiting.push(job.clone()),
            Take => return self.waiting.pop(),
            SetTags => self.tags = (0..8).collect(),
            Finish => self.finished += u64::from(self.waiting.pop().is_some()),
            DrawTicket => {
                self.tickets.0 += 1;
                return Some(Job::Plain(self.tickets.0));
            }
            AddOptional => self.waiting.push(Job::Optional { id: None }),
            ReplySkipped => return Some(SKIPPED),
            PickAny => return self.query(&Query::Any),
            AddSeconds => {
                let seconds = UNIX_EPOCH.elapsed().unwrap().as_secs();
                self.waiting.push(Job::Plain(seconds));
            }
            AddGlobalId => {
                let id = IDS.fetch_add(1, Ordering::Relaxed);
                self.waiting.push(Job::Plain(id));
            }
            TakeOrPanic => return Some(self.waiting.pop().expect("no job waits")),
        }
        None
    }

    fn query(&self, query: &Query) -> Option<Job> {
        match query {
            Query::Find(job) => self.waiting.iter().find(|it| *it == job).cloned(),
            Query::Any => {
                let jobs: HashSet<&Job> = self.waiting.iter().collect();
                jobs.into_iter().next().cloned()
            }
            Query::Skipped => Some(SKIPPED),
        }
    }

    fn snapshot(&self) -> Vec<Job> {
        let tags: HashSet<Job> = self.tags.iter().copied().map(Job::Tag).collect();
        self.waiting.iter().cloned().chain(tags).collect()
    }

    fn restore(jobs: &[Job]) -> Option<Self> {
        let mut restored = Self::default();
        for job in jobs {
            match job {
                Job::Tag(tag) => drop(restored.tags.insert(*tag)),
                job => restored.waiting.push(job.clone()),
            }
        }
        (restored.waiting.len() <= JOBS_MAX).then_some(restored)
    }
}

type Check = MachineCheck<Jobs>;

fn failure(check: Check) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| check.assert_properties())).unwrap_err();
    *panic.downcast().unwrap()
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_correct_machine_passes_even_if_its_chunks_are_in_the_order_of_a_hash_table() {
    let commands = [SetTags, Add(ONE), Add(TWO), Take];
    Check::new(commands, [Query::Find(ONE)])
        .depth(4)
        .assert_properties();
}

#[test]
#[ignore = "slow: .ci/run runs it"]
fn a_machine_without_queries_or_changes_passes() {
    Check::new([Take], []).assert_properties();
}

#[test]
#[should_panic(expected = "at least one command")]
fn a_check_without_commands_is_refused() {
    Check::new([], []).assert_properties();
}

#[test]
fn an_omitted_field_is_shown_with_the_shortest_sequence() {
    let text = failure(Check::new([Finish, Take, Add(ONE)], []));
    text.assert_contains_all(&["does not restore", "finished: 1", "finished: 0"]);
    assert!(
        text.ends_with("1. Add(Plain(1))\n    2. Finish\n"),
        "{text}"
    );
}

#[test]
fn an_omitted_field_is_found_even_if_eq_ignores_it() {
    failure(Check::new([DrawTicket], [])).assert_contains_all(&[
        "does not restore",
        "their replies",
        "2. DrawTicket",
    ]);
}

#[test]
fn a_greater_depth_or_a_long_list_reaches_a_rejected_snapshot() {
    let deep = Check::new([Add(ONE)], []).depth(JOBS_MAX + 1);
    let long = Check::new(vec![Add(ONE); JOBS_MAX + 1], []).depth(2);
    for check in [deep, long] {
        failure(check).assert_contains_all(&["`restore` rejects", "8. Add"]);
    }
}

#[test]
fn a_command_a_reply_and_a_chunk_must_survive_the_codec() {
    for (command, kind, advice) in [
        (Add(SKIPPED), "A command does not", "skipped field"),
        (ReplySkipped, "A reply does not", "skipped field"),
        (AddOptional, "A chunk does not", "skip_serializing_if"),
    ] {
        let step = format!("1. {command:?}");
        failure(Check::new([Take, command], [])).assert_contains_all(&[kind, advice, &step]);
    }
}

#[test]
fn a_query_and_its_reply_must_survive_the_codec() {
    for (query, kind) in [
        (Query::Find(SKIPPED), "A query does not"),
        (Query::Skipped, "A reply to a query does not"),
    ] {
        failure(Check::new([Take], [query])).assert_contains_all(&[
            kind,
            "Skipped { id: 1 }",
            "before any command",
        ]);
    }
}

#[test]
fn the_order_of_a_hash_table_is_not_deterministic() {
    let jobs = (1..=2).map(|id| Add(Job::Plain(id)));
    failure(Check::new(jobs.clone().chain([PickAny]), [])).assert_contains_all(&[
        "not deterministic",
        "the last command",
        "3. PickAny",
    ]);
    failure(Check::new(jobs, [Query::Any])).assert_contains_all(&[
        "not deterministic",
        "the query Any",
        "2. Add",
    ]);
}

#[test]
fn a_clock_in_seconds_and_a_global_counter_are_not_deterministic() {
    for command in [AddSeconds, AddGlobalId] {
        let step = format!("1. {command:?}");
        failure(Check::new([command], [])).assert_contains_all(&[
            "not deterministic",
            "their states",
            &step,
        ]);
    }
}

#[test]
fn a_panic_is_shown_with_its_commands() {
    failure(Check::new([Add(ONE), TakeOrPanic], []))
        .assert_contains_all(&["panics: no job waits", "1. TakeOrPanic"]);
}
