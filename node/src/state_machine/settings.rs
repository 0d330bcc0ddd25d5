//! The description of a cluster, apart from its state machine.

use std::path::{Path, PathBuf};
use std::time::Duration;

use quorate::raft::Limits;
use quorate::roster::{Address, Roster};

use super::hosted::ON_RAFT;
use crate::advice::Audience;
use crate::deployment::{Error, Stores};
use crate::log_service::{Client, Encoded, KeyValueSettings};
use crate::schema::Schema;
use crate::tls::Tls;

#[derive(Clone, Debug)]
pub(super) struct Settings {
    pub(super) name: String,
    /// The name of the service in handshakes and stores.
    pub(super) protocol: &'static str,
    /// The addresses of the initial nodes.
    pub(super) addresses: Vec<Address>,
    pub(super) roster: Option<Roster>,
    pub(super) schema: Schema,
    pub(super) service: KeyValueSettings,
    pub(super) leases: bool,
    pub(super) sessions_max: usize,
    /// The total timeout of a request.
    pub(super) timeout: Duration,
    pub(super) allows_remote: bool,
    pub(super) certificates: Option<Certificates>,
}

#[derive(Clone, Debug)]
pub(super) struct Certificates {
    pub(super) directory: PathBuf,
    /// The name in the certificate of remote clients.
    pub(super) client: String,
}

impl Settings {
    pub(super) fn new(
        name: &str,
        protocol: &'static str,
        addresses: Vec<Address>,
        schema: Schema,
    ) -> Self {
        Self {
            name: name.to_owned(),
            protocol,
            addresses,
            roster: None,
            schema,
            service: KeyValueSettings::default(),
            leases: false,
            sessions_max: Limits::default().sessions_max,
            timeout: Duration::from_secs(10),
            allows_remote: false,
            certificates: None,
        }
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        let elections = Duration::from_millis(10)..=Duration::from_secs(3600);
        let why = if !elections.contains(&self.service.election) {
            "`election_timeout` must be from 10 ms to 1 hour"
        } else if self.service.snapshot_bytes == 0 {
            "`snapshot_bytes` must not be 0"
        } else if self.sessions_max == 0 {
            "`sessions_max` must not be 0"
        } else if self.leases && self.protocol != ON_RAFT {
            "`reads_by_lease` needs Raft, because Multi-Paxos has no leases"
        } else {
            return self.check_types();
        };
        Err(Error::Setting(why.to_owned()))
    }

    pub(super) fn check_types(&self) -> Result<(), Error> {
        let checked = self.schema.types.check_readable();
        checked.map_err(Error::UnreadableType)
    }

    pub(super) fn stores<'a>(&'a self, root: &'a Path) -> Stores<'a> {
        Stores {
            root,
            cluster: &self.name,
            protocol: self.protocol,
            schema: &self.schema,
            nodes: self.addresses.len(),
        }
    }

    pub(super) fn client(&self, tls: Option<Tls>) -> Client<Encoded> {
        let client = Client::new(
            self.protocol,
            &self.name,
            self.addresses.clone(),
            self.timeout,
        )
        .with_audience(Audience::Library)
        .with_tls(tls)
        .with_schema(self.schema.clone());
        match &self.roster {
            Some(roster) => client.with_roster(roster),
            None => client,
        }
    }
}
