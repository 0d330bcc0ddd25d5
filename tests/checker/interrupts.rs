//! Every search stops within a few steps of an interrupt, so that slow steps do not delay it. A
//! time limit takes the same path.

use std::borrow::Cow;
use std::sync::atomic::Ordering::SeqCst;

use quorate_checker::cli::interrupt;
use quorate_checker::{
    Condition, Liveness, ModelCheck, PartialSynchrony, Property, Search, Settings, Walks,
};
use quorate_test_support::with_captured_output;
use stateright::actor::{Actor, ActorModel, Id, Out};

use crate::durations::milliseconds;
use crate::fuse::{Fuse, LATER_CALLS_MAX, Path, searching};
use crate::{property, steps_to_violate};

impl Fuse {
    fn model(self) -> ActorModel<Self> {
        ActorModel::new((), ()).actor(self)
    }

    fn actors(self) -> ModelCheck<ActorModel<Self>> {
        quorate_checker::actors(self.model()).invariant("true", |it| it.history(|_| true))
    }

    /// Has all its steps after stabilisation.
    fn stabilising(self) -> ModelCheck<PartialSynchrony<Self, (), ()>> {
        let goal = Liveness::eventually_always("goal", |_| false);
        self.actors()
            .partial_synchrony()
            .postpone("all", |_| true)
            .safety_only_before_stabilisation()
            .liveness(goal)
    }
}

impl Actor for Fuse {
    type Msg = ();
    type State = Path;
    type Timer = bool;
    type Random = ();
    type Storage = ();

    fn on_start(&self, _: Id, _: &Option<()>, out: &mut Out<Self>) -> Path {
        for timer in [false, true] {
            out.set_timer(timer, milliseconds(1)..milliseconds(2));
        }
        (0, 0)
    }

    fn on_timeout(&self, _: Id, path: &mut Cow<Path>, timer: &bool, out: &mut Out<Self>) {
        *path = Cow::Owned(self.burn(**path, *timer));
        out.set_timer(*timer, milliseconds(1)..milliseconds(2));
    }
}

fn walking(steps: usize) -> Settings<'static> {
    Settings {
        walks: Some(Walks { count: 1000, steps }),
        ..Settings::default()
    }
}

#[test]
fn a_full_search_stops_within_a_level() {
    let fuse = Fuse::of_length(600);
    fuse.assert_stops(&fuse.actors(), searching(Search::Full));
}

#[test]
fn a_search_by_subsumption_stops_within_a_chunk() {
    for length in [12_000, 12_020] {
        let fuse = Fuse::of_length(length);
        let report = fuse.assert_stops(&fuse.actors(), Settings::default());
        assert!(report.tuples.is_some());
    }
}

#[test]
fn a_search_that_merges_stops_within_a_chunk() {
    let fuse = Fuse::of_length(300);
    fuse.assert_stops(
        &fuse.actors().partial_synchrony().merging(),
        Settings::default(),
    );
}

#[test]
fn a_search_by_rounds_stops_within_a_round() {
    let fuse = Fuse::of_length(300);
    let check = fuse
        .actors()
        .partial_synchrony()
        .rounds(|_| 0, |path| *path);
    fuse.assert_stops(&check.by_rounds(), Settings::default());
}

#[test]
fn a_liveness_search_stops_after_stabilisation() {
    let fuse = Fuse::of_length(300);
    let report = fuse.assert_stops(&fuse.stabilising().timers_take_turns(), Settings::default());
    assert_eq!(property(&report, "goal").holds, None);
}

#[test]
fn a_timed_search_stops_after_stabilisation() {
    for search in [Search::Automatic, Search::Full] {
        let fuse = Fuse::of_length(300);
        let report = fuse.assert_stops(&fuse.stabilising().with_durations(), searching(search));
        assert_eq!(property(&report, "goal").holds, None);
    }
}

#[test]
fn a_sample_stops_within_a_run() {
    with_captured_output(|| {
        for beginning in ["start", "faults"] {
            let fuse = Fuse {
                flag: &interrupt::FLAG,
                ..Fuse::of_length(300)
            };
            fuse.flag.store(false, SeqCst);
            let check = fuse.actors().partial_synchrony().with_durations();
            let _status =
                check.main_with_args(["fuse", "sample", "--threads=1", "--from", beginning]);
            fuse.assert_later_calls(LATER_CALLS_MAX);
        }
    });
}

type Begin = fn(ActorModel<Fuse>) -> ModelCheck<ActorModel<Fuse>>;

/// Only `actors` takes the walks of an actor model.
const BOTH_WALKS: [Begin; 2] = [ModelCheck::new, quorate_checker::actors];

#[test]
fn a_walk_stops_and_keeps_its_examples_without_a_replay() {
    for begin in BOTH_WALKS {
        let fuse = Fuse::of_length(300);
        let is_far = Condition::sometimes(|_: &ActorModel<Fuse>, it| it.actor_states[0].0 == 200);
        let check = begin(fuse.model()).property(Property::holds("far", is_far));
        let report = fuse.assert_stops(&check, walking(10_000));
        assert_eq!(property(&report, "far").holds, Some(true));
    }
}

#[test]
fn a_walk_stops_after_stabilisation() {
    let fuse = Fuse::of_length(20);
    fuse.assert_stops(&fuse.stabilising().with_durations(), walking(100));
}

#[test]
fn shrinking_stops_and_the_report_repeats_each_step_only_a_few_times() {
    const STEPS: usize = 100;
    for begin in BOTH_WALKS {
        let fuse = Fuse::of_length(3 * STEPS);
        let is_near =
            Condition::always(|_: &ActorModel<Fuse>, it| it.actor_states[0].0 < STEPS as u32);
        let check = begin(fuse.model()).property(Property::holds("near", is_near));
        let report = fuse.check(&check, walking(STEPS));
        assert_eq!(steps_to_violate(property(&report, "near")), STEPS);
        fuse.assert_later_calls(6 * STEPS);
    }
}
