//! Every search of a `System` stops within a few steps of an interrupt.

use quorate::protocol::{Effects, Input, ProcessId, Protocol, TimerKind};
use quorate_checker::{Claimed, Search};
use quorate_system::entry::in_system;
use quorate_system::{Application, Environment, System};

use crate::fuse::{Fuse, Path, searching};

impl Protocol for Fuse {
    type State = Path;
    type Message = ();
    type Timer = ();
    type Durable = ();
    type Request = bool;
    type Output = ();

    fn processes(&self) -> usize {
        1
    }

    fn name(&self, _: ProcessId) -> String {
        "fuse".into()
    }

    fn initial(&self, _: ProcessId) -> Path {
        (0, 0)
    }

    fn step(&self, _: ProcessId, path: &mut Path, input: Input<Self>, _: &mut dyn Effects<Self>) {
        if let Input::Submit(choice) = input {
            *path = self.burn(*path, choice);
        }
    }

    fn timers(&self, _: &Path) -> Vec<()> {
        Vec::new()
    }

    fn timer_kind(&self, _: &Path, (): &()) -> TimerKind {
        TimerKind::Plain
    }

    fn durable(&self, _: &Path) {}
}

struct Chooser;

impl Application<Fuse> for Chooser {
    type View = ();

    fn initial(&self) {}

    fn requests(&self, (): &(), requests: &mut Vec<(ProcessId, bool)>) {
        requests.extend([(ProcessId(0), false), (ProcessId(0), true)]);
    }

    fn submitted(&self, (): &(), _: ProcessId, _: &bool) -> Option<()> {
        None
    }

    fn told(&self, (): &(), _: ProcessId, (): &()) -> Option<()> {
        None
    }
}

#[test]
fn a_search_of_a_system_stops_within_a_batch() {
    for search in [Search::Subsumption, Search::Merging, Search::Full] {
        let fuse = Fuse::of_length(12_000);
        let model = in_system(move || {
            let mut claimed = Claimed {
                model: System::new(fuse, Chooser, Environment::default()),
                properties: Vec::new(),
                fairness: Vec::new(),
            };
            quorate_system::promises::promise(&mut claimed, "true", |_| true);
            claimed
        });
        let report = fuse.assert_stops(&*model, searching(search));
        assert_eq!(report.tuples.is_some(), search != Search::Full);
    }
}
