//! Opens a node's store, joins its cluster if it is new, and runs it.

use std::convert::Infallible;
use std::future::pending;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use quorate::protocol::ProcessId;
use quorate::replicated_log::StateMachine;
use tokio_util::sync::CancellationToken;

use super::application::{Application, Publish};
use super::hosted::Hosted;
use super::settings::Settings;
use crate::advice::Audience;
use crate::alert::alert;
use crate::deployment::{Error, Stores, address_of};
use crate::environment::{Listener, sleep, spawn_until};
use crate::log_service::{
    MemberSettings, StartError, Startup, assemble_multi_paxos, assemble_raft,
};
use crate::panics;
use crate::runtime::{Readiness, Site};
use crate::storage::{DiskSpace, Store};
use crate::tls::{Files, Mode, Tls};
use crate::transport::{Peers, listen};

/// A node refuses commands while its disk has fewer free bytes.
const DISK_RESERVE: u64 = 256 << 20;

/// [`run_raft`] or [`run_multi_paxos`]. A program compiles only the one that it names.
pub(super) type Run = fn(Launch, Application) -> LocalBoxFuture<'static, Result<(), Error>>;

/// What one node starts from.
pub(super) struct Launch {
    pub(super) settings: Settings,
    pub(super) me: ProcessId,
    /// The parent directory of the node's store.
    root: PathBuf,
    pub(super) tls: Option<Tls>,
    pub(super) stop: CancellationToken,
    /// Is set once a Raft node knows its members.
    pub(super) peers: Arc<OnceLock<Peers>>,
}

pub(super) fn run_raft<M: StateMachine>(
    launch: Launch,
    application: Application,
) -> LocalBoxFuture<'static, Result<(), Error>> {
    Box::pin(async move {
        let explain = |error| launch.stores().explain(launch.me, error);
        let mut settings = launch.member_settings();
        // Joining waits for a leader.
        let opened = launch
            .stop
            .run_until_cancelled(launch.open_member(&mut settings));
        let Some(site) = opened.await.transpose()? else {
            return Ok(());
        };
        settings.disk = launch.disk();
        let node = assemble_raft::<Hosted<M>>(site, settings, application);
        let node = node.await.map_err(explain)?;
        launch.follow(node.members().expect("a Raft node has a roster"));
        let ended = node.run(launch.stop.clone(), &Readiness::default()).await;
        ended.map_err(explain)
    })
}

pub(super) fn run_multi_paxos<M: StateMachine>(
    launch: Launch,
    application: Application,
) -> LocalBoxFuture<'static, Result<(), Error>> {
    Box::pin(async move {
        let explain = |error| launch.stores().explain(launch.me, error);
        let site = launch.open_fixed().await?;
        let mut settings = launch.member_settings();
        settings.disk = launch.disk();
        let node = assemble_multi_paxos::<Hosted<M>>(site, settings, application);
        let node = node.await.map_err(explain)?;
        let ended = node.run(launch.stop.clone(), &Readiness::default()).await;
        ended.map_err(explain)
    })
}

impl Launch {
    pub(super) fn new(settings: Settings, me: ProcessId, root: PathBuf) -> Result<Self, Error> {
        settings.check()?;
        panics::warn_if_aborting();
        let mut tls = None;
        if let Some(certificates) = &settings.certificates {
            let data = settings.stores(&root).directory(me);
            let files = Files::of_node(&certificates.directory, me).with_data_directory(&data);
            tls = Some(Tls::for_node(files, &settings.name, me, Mode::Require)?);
        }
        Ok(Self {
            settings,
            me,
            root,
            tls,
            stop: CancellationToken::new(),
            peers: Arc::default(),
        })
    }

    pub(super) fn application(&self, publish: Publish) -> Application {
        Application::new(
            self.settings.schema.clone(),
            self.settings.service.election,
            publish,
        )
    }

    fn stores(&self) -> Stores<'_> {
        self.settings.stores(&self.root)
    }

    fn disk(&self) -> DiskSpace {
        DiskSpace::watch(&self.stores().directory(self.me), DISK_RESERVE)
    }

    fn allows_remote(&self) -> bool {
        self.settings.allows_remote || self.tls.is_some()
    }

    fn member_settings(&self) -> MemberSettings {
        let mut settings = MemberSettings::default();
        settings.service = self.settings.service.clone();
        settings.leases = self.settings.leases;
        settings.limits.sessions_max = self.settings.sessions_max;
        settings.allows_remote = self.allows_remote();
        settings
    }

    async fn open_member(&self, settings: &mut MemberSettings) -> Result<Site, Error> {
        let explain = |error| self.explain(error);
        let directory = self.stores().directory(self.me);
        let mut startup = Startup::new(
            &self.settings.name,
            &self.settings.addresses,
            self.me,
            &directory,
        );
        startup.protocol = self.settings.protocol;
        startup.audience = Audience::Library;
        startup.schema = self.settings.schema.clone();
        startup.roster = self.settings.roster.as_ref();
        startup.tls = self.tls.clone();
        startup.allows_remote = self.allows_remote();
        let (store, roster) = tokio::select! {
            biased;
            opened = startup.open(true) => opened.map_err(explain)?,
            never = self.report_slow_join() => match never {},
        };
        let mut member = startup.locate(store, roster, None).map_err(explain)?;
        let listener = startup.listen(&mut member).await.map_err(explain)?;
        self.site(member.into_store(settings), listener)
    }

    /// Only a joining node waits while it opens its store. It may just have a mistyped id.
    async fn report_slow_join(&self) -> Infallible {
        sleep(Duration::from_secs(1)).await;
        alert(format_args!(
            "node {} is not an initial node (their ids are 0 to {}), so it needs a leader to admit \
             it, but none has responded yet. It keeps trying for a minute",
            self.me.0,
            self.settings.addresses.len() - 1
        ));
        pending().await
    }

    async fn open_fixed(&self) -> Result<Site, Error> {
        let address = address_of(&self.settings.addresses, self.me)?;
        let store = self.stores().open(self.me)?;
        match listen(address, self.allows_remote()).await {
            Ok(listener) => self.site(store, listener),
            Err(error) => Err(Error::of_listener(address.clone(), error)),
        }
    }

    fn site(&self, store: Store, listener: Listener) -> Result<Site, Error> {
        let Settings {
            name,
            protocol,
            addresses,
            ..
        } = &self.settings;
        let mut site = Site::new(name, protocol, self.me, addresses.clone(), store, listener);
        // A node that has joined later finds these ids in its roster.
        if self.me.index() < addresses.len() {
            site.disks = self.stores().disks(self.me, &site.store)?;
        }
        if let Some(tls) = &self.tls {
            tls.keep_revoked()?;
        }
        site.tls = self.tls.clone();
        Ok(site)
    }

    /// Publishes the members, and stops the node once it is not one of them.
    fn follow(&self, peers: &Peers) {
        let peers = self.peers.get_or_init(|| peers.clone()).clone();
        let (me, stop) = (self.me, self.stop.clone());
        let removal = async move {
            peers.until_removed(me).await;
            alert(format_args!(
                "node {} was removed from the cluster, and stops",
                me.0
            ));
            stop.cancel();
        };
        spawn_until(self.stop.clone(), Box::pin(removal));
    }

    /// The texts of `StartError` name commands of the `quorate` program, which do not apply here.
    fn explain(&self, error: StartError) -> Error {
        let why = match error {
            StartError::Store(error) | StartError::Create(error) => {
                return self.stores().failure(self.me, error);
            }
            StartError::Listen(address, error) => return Error::of_listener(address, error),
            StartError::Removed(..) => "it was removed, and ids are never reused".to_owned(),
            StartError::NotMember(_) => {
                "it is not a member: use the id that `Client::replace` returns".to_owned()
            }
            StartError::OtherSize { first, listed } => format!(
                "the cluster was created with {first} addresses, not {listed}: list only those"
            ),
            other => other.to_string(),
        };
        Error::NotAdmitted { node: self.me, why }
    }
}
