//! The operator of the key-value store, who also makes mistakes.

use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use quorate::protocol::ProcessId;
use quorate::roster::{Address, Change};
use quorate_node::environment::sleep;
use quorate_node::transport::CallError;

use super::clients::check_backup;
use super::run::Run;
use crate::cluster::{Cluster, Node, POLL, until};
use crate::events::Event;
use crate::faults::Command;
use crate::injection::Subject;
use crate::outcome::count;
use crate::world::machine::{Machine, Undo};
use crate::world::{pipe, scheduler};

/// The number of voters at which the operator stops adding members.
const VOTERS_MAX: usize = 6;

impl Subject for Run {
    fn cluster(&self) -> &Rc<Cluster> {
        &self.cluster
    }

    fn leader(&self) -> Option<Machine> {
        Some(self.monitor().leader.1)
    }

    fn can_lose_node(&self) -> bool {
        self.roster().membership.voters.len() >= 3 && self.damaged_member().is_none()
    }

    /// A wiped sole founder needs no introduction. Only its roster file or its clients refuse it.
    fn before_wipe(&self, node: &Node, rng: &mut Rng) -> Option<Undo> {
        let (shared, id) = (Rc::clone(&self.shared), node.id);
        let file = shared.roster_files.borrow().get(&id).cloned();
        if id == 0
            && self.cluster.addresses.len() == 1
            && !self.cluster.plan.settings.clients_know_disks
        {
            file.as_ref()?;
        } else if rng.bool() {
            shared.roster_files.borrow_mut().remove(&id);
        }
        Some(Undo::new(move || {
            shared
                .roster_files
                .borrow_mut()
                .extend(file.map(|it| (id, it)))
        }))
    }

    async fn operate(&self, command: Command, node: Rc<Node>, rng: &mut Rng) {
        until(|| self.cluster.is_founded()).await;
        if let Err(error) = self.perform(command, node, rng).await {
            tracing::info!(?command, %error);
        }
    }
}

impl Run {
    fn damaged_member(&self) -> Option<Rc<Node>> {
        let mut nodes = self.cluster.all().into_iter();
        nodes.find(|node| node.is_damaged.get() && !self.roster().is_removed(ProcessId(node.id)))
    }

    async fn perform(
        &self,
        command: Command,
        target: Rc<Node>,
        rng: &mut Rng,
    ) -> Result<(), CallError> {
        let node = ProcessId(target.id);
        let address = self.new_address(command != Command::MoveWrongly);
        match command {
            Command::Add if self.roster().membership.voters.len() >= VOTERS_MAX => {}
            Command::Add => self.start(Change::Add { address }, Event::Added).await?,
            Command::Remove => self.change(Change::Remove { node }).await.map(drop)?,
            Command::Replace => {
                self.start(
                    Change::Replace {
                        node,
                        address: Some(address),
                    },
                    Event::Replaced,
                )
                .await?
            }
            Command::ReplaceLost => self.replace_lost(target).await?,
            Command::AbandonReplacement => {
                let _down = target.kill();
                self.change(Change::Replace {
                    node,
                    address: None,
                })
                .await?;
            }
            Command::Cancel => self.cancel().await?,
            Command::Move => self.move_to(node, address, rng).await?,
            Command::MoveWrongly => {
                self.move_to(node, address, rng).await?;
                if rng.u8(..4) > 0 {
                    sleep(Duration::from_millis(rng.u64(..2000))).await;
                    self.move_to(node, self.new_address(true), rng).await?;
                }
            }
            Command::Transfer => {
                self.client()
                    .transfer_leadership(rng.bool().then_some(node))
                    .await?;
                count(Event::Transferred);
            }
            Command::Backup => check_backup(self).await?,
        }
        Ok(())
    }

    async fn move_to(
        &self,
        node: ProcessId,
        address: Address,
        rng: &mut Rng,
    ) -> Result<(), CallError> {
        let old = self.roster().address(node).cloned();
        self.change(Change::SetAddress { node, address }).await?;
        count(Event::Moved);
        let withdrawn = old
            .filter(|_| rng.bool())
            .map(|it| (it.clone(), pipe::withdraw(it)));
        self.shared.withdrawn.borrow_mut().extend(withdrawn);
        Ok(())
    }

    async fn replace_lost(&self, target: Rc<Node>) -> Result<(), CallError> {
        let Some(lost) = self
            .damaged_member()
            .or(self.can_lose_node().then_some(target))
        else {
            return Ok(());
        };
        lost.is_damaged.set(true);
        lost.is_retired.set(true);
        scheduler::kill(lost.id);
        let (node, address) = (ProcessId(lost.id), None);
        self.start(Change::Replace { node, address }, Event::Replaced)
            .await
    }

    async fn cancel(&self) -> Result<(), CallError> {
        loop {
            if let Some(node) = self.roster().membership.learners().iter().next() {
                return self
                    .change(Change::Remove { node })
                    .await
                    .map(|_| count(Event::Cancelled));
            }
            sleep(POLL).await;
        }
    }

    /// Requests a change that adds a member, and starts its node.
    async fn start(&self, change: Change, event: Event) -> Result<(), CallError> {
        self.cluster.add(self.change(change).await?.0);
        count(event);
        Ok(())
    }

    /// Requests a change, and repeats it once if its outcome is unknown.
    pub(super) async fn change(&self, change: Change) -> Result<ProcessId, CallError> {
        let removed = match change {
            Change::Remove { node } | Change::Replace { node, .. } => Some(node.0),
            _ => None,
        };
        self.cluster.removals.borrow_mut().extend(removed);
        let mut result = self.client().change(change.clone()).await;
        match result {
            Err(CallError::Unknown { .. }) => result = self.client().change(change.clone()).await,
            Err(CallError::NotDone { .. }) => {
                let removals = &mut self.cluster.removals.borrow_mut();
                removals.extract_if(.., |it| Some(*it) == removed).next();
            }
            Ok(_) => {}
        }
        tracing::info!(?change, ?result);
        result
    }
}
