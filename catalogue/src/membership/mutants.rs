//! The mutants of the actor models, each with the property and the instance that show it here.

use std::sync::LazyLock;

use quorate::protocol::Effect;
use quorate::raft::{Raft, Record, Rules, State};
use quorate_actors::mutants::members;
use quorate_actors::service::membership::{
    HAS_STORED, HAS_VOTERS, MINIMUM_RESTARTS, NEW_IDS, RETIRES, THROUGH_JOINT, UNDISTURBED,
};

use super::Machine;
use super::liveness::{ENDS, FOLLOW_ONE};
use super::properties::{CAN_ELECT, ELECTABLE, TWO_MAJORITIES};
use crate::mutant;
use crate::raft::properties::{LEADER_COMPLETENESS, LINEARIZABLE, REPLICAS_AGREE};

type Protocol = Raft<Machine, &'static dyn Rules>;
type Server = State<Machine>;
type Effects = Vec<Effect<Protocol>>;

/// A mutant of Raft.
pub(crate) type Mutant = mutant::Mutant<&'static dyn Rules, Protocol>;
/// The bug that a mutant injects.
pub type Bug = crate::mutant::Bug<&'static dyn Rules, Protocol>;

/// All mutants.
pub static MUTANTS: LazyLock<Vec<Mutant>> = LazyLock::new(|| {
    let mut all = mutant::shared(&members::all(), ROWS);
    all.push(UNCOMMITTED_IN_SNAPSHOT);
    all
});

const ROWS: &[(&str, &str, &str)] = &[
    ("skips-joint", LEADER_COMPLETENESS, "three-to-one"),
    ("stays-joint", ENDS, "move-live"),
    ("old-majority-commits", TWO_MAJORITIES, "one-to-two"),
    ("promotes-at-once", HAS_STORED, "one-to-two"),
    ("learner-never-campaigns", CAN_ELECT, "replace"),
    ("single-server-change", ELECTABLE, "competing-changes"),
    ("leaves-joint-early", ELECTABLE, "three-to-one"),
    ("new-majority-reads", LINEARIZABLE, "reads"),
    ("learners-count", ELECTABLE, "replace"),
    ("drops-outgoing-votes", FOLLOW_ONE, "move-live"),
    (
        "effective-when-committed",
        LEADER_COMPLETENESS,
        "three-to-one",
    ),
    ("accepts-outdated-change", THROUGH_JOINT, "careless"),
    ("removes-last-voter", HAS_VOTERS, "careless"),
    ("reuses-ids", NEW_IDS, "careless"),
    ("wiped-member-returns", LEADER_COMPLETENESS, "move"),
    ("retires-early", FOLLOW_ONE, "move-live"),
    ("never-retires", RETIRES, "two-to-one"),
    ("never-resigns", FOLLOW_ONE, "move-live"),
    ("hears-removed-servers", UNDISTURBED, "two-to-one"),
    ("restarts-with-first-voters", ELECTABLE, "move"),
    (
        "minimum-timeout-runs-on",
        MINIMUM_RESTARTS,
        "minimum-timeout",
    ),
];

/// The actor models also change the snapshot in memory, which a `System` cannot.
const UNCOMMITTED_IN_SNAPSHOT: Mutant = mutant::named("snapshot-has-uncommitted")
    .summary("a snapshot stores a configuration that is not committed")
    .violates(REPLICAS_AGREE, "move")
    .bug(Bug::Effects(stores_latest_in_snapshot));

fn stores_latest_in_snapshot(_: &Server, now: &Server, mut effects: Effects) -> Effects {
    for effect in &mut effects {
        if let Effect::Append(Record::Snapshot { snapshot, .. }) = effect {
            members::store_latest(snapshot, &now.log);
        }
    }
    effects
}
