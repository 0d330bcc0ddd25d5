//! How fast a decree of Paxos is decided: decrees a second through three acceptors.
//!
//! One thread takes all steps; a message is a value in a queue, nothing is encoded, and a record is durable as soon as
//! it is written. What is left is the protocol's own code and the hold-back queue; a runtime comes on top. Decided
//! means that all proposers and the learner have told the same value, one that was proposed: each decree checks it.
//!
//! Message delays are counted beside: how many messages, of which each waits for the one before, it takes until the
//! learner knows; with contention, how many rounds.
//!
//! * *Phases 1 and 2*: there are four: Prepare, Promise, Accept, Accepted.
//! * *Phase 2 only*: there are two, the last two. The first phase says nothing of the value, so that a leader
//!   gets it over with before there is a request, once for all decrees (Lamport: *Paxos Made Simple*, 2001, §3). Fewer
//!   than two there cannot be, in general: a decision that survives a failure must have reached an acceptor and come
//!   from there (Lamport: *Lower Bounds for Asynchronous Consensus*, Distributed Computing 19(2), 2006). Here the
//!   promise that completes the majority stands in for the request.
//! * *With contention* it can be any number. Several proposers propose different values at the same time. Messages
//!   arrive in rounds, those of a round in random order; who is rejected campaigns again after so many rounds, a
//!   random number. Without that back-off proposers reject each other for longer, and nothing bounds how long. (If
//!   they campaigned only once all else is at rest, it would not come to that: nobody rejects the highest ballot.)

use std::hint::black_box;
use std::ops::RangeInclusive;
use std::sync::Once;

use bytes::Bytes;
use criterion::{BatchSize, Bencher, Criterion, Throughput};
use fastrand::Rng;
use quorate::cluster::{Cluster, Envelope};
use quorate::paxos::{Message, Output, Paxos, Progress, Quorums, Request, State, Timer};
use quorate::protocol::{Data, ProcessId};

const ACCEPTORS: usize = 3;
/// The number of messages per round for which space is preallocated.
const ROUND_CAPACITY: usize = 16;

/// One decree, whose messages arrive in rounds.
struct Decree<V: Data> {
    cluster: Cluster<Paxos<V>>,
    proposed: Vec<V>,
    /// The proposals that are not submitted yet.
    requests: Vec<(ProcessId, Request<V>)>,
    /// The promise that completes a majority, if only phase 2 is measured.
    last_promise: Option<Envelope<Message<V>>>,
    /// Shuffles each round, and draws back-offs from the range. `None` delivers in order.
    chance: Option<(Rng, RangeInclusive<usize>)>,
    /// For each proposer, the round at whose end it campaigns again. Proposers have the first ids.
    campaigns: Vec<Option<usize>>,
    /// An empty buffer for the next round.
    spare: Vec<Envelope<Message<V>>>,
    round: usize,
    delivered: usize,
    /// The round of the first output, which is the learner's.
    learned: Option<usize>,
}

/// How decrees are decided.
struct Scenario {
    name: &'static str,
    proposers: u16,
    /// Whether the first phase is over before anything is measured.
    holds_promises: bool,
    /// How many rounds whoever is rejected waits; or nothing where nothing is left to chance.
    back_off: Option<RangeInclusive<usize>>,
    /// What must be counted, where nothing is left to chance.
    delays: Option<usize>,
}

impl<V: Data> Decree<V> {
    fn begin(&mut self) {
        for (proposer, request) in self.requests.drain(..) {
            self.cluster.submit(proposer, request);
        }
        if let Some(promise) = self.last_promise.take() {
            self.cluster.deliver(promise);
        }
    }

    /// Delivers all messages in flight. Then the proposers whose back-off has ended campaign.
    fn pass_round(&mut self) {
        self.round += 1;
        let spare = std::mem::take(&mut self.spare);
        let mut arrived = Vec::from(std::mem::replace(&mut self.cluster.in_flight, spare.into()));
        self.delivered += arrived.len();
        if let Some((chance, _)) = &mut self.chance {
            chance.shuffle(&mut arrived);
        }
        for envelope in arrived.drain(..) {
            let to = envelope.to;
            let is_rejection = matches!(envelope.message, Message::Rejected { .. });
            self.cluster.deliver(envelope);
            if is_rejection && self.campaigns[to.index()].is_none() && self.is_waiting(to) {
                let (chance, back_off) = self.chance.as_mut().expect("there is contention");
                self.campaigns[to.index()] = Some(self.round + chance.usize(back_off.clone()));
            }
        }
        self.spare = arrived;
        for proposer in self.cluster.protocol().proposers() {
            let due = self.campaigns[proposer.index()].take_if(|due| *due <= self.round);
            if due.is_some() && self.is_waiting(proposer) {
                self.cluster.expire(proposer, Timer::Campaign);
            }
        }
        if !self.cluster.outputs.is_empty() {
            self.learned.get_or_insert(self.round);
        }
    }

    /// Whether `Timer::Campaign` is set. `Cluster::timers` would allocate.
    fn is_waiting(&self, proposer: ProcessId) -> bool {
        let Some(State::Proposer(proposer)) = self.cluster.state(proposer) else {
            return false;
        };
        matches!(proposer.progress, Progress::Waiting { .. })
    }

    /// Takes steps until all who wait for the decision know it, and checks what they know. Gives itself back, so that
    /// its memory is freed where nothing is measured.
    // `tools/count-instructions` finds it by its name.
    #[inline(never)]
    fn decide(mut self) -> Self {
        self.begin();
        while self.cluster.outputs.len() <= self.proposed.len() {
            self.pass_round();
            assert!(self.round < 10_000, "it is never decided");
        }
        self.check();
        self
    }

    /// All know the same value, and it was proposed.
    fn check(&self) {
        let (paxos, outputs) = (self.cluster.protocol(), &self.cluster.outputs);
        let [(learner, chosen @ Output::Chosen(value)), others @ ..] = &outputs[..] else {
            panic!("no value is chosen: {outputs:?}");
        };
        assert_eq!(paxos.learners().next(), Some(*learner));
        let knows = |proposer| others.iter().any(|(id, _)| *id == proposer);
        assert!(paxos.proposers().all(knows), "a proposer has no output");
        let agree = others.iter().all(|(_, output)| output == chosen);
        assert!(agree, "the outputs differ: {outputs:?}");
        assert!(self.proposed.contains(value), "nobody has proposed that");
    }
}

impl Scenario {
    fn all() -> Vec<Self> {
        let alone = |name, holds_promises, delays| Self {
            name,
            proposers: 1,
            holds_promises,
            back_off: None,
            delays: Some(delays),
        };
        let contended = |name, proposers, back_off| Self {
            name,
            proposers,
            holds_promises: false,
            back_off: Some(back_off),
            delays: None,
        };
        // Up to what a decree takes without contention.
        let back_off = 0..=4;
        vec![
            alone("phase 2 only", true, 2),
            alone("phases 1 and 2", false, 4),
            contended("2 proposers", 2, back_off.clone()),
            contended("3 proposers", 3, back_off),
            contended("2 proposers without back-off", 2, 0..=0),
            contended("3 proposers without back-off", 3, 0..=0),
        ]
    }

    /// The decree of this number, with values that are its own.
    fn decree<V: Data>(&self, number: u64, value: fn(u64) -> V) -> Decree<V> {
        let chance = self.back_off.clone();
        let chance = chance.map(|back_off| (Rng::with_seed(number), back_off));
        let quorums = Quorums::majorities(ACCEPTORS).expect("there are acceptors");
        let paxos = Paxos::new(self.proposers.into(), 1, quorums).expect("there are proposers");
        let numbers = (0..self.proposers.into()).map(|p| number * u64::from(self.proposers) + p);
        let proposed: Vec<V> = numbers.map(value).collect();
        let requests = proposed.iter().cloned().map(Request::Propose);
        let mut decree = Decree {
            requests: paxos.proposers().zip(requests).collect(),
            cluster: Cluster::without_disks(paxos, 0),
            campaigns: vec![None; proposed.len()],
            proposed,
            last_promise: None,
            chance,
            spare: Vec::with_capacity(ROUND_CAPACITY),
            round: 0,
            delivered: 0,
            learned: None,
        };
        // The cluster's queues should not grow during the measurement.
        decree.cluster.outputs.reserve(decree.proposed.len() + 1);
        decree.cluster.in_flight.reserve(ROUND_CAPACITY);
        if self.holds_promises {
            decree.begin();
            decree.pass_round();
            // A majority; the others are lost.
            decree.cluster.in_flight.truncate(ACCEPTORS / 2 + 1);
            decree.last_promise = decree.cluster.in_flight.pop_back();
            decree.cluster.settle();
            (decree.round, decree.delivered) = (0, 0);
        }
        decree
    }
}

/// Of so many different decrees, one after another, over and over.
const DECREES: u64 = 1_000;

/// Counts what time does not change, and compares it with the table in `decrees.md`.
fn count(scenario: &Scenario) {
    let decided = (0..DECREES).map(|number| scenario.decree(number, |value| value).decide());
    let sent = |decree: &Decree<_>| decree.delivered + decree.cluster.in_flight.len();
    let counts: Vec<(usize, usize)> = decided
        .map(|decree| (decree.learned.expect("the learner knows"), sent(&decree)))
        .collect();
    if let Some(expected) = scenario.delays {
        assert!(counts.iter().all(|(delays, _)| *delays == expected));
    }
    let mean = |of: fn(&(usize, usize)) -> usize| {
        counts.iter().map(of).sum::<usize>() as f64 / DECREES as f64
    };
    let delays = mean(|(delays, _)| *delays);
    let messages = mean(|(_, messages)| *messages);
    let most = counts.iter().map(|(delays, _)| *delays).max();
    let most = most.unwrap_or_default();
    println!(
        "{}: {delays:.2} message delays (at most {most}), {messages:.1} messages",
        scenario.name
    );
    let row = format!(
        "| {} | {delays:.2} ({most}) | {messages:.1} |",
        scenario.name
    );
    let mut lines = include_str!("decrees.md").lines();
    assert!(
        lines.any(|line| line.starts_with(&row)),
        "benches/protocol/decrees.md has no row that begins with: {row}"
    );
}

fn measure<V: Data>(
    bencher: &mut Bencher<'_>,
    scenario: &Scenario,
    numbers: &mut impl Iterator<Item = u64>,
    value: fn(u64) -> V,
) {
    bencher.iter_batched(
        || scenario.decree(numbers.next().expect("they never end"), value),
        |decree| black_box(decree).decide(),
        // Few enough for the cache.
        BatchSize::NumIterations(100),
    );
}

/// Times both phases of one proposer.
pub fn one_decree(bencher: &mut Bencher<'_>) {
    let scenario = Scenario::all()
        .into_iter()
        .find(|it| it.proposers == 1 && !it.holds_promises);
    measure(
        bencher,
        &scenario.expect("it is listed"),
        &mut (0..),
        |value| value,
    );
}

/// Times decrees with values of one kind.
fn decide<V: Data>(criterion: &mut Criterion, name: &str, value: fn(u64) -> V) {
    let mut group = criterion.benchmark_group(format!("decree of {name}"));
    group.throughput(Throughput::Elements(1));
    for scenario in Scenario::all() {
        let mut numbers = (0..DECREES).cycle();
        let counted = Once::new();
        group.bench_function(scenario.name, |bencher| {
            // Only a selected benchmark prints its counts.
            counted.call_once(|| count(&scenario));
            measure(bencher, &scenario, &mut numbers, value);
        });
    }
    group.finish();
}

/// Decrees, each way.
pub fn decrees(criterion: &mut Criterion) {
    decide(criterion, "8 bytes", |value| value);
    decide(criterion, "1 KiB, shared", |value| {
        let mut bytes = vec![0; 1024];
        bytes[..8].copy_from_slice(&value.to_le_bytes());
        Bytes::from(bytes)
    });
}
