//! The flags that select and resize a scenario with clients.

use clap::Args;
use serde::Serialize;

use crate::service::{Name, Scenario};

/// The flags that select and resize a scenario.
#[derive(Args, Clone, Debug, Default, Serialize)]
#[command(about = None, long_about = None, next_help_heading = "Scenarios with clients")]
pub struct Clients {
    /// Check a service with clients, with the nodes' options; --help lists the flags that resize it
    #[arg(long, value_name = "NAME")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scenario: Option<Name>,
    /// Also check liveness
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub live: bool,
    /// One script for each client, such as wr,ow: w writes, r reads, o opens a session; or none
    #[arg(long, value_name = "SCRIPTS", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub clients: Option<Vec<String>>,
    /// For each term or ballot, the only server that may time out for it, such as 1,2,1
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub owners: Option<Vec<u8>>,
    /// How many read requests each leader accepts [default: as many as the scripts have]
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reads: Option<u8>,
    /// Let leaders serve reads from leases; the scenario reads then has the script rwr (Raft only)
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub leases: bool,
    /// How far clocks drift, for --leases [default: 5]
    #[arg(long, value_name = "PERCENT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drift: Option<u8>,
    /// How often a command may be in a log
    #[arg(long, value_name = "COUNT")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u8>,
    /// The servers that take snapshots; 0 means none
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compacting: Option<Vec<u8>>,
    /// How many compacted entries a leader keeps for lagging followers
    #[arg(long, value_name = "ENTRIES")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tail: Option<u8>,
    /// Let server 1 transfer its leadership to this server
    #[arg(long, value_name = "SERVER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer_to: Option<u8>,
    /// Let the voters change to these, such as 1,2,4 to replace server 3 (Raft only)
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_voters: Option<Vec<u8>>,
    /// Let the voters change a second time, to these (Raft only)
    #[arg(long, value_name = "SERVERS", value_delimiter = ',')]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub then_voters: Option<Vec<u8>>,
    /// How many committed entries a learner may lack when it becomes a voter
    #[arg(long, value_name = "ENTRIES")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lag: Option<u8>,
    /// Also request the removal of all voters, and the return of the removed ones
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub invalid_changes: bool,
    /// Pass the requests of two clients to the servers as one, as a node does under load
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub batches: bool,
    /// Let a stranger send a command in the session of client 1
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stranger: bool,
    /// Let server 1 begin with this many entries that it has failed to replicate
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u8).range(1..=16))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stale_entries: Option<u8>,
    /// Deliver a keep-alive while entries or a snapshot are arriving, as on a slow link
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub keep_alives: bool,
    /// Keep the messages of the first election, and of the sessions' first entries, in flight
    #[arg(long)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub late_messages: bool,
    /// This follower is down until stabilisation, or this new server never starts; 0 means none
    #[arg(long, value_name = "SERVER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub absent: Option<u8>,
    /// Let this server restart from any earlier state of its disk, and check the alarms
    #[arg(long, value_name = "SERVER")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolled_back: Option<u8>,
    /// How many commands a leader's log may have, for --rolled-back
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_commands: Option<u8>,
}

impl Clients {
    pub(super) fn resize(self, scenario: &mut Scenario) {
        scenario.leases = self.leases;
        scenario.drift_percent = self.drift;
        // A lease needs an earlier read, and then saves the second read its round.
        if self.leases && self.scenario == Some(Name::Reads) {
            scenario.scripts = vec!["rwr".to_owned()];
        }
        if let Some(mut scripts) = self.clients {
            if scripts == ["none"] {
                scripts.clear();
            }
            let reads = scripts.concat().matches('r').count();
            scenario.reads = u8::try_from(reads.max(1)).unwrap_or(u8::MAX);
            scenario.scripts = scripts;
        }
        if let Some(owners) = self.owners {
            scenario.owners = owners;
        }
        if let Some(compacting) = self.compacting {
            scenario.compacting = compacting;
            scenario.compacting.retain(|it| *it != 0);
        }
        if let Some(voters) = self.next_voters {
            scenario.next_voters = voters;
        }
        scenario.then_voters = self.then_voters.unwrap_or_default();
        scenario.live = self.live;
        scenario.log_commands = self.log_commands;
        scenario.rolled_back = self.rolled_back;
        scenario.lag = self.lag.unwrap_or(scenario.lag);
        scenario.invalid_changes = self.invalid_changes;
        scenario.batches = self.batches;
        scenario.stranger = self.stranger;
        scenario.stale_entries = self.stale_entries;
        scenario.keep_alives = self.keep_alives;
        scenario.late_messages = self.late_messages;
        scenario.reads = self.reads.unwrap_or(scenario.reads);
        scenario.copies = self.copies.unwrap_or(scenario.copies);
        scenario.tail = self.tail.unwrap_or(scenario.tail);
        scenario.transfer_to = self.transfer_to.or(scenario.transfer_to);
        scenario.absent = self.absent.or(scenario.absent).filter(|it| *it != 0);
    }
}
