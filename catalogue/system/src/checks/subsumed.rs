//! Runs a subsumption search, and converts its result to verdicts.
//!
//! Such a search skips a state if a known state can do everything that the skipped state can. Each
//! example or counterexample is replayed on the model before it is reported.

use quorate_checker::subsumption::Number;
use quorate_checker::{
    Answer, Condition, End, Exploration, Growth, Memory, Property, Settings, Verdict, validate,
};
use stateright::Model;

use super::settled;
use crate::ids::model::{IdModel, IdRun, Parts, Reduction, lifted};
use crate::ids::subsumption::admission::{Declined, Method};
use crate::ids::subsumption::{self, Mode, Subsumed, probe, replay};
use crate::ids::{Scratch, stepper};

/// The search for a shortest counterexample gives up after this many states.
const SHORTEST_STATES_MAX: usize = 200_000;

pub(super) struct Notes {
    pub tuples: usize,
    /// The properties whose counterexamples may not be shortest.
    pub shortened: Vec<&'static str>,
    /// The properties that appeared to be violated when a `Mode::Merging` search stopped early.
    /// They may still hold, because that mode also visits unreachable states.
    pub suspected: Vec<&'static str>,
    pub liveness: settled::Notes,
}

/// Checks the properties with [`subsumption::search`].
///
/// With `Mode::Merging`, the search may visit unreachable states, so the counterexamples and
/// examples that it finds prove nothing.
///
/// `inspect` is called after the safety search, with `true` if that search was exhaustive.
///
/// # Errors
///
/// If only a search without subsumption can decide the properties.
pub(super) fn explore<'a>(
    (model, properties, fairness): Parts<'_, 'a>,
    mode: Mode,
    settings: &Settings<'_>,
    inspect: Option<&mut dyn FnMut(bool)>,
) -> Result<(Exploration<IdModel<'a>>, Notes), Declined> {
    let mut inspect = inspect.map(|inspect| |it: &Subsumed<'_>| inspect(it.end == End::Exhausted));
    let inspect = inspect
        .as_mut()
        .map(|it| it as &mut dyn FnMut(&Subsumed<'_>));
    let subsumed = subsumption::search(model.model.0, properties.len(), mode, settings, inspect)?;
    let start = std::time::Instant::now();
    let mut notes = Notes {
        tuples: subsumed.kept.tuples(),
        shortened: Vec::new(),
        suspected: Vec::new(),
        liveness: settled::Notes::default(),
    };
    let mut verdicts = Vec::new();
    for (index, property) in without_liveness(properties).iter().enumerate() {
        let is_example = matches!(
            property.condition,
            Condition::Sometimes(_) | Condition::SomeStep(_)
        );
        let is_reported = settings.stop_at.is_none_or(|it| it == property.name);
        let mut witness = None;
        if subsumed.witnesses[index].is_some() && mode != Mode::Merging && is_reported {
            let mut run = confirmed(model, &subsumed, index)?;
            if !is_example {
                run = replay::shortened(model.model.0, index, run, settings);
            }
            witness = Some(lifted(model, run));
        }
        let is_decided = subsumed.end == End::Exhausted
            && subsumed.witnesses[index].is_none()
            && subsumed.methods[index] != Method::Witnessed;
        verdicts.push(Verdict {
            property: property.clone(),
            answer: match witness {
                None if !is_decided => Answer::Undecided,
                _ if witness.is_some() == is_example => Answer::Holds,
                _ => Answer::Fails,
            },
            is_vacuous: false,
            witness,
        });
    }
    if subsumed.end == End::Exhausted && mode != Mode::Merging {
        refuse_open(&verdicts, &subsumed, settings)?;
    }
    notes.shortened = use_shortest(model, without_liveness(properties), &mut verdicts, settings);
    for verdict in &verdicts {
        let run = verdict.witness.as_ref();
        let validated = run.map(|run| validate(model, &verdict.property, &[], run));
        validated.transpose().map_err(Declined)?;
    }
    if let Some(liveness) = &subsumed.liveness {
        let parts = (model, properties, fairness);
        notes.liveness = settled::add_verdicts(parts, liveness, mode, &mut verdicts);
    }
    if mode == Mode::Merging && subsumed.end != End::Exhausted {
        let later = Vec::from_iter(subsumed.liveness.iter().flat_map(|it| it.suspects()));
        let suspected = properties
            .iter()
            .enumerate()
            .filter(|(at, it)| match it.condition {
                Condition::Always(_) | Condition::EveryStep(_) => subsumed.witnesses[*at].is_some(),
                _ => later.contains(at),
            });
        notes.suspected.extend(suspected.map(|(_, it)| it.name));
    }
    if let Some(deepest) = subsumed.grown {
        let run = (mode != Mode::Merging).then(|| beginning(model, &subsumed, deepest));
        verdicts.push(Growth::verdict(run.flatten().map(|it| lifted(model, it))));
    }
    let mut progress = subsumed.progress;
    progress.elapsed += start.elapsed();
    let exploration = Exploration {
        progress,
        end: subsumed.end,
        verdicts,
        steps: 0,
        classes: 0,
        memory: Memory::default(),
        fingerprint_bits: 128,
        panic: None,
    };
    Ok((exploration, notes))
}

fn beginning(model: &IdModel<'_>, subsumed: &Subsumed<'_>, number: Number) -> Option<IdRun> {
    let (initial, _, mut actions) = replay::run_to(model.model.0, &subsumed.kept, number)?;
    actions.truncate(Growth::STEPS_MAX);
    let (system, mut states) = (model.model.0.system(), vec![initial]);
    for action in &actions {
        states.push(system.after(states.last()?, *action, &mut Scratch::default())?);
    }
    Some(IdRun::of(states, actions))
}

fn confirmed(
    model: &IdModel<'_>,
    subsumed: &Subsumed<'_>,
    index: usize,
) -> Result<IdRun, Declined> {
    let subject = model.model.0;
    let replayed = || replay::witness(subject, &subsumed.kept, index, subsumed.witnesses[index]?);
    probe::guarded(replayed)?.ok_or_else(|| {
        let name = subject.property(index).map_or("", |outline| outline.name);
        Declined(format!("no run confirms the witness of '{name}'"))
    })
}

/// Decides whether the check must be repeated without subsumption, and returns `Declined` if so.
///
/// A repeat is needed if no step changes the state of any process, because the properties may then
/// hold vacuously. It is also needed if a property is still undecided, unless another property has
/// already failed the check.
fn refuse_open<M: Model>(
    verdicts: &[Verdict<M>],
    subsumed: &Subsumed<'_>,
    settings: &Settings<'_>,
) -> Result<(), Declined> {
    if subsumed.kept.tuples() <= 1 {
        return Err(Declined("no step changes a process".to_owned()));
    }
    let is_asked =
        |it: &&Verdict<M>| (settings.stop_at).is_none_or(|name| name == it.property.name);
    let mut asked = verdicts.iter().filter(is_asked);
    let has_failed = (asked.clone()).any(|it| it.answer != Answer::Undecided && !it.as_expected());
    match asked.find(|it| it.answer == Answer::Undecided) {
        Some(open) if !has_failed => Err(Declined(format!(
            "'{}' has no scope, and no maximal state shows it",
            open.property.name
        ))),
        _ => Ok(()),
    }
}

/// Tries to replace each counterexample with a shortest one, by a bounded search without
/// subsumption. Returns the names of the properties whose counterexamples were not replaced.
fn use_shortest<'a>(
    model: &IdModel<'a>,
    properties: &[Property<IdModel<'a>>],
    verdicts: &mut [Verdict<IdModel<'a>>],
    settings: &Settings<'_>,
) -> Vec<&'static str> {
    let is_violated = |verdict: &Verdict<_>| verdict.counterexample().is_some();
    if !verdicts.iter().any(is_violated) {
        return Vec::new();
    }
    // Use one thread, so that the state limit stops the search at the same point on every run.
    let mut settings = settings.clone().with_states_max(SHORTEST_STATES_MAX);
    (settings.threads, settings.progress) = (1, None);
    let tables = model.model.0.system().tables;
    let full = tables.within_bounds(|| stepper::search(model, properties, &[], &settings));
    let mut shortened = Vec::new();
    for (verdict, shortest) in verdicts.iter_mut().zip(full.verdicts) {
        match (is_violated(verdict), is_violated(&shortest)) {
            (true, true) => *verdict = shortest,
            (true, false) => shortened.push(verdict.property.name),
            (false, _) => {}
        }
    }
    shortened
}

/// The liveness properties must come last in `properties`. `crate::settle` puts them there.
fn without_liveness<'p, 'a>(
    properties: &'p [Property<IdModel<'a>>],
) -> &'p [Property<IdModel<'a>>] {
    let first = properties.iter().position(|it| it.condition.is_liveness());
    &properties[..first.unwrap_or(properties.len())]
}

/// Searches without subsumption. `search_in_full` may skip the liveness properties, so this
/// function reports each skipped property as undecided.
pub(super) fn search_instead<'a>(
    parts @ (_, properties, _): Parts<'_, 'a>,
    settings: &Settings<'_>,
) -> Exploration<IdModel<'a>> {
    let mut exploration = search_in_full(parts, settings);
    let left_out = (properties.iter()).filter(|it| exploration.verdict(it.name).is_none());
    let left_out: Vec<_> = left_out.collect();
    exploration
        .verdicts
        .extend(left_out.into_iter().map(|it| Verdict {
            property: it.clone(),
            answer: Answer::Undecided,
            is_vacuous: false,
            witness: None,
        }));
    exploration
}

/// Searches without subsumption.
///
/// This search is unsound for liveness if the model combines partial synchrony with a reduction
/// such as symmetry. For such a model, it checks only the safety properties.
pub(super) fn search_in_full<'a>(
    (model, properties, fairness): Parts<'_, 'a>,
    settings: &Settings<'_>,
) -> Exploration<IdModel<'a>> {
    let (subject, safety) = (model.model.0, without_liveness(properties));
    let tables = subject.system().tables;
    match tables.settles.is_some()
        && (subject.reduction() != Reduction::None || safety.len() == properties.len())
    {
        true => {
            let mut settings = settings.clone();
            let stop_at = &mut settings.stop_at;
            stop_at.take_if(|name| safety.iter().all(|it| it.name != *name));
            tables.within_bounds(|| stepper::search(model, safety, &[], &settings))
        }
        false => stepper::search(model, properties, fairness, settings),
    }
}
