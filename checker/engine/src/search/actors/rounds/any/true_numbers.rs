//! Runs the bounded search by rounds, whose numbers are true. Only that search finds real runs.

use crate::properties::End;
use crate::search::actors::Declined;
use crate::search::actors::ids::Tuple;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::context::Context;
use crate::search::actors::rounds::pass::{Horizon, Pass};
use crate::search::actors::rounds::results::Results;
use crate::search::actors::rounds::worker::Workers;
use crate::search::actors::verdicts::findings::Finding;
use crate::search::component_search::{Mask, each};

/// The number of rounds after round 0 that are searched with true numbers before a pass. This only
/// tests an assumption, which the verdict names.
const FIRST_ROUNDS: usize = 3;
/// After a failed condition, one more round is searched only while the last search had at most this
/// many states. A property without a run is undecided either way, and its verdict says why.
const QUICK_STATES_MAX: usize = 2000;

pub struct TrueNumbers<'a> {
    pub context: Context<'a>,
    pub workers: &'a mut Workers,
    /// The number of states of the last search.
    pub last_states: usize,
}

impl TrueNumbers<'_> {
    /// Looks for runs of the `wanted` properties, and adds those that it finds to `results`.
    /// Returns the limit that stopped it, if any.
    fn find_runs(
        &mut self,
        results: &mut Results,
        wanted: Mask,
        horizon: Horizon,
    ) -> Result<Option<End>, Declined> {
        let mut bounded = Results::new(results.findings.len());
        bounded.open = wanted;
        let ended = self.search(&mut bounded, horizon);
        self.last_states = bounded.progress.unique;
        for property in each(bounded.witnessed) {
            results.decide(1 << property, &bounded.findings[property]);
        }
        self.context.publish(results);
        match ended? {
            End::Exhausted | End::Found => Ok(None),
            limit => Ok(Some(limit)),
        }
    }

    fn search(&mut self, bounded: &mut Results, horizon: Horizon) -> Result<End, Declined> {
        let context = self.context.unpublished();
        let Workers { own, threads } = &mut *self.workers;
        let mut merging = Pass::new(context, own, bounded, true);
        let end = merging.up_to(horizon, threads)?;
        if end != End::Exhausted || !merging.has_unconfirmed_suspects() {
            return Ok(end);
        }
        Pass::new(context, own, bounded, false).up_to(horizon, threads)
    }

    /// A suspect counts only once a real run shows it, within `count` rounds. Otherwise its property
    /// is undecided. Returns the limit that stopped the search for that run, if any.
    pub fn confirm(
        &mut self,
        results: &mut Results,
        suspected: Mask,
        count: usize,
    ) -> Result<Option<End>, Declined> {
        if suspected == 0 {
            return Ok(None);
        }
        let limit = self.find_runs(results, suspected, Horizon::Count(count))?;
        let outcome = if limit.is_some() || self.context.is_ended_by(results.witnessed) {
            "the search for a run was stopped".to_owned()
        } else {
            format!(
                "a search of the first {count} rounds found no run. To search further, replace `any_rounds` with a `bound` on the rounds"
            )
        };
        let why = format!("Some round may decide it, but {outcome}.");
        results.decide(suspected & results.open, &Finding::Open(why, None));
        Ok(limit)
    }

    /// Tests the assumption: the first rounds have no run that the ranked search has missed. Such a
    /// run decides its own property, and discredits the verdicts on the others.
    pub fn first_rounds_agree(&mut self, results: &mut Results) -> Result<End, Declined> {
        let open = results.open;
        if open == 0 {
            return Ok(End::Exhausted);
        }
        let limit = self.find_runs(results, open, Horizon::Count(FIRST_ROUNDS))?;
        if let Some(missed) = each(open & results.witnessed).next() {
            let name = self.context.plan.properties.names[missed];
            return Err(Declined(format!(
                "“{name}” has a run only with true numbers, so the code does more than compare rounds"
            )));
        }
        Ok(limit.unwrap_or(End::Exhausted))
    }

    /// Looks for runs in as many of the first rounds as are quick to search.
    pub fn find_early_runs(&mut self, results: &mut Results) -> Result<(), Declined> {
        for count in 1..=FIRST_ROUNDS {
            if results.open == 0 || self.context.is_ended_by(results.witnessed) {
                break;
            }
            let limit = self.find_runs(results, results.open, Horizon::Count(count))?;
            if limit.is_some() || self.last_states > QUICK_STATES_MAX {
                break;
            }
        }
        Ok(())
    }

    /// One tuple for each start of the rounds up to `last`.
    pub fn starts(&mut self, last: Round) -> Result<Vec<Tuple>, Declined> {
        let Workers { own, threads } = &mut *self.workers;
        let mut no_properties = Results::new(0);
        let mut pass = Pass::new(self.context.unpublished(), own, &mut no_properties, true);
        pass.up_to(Horizon::Round(last), threads)?;
        Ok(pass.starts())
    }
}
