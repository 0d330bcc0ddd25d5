//! The process of a member. It calls the functions that `quorate serve` calls.

use std::path::Path;
use std::rc::Rc;
use std::sync::{Arc, Mutex};

use quorate::protocol::Protocol;
use quorate::raft::{Message, Output, State};
use quorate_node::key_value::{self, Located, Map, MemberSettings, PROTOCOL, StartError, Startup};
use quorate_node::runtime::{Assembly, Service, Site};
use quorate_node::transport::Peers;

use super::monitor::{Monitor, Probe};
use super::run::Shared;
use crate::cluster::{Boot, CLUSTER, Exit, Running};
use crate::world::disk::DIRECTORY;
use crate::world::pipe::lock;
use crate::world::scheduler;

/// One start of a member.
#[expect(missing_debug_implementations, reason = "`Boot` has none")]
pub struct MemberBoot {
    pub(super) boot: Boot,
    pub(super) shared: Rc<Shared>,
}

/// The program of a member.
pub(crate) fn serve(boot: MemberBoot) -> Running {
    Box::pin(async move {
        let (site, settings) = boot.site().await?;
        boot.run(key_value::assemble(site, settings).await?).await
    })
}

impl From<StartError> for Exit {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Store(error) | StartError::Create(error) => error.into(),
            StartError::Removed(..) => Self::Removed,
            StartError::OtherDisk => Self::OtherDisk,
            // A deposed leader may not know a new member.
            StartError::NotMember(_)
            | StartError::Unreachable(_)
            | StartError::Join(_)
            | StartError::Listen(..) => Self::Retry(error.to_string()),
            _ => Self::Failed(error.to_string()),
        }
    }
}

impl MemberBoot {
    /// Opens the store, joins the cluster if necessary, and listens.
    pub async fn site(&self) -> Result<(Site, MemberSettings), Exit> {
        let Self { boot, shared } = self;
        let (drawn, nodes, me) = (
            &boot.cluster.plan.settings,
            &boot.cluster.addresses,
            boot.me(),
        );
        if me.index() >= nodes.len() && !boot.node.has_run.get() {
            // The operator copies the roster file to a new machine.
            let roster = lock(&shared.monitor).roster.clone();
            shared
                .roster_files
                .borrow_mut()
                .extend(roster.map(|it| (me.0, it)));
        }
        let in_file = shared.roster_files.borrow().get(&me.0).cloned();
        let mut startup = Startup::new(CLUSTER, nodes, me, Path::new(DIRECTORY));
        (startup.roster, startup.room) = (in_file.as_deref(), drawn.room);
        let mut settings = self.settings();
        if boot.is_new() {
            startup.check_new()?;
            settings.listens_at = Some((nodes[me.index()].clone(), 0));
            return Ok((boot.site(PROTOCOL).await?, settings));
        }
        let (store, roster) = startup.open(true).await?;
        let mut member = startup.locate(store, roster, None)?;
        let note = |member: &Located| {
            let roster = Arc::new(member.newest_roster().clone());
            lock(&shared.monitor).rosters.insert(me, roster);
        };
        note(&member);
        let listener = startup.listen(&mut member).await?;
        note(&member);
        let store = member.into_store(&mut settings);
        Ok((boot.site_with(PROTOCOL, store, listener), settings))
    }

    pub(super) fn settings(&self) -> MemberSettings {
        let (drawn, mut settings) = (&self.boot.cluster.plan.settings, MemberSettings::default());
        (settings.service, settings.limits) = (drawn.raft.clone(), drawn.limits.clone());
        settings.leases = drawn.leases;
        settings.disk = self.boot.disk();
        settings
    }

    /// A wiped node that runs is a cluster of its own. Only its clients can notice it.
    pub(super) fn monitor(&self) -> Arc<Mutex<Monitor>> {
        match self.boot.node.is_wiped.get() {
            true => Arc::default(),
            false => Arc::clone(&self.shared.monitor),
        }
    }

    /// Runs the node until it is stopped or removed.
    pub async fn run<P, S: Service<P>>(self, mut node: Assembly<P, S>) -> Result<(), Exit>
    where
        P: Protocol<State = State<Map>, Message = Message<Map>, Output = Output<Map>>,
    {
        let (me, drawn) = (self.boot.me(), &self.boot.cluster.plan.settings);
        let limit = &mut node.node.settings.log_bytes_max;
        *limit = drawn.node.log_bytes_max.min(*limit);
        let peers = node.members().expect("the members can change").clone();
        self.follow_roster(&peers);
        let probe = Probe {
            me,
            monitor: self.monitor(),
            peers: peers.clone(),
            installing: None,
            compared: None,
        };
        self.boot.run_observed(node, probe).await?;
        match peers.roster().is_removed(me) {
            true => Err(Exit::Removed),
            false => Ok(()),
        }
    }

    /// Stops the node after its removal, and keeps its roster file.
    fn follow_roster(&self, peers: &Peers) {
        let (me, stop, own) = (self.boot.me(), self.boot.stop.clone(), peers.clone());
        let stop_at_removal = async move {
            own.until_removed(me).await;
            stop.cancel();
        };
        scheduler::spawn(me.0, Box::pin(stop_at_removal));
        let (shared, peers) = (Rc::clone(&self.shared), peers.clone());
        let keep_file = async move {
            loop {
                let version = shared
                    .roster_files
                    .borrow()
                    .get(&me.0)
                    .map_or(0, |it| it.version);
                let roster = peers.until(|roster| roster.version > version).await;
                shared.roster_files.borrow_mut().insert(me.0, roster);
            }
        };
        if self.boot.cluster.plan.settings.keeps_roster_file {
            scheduler::spawn(me.0, Box::pin(keep_file));
        }
    }
}
