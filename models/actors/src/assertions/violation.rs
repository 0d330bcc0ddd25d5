//! Describes the step that has violated an assertion.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use derive_where::derive_where;
use quorate::protocol::{Effect, Input, Protocol};
use quorate_checker::words::words;

use super::{Holds, Step};

/// A violated assertion, with a description of the step.
///
/// Comparisons ignore the description. It names processes, so it would otherwise break a model's
/// symmetry.
#[derive(Clone, Copy, Debug)]
#[derive_where(Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Violation {
    assertion: &'static str,
    #[derive_where(skip)]
    description: &'static str,
}

impl Violation {
    /// `description` continues the words "In step 5, ". It may have several lines.
    pub(crate) fn new(assertion: &'static str, description: String) -> Self {
        Self {
            assertion,
            description: interned(description),
        }
    }

    pub(super) fn of_step<P: Protocol>(
        assertion: &'static str,
        protocol: &P,
        step: &Step<'_, P>,
        holds: &Holds<P>,
    ) -> Self {
        let culprits = culprits(step, holds);
        let mut lines = vec![
            format!("{} violates this assertion:", protocol.name(step.process)),
            format!("    begins as {}", words(step.before)),
            format!("    {}", input_in_words(protocol, step.input)),
        ];
        for (place, effect) in step.effects.iter().enumerate() {
            let mark = if culprits.contains(&place) {
                '✗'
            } else {
                ' '
            };
            lines.push(format!("  {mark} {}", effect_in_words(protocol, effect)));
        }
        lines.push(format!("    ends as {}", words(step.after)));
        if culprits.is_empty() {
            lines.push(
                "Removing effects does not help, so an effect is wrong or missing, or the \
                 state is wrong."
                    .to_owned(),
            );
        } else {
            lines.push("The assertion holds without the effects that have a ✗.".to_owned());
        }
        if let Some(fields) = culprits.first().and_then(|it| fields(&step.effects[*it])) {
            lines.push(format!("The first has these fields: {fields}"));
        }
        Self::new(assertion, lines.join("\n"))
    }

    /// The name of the assertion.
    pub fn assertion(&self) -> &'static str {
        self.assertion
    }

    /// The lines that end a counterexample. The violation has occurred after `steps` steps.
    pub(super) fn describe(&self, steps: usize) -> Vec<String> {
        let moment = match steps {
            0 => "Before step 1".to_owned(),
            step => format!("In step {step}"),
        };
        let text = format!("{moment}, {}", self.description);
        text.lines().map(str::to_owned).collect()
    }
}

/// Keeps each text once, for the rest of the program, so that an observation can be copied.
fn interned(text: String) -> &'static str {
    static TEXTS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut texts = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = texts.get(text.as_str()) {
        return known;
    }
    let new = text.leak();
    texts.insert(new);
    new
}

/// The places of some effects without which the assertion holds. Each of them is needed for that.
fn culprits<P: Protocol>(step: &Step<'_, P>, holds: &Holds<P>) -> Vec<usize> {
    let holds_without = |removed: &[usize]| {
        let mut effects = Vec::new();
        for (place, effect) in step.effects.iter().enumerate() {
            if !removed.contains(&place) {
                effects.push(effect.clone());
            }
        }
        holds(&Step::new(
            step.process,
            step.before,
            step.input,
            &effects,
            step.after,
        ))
    };
    let all = Vec::from_iter(0..step.effects.len());
    if let Some(only) = all.iter().rfind(|place| holds_without(&[**place])) {
        return vec![*only];
    }
    if !holds_without(&all) {
        return Vec::new();
    }
    let mut removed = all.clone();
    for place in all {
        let mut fewer = removed.clone();
        fewer.retain(|other| *other != place);
        if holds_without(&fewer) {
            removed = fewer;
        }
    }
    removed
}

fn input_in_words<P: Protocol>(protocol: &P, input: &Input<P>) -> String {
    match input {
        Input::Start(disk) => format!("starts with the disk {}", words(disk)),
        Input::Receive { from, message } => {
            format!("receives {} from {}", words(message), protocol.name(*from))
        }
        Input::Submit(request) => format!("gets the request {}", words(request)),
        Input::Timeout(timer) => format!("has a timeout of {}", words(timer)),
        Input::Durable(position) => format!("learns that position {position} is durable"),
    }
}

fn effect_in_words<P: Protocol>(protocol: &P, effect: &Effect<P>) -> String {
    match effect {
        Effect::Persist(record) => format!("force-writes {}", words(record)),
        Effect::Append(record) => format!("lazily writes {}", words(record)),
        Effect::ReportDurable(position) => format!("asks when position {position} is durable"),
        Effect::Send { to, message } => {
            format!("sends {} to {}", words(message), protocol.name(*to))
        }
        Effect::Emit(output) => format!("outputs {}", words(output)),
        Effect::SetTimer(timer) => format!("sets the timer {}", words(timer)),
        Effect::CancelTimer(timer) => format!("cancels the timer {}", words(timer)),
    }
}

/// A message, record or output as JSON, because its `Debug` output may omit fields.
fn fields<P: Protocol>(effect: &Effect<P>) -> Option<String> {
    match effect {
        Effect::Persist(record) | Effect::Append(record) => serde_json::to_string(record).ok(),
        Effect::Send { message, .. } => serde_json::to_string(message).ok(),
        Effect::Emit(output) => serde_json::to_string(output).ok(),
        Effect::ReportDurable(_) | Effect::SetTimer(_) | Effect::CancelTimer(_) => None,
    }
}
