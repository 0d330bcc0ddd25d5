//! Sums up the reports of random walks.

use std::collections::BTreeMap;

use super::verdict::kind;
use crate::families::built::Label;
use crate::reports::report::{Outcome, PropertyReport, Report, Seeds, is_liveness};
use crate::search::actors::{Walked, WalkedGoal};

/// The result of a series of walks.
#[derive(Debug)]
pub struct Tally {
    /// Describes the model of the last walk.
    pub label: Label,
    /// The sum of all walks. After a violation, its verdicts are those of the last walk.
    pub report: Report,
    /// For each assumption about disks, the number of walks that have made it.
    pub disks: BTreeMap<&'static str, u64>,
}

impl Tally {
    pub fn of(label: Label, report: Report) -> Self {
        let walks = report.seeds.map_or(0, Seeds::count);
        let disks = BTreeMap::from_iter(report.disks.map(|disks| (disks, walks)));
        Self {
            label,
            report,
            disks,
        }
    }

    /// Adds the walks that follow these. They may have gone through another model.
    pub fn add(&mut self, next: Self) {
        let earlier = std::mem::replace(self, next);
        for (disks, walks) in earlier.disks {
            *self.disks.entry(disks).or_default() += walks;
        }
        let has_violation = self.has_violation();
        let (sum, earlier) = (&mut self.report, earlier.report);
        sum.states.unique += earlier.states.unique;
        sum.states.generated += earlier.states.generated;
        sum.states.depth = sum.states.depth.max(earlier.states.depth);
        sum.seeds = match (earlier.seeds, sum.seeds) {
            (Some(Seeds { first_seed, .. }), Some(last)) => Some(Seeds { first_seed, ..last }),
            (first, last) => first.or(last),
        };
        for stray in earlier.stray_messages {
            let mut known = sum.stray_messages.iter();
            if !known.any(|it| it.from == stray.from && it.to == stray.to) {
                sum.stray_messages.push(stray);
            }
        }
        if let Some(walked) = earlier.walked {
            add_walked(sum.walked.get_or_insert_default(), walked);
        }
        if !has_violation {
            sum.properties = merged(earlier.properties, std::mem::take(&mut sum.properties));
        }
    }

    /// The number of walks, including those that a limit has cut short.
    pub fn walks(&self) -> u64 {
        self.report.seeds.map_or(0, Seeds::count)
    }

    pub fn has_violation(&self) -> bool {
        self.report.outcome() == Outcome::NotAsExpected
    }

    /// What the walks have shown of a liveness property. `None` if they have not waited for it.
    pub fn goal(&self, property: &PropertyReport) -> Option<&WalkedGoal> {
        self.report.walked.as_ref()?.goals.get(property.name)
    }

    /// The liveness properties that should hold, and that the walks have waited for.
    pub fn goals(&self) -> impl Iterator<Item = (&PropertyReport, &WalkedGoal)> {
        let expected = self.report.properties.iter().filter(|it| it.expected);
        expected.filter_map(|property| Some((property, self.goal(property)?)))
    }

    /// Each witness or expected violation, with the number of walks that have shown it. If the model
    /// has no actors, the number is at most 1.
    pub fn witnesses(&self) -> impl Iterator<Item = (&PropertyReport, u64)> {
        let is_witness = |it: &&PropertyReport| {
            let is_judged = !is_liveness(it.kind) || self.goal(it).is_some();
            let is_reachability = ["sometimes", "some step"].contains(&it.kind);
            is_judged && it.kind != "reduction" && is_reachability == it.expected
        };
        let witnesses = self.report.properties.iter().filter(is_witness);
        witnesses.map(|property| match &self.report.walked {
            Some(walked) => (property, *walked.shown.get(property.name).unwrap_or(&0)),
            None => (property, property.holds.is_some().into()),
        })
    }

    /// The clients' commands and queries that returned during faults.
    pub fn operations(&self) -> Option<u64> {
        let counts = &self.report.walked.as_ref()?.counts;
        Some(*counts.get(self.label.walking.operations?).unwrap_or(&0))
    }

    /// The other events that the walks count, with their numbers.
    pub fn counts(&self) -> Vec<(&'static str, u64)> {
        let counts = self.report.walked.iter().flat_map(|it| &it.counts);
        let others = counts.filter(|(name, _)| Some(**name) != self.label.walking.operations);
        others.map(|(name, count)| (*name, *count)).collect()
    }

    /// Whether the walks have decided some property, or could have violated one.
    pub fn has_checked_property(&self) -> bool {
        let is_checked = |property: &PropertyReport| match kind(property) {
            "reduction" => false,
            _ if property.holds.is_some() => true,
            _ if self.report.unchecked.contains(&property.name) => false,
            "safety" => property.expected,
            "witness" => !property.expected,
            _ => false,
        };
        self.report.properties.iter().any(is_checked)
            || (self.goals()).any(|(_, goal)| goal.reached + goal.unreached > 0)
    }

    /// The walks pass if they check some property, violate nothing and reach every goal. With a
    /// `demand`, each witness must occur in that many walks, and an unreached goal is a failure
    /// rather than undecided.
    pub fn outcome(&self, demand: Option<u64>) -> Outcome {
        let report = &self.report;
        let is_unreached = self.goals().any(|(_, goal)| goal.unreached > 0)
            || report.walked.as_ref().is_some_and(|it| it.given_up > 0);
        let shown = self.witnesses().map(|(_, walks)| walks);
        let mut shown = shown.chain(self.counts().into_iter().map(|(_, count)| count));
        let is_rare = shown.any(|walks| Some(walks) < demand);
        let is_empty = report.states.unique == 0 || !self.has_checked_property();
        if self.has_violation() || is_rare || is_unreached && demand.is_some() {
            Outcome::NotAsExpected
        } else if is_unreached || is_empty {
            Outcome::NotExhausted
        } else {
            Outcome::AsExpected
        }
    }
}

/// The properties of both lists. Each has the first verdict that is decided.
fn merged(mut all: Vec<PropertyReport>, later: Vec<PropertyReport>) -> Vec<PropertyReport> {
    for property in later {
        match all.iter_mut().find(|it| it.name == property.name) {
            Some(known) if known.holds.is_none() => *known = property,
            Some(_) => {}
            None => all.push(property),
        }
    }
    all
}

fn add_walked(sum: &mut Walked, earlier: Walked) {
    for (name, walks) in earlier.shown {
        *sum.shown.entry(name).or_default() += walks;
    }
    for (name, count) in earlier.counts {
        *sum.counts.entry(name).or_default() += count;
    }
    for (name, own) in earlier.goals {
        let goal = sum.goals.entry(name).or_default();
        goal.reached += own.reached;
        goal.unreached += own.unreached;
        goal.longest_wait = goal.longest_wait.max(own.longest_wait);
        goal.was_false |= own.was_false;
        // Each model has timers of its own.
        goal.shortest_hold = None;
    }
    sum.given_up += earlier.given_up;
    sum.first_given_up = earlier.first_given_up.or(sum.first_given_up);
    sum.patience = sum.patience.max(earlier.patience);
    sum.cut_short += earlier.cut_short;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn walk(seed: u64, goal: WalkedGoal) -> Tally {
        let mut walked = Walked::default();
        walked.goals.insert("served", goal);
        let mut report = Report {
            properties: vec![PropertyReport::new("served", "leads to", None)],
            seeds: Seeds::of(seed, 1),
            walked: Some(walked),
            ..Report::default()
        };
        report.states.unique = 1;
        Tally::of(Label::default(), report)
    }

    #[test]
    fn an_unreached_goal_of_any_walk_is_undecided_and_fails_a_demand() {
        let goal = |reached, unreached| {
            let mut goal = WalkedGoal::default();
            (goal.reached, goal.unreached) = (reached, unreached);
            goal
        };
        let mut tally = walk(4, goal(1, 0));
        assert_eq!(tally.outcome(Some(1)), Outcome::AsExpected);
        tally.add(walk(5, goal(0, 1)));
        tally.add(walk(6, goal(1, 0)));
        assert_eq!(tally.walks(), 3);
        assert_eq!(tally.outcome(None), Outcome::NotExhausted);
        assert_eq!(tally.outcome(Some(1)), Outcome::NotAsExpected);
    }
}
