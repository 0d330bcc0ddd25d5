//! A node of Multi-Paxos, and its invariants. It calls the function that `quorate serve` calls.

use std::sync::{Arc, Mutex};

use quorate::multi_paxos::{Message, Output, Role, Slot, State};
use quorate::protocol::{ProcessId, Protocol};
use quorate::replicated_log::{self, Position};
use quorate::roster::Roster;
use quorate_node::key_value::{MULTI_PAXOS, Map, MemberSettings, assemble_multi_paxos};
use quorate_node::runtime::{Assembly, Service, Site};

use super::member::MemberBoot;
use super::monitor::{Monitor, count_chunk, count_snapshots, entry_bytes};
use crate::cluster::{Exit, Running};
use crate::events::Event;
use crate::observer::Observer;
use crate::outcome::{Violation, count, violate};
use crate::world::pipe::lock;

/// The program of a node.
pub(crate) fn serve(boot: MemberBoot) -> Running {
    Box::pin(async move {
        let (site, settings) = boot.multi_paxos_site().await?;
        boot.run_multi_paxos(assemble_multi_paxos(site, settings).await?)
            .await
    })
}

impl MemberBoot {
    /// Opens the store of a node of Multi-Paxos, and listens.
    pub async fn multi_paxos_site(&self) -> Result<(Site, MemberSettings), Exit> {
        Ok((self.boot.site(MULTI_PAXOS).await?, self.settings()))
    }

    /// Runs a node of Multi-Paxos until it is stopped.
    pub async fn run_multi_paxos<P, S: Service<P>>(
        self,
        mut node: Assembly<P, S>,
    ) -> Result<(), Exit>
    where
        P: Protocol<State = State<Map>, Message = Message<Map>, Output = Output<Map>>,
    {
        let (cluster, limit) = (&self.boot.cluster, &mut node.node.settings.log_bytes_max);
        *limit = cluster.plan.settings.node.log_bytes_max.min(*limit);
        let monitor = self.monitor();
        // The harness reads the members from a roster, which never changes here.
        let roster = || Arc::new(Roster::new(&cluster.addresses, &node.node.hello.disks));
        lock(&monitor).roster.get_or_insert_with(roster);
        let probe = Probe {
            me: self.boot.me(),
            monitor,
            installing: None,
            compared: None,
        };
        self.boot.run_observed(node, probe).await
    }
}

/// The monitor's view into one process.
struct Probe {
    me: ProcessId,
    monitor: Arc<Mutex<Monitor>>,
    /// The snapshot of which the node has some chunks.
    installing: Option<Position>,
    /// The slot at which the replica was last compared with the others.
    compared: Option<Slot>,
}

impl<P> Observer<P> for Probe
where
    P: Protocol<State = State<Map>, Message = Message<Map>, Output = Output<Map>>,
{
    fn on_state(&mut self, state: &State<Map>) {
        let (me, ballot, index, last) = (self.me, state.promised, state.commit, state.log.last());
        let installing = state.installing.as_ref().map(|(_, it)| it.last);
        count_snapshots(
            me,
            (index, state.taken.is_some()),
            installing,
            &mut self.installing,
        );
        let mut monitor = lock(&self.monitor);
        let view = monitor.views.entry(me).or_default();
        (view.commit, view.last) = (index, last);
        monitor.check_acknowledged(me, (ballot, last));
        if self.compared.replace(index) != Some(index) {
            // Nodes may have accepted the same value in different ballots.
            monitor.check_applied(me.0, ballot, Position { term: 0, index }, &state.applied);
        }
        if let Role::Leader(_) = state.role {
            monitor.leader = monitor.leader.max((ballot, me.0));
            let chosen = monitor.committed.index;
            if ballot >= monitor.committed_in && last < chosen {
                violate(
                    Violation::LostWrite,
                    format!(
                        "node {} leads ballot {ballot} without chosen slot {chosen}",
                        me.0
                    ),
                );
            }
        }
    }

    fn on_inspection(&mut self, state: &State<Map>) {
        let mut monitor = lock(&self.monitor);
        monitor.compare_all(self.me.0, state.commit, &state.applied);
        let snapshot = state.snapshot.as_deref();
        let compacted = snapshot.map_or(0, |it| it.last.index);
        monitor.measure(
            snapshot,
            state.log.bytes(compacted, state.commit, entry_bytes),
        );
    }

    fn on_message(&mut self, from: ProcessId, message: &Message<Map>) {
        tracing::trace!("from node {}: {:.300}", from.0, format!("{message:?}"));
        match *message {
            Message::Prepare { ballot, .. } | Message::PrepareHolding { ballot, .. } => {
                lock(&self.monitor).check_vote(ballot, from, from)
            }
            Message::Promise { ballot, .. } => {
                lock(&self.monitor).check_vote(ballot, from, self.me)
            }
            Message::Compacted { ballot, ref part } => {
                lock(&self.monitor).on_acknowledgement(from, ballot, 0);
                count(Event::SnapshotInPromise);
                count_chunk(self.me, part.number);
            }
            Message::Accepted {
                ballot, through, ..
            } => {
                lock(&self.monitor).on_acknowledgement(from, ballot, through);
            }
            Message::Install { ref part, .. } => count_chunk(self.me, part.number),
            _ => {}
        }
    }

    fn on_output(&mut self, output: &Output<Map>) {
        if let Output::Common(replicated_log::Output::Ended { .. }) = output {
            count(Event::EvictedSession);
        }
    }
}
