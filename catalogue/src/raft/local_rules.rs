//! Checks the rules that each server must obey at all times.
//!
//! A broken rule may take several more terms and faults to violate a safety property (Raft paper,
//! Figure 3). Checking the rules exposes the bug immediately, so much smaller instances suffice.

use itertools::Itertools;
use quorate::protocol::Effect;
use quorate::raft::{Entry, Message, Register, State};
use quorate_checker::Property;
use quorate_system::scoped::{self, All};
use quorate_system::{Envelope, Process};

use super::Model;
use super::application::FORGED;
use super::parameters::Parameters;
use super::predicates::{both, leading};
use super::properties::AnyRaft;
use crate::logs::queues;
use crate::mutant::sent_message;
use crate::presentation::properties;

properties! {
    pub(crate) ELECTION_RESTRICTION = "a server votes only for a log that is up to date",
        title "A server votes only for a candidate whose log is up to date";
    pub(crate) MARKS_COMMITTED = "a server marks only committed entries as committed",
        title "A persisted commit index never exceeds the server's commit index";
    pub(super) APPLIES_THE_LOG = "a server's state is that of the committed entries",
        title "A server's state is the result of the committed entries";
    pub(super) FRESH_ROUNDS = "a read waits for a round that begins after it",
        title "Each read waits for a heartbeat round that begins after it";
}

/// The properties for the features that these parameters enable.
pub(super) fn safety<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let limits = parameters.replicates.then(|| super::limits(parameters));
    let mut properties = Vec::from_iter(limits.map(queues::within));
    // In each state, this property tries out the delivery of every message in flight. That is too
    // slow unless the model discards obsolete messages (`forgets_spent`).
    if (parameters.transfers > 0 || parameters.pre_vote) && parameters.forgets_spent {
        let condition = scoped::deliveries(All, votes_for_up_to_date_logs);
        properties.push(Property::holds(ELECTION_RESTRICTION, condition));
    }
    if parameters.unmarked_max > 0 {
        let condition = scoped::processes(All, marks_only_committed_entries);
        properties.push(Property::holds(MARKS_COMMITTED, condition));
    }
    if parameters.reads > 0 {
        let condition = scoped::process_steps(All, reads_wait_for_new_rounds);
        properties.push(Property::holds(FRESH_ROUNDS, condition));
    }
    if parameters.snapshots > 0 {
        let condition = scoped::pairs(All, |one, other| replays(one, other) && replays(other, one));
        properties.push(Property::holds(APPLIES_THE_LOG, condition));
    }
    properties
}

/// The election restriction (Raft paper, §5.4.1): a server votes only for a candidate whose log is
/// at least as up to date as its own. The restriction applies to pre-votes too (Raft thesis, §9.6).
fn votes_for_up_to_date_logs<P: AnyRaft>(
    envelope: &Envelope<Message<Register>>,
    voter: &State<Register>,
    effects: &[Effect<P>],
) -> bool {
    let (Message::RequestVote { last, .. }
    | Message::RequestVoteInTransfer { last, .. }
    | Message::RequestPreVote { last, .. }) = envelope.message
    else {
        return true;
    };
    let grants = effects.iter().any(|effect| {
        matches!(
            sent_message(effect),
            Some(Message::Vote { granted: true, .. } | Message::PreVote { granted: true, .. })
        )
    });
    let own = voter.log.last();
    !grants || (last.term, last.index) >= (own.term, own.index)
}

fn marks_only_committed_entries<P: AnyRaft>(process: &Process<P>) -> bool {
    (process.state()).is_none_or(|state| state.log.committed() <= state.commit)
}

/// Whether replaying `other`'s log up to `server`'s commit index reproduces `server`'s state
/// machine. Trivially true if `other` has compacted its log or has a lower commit index.
///
/// This detects a wrong snapshot. Comparing the two state machines directly would work only when
/// both servers have the same commit index.
fn replays<P: AnyRaft>(server: &Process<P>, other: &Process<P>) -> bool {
    let has_entries = |(server, other): &(&State<Register>, &State<Register>)| {
        other.log.before().index == 0 && other.commit >= server.commit
    };
    both(server, other)
        .filter(has_entries)
        .is_none_or(|(server, other)| {
            let entries = other.log.entries().take(server.commit as usize);
            let commands = entries.filter_map(|(_, entry)| match entry {
                Entry::Command { command, .. } if *command != FORGED => Some(command),
                _ => None,
            });
            commands.unique().eq(&server.applied.machine.0)
        })
}

/// Whether each new read waits for a heartbeat round that had not begun when the read arrived. A
/// response to an earlier round may predate the read, so it confirms nothing (thesis §6.4).
fn reads_wait_for_new_rounds<P: AnyRaft>(before: &Process<P>, now: &Process<P>) -> bool {
    (leading(before).zip(leading(now))).is_none_or(|((_, before), (_, now))| {
        let mut new = now.reads.iter().filter(|read| !before.reads.contains(read));
        new.all(|read| read.round > before.round)
    })
}
