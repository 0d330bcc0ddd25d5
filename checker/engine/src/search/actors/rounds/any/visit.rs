//! Searches one round from one ranked start.

use foldhash::HashSet;

use super::steps::{RankedSteps, Tables};
use crate::search::actors::Declined;
use crate::search::actors::ids::Part;
use crate::search::actors::ids::lists::Lists;
use crate::search::actors::ids::table::Id;
use crate::search::actors::rounds::keys::map_tuple;
use crate::search::actors::rounds::round_search::{RoundSearch, Visit};
use crate::search::component_search::Mask;

/// Stops early if it suspects a property in `urgent`.
pub fn search_round(
    steps: &mut RankedSteps<'_>,
    start: &[Id],
    urgent: Mask,
) -> Result<Visit, Declined> {
    steps.tables.ranks.cache().update();
    let monitor = steps.monitor;
    let mut search = |merges: bool| {
        let mut round = RoundSearch::new(steps, start, merges)?;
        let limit = round.run(steps, &[], urgent, monitor, &|| true)?;
        Ok(round.visit(limit, |tuples| distinct_ends(steps.tables, tuples)))
    };
    let merged = search(true)?;
    if merged.suspected & urgent == 0 {
        return Ok(merged);
    }
    // Merging is faster, but may have added the state that raised the suspicion.
    search(false)
}

/// A round can end in any of its tuples. Keeps one of those that a start cannot tell apart.
fn distinct_ends(tables: &mut Tables, tuples: &Lists) -> Lists {
    let Tables {
        ranks, summaries, ..
    } = tables;
    let mut seen = HashSet::default();
    let mut ends = Lists::default();
    for index in 0..tuples.len() as u32 {
        // All members of a set have the same summary.
        let tuple = map_tuple(tuples.get(index), |_, id| ranks.cache().first_member(id));
        let summary = map_tuple(&tuple, |part, id| match part {
            Part::History => ranks.without_facts(id),
            _ => summaries.number(ranks, id),
        });
        if seen.insert(summary) {
            ends.intern(&tuple);
        }
    }
    ends
}
