//! With `--split-batch`, a leader sends a batch in parts. An acceptor can then hold votes of two
//! ballots for one batch, and a candidate must compare the votes slot by slot.
//!
//! That takes up to five ballots and two rival batches, which are too many states. The search therefore
//! continues a run in which servers 1 and 2 have each proposed a batch, and all have restarted.

use clap::ValueEnum;
use quorate::cluster::Cluster;
use quorate::multi_paxos as paxos;
use quorate::protocol::ProcessId;
use quorate::replicated_log::{ENTRY_BYTES, Entry, Limits, Proposal, Register, Request, Timer};
use quorate_actors::adapter::Node;
use serde::Serialize;

use super::{History, MultiPaxos, SUBMITTED, Server, Size, Unphased, limits};

const SERVERS: [ProcessId; 3] = [ProcessId(0), ProcessId(1), ProcessId(2)];
const BATCHES: [[u8; 2]; 2] = [[1, 2], [3, 4]];

/// What has become of the batch of ballot 2. Only server 1 has the batch of ballot 1.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum SecondBatch {
    /// Servers 2 and 3 have voted for it
    Chosen,
    /// Only server 2 has voted for it
    Unchosen,
}

impl SecondBatch {
    pub(super) fn assumption(self) -> String {
        let voters = match self {
            Self::Chosen => "servers 2 and 3 have",
            Self::Unchosen => "server 2 has",
        };
        format!(
            "the search continues a run in which server 1 has voted for its batch of ballot 1, \
             and {voters} voted for another in ballot 2; during faults, no client sends more, \
             and only the last ballot follows ballot 3"
        )
    }

    /// The servers after that run, and its history. `protocol` builds a server with given limits.
    pub(super) fn prefix(
        self,
        size: Size,
        protocol: impl Fn(Limits) -> MultiPaxos,
    ) -> (Vec<Node<MultiPaxos>>, History) {
        let cluster = self.run();
        let mut nodes = Vec::new();
        for id in SERVERS {
            let mut limits = limits(size);
            if id == SERVERS[2] {
                limits.message_bytes_max = ENTRY_BYTES;
            }
            let mut all = Node::all(&protocol(limits), super::admits, size.settings);
            nodes.push(
                all.swap_remove(id.index())
                    .starting_from(cluster.disk(id).clone()),
            );
        }
        let mut history = History::default();
        for command in BATCHES.into_iter().flatten() {
            history.insert((
                SUBMITTED,
                Entry::Command {
                    origin: None,
                    command,
                },
            ));
        }
        let leader = cluster.state(SERVERS[1]).expect("no server crashes");
        for (slot, _, entry) in leader.log.votes().filter(|vote| vote.0 <= leader.commit) {
            history.insert((slot, entry.clone()));
        }
        (nodes, history)
    }

    fn run(self) -> Cluster<paxos::MultiPaxos<Register>> {
        let protocol = paxos::MultiPaxos::new(SERVERS.len(), Limits::default());
        let mut cluster = Cluster::new(protocol.expect("there is a server"), 0);
        let propose = |batch: [u8; 2]| {
            let proposals = batch.map(|command| Proposal::Command {
                origin: None,
                command,
            });
            Request::Propose(proposals.into())
        };
        let settle_without_first = |cluster: &mut Cluster<_>| {
            while let Some(envelope) = cluster.in_flight.pop_front() {
                if envelope.to != SERVERS[0] {
                    cluster.deliver(envelope);
                }
            }
        };
        cluster.expire(SERVERS[0], Timer::Election);
        cluster.settle();
        cluster.submit(SERVERS[0], propose(BATCHES[0]));
        cluster.in_flight.clear();
        cluster.expire(SERVERS[1], Timer::Election);
        settle_without_first(&mut cluster);
        cluster.submit(SERVERS[1], propose(BATCHES[1]));
        if self == Self::Chosen {
            settle_without_first(&mut cluster);
        }
        cluster
    }
}

pub(super) fn add_witness(check: Unphased, size: Size) -> Unphased {
    if size.split_batch.is_none() || size.ballots < 3 {
        return check;
    }
    let has_part =
        |server: &Server| server.log.ballot(2) < server.log.ballot(1) && server.log.last() > 1;
    check.witness("a server has votes of two ballots for one batch", |it| {
        it.some_actor(has_part, |has, _| *has)
    })
}
