//! Checks safety with one state for each tuple. That state has every message that is in flight in
//! any state with this tuple. States whose timers have different ages stay apart.
//!
//! * **Claim:** the search reaches every reachable tuple and takes every step, because a merged
//!   state subsumes each state that was merged into it. It may reach other tuples too.
//! * **Condition:** that of subsumption, which `Prefix` checks.
//! * **Limit:** an example or a counterexample is only a suspect until a search without merging has
//!   found a real run.

use foldhash::HashMap;

use super::prefix::{Prefix, Witness};
use crate::properties::{End, Progress};
use crate::search::actors::Declined;
use crate::search::actors::ids::table::Id;
use crate::search::actors::ids::{Cache, locals};
use crate::search::actors::phases::{Publish, Searched};
use crate::search::actors::plan::Plan;
use crate::search::actors::verdicts::conclusions::Facts;
use crate::search::actors::verdicts::findings::{Finding, Script};
use crate::search::component_search::{Mask, each};
use crate::search::monitor::Monitor;

/// The number of states to expand between two looks at the suspects and the limits. This affects
/// only speed.
const CHUNK: usize = 64;
/// The number of states that the confirmation of one suspect may expand. An exact search then
/// decides it, so this affects only speed.
const GUIDED_MAX: usize = 1 << 16;
/// The distance of a local state that is not on the suspect's path. This affects only speed.
const OFF_PATH: u16 = 64;

/// # Errors
///
/// At the first suspect that is not confirmed, or if a condition fails. The cause may be an
/// unreachable state, so the caller must then search without merging.
pub fn search(
    cache: Cache,
    plan: &Plan,
    monitor: &Monitor<'_>,
    publish: Publish<'_>,
) -> Result<Searched, Declined> {
    let mut merged = Prefix::new(cache, plan, None)?;
    merged.search.merges = true;
    let mut findings = vec![Finding::Unknown; plan.methods.len()];
    let (mut confirmed, mut panic): (Mask, _) = (0, None);
    let end = loop {
        monitor.enter(merged.search.progress, String::new());
        for property in each(merged.witnessed & !confirmed) {
            let script = confirm(&merged, plan, monitor, property)?;
            match findings.get_mut(property) {
                Some(finding) => *finding = Finding::Witness(script),
                None => panic = Some(script),
            }
            merged.steps.cache.group.check()?;
            confirmed |= 1 << property;
            plan.announce(1 << property, monitor.settings);
            if let Some(publish) = publish {
                publish(result(&merged, findings.clone(), End::Interrupted, monitor));
            }
        }
        if plan.is_ended_by(confirmed, monitor.settings) {
            break End::Found;
        }
        if merged.is_complete() {
            break End::Exhausted;
        }
        if merged.search.is_full() {
            break End::Memory;
        }
        if let Some(limit) = monitor.limit(merged.search.progress.unique, 0) {
            break limit;
        }
        merged.expand(CHUNK, monitor)?;
    };
    if end == End::Exhausted {
        if merged.first_states.contains(&None) {
            return Err(Declined::new("a merged state is outside the boundary"));
        }
        merged.steps.obsolete.check(&mut merged.steps.cache)?;
        for finding in &mut findings {
            if let Finding::Unknown = finding {
                *finding = Finding::Absent(None);
            }
        }
    }
    merged.steps.cache.group.check()?;
    let searched = Searched {
        panic,
        ..result(&merged, findings, end, monitor)
    };
    if let Some(report) = monitor.settings.progress {
        report(&searched.progress);
    }
    Ok(searched)
}

/// Looks for a real run to a suspect. The search prefers the local states that the actors have on
/// the merged path, and among those the latest.
fn confirm(
    merged: &Prefix<'_>,
    plan: &Plan,
    monitor: &Monitor<'_>,
    property: usize,
) -> Result<Script, Declined> {
    let Witness(suspect, _) = merged.witnesses[property].expect("the property has a suspect");
    let steps_left = steps_left(&merged.search.path_back_from(suspect));
    let mut distance = |_: &mut Cache, tuple: &[Id]| {
        let of_local = |local: &Id| steps_left.get(local).copied().unwrap_or(OFF_PATH);
        locals(tuple)
            .iter()
            .map(of_local)
            .fold(0, u16::saturating_add)
    };
    let mut exact = Prefix::new(
        merged.steps.cache.fork(Mask::MAX),
        plan,
        Some(&mut distance),
    )?;
    loop {
        if let Some(script) = exact.witness(property, monitor.settings) {
            return Ok(script);
        }
        let is_over = exact.is_complete() || exact.search.expanded >= GUIDED_MAX;
        if is_over || monitor.limit(0, 0).is_some() {
            return Err(Declined(match plan.properties.names.get(property) {
                Some(name) => format!("no run has confirmed a suspect of '{name}'"),
                None => "no run has confirmed a panic in a merged state".to_owned(),
            }));
        }
        exact.expand(CHUNK, monitor)?;
    }
}

/// For each local state on a path, how many more local states its actor visits. The path begins
/// with its last tuple.
fn steps_left(path: &[&[Id]]) -> HashMap<Id, u16> {
    let mut steps_left = HashMap::default();
    let mut counts = vec![0_u16; locals(path[0]).len()];
    for tuple in path {
        for (local, count) in locals(tuple).iter().zip(&mut counts) {
            if !steps_left.contains_key(local) {
                steps_left.insert(*local, *count);
                *count = count.saturating_add(1);
            }
        }
    }
    steps_left
}

fn result(
    merged: &Prefix<'_>,
    findings: Vec<Finding<Script>>,
    end: End,
    monitor: &Monitor<'_>,
) -> Searched {
    Searched {
        end,
        findings,
        panic: None,
        progress: Progress {
            elapsed: monitor.elapsed(),
            ..merged.search.progress
        },
        facts: Facts {
            tuples: Some(merged.first_states.len()),
            is_merged: true,
            ..Facts::default()
        },
    }
}
