//! The result of a search by subsumption as verdicts, each witness replayed on the model.

use quorate_checker::{
    Answer, Condition, End, Exploration, Memory, Property, Run, Settings, Verdict, validate,
};
use stateright::Model;

use crate::ids::model::{IdModel, IdRun};
use crate::ids::stepper;
use crate::ids::subsumption::admission::{Declined, Method};
use crate::ids::subsumption::{self, Mode, Subsumed, probe, replay};

/// The most states of the full search that looks for a shortest counterexample.
const SHORTEST_STATES_MAX: usize = 200_000;

/// What a report says about a search by subsumption.
pub(super) struct Notes {
    pub tuples: usize,
    /// The properties whose counterexamples may not be shortest.
    pub shortened: Vec<&'static str>,
}

/// Decides properties by subsumption. With merging, a property with a witness stays undecided.
///
/// # Errors
///
/// If only the full search can decide them.
pub(super) fn explore<'a>(
    model: &IdModel<'a>,
    properties: &[Property<IdModel<'a>>],
    mode: Mode,
    settings: &Settings<'_>,
) -> Result<(Exploration<IdModel<'a>>, Notes), Declined> {
    let subsumed = subsumption::search(model.model.0, properties.len(), mode, settings)?;
    let start = std::time::Instant::now();
    let mut notes = Notes {
        tuples: subsumed.kept.tuples(),
        shortened: Vec::new(),
    };
    let mut verdicts = Vec::new();
    for (index, property) in properties.iter().enumerate() {
        let is_example = matches!(
            property.condition,
            Condition::Sometimes(_) | Condition::SomeStep(_)
        );
        let is_reported = settings
            .options
            .stop_at
            .is_none_or(|it| it == property.name);
        let mut witness = None;
        if subsumed.witnesses[index].is_some() && mode != Mode::Merging && is_reported {
            let mut run = confirmed(model, &subsumed, index)?;
            if !is_example {
                run = replay::shortened(model.model.0, index, run);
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
    notes.shortened = use_shortest(model, properties, &mut verdicts, settings);
    for verdict in &verdicts {
        let run = verdict.witness.as_ref();
        let validated = run.map(|run| validate(model, &verdict.property, &[], run));
        validated.transpose().map_err(Declined)?;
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

fn confirmed(model: &IdModel<'_>, subsumed: &Subsumed, index: usize) -> Result<IdRun, Declined> {
    let subject = model.model.0;
    let replayed = || replay::witness(subject, &subsumed.kept, index, subsumed.witnesses[index]?);
    probe::guarded(replayed)?.ok_or_else(|| {
        let name = subject.property(index).map_or("", |outline| outline.name);
        Declined(format!("no run confirms the witness of '{name}'"))
    })
}

/// Leaves an opaque property without a witness to the full search, unless the check has failed
/// already. So it does with a system that takes no step, whose properties may be vacuous.
fn refuse_open<M: Model>(
    verdicts: &[Verdict<M>],
    subsumed: &Subsumed,
    settings: &Settings<'_>,
) -> Result<(), Declined> {
    if subsumed.kept.tuples() <= 1 {
        return Err(Declined("no step changes a process".to_owned()));
    }
    let is_asked =
        |it: &&Verdict<M>| (settings.options.stop_at).is_none_or(|name| name == it.property.name);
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

/// Replaces the counterexamples that a bounded full search finds too. Returns the names of the
/// other violated properties.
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
    // With one thread, the limit stops the search at the same state each time.
    let mut settings = settings.clone().with_states_max(SHORTEST_STATES_MAX);
    (settings.options.threads, settings.options.progress) = (1, None);
    let full = stepper::search(model, properties, &[], &settings);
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

fn lifted<'a>(model: &IdModel<'a>, run: IdRun) -> Run<IdModel<'a>> {
    let class = |state| model.representative(model.model.state(state));
    let steps = run.steps.into_iter();
    Run {
        initial: class(run.initial),
        steps: steps.map(|(action, next)| (action, class(next))).collect(),
        cycle: None,
    }
}
