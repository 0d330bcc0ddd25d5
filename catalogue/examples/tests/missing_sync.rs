//! The example's model on a version of the protocol that does not sync its writes.

use quorate::protocol::ProcessId;
use quorate_system::mutant::{Mutated, unforced};
use quorate_system::{Disk, Environment, ProtocolCheck};

use crate::example;
use crate::high_water::HighWater;

/// The protocol with `append` in place of `persist`.
fn model() -> ProtocolCheck<Mutated<HighWater>> {
    let mut protocol = Mutated::of(HighWater);
    protocol.effects = Some(|_, _, effects| unforced(effects, |_| true));
    example::model(protocol)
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
        model().environment(environment).assert_properties();
    }
}

#[test]
fn a_crash_with_a_buffered_disk_gives_the_counterexample_that_the_page_shows() {
    let check = model().environment(environment(0, 1, Disk::Buffered));
    let properties = check.check().properties;
    let violated: Vec<_> = (properties.iter().filter(|p| p.holds != Some(true))).collect();
    assert_eq!(violated.len(), 1);
    assert_eq!(violated[0].name, "Acknowledged numbers survive");
    let steps = &violated[0].counterexample.as_ref().unwrap().steps;
    assert!(steps.iter().any(|step| step.action.ends_with("crashes")));
    let page = include_str!("../../README.md");
    for (number, step) in (1..).zip(steps) {
        let mut shown = format!("    {number}. {}\n", step.action);
        shown.extend(step.events.iter().map(|event| format!("{:9}{event}\n", "")));
        assert!(page.contains(&shown), "the page lacks:\n{shown}");
    }
}

/// On an atomic disk, `append` and `persist` are the same, so this covers both versions.
#[test]
fn concurrent_requests_keep_every_property_with_message_loss() {
    let check = model().request(ProcessId(1), 9);
    let report = (check.environment(environment(1, 0, Disk::Atomic))).assert_properties();
    assert_eq!(
        report.states.unique, 12_750,
        "catalogue/README.md has this count"
    );
}
