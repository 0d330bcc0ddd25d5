//! What befalls nodes, while clients are at work.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_command::namespaces::Namespaces;
use quorate_node::links::Condition;
use tokio::time::{Instant, sleep, timeout};

use crate::Program;
use crate::clients::Clients;
use crate::failure::{Failure, Violation, find};
use crate::node::{Arguments, Bug};
use crate::processes::{Nodes, Processes};
use crate::steadiness::once;

/// How many nodes there are.
pub const NODES: u16 = 3;
/// How long clients work between faults.
const CALM: Duration = Duration::from_millis(400);
/// How long a fault lasts that lasts: longer than clients and followers wait for whoever does not answer.
const LASTING: Duration = Duration::from_millis(1500);
/// How long clients may take to get anything answered once a fault has ended.
const PATIENCE: Duration = Duration::from_secs(30);

/// What befalls.
#[derive(Clone, Copy, Debug)]
enum Fault {
    LeaderKilled,
    FollowerKilled,
    AllKilled,
    LeaderPaused,
    LeaderCutOff,
    /// The leader receives nothing from the others, which receive its messages.
    LeaderDeaf,
    LeaderHandsOver,
    LinksSlow,
    /// Two do not hear of each other, and the one between them is restarted.
    BetweenTwoRestarted,
    /// The leader and one follower have the latest writes. The leader fails, and the follower's disk is replaced.
    DiskReplaced,
}

const FAULTS: [Fault; 10] = [
    Fault::LeaderKilled,
    Fault::FollowerKilled,
    Fault::AllKilled,
    Fault::LeaderPaused,
    Fault::LeaderCutOff,
    Fault::LeaderDeaf,
    Fault::LeaderHandsOver,
    Fault::LinksSlow,
    Fault::BetweenTwoRestarted,
    Fault::DiskReplaced,
];

/// The faults that nodes with a bug meet: those at which it shows.
fn faults(bug: Bug) -> &'static [Fault] {
    match bug {
        Bug::None => &FAULTS,
        // The faults that show the planted bugs of nodes without extensions.
        Bug::LacksExtensions => &[
            Fault::BetweenTwoRestarted,
            Fault::LeaderPaused,
            Fault::LeaderCutOff,
        ],
        Bug::TellsBeforeItIsDurable
        | Bug::ReplacedLogsEndAtTheSnapshot
        | Bug::SnapshotsLackSessions
        | Bug::NeverSyncs => &[Fault::AllKilled],
        Bug::LosesItsVote => &[Fault::BetweenTwoRestarted],
        Bug::ReadsWithoutQuorum => &[Fault::LeaderPaused, Fault::LeaderCutOff],
        Bug::AcceptsAnyDisk => &[Fault::DiskReplaced],
        // `snapshots::a_follower_catches_up` shows this bug.
        Bug::RestartsTransfers => &[],
        // Only the simulation plants this bug.
        Bug::PromotesEarly
        | Bug::ForgetsResponses
        | Bug::NeverDefers
        | Bug::NeverBacksOff
        | Bug::StopsAtLaterSnapshots => &[],
    }
}

impl Fault {
    /// Lets it happen, and come to an end. Fails if committed entries were lost.
    async fn befall(self, processes: &mut Processes) -> Result<(), Failure> {
        let leader = processes.leader().await;
        let next = (leader + 1) % NODES;
        match self {
            Self::LeaderKilled => {
                processes.kill(leader);
                sleep(CALM).await;
                processes.restart(leader);
            }
            Self::FollowerKilled => {
                processes.kill(next);
                sleep(CALM).await;
                processes.restart(next);
            }
            Self::AllKilled => {
                for _ in 0..3 {
                    restart_all(processes).await?;
                    processes.serves().await;
                    sleep(CALM).await;
                }
            }
            Self::LeaderPaused => {
                processes.pause(leader, true);
                sleep(LASTING).await;
                processes.pause(leader, false);
            }
            Self::LeaderCutOff => {
                processes.links_of(leader, Condition::Cut);
                sleep(LASTING).await;
                processes.links_of(leader, Condition::Good);
            }
            Self::LeaderDeaf => {
                let others = [next, (next + 1) % NODES];
                for other in others {
                    processes.link_to(other, leader, Condition::Cut);
                }
                sleep(LASTING).await;
                for other in others {
                    processes.link_to(other, leader, Condition::Good);
                }
            }
            // The target of the third transfer is killed during the transfer.
            Self::LeaderHandsOver => {
                let client = processes.client(LASTING);
                for to in [1, 2] {
                    let to = ProcessId((leader + to) % NODES);
                    // A transfer may fail: the target may be slow. `tests/commands/transfer.rs` asserts that transfers succeed.
                    let _ = client.transfer_leadership(Some(to)).await;
                }
                let to = processes.leader().await + 1;
                let transfer = client.transfer_leadership(Some(ProcessId(to % NODES)));
                let kill = async {
                    sleep(Duration::from_millis(2)).await;
                    processes.kill(to % NODES);
                };
                let _ = tokio::join!(transfer, kill);
                processes.restart(to % NODES);
            }
            Self::LinksSlow => {
                (0..NODES).for_each(|node| processes.links_slow(node, Duration::from_millis(20)));
                sleep(LASTING).await;
                (0..NODES).for_each(|node| processes.links_of(node, Condition::Good));
            }
            Self::BetweenTwoRestarted => {
                for _ in 0..6 {
                    restart_between(processes).await;
                }
            }
            Self::DiskReplaced => {
                let behind = (next + 1) % NODES;
                processes.links_of(behind, Condition::Cut);
                sleep(CALM).await;
                processes.kill(next);
                processes.kill(leader);
                processes.links_of(behind, Condition::Good);
                processes.replace_disk(next, true);
                processes.restart(next);
                // Without the leader, these two must not serve.
                sleep(LASTING).await;
                processes.kill(next);
                processes.replace_disk(next, false);
                processes.restart(next);
                processes.restart(leader);
            }
        }
        Ok(())
    }
}

/// Kills all nodes at once, and restarts them. The logs of a majority must reach as far as was committed: clients do not miss a lost write
/// that they have overwritten since.
async fn restart_all(processes: &mut Processes) -> Result<(), Failure> {
    let leader = processes.leader().await;
    let commit = once(processes, leader, |_| true).await?.commit;
    processes.kill_all();
    (0..NODES).for_each(|node| processes.restart(node));
    let mut ends = Vec::new();
    for node in 0..NODES {
        ends.push(once(processes, node, |_| true).await?.last);
    }
    match ends.iter().filter(|end| **end >= commit).count() > ends.len() / 2 {
        true => Ok(()),
        false => Err(Violation::LostWrite.shown_by(format!(
            "index {commit} was committed, and the logs end at {ends:?}"
        ))),
    }
}

/// Two campaign that do not hear of each other, and both ask the one between them, which has seen less than either. When it
/// has voted for one, which never learns so, it is restarted: the other may ask in the same term.
async fn restart_between(processes: &mut Processes) {
    let leader = processes.leader().await;
    let (between, last) = ((leader + 1) % NODES, (leader + 2) % NODES);
    processes.kill(between);
    sleep(CALM / 4).await;
    processes.link(leader, last, Condition::Cut);
    processes.link_to(between, leader, Condition::Cut);
    processes.link_to(between, last, Condition::Cut);
    processes.kill(leader);
    processes.restart(leader);
    let begin = processes.traced(between);
    processes.restart(between);
    let deadline = Instant::now() + LASTING;
    while processes.votes(between, begin).is_empty() && Instant::now() < deadline {
        sleep(Duration::from_millis(2)).await;
    }
    processes.kill(between);
    processes.restart(between);
    sleep(CALM).await;
    processes.link(leader, last, Condition::Good);
    processes.links_of(between, Condition::Good);
}

fn nodes(bug: Bug) -> Nodes {
    Box::new(move |place| {
        Program::KeyValue(Arguments {
            place,
            bug,
            heartbeat: Duration::from_millis(30),
            election: Duration::from_millis(250),
            snapshot_bytes: 10_000,
        })
    })
}

async fn befall_all(bug: Bug) -> Result<(), Failure> {
    let processes = Processes::start(NODES, nodes(bug)).await;
    inject(processes, faults(bug), &format!("{bug:?}")).await
}

/// Runs all faults on nodes that require TLS, and whose packets cross a bridge.
pub fn withstands_with_tls_in_namespaces() -> Result<(), Failure> {
    run_in_namespaces(async |namespaces| {
        let processes = Processes::across(&namespaces, nodes(Bug::None));
        let processes = processes.with_links(Namespaces::ADDRESSES[0]).await;
        let processes = processes.with_tls().started();
        processes.serves().await;
        let plain = processes.client(PATIENCE).with_tls(None);
        match plain.get("key".into()).await {
            Err(error) if error.is_denied() => inject(processes, &FAULTS, "tls").await,
            other => Err(format!("a client in plain text got {other:?}").into()),
        }
    })
}

/// Injects faults one after the other while clients are at work, which must be served again after each. Checks the clients' history and
/// the servers' votes at the end.
async fn inject(mut processes: Processes, faults: &[Fault], name: &str) -> Result<(), Failure> {
    processes.try_write().await?;
    let history = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("faults-{name}.ndjson"));
    let clients = Clients::start(&processes.addresses, processes.tls.clone(), &history);
    let counts = &clients.counts;
    for fault in faults {
        sleep(CALM).await;
        let in_flight = timeout(PATIENCE, async {
            loop {
                match counts.in_flight.load(Ordering::Relaxed) {
                    0 => tokio::task::yield_now().await,
                    some => return some,
                }
            }
        });
        in_flight
            .await
            .map_err(|_| format!("nothing is under way when {fault:?} comes"))?;
        fault.befall(&mut processes).await?;
        let answered = counts.answered.load(Ordering::Relaxed);
        let again = async {
            while counts.answered.load(Ordering::Relaxed) < answered + 50 {
                sleep(Duration::from_millis(5)).await;
            }
        };
        timeout(PATIENCE, again)
            .await
            .map_err(|_| format!("clients are not served after {fault:?}"))?;
    }
    let history = clients.finish(&processes.addresses).await;
    let votes = processes.check_votes()?;
    let totals = history.check()?;
    println!(
        "{} operations answered, {} whose outcome is unknown, on {} keys; {votes} votes",
        totals.answered, totals.unknown, totals.keys
    );
    Ok(())
}

/// Asserts that faults do no harm to nodes that are correct, with the extensions of Raft or without.
pub fn withstands(rounds: usize, bug: Bug) -> Result<(), Failure> {
    for _ in 0..rounds {
        run(befall_all(bug))?;
    }
    Ok(())
}

/// Checks that the faults make nodes with this bug commit one of the expected violations.
pub fn is_found(bug: Bug, expected: &[Violation]) -> Result<(), String> {
    find(&format!("{bug:?}"), expected, || run(befall_all(bug)))
}

pub fn only_the_expected_violation_counts() {
    let search = |test: &dyn Fn() -> _| find("control", &[Violation::LostWrite], test);
    let assert_missed = |test: &dyn Fn() -> _, reason: &str| {
        let error = search(test).expect_err(reason);
        assert!(error.contains(reason), "{error}");
    };
    let never_starts = async || {
        let mut processes = Processes::local(NODES, nodes(Bug::NeverSyncs)).await;
        processes.patience = Duration::from_millis(10);
        inject(processes, faults(Bug::NeverSyncs), "never-starts").await
    };
    assert_missed(&|| run(never_starts()), "the cluster does not serve");
    // Unlike `panic!`, this prints nothing.
    let panics = async || -> Result<(), Failure> { resume_unwind(Box::new(())) };
    assert_missed(&|| run(panics()), "panicked");
    assert_missed(&|| Ok(()), "none of [LostWrite]");
    let violates = |violation: Violation| Err(violation.shown_by("simulated".to_owned()));
    assert_missed(&|| violates(Violation::DoubleVote), "DoubleVote");
    assert_eq!(search(&|| violates(Violation::LostWrite)), Ok(()));
}

/// Runs a test to its end. A panic becomes an error.
pub fn run<E: From<String>>(test: impl Future<Output = Result<(), E>>) -> Result<(), E> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .map_err(|error| error.to_string())?;
    let outcome = catch_unwind(AssertUnwindSafe(|| runtime.block_on(test)));
    outcome.unwrap_or_else(|_| Err("the test has panicked".to_owned().into()))
}

/// Runs a test at the first side of new network namespaces.
pub fn run_in_namespaces<F>(
    test: impl FnOnce(Namespaces) -> F + Send + 'static,
) -> Result<(), Failure>
where
    F: Future<Output = Result<(), Failure>> + Send + 'static,
{
    let namespaces = Namespaces::new().map_err(|error| format!("{error:#}"))?;
    // The runtime's threads inherit the namespace of the thread that creates them.
    let there = thread::spawn(move || {
        let entered = namespaces.entrance(0).enter();
        entered.map_err(|error| format!("{error:#}"))?;
        run(test(namespaces))
    });
    there
        .join()
        .map_err(|_| "the test has panicked".to_owned())?
}
