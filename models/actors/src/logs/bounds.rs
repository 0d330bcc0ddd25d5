//! The bounds that both logs have, and the smaller sizes at which their crashes lose writes.

use crate::family::words::{counted, disks};
use crate::faults::Faults;
use crate::settings::LogSettings;

/// The parts of a size that both logs have.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    pub servers: u8,
    /// The log's word for its rounds: "term" or "ballot".
    pub round: &'static str,
    /// The number of terms or ballots.
    pub rounds: u8,
    /// Whether the search covers any number of them.
    pub is_any: bool,
    /// Whether the search takes them one at a time.
    pub by_rounds: bool,
    pub commands: u8,
    /// Whether a smaller size of Multi-Paxos has only one slot.
    pub is_one_slot: bool,
    pub early_timers: bool,
    pub early_safety: bool,
    pub settings: LogSettings,
    pub faults: Faults,
}

impl Bounds {
    pub fn validate(&self) -> Result<(), String> {
        let (settings, faults, servers) = (self.settings, self.faults, self.servers);
        let linked = faults.broken_links.map_or(0, |it| it.servers());
        let why = if settings.election_max() < settings.timeouts().election {
            "--election-max-milliseconds is below --election-milliseconds"
        } else if faults.lost_writes.is_some() && self.is_any {
            "any number of terms or ballots needs --lost-writes none"
        } else if faults.deaf > Some(servers) {
            "--deaf exceeds --servers"
        } else if faults.deaf.is_some() && servers < 3 {
            "--deaf needs three servers, so that a majority hears"
        } else if linked > servers.into() {
            "--broken-links names a server that exceeds --servers"
        } else {
            return Ok(());
        };
        Err(why.to_owned())
    }

    /// The servers and the rounds in words, such as "3 servers, 2 terms".
    pub fn servers_and_rounds(&self) -> String {
        let servers = counted(self.servers, "server");
        if self.is_any {
            format!("{servers}, any number of {}s", self.round)
        } else {
            format!("{servers}, {}", counted(self.rounds, self.round))
        }
    }

    /// Whether the log has any of the nodes' options.
    pub(super) fn has_options(&self) -> bool {
        self.settings.deployed || self.settings.pre_vote || self.settings.check_quorum
    }

    /// The nodes' options in words. The text is empty or begins with a comma.
    pub fn options(&self) -> String {
        if self.settings.deployed {
            return ", with the nodes' options".to_owned();
        }
        let mut words = String::new();
        if self.settings.pre_vote {
            words += ", with Pre-Vote";
        }
        if self.settings.check_quorum {
            words += ", with CheckQuorum";
        }
        words
    }

    /// The faults in words. The text is empty or begins with a comma.
    pub fn faults(&self) -> String {
        let mut words = disks(self.faults.lost_writes).to_owned();
        if let Some(deaf) = self.faults.deaf {
            words += &format!(", server {deaf} only sends");
        }
        if let Some(links) = self.faults.broken_links {
            words += &format!(", {}", links.in_words());
        }
        words
    }

    /// Three servers with one round, two servers with several, and a change of leaders among three
    /// servers.
    pub fn smaller(&self, is_variant: bool, shorten_logs: impl Fn(&mut Self)) -> Vec<Self> {
        let linked = self.faults.broken_links.map_or(0, |it| it.servers() as u8);
        let needed = if is_variant {
            self.servers
        } else {
            linked.max(self.faults.deaf.map_or(0, |deaf| deaf.max(3)))
        };
        let (one_round, two_servers) =
            (self.with_at_most(needed.max(3), 1), self.with_at_most(2, 3));
        let mut sizes = if needed > 2 || two_servers.rounds == one_round.rounds {
            vec![one_round]
        } else if one_round.servers == two_servers.servers {
            vec![two_servers]
        } else {
            vec![one_round, two_servers]
        };
        // A later leader may be elected without the server that has lost a write. That needs three
        // servers and several rounds, so this size has the shortest logs and no liveness.
        if self.servers >= 3 && self.rounds >= 2 && (needed <= 3 || is_variant) {
            let mut change_of_leaders = self.with_at_most(needed.max(3), 3);
            change_of_leaders.by_rounds = true;
            shorten_logs(&mut change_of_leaders);
            sizes.push(change_of_leaders);
        }
        sizes
    }

    fn with_at_most(&self, servers: u8, rounds: u8) -> Self {
        Self {
            servers: self.servers.min(servers),
            rounds: self.rounds.min(rounds),
            commands: self.commands.min(2),
            by_rounds: self.by_rounds || self.is_any,
            is_any: false,
            ..*self
        }
    }
}
