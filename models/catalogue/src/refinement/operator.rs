//! The requests of an operator, which the models of Raft and Multi-Paxos do not have by themselves.

use clap::Args;
use quorate::protocol::{ProcessId, Protocol};
use quorate::replicated_log::{Register, Request};
use serde::Serialize;

use super::check::Variation;

use crate::presentation::properties;

properties! {
    /// The witnesses that the operator's requests take effect.
    pub COMPACTS = "a server compacts its log";
    pub INSTALLS = "a server installs a snapshot";
    pub TRANSFERS = "a leader tells another server to take over";
}

#[derive(Args, Clone, Copy, Debug, Default, Serialize)]
pub struct Operator {
    /// Let the first COUNT servers compact their logs at any time
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    pub compactors: u8,
    /// Let the first COUNT servers transfer their leadership
    #[arg(long, value_name = "COUNT", default_value_t = 0)]
    pub transferors: u8,
    /// Repeat each request after every timeout of its server, for random walks
    #[arg(long)]
    pub repeats: bool,
}

impl Operator {
    /// The operator of the random walks through seven servers.
    pub const FOR_WALKS: Self = Self {
        compactors: 4,
        transferors: 2,
        repeats: true,
    };

    pub fn validate(self, servers: u8) -> Result<(), String> {
        if self.compactors.max(self.transferors) > servers {
            return Err("--compactors or --transferors exceeds --servers".to_owned());
        }
        Ok(())
    }

    pub fn variation<P: Protocol<Request = Request<Register>>>(self, servers: u8) -> Variation<P> {
        let mut requests = Vec::new();
        for server in 0..servers {
            if server < self.compactors {
                requests.push((ProcessId(server.into()), Request::Compact));
            }
            if server < self.transferors {
                requests.push((ProcessId(server.into()), Request::Transfer(None)));
            }
        }
        Variation {
            added: requests,
            repeats_requests: self.repeats,
        }
    }

    /// The witnesses that these requests take effect.
    pub fn witnesses(self, servers: u8) -> Vec<&'static str> {
        let mut witnesses = Vec::new();
        if self.compactors > 0 {
            witnesses.push(COMPACTS);
        }
        // With two servers, each has every committed entry.
        if self.compactors > 0 && servers > 2 {
            witnesses.push(INSTALLS);
        }
        if self.transferors > 0 {
            witnesses.push(TRANSFERS);
        }
        witnesses
    }

    /// The flags in words, each after a comma.
    pub fn bounds(self) -> String {
        let mut words = String::new();
        if self.compactors > 0 {
            words += &format!(", snapshots at {} of the servers", self.compactors);
        }
        if self.transferors > 0 {
            words += &format!(", transfers by {} of the servers", self.transferors);
        }
        words
    }
}
