//! Gets a second opinion on liveness from Stateright's own checker.
//!
//! Stateright finds no cycles, but it need not. Our engine computes the longest wait for a goal, and
//! "the goal holds once that time has passed" is an invariant. A witness adds that the goal can be
//! false at exactly that time. Together they confirm the worst case to the tick. If our engine finds
//! a violation, Stateright must find a run that misses the deadline.
//!
//! | module | job |
//! | --- | --- |
//! | `ranges`, `starts` | find the tuples in which the system can stabilise |
//! | `model` | defines the runs from those tuples |
//! | `search` | tests a claim on that model |
//! | `runs` | replays a late run in the declared model |

use std::time::Duration;

use super::search::BreadthFirst;
use crate::properties::{Answer, End, Parts, Progress, Run, Verdict};
use crate::search::Settings;
use crate::search::actors::erased::{Scopes, Synchrony};
use crate::search::actors::verdicts::conclusions::{Conclusions, Facts, Reduced};
use crate::search::actors::verdicts::findings::Finding;
use crate::search::actors::{DELIVERIES_END, Declined, explore_tuples};

mod model;
mod ranges;
mod runs;
mod search;
mod starts;

use search::{StableSearch, Wait};
use starts::Starts;

const NO_DEADLINE: &str = "it has no deadline that a run could miss";
const UNBOUNDED: &str = "its wait has no upper limit";
const ENDLESS_EXCHANGE: &str = "an endless exchange of messages stops the time";
const STOPPED: &str = "its search stopped early";

/// Stateright's opinion on one verdict of our engine.
#[derive(Clone, Debug)]
pub struct Opinion {
    pub property: &'static str,
    pub agreement: Agreement,
    /// The states that Stateright has visited after stabilisation.
    pub states: usize,
}

/// A worst case of `None` means that the goal is never false.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Agreement {
    SameWorstCase(Option<Duration>),
    /// Both checkers find a run that misses this deadline.
    BothLate(Duration),
    /// Stateright finds a run that waits longer than our worst case.
    Longer(Option<Duration>),
    /// Stateright finds no run that waits as long as our worst case.
    Shorter(Duration),
    /// Our engine finds a violation, but Stateright finds no run that misses this deadline.
    NeverLate(Duration),
    /// Stateright's late run is no run of the declared model.
    NotReplayed,
    /// Stateright cannot confirm the verdict, for this reason.
    NotConfirmed(String),
}

impl Agreement {
    /// Whether the checkers contradict each other.
    pub fn is_difference(&self) -> bool {
        matches!(
            self,
            Self::Longer(_) | Self::Shorter(_) | Self::NeverLate(_) | Self::NotReplayed
        )
    }
}

/// What a verdict of our engine says about the wait for the goal.
#[derive(Clone, Copy)]
enum Claim {
    WorstCase(Option<Duration>),
    Misses(Duration),
}

struct Confirmation<'a> {
    conclusions: Conclusions<'a>,
    starts: Starts,
    settings: &'a Settings<'a>,
    breadth_first: &'a BreadthFirst<'a>,
    /// The limit that a search of Stateright has reached first, with that search's counts.
    limit: Option<(End, Progress)>,
}

/// Decides the liveness properties in `parts` with our engine, and tests each verdict with
/// Stateright's. A property holds only if both checkers say so.
pub fn confirm(
    parts @ (model, properties, _): Parts<'_, Synchrony>,
    scopes: &Scopes,
    settings: &Settings<'_>,
    breadth_first: &BreadthFirst<'_>,
) -> Result<Reduced<Synchrony>, Declined> {
    if model.durations.is_none() {
        return Err(Declined::new("it needs `ModelCheck::with_durations`"));
    }
    if !model.is_lossy() {
        return Err(Declined::new("it needs a network that loses messages"));
    }
    // The search by rounds checks only safety.
    let mut scopes = scopes.clone();
    scopes.rounds = None;
    let Reduced {
        mut exploration,
        facts,
    } = explore_tuples(parts, &scopes, (settings, None))?;
    let names = properties.iter().map(|it| it.name).collect();
    let mut confirmation = Confirmation {
        conclusions: Conclusions { parts, facts },
        starts: Starts::find(model, names, settings, breadth_first)?,
        settings,
        breadth_first,
        limit: None,
    };
    let exchanges = exploration.verdict(DELIVERIES_END);
    let has_endless_exchange = exchanges.is_some_and(|it| it.answer == Answer::Fails);
    for verdict in &mut exploration.verdicts {
        let mut declared = model.liveness.iter();
        if let Some(index) = declared.position(|it| it.name == verdict.property.name)
            && verdict.answer != Answer::Undecided
        {
            confirmation.judge(index, verdict, has_endless_exchange);
        }
    }
    if let Some(limit) = confirmation.limit
        && !matches!(exploration.end, End::Time | End::Memory | End::Panicked)
    {
        (exploration.end, exploration.progress) = limit;
    }
    let facts = confirmation.conclusions.facts;
    Ok(Reduced { exploration, facts })
}

impl Confirmation<'_> {
    /// Records Stateright's opinion. A violation has a replayed run, so it stands in any case.
    fn judge(&mut self, index: usize, verdict: &mut Verdict<Synchrony>, is_endless: bool) {
        let mut opinion = Opinion {
            property: verdict.property.name,
            agreement: Agreement::NotConfirmed(ENDLESS_EXCHANGE.to_owned()),
            states: 0,
        };
        match self.claim(index, verdict) {
            _ if is_endless => {}
            Err(why) => opinion.agreement = Agreement::NotConfirmed(why.to_owned()),
            Ok(claim) => (opinion.agreement, opinion.states) = self.test(index, claim, verdict),
        }
        let is_confirmed = matches!(opinion.agreement, Agreement::SameWorstCase(_));
        let facts = &mut self.conclusions.facts;
        if !is_confirmed {
            let name = opinion.property;
            facts.settled.retain(|it| it.measured.name != name);
        }
        if !is_confirmed && verdict.holds() {
            *verdict = Verdict::new(verdict.property.clone(), None, false);
            facts.refuse(opinion.property, doubt(&opinion.agreement), false);
        }
        facts.opinions.push(opinion);
    }

    fn claim(&self, index: usize, verdict: &Verdict<Synchrony>) -> Result<Claim, &'static str> {
        let liveness = &self.conclusions.parts.0.liveness[index];
        if !verdict.holds() {
            return liveness.deadline.map(Claim::Misses).ok_or(NO_DEADLINE);
        }
        let mut settled = self.conclusions.facts.settled.iter().map(|it| &it.measured);
        match settled.find(|it| it.name == liveness.name) {
            None => Ok(Claim::WorstCase(None)),
            Some(measured) if measured.time.is_none() => Err(UNBOUNDED),
            Some(measured) => Ok(Claim::WorstCase(measured.time)),
        }
    }

    /// Returns the agreement, and the number of states. A late run replaces the verdict.
    fn test(
        &mut self,
        index: usize,
        claim: Claim,
        verdict: &mut Verdict<Synchrony>,
    ) -> (Agreement, usize) {
        if self.starts.end != End::Exhausted {
            return (self.stopped(self.starts.end, self.starts.progress), 0);
        }
        let search = StableSearch {
            declared: self.conclusions.parts.0,
            liveness: index,
            starts: &self.starts,
            settings: self.settings,
            breadth_first: self.breadth_first,
        };
        let tested = search.test(match claim {
            Claim::WorstCase(time) => time,
            Claim::Misses(deadline) => Some(deadline),
        });
        let agreement = match (tested.wait, claim, &self.starts.gap) {
            (Wait::Unknown(end), ..) => self.stopped(end, tested.progress),
            (Wait::Longer(None), ..) => Agreement::NotReplayed,
            (Wait::Longer(Some(run)), ..) => {
                let is_violation = self.adopt(verdict, *run);
                match claim {
                    Claim::WorstCase(time) => Agreement::Longer(time),
                    Claim::Misses(deadline) if is_violation => Agreement::BothLate(deadline),
                    Claim::Misses(_) => Agreement::NotReplayed,
                }
            }
            (_, _, Some(gap)) => Agreement::NotConfirmed(gap.clone()),
            (_, Claim::Misses(deadline), None) => Agreement::NeverLate(deadline),
            (Wait::Equal, Claim::WorstCase(time), None) => Agreement::SameWorstCase(time),
            (Wait::Shorter, Claim::WorstCase(time), None) => {
                Agreement::Shorter(time.unwrap_or_default())
            }
        };
        (agreement, tested.progress.unique)
    }

    fn stopped(&mut self, end: End, progress: Progress) -> Agreement {
        self.limit.get_or_insert((end, progress));
        Agreement::NotConfirmed(STOPPED.to_owned())
    }

    /// Makes Stateright's run the counterexample, if it violates the property.
    fn adopt(&mut self, verdict: &mut Verdict<Synchrony>, run: Run<Synchrony>) -> bool {
        let mut theirs = Conclusions {
            parts: self.conclusions.parts,
            facts: Facts::default(),
        };
        match theirs.verdict(&verdict.property, Finding::Witness(Some(run))) {
            Ok(violated) if violated.answer == Answer::Fails => {
                let late = &mut self.conclusions.facts.late;
                late.retain(|it| it.0.name != verdict.property.name);
                late.extend(theirs.facts.late);
                *verdict = violated;
                true
            }
            _ => false,
        }
    }
}

/// Why a property is undecided although our engine finds that it holds.
fn doubt(agreement: &Agreement) -> String {
    match agreement {
        Agreement::NotConfirmed(why) => {
            format!("It holds for Quorate, but Stateright cannot confirm that, because {why}.")
        }
        _ => "It holds for Quorate, but the checkers disagree.".to_owned(),
    }
}
