//! Checks that a server's state machine and its queues are what its log and its limits imply.

use itertools::Itertools;
use quorate::raft::{Entry, Register, State};
use quorate_checker::Property;
use quorate_system::Process;
use quorate_system::scoped::{self, All};

use super::Model;
use super::application::FORGED;
use super::parameters::Parameters;
use super::predicates::both;
use super::properties::AnyRaft;
use crate::logs::queues;
use crate::presentation::properties;

properties! {
    pub(super) APPLIES_THE_LOG = "a server's state is that of the committed entries",
        title "A server's state is the result of the committed entries";
}

/// The properties for the features that these parameters enable.
pub(super) fn safety<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let limits = parameters.replicates.then(|| super::limits(parameters));
    let mut properties = Vec::from_iter(limits.map(queues::within));
    if parameters.snapshots > 0 {
        let condition = scoped::pairs(All, |one, other| replays(one, other) && replays(other, one));
        properties.push(Property::holds(APPLIES_THE_LOG, condition));
    }
    properties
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
