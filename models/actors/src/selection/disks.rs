//! Chooses the disks of a check.

use super::{Flags, Model};
use crate::faults::{Disks, LostWrites};

impl Model {
    /// The value of `--lost-writes`.
    pub fn disks(&self) -> Disks {
        match self {
            Self::TwoPhaseCommit(flags) => flags.size.lost_writes,
            Self::Paxos(flags) => flags.size.lost_writes,
            Self::Raft(flags) => flags.size.faults.lost_writes,
            Self::MultiPaxos(flags) => flags.size.faults.lost_writes,
        }
    }

    /// The search for any number of terms or ballots needs atomic disks.
    pub fn can_lose_writes(&self) -> bool {
        match self {
            Self::Raft(flags) => !flags.size.any_terms,
            Self::MultiPaxos(flags) => !flags.size.any_ballots,
            Self::TwoPhaseCommit(_) | Self::Paxos(_) => true,
        }
    }

    /// The model with the disks of `--lost-writes lazy`.
    #[must_use]
    pub fn losing_writes(mut self) -> Self {
        let lazy = Some(LostWrites::Lazy);
        match &mut self {
            Self::TwoPhaseCommit(flags) => flags.size.lost_writes = lazy,
            Self::Paxos(flags) => flags.size.lost_writes = lazy,
            Self::Raft(flags) => flags.size.faults.lost_writes = lazy,
            Self::MultiPaxos(flags) => flags.size.faults.lost_writes = lazy,
        }
        if let Self::Raft(Flags { scenario, .. }) | Self::MultiPaxos(Flags { scenario, .. }) =
            &mut self
            && let Some((_, scenario)) = &mut scenario.0
        {
            scenario.lost_writes = lazy;
        }
        self
    }

    /// The searches of a check whose disks the user has not chosen. The first has this size, and
    /// loses writes if that is affordable and `can_lose` allows it. If not, smaller sizes follow.
    pub(crate) fn searches(&self, can_lose: bool) -> (Self, Vec<Self>) {
        let (smaller, whole) = (self.sizes_for_lost_writes(), self.clone().losing_writes());
        if can_lose && smaller[0].parameters() == whole.parameters() {
            (whole, Vec::new())
        } else {
            (self.clone(), smaller)
        }
    }

    /// The largest sizes up to this one that take only seconds with lost writes. They keep the
    /// model's other options. Such disks disable the symmetry and `spent`, which larger sizes need.
    ///
    /// A variant keeps its servers or acceptors, because its quorums may need all of them.
    pub fn sizes_for_lost_writes(&self) -> Vec<Self> {
        let sizes = match self.clone() {
            // Scenarios use no symmetry.
            own if own.scenario().is_some() => vec![own],
            Self::TwoPhaseCommit(mut flags) => {
                let size = &mut flags.size;
                let participants_max = match (size.transactions, size.restarts, size.cooperative) {
                    (1, ..=1, false) => 5,
                    (1, ..) => 4,
                    _ => 2,
                };
                size.participants = size.participants.min(participants_max);
                vec![Self::TwoPhaseCommit(flags)]
            }
            Self::Paxos(mut flags) => {
                let size = &mut flags.size;
                size.proposers = size.proposers.min(2);
                let acceptors_max = size.quorums.map_or(0, |it| it.largest()).max(3);
                if self.rules().is_none() {
                    size.acceptors = size.acceptors.min(acceptors_max);
                }
                let mut more_ballots = flags.clone();
                flags.size.ballots = 1;
                let mut sizes = vec![Self::Paxos(flags)];
                if more_ballots.size.ballots > 1 && more_ballots.size.quorums.is_none() {
                    if self.rules().is_none() {
                        more_ballots.size.acceptors = more_ballots.size.acceptors.min(2);
                    }
                    more_ballots.size.ballots = 2;
                    sizes.push(Self::Paxos(more_ballots));
                }
                sizes
            }
            own => own.smaller_logs(),
        };
        let mut sizes = Vec::from_iter(sizes.into_iter().map(Self::losing_writes));
        let whole = self.clone().losing_writes();
        if sizes.iter().any(|it| it.parameters() == whole.parameters()) {
            sizes = vec![whole];
        }
        sizes
    }

    /// Three servers with one term or ballot, two servers with several, and a change of leaders
    /// among three servers.
    fn smaller_logs(&self) -> Vec<Self> {
        let (_, _, faults) = self.log().expect("the model is a log");
        let linked = faults.broken_links.map_or(0, |it| it.servers() as u8);
        let (servers, own_rounds) = self.servers_and_rounds();
        let needed = match self.rules() {
            Some(_) => servers,
            None => linked.max(faults.deaf.map_or(0, |deaf| deaf.max(3))),
        };
        let mut sizes = vec![self.with_at_most(needed.max(3), 1)];
        if needed <= 2 {
            sizes.push(self.with_at_most(2, 3));
        }
        let [(_, rounds), (fewer_servers, more_rounds)] =
            [&sizes[0], &sizes[sizes.len() - 1]].map(Self::servers_and_rounds);
        if more_rounds == rounds {
            sizes.truncate(1);
        } else if sizes[0].servers_and_rounds().0 == fewer_servers {
            sizes.remove(0);
        }
        if servers >= 3 && own_rounds >= 2 && (needed <= 3 || self.rules().is_some()) {
            sizes.push(self.change_of_leaders(needed.max(3)));
        }
        sizes
    }

    /// A later leader may be elected without the server that has lost a write. That needs three
    /// servers and several terms or ballots, so this size has the shortest logs and no liveness.
    fn change_of_leaders(&self, servers: u8) -> Self {
        let mut model = self.with_at_most(servers, 3);
        match (&mut model, self) {
            (Self::Raft(Flags { size, .. }), _) => {
                (size.terms, size.commands, size.rounds) = (2, 0, true);
            }
            (Self::MultiPaxos(Flags { size, .. }), Self::MultiPaxos(own)) => {
                size.commands = own.size.commands.min(3);
                (size.slots, size.rounds) = (Some(1), true);
            }
            _ => unreachable!("the model is a log"),
        }
        model
    }

    fn servers_and_rounds(&self) -> (u8, u8) {
        match self {
            Self::Raft(flags) => (flags.size.servers, flags.size.terms),
            Self::MultiPaxos(flags) => (flags.size.servers, flags.size.ballots),
            _ => unreachable!("the model is a log"),
        }
    }

    fn with_at_most(&self, servers: u8, rounds: u8) -> Self {
        let mut model = self.clone();
        match &mut model {
            Self::Raft(Flags { size, .. }) => {
                size.servers = size.servers.min(servers);
                size.terms = size.terms.min(rounds);
                size.commands = size.commands.min(2);
                size.rounds |= std::mem::take(&mut size.any_terms);
            }
            Self::MultiPaxos(Flags { size, .. }) => {
                size.servers = size.servers.min(servers);
                size.ballots = size.ballots.min(rounds);
                size.commands = size.commands.min(2);
                size.rounds |= std::mem::take(&mut size.any_ballots);
            }
            _ => unreachable!("the model is a log"),
        }
        model
    }
}
