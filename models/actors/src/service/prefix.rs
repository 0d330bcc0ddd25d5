//! The run that precedes every search: server 1 is elected, each client opens a session, and the
//! servers compact their logs. Searching these steps too would multiply the number of states.

use std::ops::Range;
use std::time::Duration;

use derive_where::derive_where;
use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Index, Proposal, Request, Timer};
use quorate::timing::Timeouts;

use super::logs::Log;
use super::scenario::{FIRST_LEADER, Scenario};
use super::tickets::{first_ticket, identity};

/// The result of the run.
pub struct Prefix<L: Log> {
    pub servers: Vec<Start<L>>,
    /// Each client's session.
    pub sessions: Vec<Index>,
    /// The index of the last entry.
    pub last: Index,
}

/// A server at the end of the run.
#[derive_where(Clone, Debug)]
pub struct Start<L: Log> {
    pub state: L::State,
    pub disk: L::Durable,
    pub timers: Vec<(Timer, Range<Duration>)>,
}

impl<L: Log> Prefix<L> {
    pub fn run(scenario: &Scenario, rules: &'static L::Rules) -> Self {
        let mut cluster = Cluster::new(L::of_server(FIRST_LEADER, scenario, rules), 0);
        cluster.expire(FIRST_LEADER, Timer::Election);
        cluster.settle();

        let mut sessions = Vec::new();
        for ticket in (1..).map(first_ticket).take(scenario.scripts.len()) {
            let client = identity(ticket);
            let open = Proposal::OpenSession { client, ticket };
            cluster.submit(FIRST_LEADER, Request::Propose(vec![open]));
            cluster.settle();
            sessions.push(last_index(&cluster));
        }

        for id in cluster.ids() {
            cluster.submit(id, Request::Compact);
        }
        cluster.settle();
        Self {
            servers: cluster
                .ids()
                .map(|id| start(&cluster, id, scenario))
                .collect(),
            sessions,
            last: last_index(&cluster),
        }
    }
}

fn last_index<L: Log>(cluster: &Cluster<L>) -> Index {
    let leader = cluster.state(FIRST_LEADER).expect("no server crashes");
    L::view(FIRST_LEADER, leader).last
}

fn start<L: Log>(cluster: &Cluster<L>, id: ProcessId, scenario: &Scenario) -> Start<L> {
    let state = cluster.state(id).expect("no server crashes").clone();
    let mut timers = Vec::new();
    for timer in cluster.timers(id) {
        let range = L::timeouts(scenario).range(&state, &timer);
        timers.push((timer, *range.start()..*range.end()));
    }
    Start {
        state,
        disk: cluster.disk(id).clone(),
        timers,
    }
}
