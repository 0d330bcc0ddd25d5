//! The tutorial's model on the first version of the protocol, which does not sync its writes.

// The model imports `high_water::HighWater`. These two lines make that the type below.
extern crate high_water as fixed;
extern crate self as high_water;

use quorate::protocol::{Effect, EffectList, Effects, Input, ProcessId, Protocol, TimerKind};
use quorate_system::{Disk, Environment};

#[path = "../tutorial/bin/model.rs"]
#[expect(dead_code, reason = "the tests do not call `main`")]
mod model;

/// The protocol with `append` in place of `persist`.
#[derive(Clone, Debug)]
struct HighWater;

impl Protocol for HighWater {
    type State = fixed::Node;
    type Message = fixed::Message;
    type Timer = ();
    type Durable = Option<u64>;
    type Request = u64;
    type Output = u64;

    fn step(
        &self,
        me: ProcessId,
        node: &mut fixed::Node,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let input = match input {
            Input::Start(disk) => Input::Start(disk),
            Input::Receive { from, message } => Input::Receive { from, message },
            Input::Timeout(timer) => Input::Timeout(timer),
            Input::Submit(request) => Input::Submit(request),
            Input::Durable(position) => Input::Durable(position),
        };
        let mut list = EffectList::new();
        fixed::HighWater.step(me, node, input, &mut list);
        for effect in list.drain() {
            match effect {
                Effect::Persist(record) | Effect::Append(record) => effects.append(record),
                Effect::ReportDurable(position) => effects.report_durable(position),
                Effect::Send { to, message } => effects.send(to, message),
                Effect::Emit(output) => effects.emit(output),
                Effect::SetTimer(timer) => effects.set_timer(timer),
                Effect::CancelTimer(timer) => effects.cancel_timer(timer),
            }
        }
    }

    fn processes(&self) -> usize {
        fixed::HighWater.processes()
    }

    fn name(&self, id: ProcessId) -> String {
        fixed::HighWater.name(id)
    }

    fn initial(&self, me: ProcessId) -> fixed::Node {
        fixed::HighWater.initial(me)
    }

    fn timers(&self, node: &fixed::Node) -> Vec<()> {
        fixed::HighWater.timers(node)
    }

    fn timer_kind(&self, node: &fixed::Node, timer: &()) -> TimerKind {
        fixed::HighWater.timer_kind(node, timer)
    }

    fn durable(&self, node: &fixed::Node) -> Option<u64> {
        fixed::HighWater.durable(node)
    }
}

fn environment(drops: u8, crashes: u8, disk: Disk) -> Environment {
    Environment {
        drops,
        crashes,
        disk,
        ..Environment::default()
    }
}

#[test]
fn neither_loss_nor_crashes_nor_buffering_alone_reveal_the_missing_sync() {
    for environment in [
        environment(2, 0, Disk::Atomic),
        environment(0, 1, Disk::Atomic),
        environment(0, 0, Disk::Buffered),
    ] {
        model::model().environment(environment).assert_properties();
    }
}

#[test]
fn a_crash_with_a_buffered_disk_gives_the_counterexample_that_the_page_shows() {
    let check = model::model().environment(environment(0, 1, Disk::Buffered));
    let properties = check.check().properties;
    let violated: Vec<_> = (properties.iter().filter(|p| p.holds != Some(true))).collect();
    assert_eq!(violated.len(), 1);
    assert_eq!(violated[0].name, "Acknowledged numbers survive");
    let steps = &violated[0].counterexample.as_ref().unwrap().steps;
    assert!(steps.iter().any(|step| step.action.ends_with("crashes")));
    let page = include_str!("../../docs/your-own/tutorial.md");
    for (number, step) in (1..).zip(steps) {
        let mut shown = format!("    {number}. {}\n", step.action);
        shown.extend(step.events.iter().map(|event| format!("{:9}{event}\n", "")));
        assert!(page.contains(&shown), "the page lacks:\n{shown}");
    }
}

/// On an atomic disk, `append` and `persist` are the same, so this covers both versions.
#[test]
fn concurrent_requests_keep_every_property_with_message_loss() {
    let check = model::model().request(ProcessId(1), 9);
    let report = (check.environment(environment(1, 0, Disk::Atomic))).assert_properties();
    assert_eq!(
        report.states.unique, 12_750,
        "docs/your-own/tutorial.md has this count"
    );
}
