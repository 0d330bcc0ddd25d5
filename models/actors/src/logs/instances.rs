//! The instances that both logs have. Each log lists those that it checks, with their times.

use quorate_checker::instances::{Method, Sentence};

use super::{LogSize, WithClients, scenario};
use crate::family::Parameters;
use crate::family::instances::{InstanceOf, by, named, search};
use crate::faults::LostWrites;
use crate::service::Name::{Eviction, Reads, Retries, Snapshots, Transfer, Writes};

/// An instance of the log whose size has the type `S`.
pub type LogInstance<S> = InstanceOf<WithClients<S>>;

/// The name of the instance whose seeds draw their own services.
pub(super) const WALKS: &str = "walks";

/// The number of walks that the default run takes through each log.
pub const SEEDS: u64 = 80;

/// The default run demands each witness of this many walks.
pub const WITNESSES: u64 = 3;

pub const LINEARIZABLE: Sentence = Sentence::holds(
    "As real nodes run it, replies are linearizable. Separate checks cover reads, \
     retries, sessions, snapshots and leadership transfers, with at most 1 \
     election.",
)
.further();

pub const SERVED: Sentence = Sentence::holds(
    "After a snapshot, or a transfer to a server that is down, a client is served \
     within {time}.",
)
.further();

pub const RANDOM: Sentence =
    Sentence::sampled("Random runs, which are no proof, pass with more servers and slow links.")
        .further();

/// Checks a size without clients.
pub fn alone<S: LogSize>(name: &'static str, purpose: &'static str, size: S) -> LogInstance<S> {
    search(name, purpose, size.into())
}

pub fn reads<S: LogSize>() -> LogInstance<S> {
    search(
        "reads",
        "a deposed leader and a new leader get a read",
        scenario(Reads),
    )
}

pub fn two_reads<S: LogSize>() -> LogInstance<S> {
    search(
        "two-reads",
        "a response to the first read's round must not confirm the second",
        scenario(Reads).clients(&["rwr"]),
    )
}

pub fn leads_again<S: LogSize>() -> LogInstance<S> {
    search(
        "leads-again",
        "a leader that is elected again gets the responses to its earlier entry and read",
        scenario(Reads).servers(2).clients(&["wr"]).owners(&[1, 1]),
    )
}

pub fn two_writers<S: LogSize>() -> LogInstance<S> {
    search(
        "two-writers",
        "the requests of two clients overlap",
        scenario(Reads).clients(&["w", "wr"]).owners(&[1]),
    )
}

pub fn retries<S: LogSize>() -> LogInstance<S> {
    search(
        "retries",
        "a command is in a log twice, across a change of leader",
        scenario(Retries),
    )
}

pub fn late_retries<S: LogSize>() -> LogInstance<S> {
    search(
        "late-retries",
        "a retry arrives after the client's next command",
        scenario(Retries).clients(&["ww"]).absent(3),
    )
}

pub fn stranger<S: LogSize>() -> LogInstance<S> {
    let mut size = scenario(Retries).servers(2).owners(&[1]).copies(1);
    size.clients.stranger = true;
    search("stranger", "a stranger uses a client's session", size)
}

pub fn eviction<S: LogSize>() -> LogInstance<S> {
    search(
        "eviction",
        "a command arrives after its session was evicted",
        scenario(Eviction),
    )
}

pub fn evicted_retry<S: LogSize>() -> LogInstance<S> {
    let size = scenario(Eviction).clients(&["w", "oo"]).copies(2);
    search(
        "evicted-retry",
        "a client retries a write while another evicts its session",
        size.compacting(&[2]).absent(3),
    )
}

pub fn new_session<S: LogSize>() -> LogInstance<S> {
    search(
        "new-session",
        "a client opens a session while the leader changes",
        scenario(Eviction).clients(&["ow"]).owners(&[1, 2]),
    )
}

pub fn snapshots<S: LogSize>() -> LogInstance<S> {
    search(
        "snapshots",
        "a server compacts its log, and a follower installs the snapshot",
        scenario(Snapshots),
    )
}

pub fn two_snapshots<S: LogSize>() -> LogInstance<S> {
    search(
        "two-snapshots",
        "a follower with a snapshot of its own gets the leader's",
        scenario(Snapshots).owners(&[1]).compacting(&[1, 3]),
    )
}

pub fn conflicting_snapshot<S: LogSize>() -> LogInstance<S> {
    let mut size = scenario(Snapshots).clients(&["wr"]).compacting(&[2]);
    size.clients.stale_entries = Some(3);
    search(
        "conflicting-snapshot",
        "a deposed leader with a longer, conflicting log gets a snapshot",
        size,
    )
}

pub fn unsynced_snapshots<S: LogSize>() -> LogInstance<S> {
    search(
        "unsynced-snapshots",
        "a server compacts entries that are not synced yet",
        scenario(Snapshots).absent(3).lost_writes(LostWrites::All),
    )
}

pub fn transfer<S: LogSize>() -> LogInstance<S> {
    search(
        "transfer",
        "a leadership transfer races with an election",
        scenario(Transfer),
    )
}

pub fn live_snapshots<S: LogSize>() -> LogInstance<S> {
    search(
        "live-snapshots",
        "a follower catches up through a snapshot",
        scenario(Snapshots).clients(&["w"]).owners(&[1]).live(),
    )
}

pub fn live_transfer<S: LogSize>() -> LogInstance<S> {
    search(
        "live-transfer",
        "a leader gives up a transfer to a server that is down",
        scenario(Transfer).owners(&[1]).absent(2).live(),
    )
}

pub fn late_messages<S: LogSize>() -> LogInstance<S> {
    let mut size = scenario(Snapshots).owners(&[1]);
    size.clients.late_messages = true;
    let sentence = "It is safe if its very first messages arrive again after a snapshot.";
    search(
        "late-messages",
        "a server gets entries that it has compacted",
        size,
    )
    .showing(Sentence::holds(sentence).further())
}

pub fn rollbacks<S: LogSize>() -> Vec<LogInstance<S>> {
    let rolled_back = || scenario(Writes).clients(&["ww"]).rolled_back(3);
    let mut with_election = rolled_back().owners(&[1, 2]);
    with_election.clients.log_commands = Some(1);
    Sentence::holds("If a disk is rolled back, a server stops once it has proof of that.")
        .further()
        .shown_by([
            search(
                "rollback",
                "a follower restarts from an earlier disk, and is reminded of an entry",
                rolled_back().live(),
            )
            .taking(0.5),
            search(
                "rollback-and-election",
                "that follower elects a leader that lacks a committed entry",
                with_election,
            )
            .taking(0.6),
        ])
}

/// One and two servers with the nodes' options and lost writes.
pub fn few_servers<S: LogSize>() -> Vec<LogInstance<S>> {
    let deployed = |servers| {
        let mut size = WithClients::default().servers(servers);
        size.change_bounds(|bounds| bounds.settings.deployed = true);
        size.lost_writes(LostWrites::Lazy)
    };
    Sentence::holds("With 1 or 2 servers and lost writes, it is safe and live.")
        .further()
        .shown_by([
            search("sole-voter", "a server is a quorum by itself", deployed(1)).taking(0.1),
            search(
                "two-deployed-servers",
                "the smallest size with messages, the nodes' options and lost writes",
                deployed(2),
            )
            .taking(0.6),
        ])
}

/// `size` with each single broken link among three servers. This leaks the names, which begin with
/// `prefix`.
pub fn with_each_link<S: LogSize>(prefix: &str, size: S) -> Vec<LogInstance<S>> {
    let mut instances = Vec::new();
    for link in [
        "1-2", "1-3", "2-3", "1to2", "2to1", "1to3", "3to1", "2to3", "3to2",
    ] {
        let mut size = WithClients::from(size);
        let broken = link.parse().expect("the link is valid");
        size.change_bounds(|bounds| bounds.faults.broken_links = Some(broken));
        let name = format!("{prefix}-{link}").leak();
        instances.push(search(
            name,
            "a leader remains although this link stays broken",
            size,
        ));
    }
    instances
}

/// The default run's checks of `size` with each single broken link.
pub fn broken_links<S: LogSize>(size: S) -> Vec<LogInstance<S>> {
    let instances = with_each_link("broken-link", size).into_iter();
    Sentence::holds("As real nodes run it, it keeps a leader if any one link stays broken.")
        .further()
        .shown_by(instances.map(|instance| instance.taking(0.2)))
}

pub fn walks<S: LogSize>() -> LogInstance<S> {
    let method = Method::Walks {
        seeds: SEEDS,
        witnesses: WITNESSES,
    };
    let purpose = "long random walks through services that each seed draws";
    named(WALKS, purpose, Parameters::default())
        .checked_by(method)
        .taking(6.5)
}

pub fn late_safety<S: LogSize>() -> LogInstance<S> {
    let purpose = "the default size, whose safety is also checked after stabilisation";
    by(
        Method::Search,
        "late-safety",
        purpose,
        WithClients::default().lost_writes(LostWrites::Lazy),
    )
}

/// The larger scenarios without a change of members.
pub fn deep_scenarios<S: LogSize>() -> Vec<LogInstance<S>> {
    itertools::concat([
        deep_reads(),
        deep_sessions(),
        deep_snapshots(),
        deep_transfers(),
    ])
}

fn deep_reads<S: LogSize>() -> Vec<LogInstance<S>> {
    let writes_and_reads = || scenario(Reads).clients(&["wr"]);
    vec![
        search(
            "reader-and-writer",
            "one client reads while another writes",
            scenario(Reads).clients(&["w", "r"]),
        ),
        search(
            "returning-leader",
            "a deposed leader is elected again, and gets a read",
            writes_and_reads().owners(&[1, 2, 1]),
        ),
        search(
            "three-leaders",
            "each server leads once",
            writes_and_reads().owners(&[1, 2, 3]),
        ),
        search(
            "reads-with-heartbeats",
            "heartbeats overlap with a read's round",
            writes_and_reads().early_timers(),
        ),
        search(
            "live-write",
            "a write is answered after a change of leader",
            scenario(Reads).clients(&["w"]).live(),
        ),
        search(
            "live-read",
            "a read is answered after a change of leader",
            writes_and_reads().live(),
        ),
    ]
}

fn deep_sessions<S: LogSize>() -> Vec<LogInstance<S>> {
    vec![
        search(
            "retries-at-a-returning-leader",
            "a leader that is elected again gets a retry",
            scenario(Retries).owners(&[1, 2, 1]),
        ),
        search(
            "live-retries",
            "a retry is answered after a change of leader",
            scenario(Retries).live(),
        ),
        search(
            "eviction-at-two-leaders",
            "a session is evicted while the leader changes",
            scenario(Eviction).clients(&["w", "oo"]).owners(&[1, 2]),
        ),
        search(
            "live-eviction",
            "a client whose session was evicted gets an answer",
            scenario(Eviction).clients(&["w", "o"]).live(),
        ),
    ]
}

fn deep_snapshots<S: LogSize>() -> Vec<LogInstance<S>> {
    let one_write = || scenario(Snapshots).clients(&["w"]);
    vec![
        search(
            "read-after-snapshot",
            "a client reads after a snapshot",
            scenario(Snapshots).clients(&["wwr"]),
        ),
        search(
            "rival-snapshots",
            "two leaders send their snapshots to one follower",
            one_write().owners(&[1, 2, 2]).compacting(&[1, 2]),
        ),
        search(
            "live-snapshots-at-two-leaders",
            "a follower catches up after a change of leader",
            one_write().live(),
        ),
        search(
            "live-later-snapshots",
            "a follower catches up while the leader takes a later snapshot",
            scenario(Snapshots).owners(&[1]).live(),
        ),
    ]
}

fn deep_transfers<S: LogSize>() -> Vec<LogInstance<S>> {
    vec![
        search(
            "transfer-among-four",
            "a transfer needs the votes of two other servers",
            scenario(Transfer).servers(4).absent(4),
        ),
        search(
            "transfer-and-return",
            "the first leader is elected again after its transfer",
            scenario(Transfer).owners(&[1, 2, 1]),
        ),
        search(
            "live-transfer-with-election",
            "a client is served after a transfer and an election",
            scenario(Transfer).live(),
        ),
        search(
            "aborted-transfer",
            "a heartbeat aborts a transfer",
            scenario(Transfer).owners(&[1]).early_timers(),
        ),
    ]
}
