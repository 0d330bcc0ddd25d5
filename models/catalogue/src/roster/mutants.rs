//! Roster mutants, each with the property that it violates and the instance that shows it.

use quorate::protocol::{ProcessId, ProcessSet};
use quorate::raft::{self, Index, Membership};
use quorate::roster::{Disks, Incarnation, Roster, Route, Rules, Standard};
use quorate_actors::mutants::Mutant;
use quorate_actors::raft::Raft;
use quorate_actors::{with_constant, with_rule};

use super::properties::{
    CHANGES_END, FEW_UPDATES, HAS_DATA, HAS_LEADER, KEEPS_MAJORITY, MEMBERS_START, MOVE_IS_KNOWN,
    NO_WRITE_LOST, USABLE,
};

/// The mutants that have a wrong rule of the roster.
pub fn of_roster() -> Vec<Mutant<Raft, dyn Rules>> {
    vec![
        with_constant!(Rules, fn starts(Option<&Incarnation>, Option<&Incarnation>) -> bool = true)
            .named(
                "ignores-roster-file",
                NO_WRITE_LOST,
                "a wiped founder starts although its roster file names another disk",
            )
            .at("wiped-founder-file"),
        with_constant!(Rules, fn yields(&Roster, bool) -> bool = false)
            .named(
                "never-yields",
                NO_WRITE_LOST,
                "a wiped founder runs on although its peers name another disk",
            )
            .at("wiped-founder-peers"),
        with_constant!(Rules, fn trusts(&Disks, &Disks) -> bool = true)
            .named(
                "trusts-name",
                NO_WRITE_LOST,
                "a client writes to any node that has the cluster's name",
            )
            .at("wiped-founder-client"),
        with_constant!(Rules, fn admits(Option<&Incarnation>, &Incarnation) -> bool = true)
            .named(
                "admits-any-disk",
                NO_WRITE_LOST,
                "a member is admitted on another disk",
            )
            .at("wiped-member-forced"),
        with_constant!(Rules, fn may_join(Option<&Incarnation>) -> bool = true)
            .named(
                "joins-again",
                HAS_DATA,
                "a member that has lost its disk registers a new one",
            )
            .at("wiped-member"),
        with_constant!(Rules, fn prefers_store(u64, u64) -> bool = false)
            .named(
                "binds-listed-address",
                MEMBERS_START,
                "a moved node without a roster file listens on its first address",
            )
            .at("moved"),
        with_constant!(Rules, fn adopts(u64, u64) -> bool = false)
            .named(
                "ignores-greeting",
                HAS_LEADER,
                "a node learns of members only from its own log",
            )
            .at("returning"),
        with_rule!(
            Rules,
            fn dials(&self, roster: &Roster, peer: ProcessId) -> bool {
                Standard.dials(roster, peer) && !roster.is_displaced(peer)
            }
        )
        .named(
            "skips-displaced",
            HAS_LEADER,
            "a voter is not dialled once its replacement has the same address",
        )
        .at("displaced"),
        // A correct leader commits one more update before it reports a member's new address. That
        // update would mask the next two bugs, so their mutants skip it.
        with_rule!(
            Rules,
            fn keeps(&self, made: &Route, now: &Route) -> bool {
                made.peer_address == now.peer_address
            },
            fn confirms_move(&self) -> bool {
                false
            }
        )
        .named(
            "keeps-old-connections",
            USABLE,
            "a moved node keeps the connections to its old address",
        )
        .at("racing-moves"),
        with_rule!(
            Rules,
            fn is_up(&self, has_outbound: bool, _: bool) -> bool {
                has_outbound
            },
            fn confirms_move(&self) -> bool {
                false
            }
        )
        .named(
            "counts-outbound",
            USABLE,
            "a leader counts followers as up that cannot reach it",
        )
        .at("racing-moves"),
        with_constant!(Rules, fn finishes_request() -> bool = false)
            .named(
                "interleaves-requests",
                FEW_UPDATES,
                "the requests of two operators overwrite each other",
            )
            .at("racing-additions"),
        with_constant!(Rules, fn may_change_to(ProcessSet, ProcessSet) -> bool = true)
            .named(
                "changes-without-quorum",
                KEEPS_MAJORITY,
                "a leader removes a voter that the live majority needs",
            )
            .at("one-down"),
        with_rule!(
            Rules,
            fn may_move(&self, membership: Membership, remaining: ProcessSet) -> bool {
                Standard.may_move(Membership::new(membership.voters), remaining)
            }
        )
        .named(
            "ignores-next-voters",
            KEEPS_MAJORITY,
            "a learner gets a wrong address just before it is promoted",
        )
        .at("moved-learner"),
        with_constant!(Rules, fn confirms_move() -> bool = false)
            .named(
                "reports-move-early",
                MOVE_IS_KNOWN,
                "a new address is reported while only the leader knows it",
            )
            .at("corrected"),
    ]
}

/// The mutants that have a wrong rule of Raft, which only this model can expose.
pub fn of_raft() -> Vec<Mutant<Raft, dyn raft::Rules>> {
    vec![
        with_constant!(raft::Rules, fn may_lag(usize, usize, bool) -> bool = true)
            .named(
                "lags-by-any-size",
                HAS_DATA,
                "a learner is promoted while it lacks entries of any size",
            )
            .at("slow-learner"),
        with_constant!(raft::Rules, fn is_caught_up(Index, Index, u64) -> bool = false)
            .named(
                "never-promotes",
                CHANGES_END,
                "a learner that has the whole log is not promoted",
            )
            .at("slow-learner"),
    ]
}
