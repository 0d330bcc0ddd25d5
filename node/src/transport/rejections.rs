//! Makes a node give way when its peers cannot decode its messages.
//!
//! A leader that has been upgraded may accept a command that its followers do not know. They close
//! each connection that carries the command, but still answer heartbeats in between. The leader
//! would therefore stay in office and commit nothing. Instead it falls silent, which any protocol
//! must tolerate. It steps down, and the others elect a leader that overwrites the command.
//!
//! The evidence is only that peers close connections while the node makes no progress, so this also
//! works with peers of earlier releases.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use quorate::protocol::ProcessId;

use super::lock;
use crate::alert::alert;
use crate::environment::{elapsed, now};

/// A peer counts as rejecting once it has closed this many connections in a row, each within an
/// election timeout. A peer that restarts closes only one.
const CLOSED_MIN: u32 = 3;

/// The length of the silence, in election timeouts. It allows for several elections, because another
/// upgraded node that has the command may be elected first.
const SILENT_ELECTIONS: u32 = 8;

/// What a node knows about its outbound connections. The default never falls silent.
#[derive(Debug, Default)]
pub(crate) struct Rejections(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// The minimum election timeout, or zero if the protocol has no elections.
    election: Duration,
    /// Peers without a problem have no entry.
    problems: BTreeMap<ProcessId, Problem>,
    silent_until: Option<Instant>,
}

#[derive(Clone, Copy, Debug)]
enum Problem {
    Unreachable,
    /// The peer has closed `count` connections in a row, the last one at `latest`.
    Closes {
        count: u32,
        latest: Instant,
    },
}

impl Rejections {
    pub(crate) fn set_election_timeout(&self, election: Duration) {
        lock(&self.0).election = election;
    }

    /// Whether the node must drop its outgoing messages.
    pub(super) fn is_silent(&self) -> bool {
        let mut state = lock(&self.0);
        state.silent_until.take_if(|until| *until <= now());
        state.silent_until.is_some()
    }

    /// Forgets the closed connections, because the node is making progress or has nothing to do.
    /// A network that merely resets connections therefore never silences a node.
    pub(crate) fn on_progress(&self) {
        lock(&self.0).forget_closes();
    }

    pub(super) fn on_unreachable(&self, peer: ProcessId) {
        lock(&self.0).problems.insert(peer, Problem::Unreachable);
    }

    pub(super) fn on_connected(&self, peer: ProcessId) {
        let problems = &mut lock(&self.0).problems;
        if let Some(Problem::Unreachable) = problems.get(&peer) {
            problems.remove(&peer);
        }
    }

    /// Notes the end of a connection that has lasted for `time`. `voters` are the node's voting peers.
    pub(super) fn on_closed(&self, peer: ProcessId, time: Duration, voters: &[ProcessId]) {
        let mut state = lock(&self.0);
        let earlier = state.problems.remove(&peer);
        if time >= state.election {
            return;
        }
        let count = match earlier {
            Some(Problem::Closes { count, .. }) => count.saturating_add(1),
            _ => 1,
        };
        let latest = now();
        state
            .problems
            .insert(peer, Problem::Closes { count, latest });
        if count < CLOSED_MIN || state.has_majority(voters) {
            return;
        }
        let silence = state.election.saturating_mul(SILENT_ELECTIONS);
        state.silent_until = Some(latest + silence);
        state.forget_closes();
        drop(state);
        alert(format_args!(
            "no majority accepts this node's messages, so it sends none for {silence:.1?} and leaves \
             the leadership to the others. Node {} closes each connection, probably because it \
             cannot decode a command: use a new variant only after all nodes are upgraded",
            peer.0
        ));
    }
}

impl State {
    fn forget_closes(&mut self) {
        self.problems
            .retain(|_, problem| matches!(problem, Problem::Unreachable));
    }

    /// Whether this node and the voters that accept its messages form a majority.
    fn has_majority(&self, voters: &[ProcessId]) -> bool {
        let accepts = |peer: &&ProcessId| match self.problems.get(peer) {
            None => true,
            Some(Problem::Unreachable) => false,
            Some(Problem::Closes { count, latest }) => {
                *count < CLOSED_MIN || elapsed(*latest) >= self.election
            }
        };
        let accepting = voters.iter().filter(accepts).count();
        2 * (accepting + 1) > voters.len() + 1
    }
}
