//! Finds the processes or messages that violate an invariant in a counterexample's final state.

use itertools::Itertools;
use quorate_checker::facts::{listed, parts};

use crate::ids::Id;
use crate::ids::model::{IdRun, Kind, Subject, outlines};
use crate::ids::scope::Reads;
use crate::ids::state::{self, State};

const HEADING: &str = "These facts break the property:";

/// Describes the processes, messages or application state that make `state` violate the property
/// `name`. The property must be an invariant that declares what it reads, such as "each pair of
/// processes". For any other property, the result is empty.
pub(super) fn of_invariant(subject: &dyn Subject, name: &str, state: &[Id]) -> Vec<String> {
    let found = outlines(subject).find_position(|it| it.name == name);
    let Some((index, outline)) = found.filter(|(_, it)| matches!(it.kind, Kind::Always)) else {
        return Vec::new();
    };
    let all = (0..state::parts(state).0.len()).collect_vec();
    let offenders = |size| {
        let mut groups = all.iter().copied().combinations(size);
        groups.find(|group| subject.is_witness_among(index, state, group))
    };
    let mut shown = State::from(state);
    let (processes, others): (_, &[&str]) = match outline.goal.reads {
        Reads::View => (Some(Vec::new()), &["application "]),
        Reads::Recorded => (Some(Vec::new()), &["network ", "application "]),
        Reads::EachProcess => (offenders(1), &[]),
        Reads::EachProcessWithView => (offenders(1), &["application "]),
        Reads::EachPair => (offenders(2), &[]),
        Reads::AllButNetwork => (Some(all.clone()), &["application "]),
        Reads::EachMessage => {
            let mut singles = subject.system().with_single_messages(state).into_iter();
            let found = singles.find(|(_, it)| subject.is_witness_among(index, it, &all));
            let ends = found.map(|(message, single)| {
                shown = single;
                vec![message.from.index(), message.to.index()]
            });
            (ends, &["network "])
        }
        _ => (None, &[]),
    };
    let Some(processes) = processes else {
        return Vec::new();
    };
    let lines = subject
        .describe(&IdRun::of(vec![shown], Vec::new()))
        .initial;
    let wanted = parts(&lines).enumerate().filter(|(at, part)| {
        processes.contains(at) || others.iter().any(|name| part[0].starts_with(name))
    });
    listed(HEADING, wanted.map(|(_, part)| part))
}
