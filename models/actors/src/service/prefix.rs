//! The run that precedes every search: server 1 is elected, each client opens a session, and the
//! servers compact their logs. Searching these steps too would multiply the number of states.

use std::ops::Range;
use std::time::Duration;

use derive_where::derive_where;
use quorate::cluster::{self, Cluster};
use quorate::protocol::ProcessId;
use quorate::replicated_log::{Index, Proposal, Request, Timer};
use quorate::timing::Timeouts;
use stateright::actor::{Envelope, Id};

use super::client::Workload;
use super::logs::Log;
use super::scenario::{FIRST_LEADER, Scenario, ScenarioError};
use super::state::Message;
use super::stranger;
use super::tickets::{first_ticket, identity};

/// The result of the run.
pub struct Prefix<L: Log> {
    pub servers: Vec<Start<L>>,
    /// Each client's session.
    pub sessions: Vec<Index>,
    /// The index of the last committed entry.
    pub last: Index,
    /// The messages that the servers have exchanged.
    delivered: Vec<cluster::Envelope<L::Message>>,
}

/// A server at the end of the run.
#[derive_where(Clone, Debug)]
pub struct Start<L: Log> {
    pub state: L::State,
    pub disk: L::Durable,
    pub timers: Vec<(Timer, Range<Duration>)>,
}

impl<L: Log> Prefix<L> {
    pub fn run(
        scenario: &Scenario,
        workload: &Workload<L::Machine>,
        rules: &'static L::Rules,
    ) -> Result<Self, ScenarioError> {
        let mut cluster = Cluster::new(L::of_server(FIRST_LEADER, scenario, rules), 0);
        let mut delivered = Vec::new();
        for id in cluster.ids() {
            if cluster.timers(id).contains(&Timer::Promise) {
                cluster.expire(id, Timer::Promise);
            }
        }
        cluster.expire(FIRST_LEADER, Timer::Election);
        settle(&mut cluster, &mut delivered);

        let mut sessions = Vec::new();
        for ticket in (1..).map(first_ticket).take(scenario.scripts.len()) {
            let client = identity(ticket);
            let open = Proposal::OpenSession { client, ticket };
            cluster.submit(FIRST_LEADER, Request::Propose(vec![open]));
            settle(&mut cluster, &mut delivered);
            sessions.push(last_index(&cluster));
        }

        for id in cluster.ids() {
            cluster.submit(id, Request::Compact);
        }
        settle(&mut cluster, &mut delivered);
        let last = last_index(&cluster);
        if let Some(count) = scenario.stale_entries {
            let proposals = vec![stranger::proposal(workload, &sessions)?; count.into()];
            cluster.submit(FIRST_LEADER, Request::Propose(proposals));
        }
        Ok(Self {
            servers: cluster
                .ids()
                .map(|id| start(&cluster, id, scenario))
                .collect(),
            sessions,
            last,
            delivered,
        })
    }

    /// A copy of each of the run's messages, unless a partition has cut its link.
    pub fn late_messages(&self, scenario: &Scenario) -> Vec<Envelope<Message<L>>> {
        let mut copies = Vec::new();
        for sent in &self.delivered {
            if scenario.has_link(sent.from, sent.to) {
                copies.push(Envelope {
                    src: Id::from(sent.from.index()),
                    dst: Id::from(sent.to.index()),
                    msg: Message::Peer(sent.message.clone()),
                });
            }
        }
        copies
    }
}

/// Delivers messages until none is in flight, and appends each to `delivered`.
fn settle<L: Log>(cluster: &mut Cluster<L>, delivered: &mut Vec<cluster::Envelope<L::Message>>) {
    while let Some(envelope) = cluster.in_flight.pop_front() {
        delivered.push(envelope.clone());
        cluster.deliver(envelope);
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
