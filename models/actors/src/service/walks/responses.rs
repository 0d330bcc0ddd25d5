//! Checks which responses a leader counts. Too many cause a stale read only if a partition lasts
//! for a whole election, and too few depose the leader only during a very long snapshot. Walks
//! rarely have either, so these properties look at the leader's count itself.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::{Membership, Progress, Sending};
use quorate_checker::ModelCheck;

use super::super::Model;
use super::super::history::Record;
use super::super::logs::Log;
use super::super::machine::{Machine, Replicated};
use super::super::quorums::is_quorum;
use super::super::scenario::Scenario;
use super::super::state::State;
use super::super::view::{Leader, View};

pub fn add_properties<L: Log, H: Record<L>>(
    check: ModelCheck<Model<L, H>>,
    scenario: &Scenario,
) -> ModelCheck<Model<L, H>> {
    let voters = scenario.first_voters();
    let check = check.every_change("CheckQuorum counts every response", move |before, after| {
        Step::of(before, after, voters).is_none_or(|step| step.counts_every_response())
    });
    // Only a membership change has learners.
    if !scenario.changes_members() {
        return check;
    }
    check.every_change("only voters confirm a read", move |before, after| {
        Step::of(before, after, voters).is_none_or(|step| step.has_confirmed_its_reads())
    })
}

/// A step of a leader that stays in office.
struct Step<'a, M: Machine> {
    id: ProcessId,
    before: Leader<'a, M>,
    after: Leader<'a, M>,
    /// The last membership in the log before the step.
    old_membership: Membership,
    /// The same after the step.
    new_membership: Membership,
}

impl<'a, M: Machine> Step<'a, M> {
    fn of<L: Log<Machine = M>>(
        before: &'a State<L>,
        after: &'a State<L>,
        first_voters: ProcessSet,
    ) -> Option<Self> {
        let (before, after) = (before.server()?, after.server()?);
        if before.term != after.term {
            return None;
        }
        let membership = |server: &View<'_, M>| {
            let logged = server.membership_at(server.last);
            logged.unwrap_or(Membership::new(first_voters))
        };
        Some(Self {
            id: before.id,
            before: before.leader?,
            after: after.leader?,
            old_membership: membership(&before),
            new_membership: membership(&after),
        })
    }

    /// The followers whose progress before and after the step satisfies `holds`.
    fn followers(
        &self,
        holds: impl Fn(&Progress<Replicated<M>>, &Progress<Replicated<M>>) -> bool,
    ) -> ProcessSet {
        let mut followers = ProcessSet::default();
        let pairs = self.before.progress.iter().zip(self.after.progress.iter());
        for (id, (before, after)) in (0..).map(ProcessId).zip(pairs) {
            if id != self.id && holds(before, after) {
                followers.insert(id);
            }
        }
        followers
    }

    /// Whether the leader and these followers are a quorum.
    fn is_quorum(&self, mut servers: ProcessSet, membership: Membership) -> bool {
        servers.insert(self.id);
        is_quorum(servers, membership)
    }

    /// The leader notes each follower that responds, and counts no heartbeat as unanswered if the
    /// noted followers give it a quorum (thesis §6.2).
    fn counts_every_response(&self) -> bool {
        let responders = self.followers(has_responded);
        let is_unanswered = self.after.unanswered > self.before.unanswered;
        responders.without(self.after.heard).is_empty()
            && !(is_unanswered && self.is_quorum(self.before.heard, self.old_membership))
    }

    /// A quorum of the voters has echoed the round of each read that the step answers (thesis §6.4).
    fn has_confirmed_its_reads(&self) -> bool {
        let first_pending = self.after.pending_reads.front().map(|it| it.round);
        let rounds = self.before.pending_reads.iter().map(|it| it.round);
        let mut answered = rounds.take_while(|round| Some(*round) != first_pending);
        answered.all(|round| {
            let echoing = self.followers(|before, after| before.round.max(after.round) >= round);
            self.is_quorum(echoing, self.old_membership)
                || self.is_quorum(echoing, self.new_membership)
        })
    }
}

/// Whether the follower has acknowledged entries, a read's round or a chunk of a snapshot.
fn has_responded<M: Machine>(
    before: &Progress<Replicated<M>>,
    after: &Progress<Replicated<M>>,
) -> bool {
    let chunks = |progress: &Progress<Replicated<M>>| match &progress.sending {
        Sending::Snapshot(sent) => sent.received,
        Sending::Probe | Sending::Pipeline { .. } => 0,
    };
    after.matched > before.matched || after.round > before.round || chunks(after) > chunks(before)
}
