//! The goals that the service must reach after stabilisation, even if a minority stays down.

use std::time::Duration;

use quorate::protocol::ProcessSet;
use quorate::replicated_log::{Membership, Stage};
use quorate_actors::settings::CLIENT_RETRY;
use quorate_checker::{Liveness, Running};

use super::Check;
use super::client::PAUSE;
use super::logs::Log;
use super::participant::Participant;
use super::scenario::Scenario;
use super::state::{State, Timer};
use super::view::View;

const RESPONDS: &str = "every operation gets its response";
const CATCHES_UP: &str = "every running member catches up";

pub fn add_goals<L: Log>(check: Check<L>, scenario: &Scenario) -> Check<L> {
    let voters = scenario.first_voters();
    let mut goals = vec![Liveness::eventually_always(CATCHES_UP, move |running| {
        has_stable_leader(running, voters)
    })];
    let mut names = vec![CATCHES_UP];
    if !scenario.scripts.is_empty() {
        goals.insert(
            0,
            Liveness::eventually_always(RESPONDS, clients_are_finished),
        );
        names.insert(0, RESPONDS);
    }

    // Endless retries could hide a response that is never sent. A stable leader therefore gets a
    // request only once more.
    let mut check = check.resolution(scenario.settings.resolution()).due(
        move |running, _, timer| match timer {
            Timer::Retry => !has_stable_leader(running, voters),
            Timer::LastRetry => has_stable_leader(running, voters),
            _ => true,
        },
    );
    for goal in goals {
        check = check.liveness(
            goal.within_without_delays(deadline(scenario))
                .tolerating(scenario.minority(), 0..scenario.all_servers()),
        );
    }
    if !scenario.live {
        return check.skip(names).merging();
    }
    if scenario.orders_links() {
        return check.ordered_links();
    }
    if scenario.early_safety {
        return check;
    }
    // A wrong reply would satisfy both goals.
    check.safety_after_stabilisation()
}

fn clients_are_finished<L: Log>(running: &Running<'_, Participant<L>>) -> bool {
    !running.iter().any(|(_, state)| state.is_unfinished())
}

/// Whether every running member has acknowledged and applied the whole log of one leader, and no
/// transfer or membership change is under way.
fn has_stable_leader<L: Log>(
    running: &Running<'_, Participant<L>>,
    first_voters: ProcessSet,
) -> bool {
    if running
        .iter()
        .any(|(_, it)| matches!(it, State::Absent | State::Panicked(_)))
    {
        return false;
    }
    let servers: Vec<View<'_, L::Machine>> =
        running.iter().filter_map(|(_, it)| it.server()).collect();
    let leaders = servers.iter().filter_map(|it| Some((it, it.leader?)));
    let Some((leader, role)) = leaders.max_by_key(|(it, _)| it.term) else {
        return false;
    };
    let membership = leader
        .membership_at(leader.last)
        .unwrap_or(Membership::new(first_voters));
    let up: ProcessSet = servers.iter().map(|it| it.id).collect();
    let is_learner_down = !membership.learners().without(up).is_empty();
    let is_changing = membership.stage != Stage::Stable && !is_learner_down;
    if is_changing || role.is_transferring || !membership.servers().contains(leader.id) {
        return false;
    }
    let mut members = servers
        .iter()
        .filter(|it| membership.servers().contains(it.id));
    members.all(|member| {
        let has_acknowledged =
            member.id == leader.id || role.progress[member.id].matched == leader.last;
        member.term == leader.term && member.commit == leader.last && has_acknowledged
    })
}

/// The time for an aborted transfer, two elections with back-off, and the longest script. Each of
/// its requests may need one retry, and a command may need a new session first.
fn deadline(scenario: &Scenario) -> Duration {
    let transfer = 2 * scenario.settings.timeouts().election;
    let back_off = 1 << (scenario.owners.len() - 1).min(4);
    let elections = 2 * back_off * scenario.settings.election_max();
    let mut requests = scenario.scripts.iter().map(String::len).max().unwrap_or(0);
    if scenario.count('o') > 0 {
        requests *= 2;
    }
    transfer + elections + (PAUSE + CLIENT_RETRY) * requests as u32
}
