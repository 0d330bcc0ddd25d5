//! The goals that the service must reach after stabilisation, even if a minority stays down.

use std::fmt::{self, Display};
use std::time::Duration;

use itertools::Itertools;
use quorate::protocol::{ProcessId, ProcessSet};
use quorate::replicated_log::{Index, Membership, Stage};
use quorate_actors::settings::CLIENT_RETRY;
use quorate_checker::{Liveness, ModelCheck, Running};

use super::client::{LAST_STEPS, PAUSE};
use super::history::Record;
use super::logs::Log;
use super::participant::Participant;
use super::rollbacks::STOPS_OR_AGREES;
use super::scenario::{FIRST_LEADER, Scenario};
use super::state::{State, Timer};
use super::view::View;
use super::{Check, Model};

const RESPONDS: &str = "every operation gets its response";
const CATCHES_UP: &str = "every running member catches up";

pub fn add_goals<L: Log, H: Record<L>>(check: Check<L, H>, scenario: &Scenario) -> Check<L, H> {
    let own = scenario.clone();
    let mut goals = vec![Liveness::eventually_always(CATCHES_UP, move |running| {
        stable_leader(running, &own).is_ok()
    })];
    if !scenario.scripts.is_empty() {
        goals.insert(
            0,
            Liveness::eventually_always(RESPONDS, clients_are_finished),
        );
    }
    if scenario.rolled_back.is_some() {
        let own = scenario.clone();
        goals = vec![Liveness::eventually_always(
            STOPS_OR_AGREES,
            move |running| stops_or_agrees(running, &own),
        )];
    }

    // Endless retries could hide a response that is never sent. A stable leader therefore gets a
    // request only once more.
    let own = scenario.clone();
    let mut check = check.resolution(scenario.settings.resolution()).due(
        move |running, _, timer| match timer {
            // A stopped server would make the clients retry forever.
            Timer::Retry | Timer::LastRetry if own.rolled_back.is_some() => false,
            Timer::Retry => !is_ready(running, &own),
            Timer::LastRetry => is_ready(running, &own),
            Timer::Transfer | Timer::Reconfigure => false,
            _ => true,
        },
    );
    let down = if scenario.is_cut_off(FIRST_LEADER) {
        0
    } else {
        scenario.minority().min(scenario.crashes_max())
    };
    for goal in goals {
        check = check.liveness(
            goal.within_without_delays(deadline::<L>(scenario))
                .tolerating(down, 0..scenario.all_servers()),
        );
    }
    if !scenario.live {
        check = check.skip(goal_names(scenario));
        // Two clients can fill two logs in either order. A merged state then mixes acknowledgements of
        // both orders, so the search would only fall back to one without merging.
        let is_mixed = scenario.servers == 2 && scenario.scripts.len() > 1;
        if !is_mixed || scenario.changes_members() {
            check = check.merging();
        }
    } else if scenario.orders_links() {
        check = check.ordered_links();
    } else if !scenario.early_safety {
        // A wrong reply would satisfy both goals, so safety must hold after stabilisation too.
        return check;
    }
    check.safety_only_before_stabilisation()
}

fn goal_names(scenario: &Scenario) -> Vec<&'static str> {
    if scenario.rolled_back.is_some() {
        vec![STOPS_OR_AGREES]
    } else if scenario.scripts.is_empty() {
        vec![CATCHES_UP]
    } else {
        vec![RESPONDS, CATCHES_UP]
    }
}

/// Makes a counterexample say which part of a goal is false.
pub fn describe_goals<L: Log, H: Record<L>>(
    mut check: ModelCheck<Model<L, H>>,
    scenario: &Scenario,
) -> ModelCheck<Model<L, H>> {
    for name in goal_names(scenario) {
        let own = scenario.clone();
        check = check.describe_violation(name, move |running| describe_wait(running, &own));
    }
    check
}

fn clients_are_finished<L: Log>(running: &Running<'_, Participant<L>>) -> bool {
    !running.iter().any(|(_, state)| state.is_unfinished())
}

/// A follower can raise an alarm only if its leader sends it the proof. A leader of Multi-Paxos
/// whose log ends before a follower's chosen slots has none until its next command.
fn stops_or_agrees<L: Log>(running: &Running<'_, Participant<L>>, scenario: &Scenario) -> bool {
    let mut states = running.iter().filter_map(|(_, it)| it.protocol());
    let servers = running
        .iter()
        .filter_map(|(_, it)| it.server())
        .collect_vec();
    let lacks_proof = servers.iter().any(|leader| {
        leader.leader.is_some()
            && servers
                .iter()
                .any(|it| it.term == leader.term && it.commit > leader.last)
    });
    let agree = servers.iter().map(|it| it.applied).all_equal();
    states.any(|it| L::alarm(it).is_some())
        || lacks_proof
        || agree && stable_leader(running, scenario).is_ok()
}

/// Whether a stable leader has no reason to refuse a request.
fn is_ready<L: Log>(running: &Running<'_, Participant<L>>, scenario: &Scenario) -> bool {
    stable_leader(running, scenario)
        .is_ok_and(|leader| leader.pending_reads() < scenario.limits(leader.id).reads_max)
}

/// Why the servers have no stable leader.
enum Unstable {
    NotRunning,
    NoLeader,
    IsCutOff(ProcessId),
    Commits(ProcessId),
    ChangesMembers(ProcessId),
    Transfers(ProcessId),
    IsRemoved(ProcessId),
    Lags(Lag),
}

/// How far a member has come.
struct Lag {
    member: ProcessId,
    has_other_term: bool,
    acknowledged: Index,
    committed: Index,
    /// The end of the leader's log.
    last: Index,
}

/// The leader whose whole log every running member has acknowledged and applied, unless a transfer
/// or a membership change is under way.
fn stable_leader<'a, L: Log>(
    running: &'a Running<'_, Participant<L>>,
    scenario: &Scenario,
) -> Result<View<'a, L::Machine>, Unstable> {
    let is_awaited = |state: &State<L>| match state {
        State::Absent => !scenario.has_absent_learner(),
        State::Panicked(_) => true,
        State::Server(..) | State::Client(_) | State::Batcher(_) => false,
    };
    if running.iter().any(|(_, it)| is_awaited(it)) {
        return Err(Unstable::NotRunning);
    }
    let servers: Vec<View<'_, L::Machine>> = running
        .iter()
        .filter_map(|(_, it)| it.server())
        .filter(|it| !scenario.is_cut_off(it.id) && !scenario.is_deaf(it.id))
        .collect();
    let leaders = servers.iter().filter_map(|it| Some((it, it.leader?)));
    let Some((leader, role)) = leaders.max_by_key(|(it, _)| it.term) else {
        let mut all = running.iter().filter_map(|(_, it)| it.server());
        let unreachable = all.find(|it| it.leader.is_some());
        return Err(unreachable.map_or(Unstable::NoLeader, |it| Unstable::IsCutOff(it.id)));
    };
    if leader.commit < leader.last {
        return Err(Unstable::Commits(leader.id));
    }
    let membership = leader
        .membership_at(leader.last)
        .unwrap_or(Membership::new(scenario.first_voters()));
    let up: ProcessSet = servers.iter().map(|it| it.id).collect();
    let is_learner_down = !membership.learners().without(up).is_empty();
    if membership.stage != Stage::Stable && !is_learner_down {
        return Err(Unstable::ChangesMembers(leader.id));
    }
    if role.is_transferring {
        return Err(Unstable::Transfers(leader.id));
    }
    if !membership.servers().contains(leader.id) {
        return Err(Unstable::IsRemoved(leader.id));
    }
    for member in servers
        .iter()
        .filter(|it| membership.servers().contains(it.id))
    {
        let lag = Lag {
            member: member.id,
            has_other_term: member.term != leader.term,
            acknowledged: role.progress[member.id].matched,
            committed: member.commit,
            last: leader.last,
        };
        let has_acknowledged = member.id == leader.id || lag.acknowledged == lag.last;
        if lag.has_other_term || lag.committed != lag.last || !has_acknowledged {
            return Err(Unstable::Lags(lag));
        }
    }
    Ok(leader.clone())
}

impl Display for Unstable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (server, what) = match self {
            Self::NotRunning => return f.write_str("A server is absent, or has panicked."),
            Self::NoLeader => return f.write_str("No running server leads."),
            Self::ChangesMembers(id) => (id, "leads, but its membership change has not ended"),
            Self::Transfers(id) => (id, "leads, but its transfer of leadership has not ended"),
            Self::IsRemoved(id) => (id, "leads, although it is no member"),
            Self::IsCutOff(id) => (id, "still leads, although it hears from no quorum"),
            Self::Commits(id) => (id, "leads, but has not committed its whole log"),
            Self::Lags(lag) => return lag.fmt(f),
        };
        write!(f, "Server {} {what}.", server.index() + 1)
    }
}

impl Display for Lag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (server, last) = (self.member.index() + 1, self.last);
        if self.has_other_term {
            write!(f, "The leader waits for server {server} to follow it.")
        } else if self.acknowledged != last {
            write!(
                f,
                "The leader waits for server {server} to acknowledge entry {last}. It has an \
                 acknowledgement up to entry {}.",
                self.acknowledged
            )
        } else {
            write!(
                f,
                "Server {server} waits to hear that entry {last} is committed. It has committed \
                 up to entry {}.",
                self.committed
            )
        }
    }
}

/// Names the clients that still wait, what keeps the servers from being stable, and what they wait for.
fn describe_wait<L: Log>(
    running: &Running<'_, Participant<L>>,
    scenario: &Scenario,
) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, state) in running.iter().filter(|(_, it)| it.is_unfinished()) {
        let number = usize::from(*id) + 1 - scenario.all_servers();
        lines.push(format!("Client {number} is {state:?}."));
    }
    if let Err(cause) = stable_leader(running, scenario) {
        lines.push(cause.to_string());
        for (id, state) in running {
            lines.extend(state.protocol().and_then(|it| L::describe_wait(*id, it)));
        }
    }
    lines
}

/// The time for an aborted transfer, two elections with back-off, and the longest script. Each of
/// its requests may need one retry, and a command may need a new session first.
fn deadline<L: Log>(scenario: &Scenario) -> Duration {
    let transfer = 2 * scenario.settings.timeouts().election;
    if scenario.walk.is_some() {
        // A leader may have to step down first, and a membership change may remove the next one.
        let stepping_down = 4 * scenario.settings.timeouts().election;
        let elections = 3 * L::BACK_OFF_MAX * scenario.settings.election_max();
        let requests = 2 * (1 + LAST_STEPS as u32);
        return transfer + stepping_down + elections + (PAUSE + CLIENT_RETRY) * requests;
    }
    let back_off = 1 << (scenario.owners.len() - 1).min(4);
    let elections = 2 * back_off * scenario.settings.election_max();
    let mut requests = scenario.scripts.iter().map(String::len).max().unwrap_or(0);
    if scenario.count('o') > 0 {
        requests *= 2;
    }
    transfer + elections + (PAUSE + CLIENT_RETRY) * requests as u32
}
