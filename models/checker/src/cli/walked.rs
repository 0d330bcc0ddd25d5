//! Says what random walks have shown about each property.

use super::layout::{count, counted};
use super::verdict::kind;
use crate::reports::report::{PropertyReport, Report, Seeds, is_liveness};
use crate::reports::times::milliseconds;
use crate::search::actors::{Held, WalkedGoal};

const NO_LIVENESS: &str = "Liveness was not checked, because random walks cannot decide it";

/// The lines on the events and goals that the walks did or did not reach.
pub fn findings(report: &Report) -> Vec<String> {
    let walks = report.seeds.map_or(0, Seeds::count);
    let mut lines = Vec::new();
    for property in &report.properties {
        let title = property.title;
        if let Some(words) = of_property(report, property, walks) {
            lines.push(format!("{words}: {title}"));
        }
        if let Some(goal) = goal_of(report, property) {
            lines.push(format!("{}: {title}", of_goal(goal)));
        }
    }
    if let Some(walked) = report.walked.as_ref().filter(|it| it.cut_short > 0) {
        lines.push(format!(
            "In {}, the steps ran out before the deliveries had ended or the longest timer had \
             fired twice. A higher --steps goes further.",
            share(walked.cut_short, walks, "walk")
        ));
    }
    lines
}

/// If a walk has given up on a goal, says so and what to do.
pub fn given_up(report: &Report) -> Option<String> {
    let walked = report.walked.as_ref()?;
    let seed = walked.first_given_up?;
    Some(format!(
        "UNDECIDED: {} gave up after {} steps, first with seed {seed}. By then, the deliveries had \
         not ended, or a goal had not held for twice as long as the longest timer. A walk waits \
         longer with a higher --steps, and always until a goal's deadline. `check` follows every \
         run.",
        counted(walked.given_up as usize, "walk"),
        count(walked.patience),
    ))
}

/// The lines on the liveness properties that walks ignore.
pub fn unchecked_liveness(report: &Report) -> Vec<String> {
    if report.walked.is_none() {
        return vec![format!("{NO_LIVENESS}.")];
    }
    let is_ignored = |it: &&PropertyReport| {
        is_liveness(it.kind)
            && goal_of(report, it).is_none()
            && !report.unchecked.contains(&it.name)
    };
    let ignored = report.properties.iter().filter(is_ignored);
    ignored
        .map(|it| format!("{NO_LIVENESS}: {}", it.title))
        .collect()
}

fn goal_of<'a>(report: &'a Report, property: &PropertyReport) -> Option<&'a WalkedGoal> {
    report.walked.as_ref()?.goals.get(property.name)
}

fn of_property(report: &Report, property: &PropertyReport, walks: u64) -> Option<String> {
    let shown = report
        .walked
        .as_ref()
        .and_then(|it| it.shown.get(property.name));
    let share = shown.map(|shown| share(*shown, walks, "walk"));
    if kind(property) == "reachability" {
        return match (property.holds, share, &property.reason[..]) {
            (None, ..) => Some("Not reached".to_owned()),
            (_, Some(share), _) => Some(format!("Reached in {share}")),
            // A report that sums up several simulations has its count in the reason.
            (Some(true), None, [reached]) => Some(reached.clone()),
            _ => None,
        };
    }
    let is_judged = !is_liveness(property.kind) || goal_of(report, property).is_some();
    if property.expected || report.walked.is_none() || !is_judged {
        return None;
    }
    Some(match share {
        Some(share) => format!("Violated (expected) in {share}"),
        None => "Not violated, although a violation is expected".to_owned(),
    })
}

fn of_goal(goal: &WalkedGoal) -> String {
    let walks = goal.reached + goal.unreached;
    if walks == 0 {
        return "Not checked, because no walk waited for this goal".to_owned();
    }
    let mut words = format!(
        "Goal reached in {}",
        share(goal.reached, walks, "stabilised walk")
    );
    if goal.reached > 0 && !goal.was_false {
        words += ", but never awaited";
    } else if let Some(wait) = goal.longest_wait {
        words += &format!(", within {}", milliseconds(wait));
    }
    let watched = match goal.shortest_hold {
        Some(Held::Time(time)) => milliseconds(time),
        Some(Held::Timeouts(timeouts)) => counted(timeouts as usize, "timeout"),
        _ => return words,
    };
    format!("{words}, and then watched for at least {watched}")
}

fn share(part: u64, all: u64, noun: &str) -> String {
    format!(
        "{} of {}",
        count(part as usize),
        counted(all as usize, noun)
    )
}
