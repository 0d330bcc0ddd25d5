//! Roster mutants, each with the property that it violates and the instance that shows it.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{self, Index, Membership};
use quorate::roster::{Disks, Incarnation, Roster, Route, Rules, Standard};
use quorate_checker::entry::MutantSummary;

use super::properties::{
    CHANGES_END, FEW_UPDATES, HAS_DATA, HAS_LEADER, KEEPS_MAJORITY, MEMBERS_START, MOVE_IS_KNOWN,
    NO_WRITE_LOST, USABLE,
};
use crate::mutant::{constant_rule, wrong_rule};

/// A mutant plants its bug by overriding a method of a `Rules` trait. Each variant holds the name
/// of that method and the faulty implementation of the trait.
#[derive(Clone, Copy)]
pub(super) enum Bug {
    Rule(&'static str, &'static dyn Rules),
    RaftRule(&'static str, &'static dyn raft::Rules),
}

wrong_rule!(
    IgnoresRosterFile,
    fn starts(&self, _: Option<&Incarnation>, _: Option<&Incarnation>) -> bool {
        true
    }
);
constant_rule!(NeverYields, fn yields(&Roster, bool) -> bool = false);
constant_rule!(TrustsName, fn trusts(&Disks, &Disks) -> bool = true);
constant_rule!(AdmitsAnyDisk, fn admits(Option<&Incarnation>, &Incarnation) -> bool = true);
constant_rule!(JoinsAgain, fn may_join(Option<&Incarnation>) -> bool = true);
constant_rule!(BindsListedAddress, fn prefers_store(u64, u64) -> bool = false);
constant_rule!(IgnoresGreeting, fn adopts(u64, u64) -> bool = false);
wrong_rule!(
    SkipsDisplaced,
    fn dials(&self, roster: &Roster, peer: ProcessId) -> bool {
        Standard.dials(roster, peer) && !roster.is_displaced(peer)
    }
);

struct KeepsOldConnections;

impl Rules for KeepsOldConnections {
    fn keeps(&self, made: &Route, now: &Route) -> bool {
        made.peer_address == now.peer_address
    }

    /// A correct leader commits one more update before it reports a member's new address. This
    /// extra update would mask the bug in `keeps`, so the mutant skips it.
    fn confirms_move(&self) -> bool {
        false
    }
}

struct CountsOutbound;

impl Rules for CountsOutbound {
    fn is_up(&self, has_outbound: bool, _: bool) -> bool {
        has_outbound
    }

    /// A correct leader commits one more update before it reports a member's new address. This
    /// extra update would mask the bug in `is_up`, so the mutant skips it.
    fn confirms_move(&self) -> bool {
        false
    }
}

constant_rule!(InterleavesRequests, fn finishes_request() -> bool = false);
constant_rule!(ChangesWithoutQuorum, fn may_change_to(ProcessSet, ProcessSet) -> bool = true);
wrong_rule!(
    IgnoresNextVoters,
    fn may_move(&self, membership: Membership, remaining: ProcessSet) -> bool {
        Standard.may_move(Membership::new(membership.voters), remaining)
    }
);
constant_rule!(ReportsMoveEarly, fn confirms_move() -> bool = false);

struct LagsByAnySize;

impl raft::Rules for LagsByAnySize {
    fn may_lag(&self, _: usize, _: usize, _: bool) -> bool {
        true
    }
}

struct NeverPromotes;

impl raft::Rules for NeverPromotes {
    fn is_caught_up(&self, _: Index, _: Index, _: u64) -> bool {
        false
    }
}

/// A mutant: (name, summary, violated property, instance to check, bug).
type Row = (&'static str, &'static str, &'static str, &'static str, Bug);

#[rustfmt::skip]
const MUTANTS: &[Row] = &[
    ("ignores-roster-file", "a wiped founder starts although its roster file names another disk",
        NO_WRITE_LOST, "wiped-founder-file", IgnoresRosterFile::BUG),
    ("never-yields", "a wiped founder runs on although its peers name another disk",
        NO_WRITE_LOST, "wiped-founder-peers", NeverYields::BUG),
    ("trusts-name", "a client writes to any node that has the cluster's name",
        NO_WRITE_LOST, "wiped-founder-client", TrustsName::BUG),
    ("admits-any-disk", "a member is admitted on another disk",
        NO_WRITE_LOST, "wiped-member-forced", AdmitsAnyDisk::BUG),
    ("joins-again", "a member that has lost its disk registers a new one",
        HAS_DATA, "wiped-member", JoinsAgain::BUG),
    ("binds-listed-address", "a moved node without a roster file listens on its first address",
        MEMBERS_START, "moved", BindsListedAddress::BUG),
    ("ignores-greeting", "a node learns of members only from its own log",
        HAS_LEADER, "returning", IgnoresGreeting::BUG),
    ("skips-displaced", "a voter is not dialled once its replacement has the same address",
        HAS_LEADER, "displaced", SkipsDisplaced::BUG),
    ("keeps-old-connections", "a moved node keeps the connections to its old address",
        USABLE, "racing-moves", Bug::Rule("keeps", &KeepsOldConnections)),
    ("counts-outbound", "a leader counts followers as up that cannot reach it",
        USABLE, "racing-moves", Bug::Rule("is_up", &CountsOutbound)),
    ("interleaves-requests", "the requests of two operators overwrite each other",
        FEW_UPDATES, "racing-additions", InterleavesRequests::BUG),
    ("changes-without-quorum", "a leader removes a voter that the live majority needs",
        KEEPS_MAJORITY, "one-down", ChangesWithoutQuorum::BUG),
    ("ignores-next-voters", "a learner gets a wrong address just before it is promoted",
        KEEPS_MAJORITY, "moved-learner", IgnoresNextVoters::BUG),
    ("reports-move-early", "a new address is reported while only the leader knows it",
        MOVE_IS_KNOWN, "corrected", ReportsMoveEarly::BUG),
    ("lags-by-any-size", "a learner is promoted while it lacks entries of any size",
        HAS_DATA, "slow-learner", Bug::RaftRule("may_lag", &LagsByAnySize)),
    ("never-promotes", "a learner that has the whole log is not promoted",
        CHANGES_END, "slow-learner", Bug::RaftRule("is_caught_up", &NeverPromotes)),
];

pub(super) fn summaries(model: &'static str) -> Vec<MutantSummary> {
    let summary = |&(mutant, summary, breaks, instance, _): &Row| MutantSummary {
        model,
        mutant,
        summary,
        breaks,
        instance,
    };
    MUTANTS.iter().map(summary).collect()
}

pub(super) fn bug(name: &str) -> Bug {
    let found = MUTANTS.iter().find(|(mutant, ..)| *mutant == name);
    found.expect("it is one of the mutants").4
}

/// The methods of [`Rules`] that mutants override.
pub fn overridden_rules() -> impl Iterator<Item = &'static str> {
    MUTANTS.iter().filter_map(|(.., bug)| match bug {
        Bug::Rule(name, _) => Some(*name),
        Bug::RaftRule(..) => None,
    })
}

/// The methods of [`raft::Rules`] that mutants override.
pub fn overridden_raft_rules() -> impl Iterator<Item = &'static str> {
    MUTANTS.iter().filter_map(|(.., bug)| match bug {
        Bug::RaftRule(name, _) => Some(*name),
        Bug::Rule(..) => None,
    })
}
