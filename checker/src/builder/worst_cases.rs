//! Formats the details of a liveness verdict: how soon the system reaches the goal, and which
//! actors may be down.

use std::time::Duration;

use itertools::Itertools;

use crate::cli::layout::counted;
use crate::reports::times::milliseconds;
use crate::search::actors::{Measured, Settled};

fn start(measured: &Measured, is_timed_from_start: bool) -> &'static str {
    match measured.has_trigger {
        true if is_timed_from_start => "the last trigger or crash",
        false if is_timed_from_start => "the start or the last crash",
        true => "stabilisation or a later trigger",
        false => "stabilisation",
    }
}

/// Builds the line that is printed below a liveness property that holds, such as "within 2 timeouts
/// after stabilisation". `names` are the actors' names.
pub fn reason(settled: &Settled, names: &[String], is_ordered: bool, is_timed: bool) -> String {
    let start = start(&settled.measured, is_timed);
    let mut line = match (settled.timeouts, settled.measured.time) {
        (Some(Some(most)), _) => {
            format!("within {} after {start}", counted(most.into(), "timeout"))
        }
        (Some(None), _) => "after any number of timeouts".to_owned(),
        (None, Some(time)) => format!("within {} of {start}", milliseconds(time)),
        (None, None) => {
            "after any time, because a run can leave the goal arbitrarily late".to_owned()
        }
    };
    line.extend(
        (settled.client).map(|it| format!(", if the client sends every {}", milliseconds(it))),
    );
    line.extend(is_ordered.then_some(", on ordered links"));
    line.extend(down(&settled.down, names).map(|it| format!(", also with {it} down")));
    line.extend((settled.deadline).map(|it| format!("; deadline {}", milliseconds(it))));
    line
}

/// The explanation printed below a run that misses its deadline.
pub fn late(run: &Measured, deadline: Duration, is_timed: bool) -> String {
    format!(
        "The goal is false {} after {}, and the deadline is {}.",
        milliseconds(run.time.unwrap_or_default()),
        start(run, is_timed),
        milliseconds(deadline)
    )
}

/// Strips a trailing number: "acceptor 2" becomes "acceptor".
fn role(name: &str) -> &str {
    let numbered = name.rsplit_once(' ');
    numbered
        .filter(|it| it.1.parse::<usize>().is_ok())
        .map_or(name, |it| it.0)
}

/// Describes the maximal sets of actors that may stay down. Writes "a proposer and 2 acceptors" if
/// it does not matter which proposer and acceptors are down. Otherwise lists the actors' names.
fn down(sets: &[Vec<usize>], names: &[String]) -> Option<String> {
    let described = |set: &Vec<usize>| {
        let by_role = set
            .iter()
            .copied()
            .into_group_map_by(|id| role(&names[*id]));
        let by_role = by_role.into_values().sorted().collect_vec();
        let fellows = |id: usize| {
            names
                .iter()
                .positions(move |it| role(it) == role(&names[id]))
        };
        let choices = by_role
            .iter()
            .map(|ids| fellows(ids[0]).combinations(ids.len()));
        let is_any = (choices.multi_cartesian_product())
            .all(|it| sets.contains(&it.concat().into_iter().sorted().collect()));
        let mut parts = by_role
            .iter()
            .map(|ids| match (role(&names[ids[0]]), ids.len()) {
                _ if !is_any || fellows(ids[0]).count() == 1 => {
                    ids.iter().map(|id| &names[*id]).join(" and ")
                }
                (role, 1) if role.starts_with(['a', 'e', 'i', 'o']) => format!("an {role}"),
                (role, 1) => format!("a {role}"),
                (role, count) => counted(count, role),
            });
        parts.join(" and ")
    };
    let is_largest = |set: &&Vec<usize>| {
        !(sets.iter())
            .any(|other| other.len() > set.len() && set.iter().all(|id| other.contains(id)))
    };
    let mut largest = sets.iter().filter(is_largest).map(described).unique();
    Some(largest.join(" or ")).filter(|it| !it.is_empty())
}
