//! Turns each guarantee that a replicated object could offer, such as availability, into a
//! property. If a protocol does not offer the guarantee, the checker expects a violation.

use itertools::Itertools;
use quorate::protocol::Release;
use quorate::replication::Ticket;
use quorate_checker::{Claimed, Condition, Fairness, Property, Strength};
use quorate_system::scoped::{self, All, without_network};
use quorate_system::{Process, System, SystemState, Timers};

use super::Replicated;
use super::clients::Clients;
use super::object::{Object, Registers};
use super::promise::Promise;
use super::scenario::Scenario;
use crate::presentation::properties;
use crate::property;

/// The model of protocol `P`, which replicates objects `O` for its clients.
pub type Model<P, O = Registers> = System<P, Clients<O>>;

properties! {
    /// Replaying the records that a process has written, including unflushed ones, yields exactly
    /// the durable part of its in-memory state.
    pub READS_BACK = "whoever comes up again finds what it believes durable",
        title "Recovery restores exactly the durable state";
    COMPLETES = "the clients of some workload come to an end",
        title "All operations of some workload complete";
}

/// Builds the model of a protocol in a scenario, and its properties.
pub fn model<O: Object, P: Replicated<O>>(
    scenario: &Scenario,
    objects: O,
    protocol: P,
) -> Claimed<Model<P, O>> {
    let clients = Clients {
        objects,
        workloads: scenario.clients.clone(),
        forgets_spent: scenario.forgets_spent,
        crashes: scenario.environment.crashes > 0,
        terms: scenario.terms,
        terms_left: scenario.terms_left,
    };
    let promises = Promise::all().filter(|promise| {
        // An immediate response (`AtOnce`) implies an eventual one (`Available`), so there is no
        // need to check both.
        let is_needless = *promise == Promise::Available && scenario.expects(Promise::AtOnce);
        // If election timers can fire at any time, a consensus protocol (`terms > 0`) can split its
        // votes forever. The check would miss such runs, because the model bounds the number of
        // terms. So check liveness only with `Timers::Accurate`, which starts one election at a
        // time.
        let is_of_fair_runs = matches!(promise, Promise::Available | Promise::Convergent);
        let is_accurate = scenario.environment.timers == Timers::Accurate;
        let is_undecided = is_of_fair_runs && scenario.terms > 0 && !is_accurate;
        promise.is_about::<O>() && !is_needless && !is_undecided
    });
    let promises = promises.map(|promise| {
        let claim = without_network(Property {
            expected: scenario.expects(promise),
            ..Property::holds(promise.name(), condition(promise, &clients))
        });
        match promise {
            Promise::Available | Promise::Convergent => {
                claim.bounded(Model::<P, O>::withholds_campaign)
            }
            _ => claim,
        }
    });
    let others = [
        Property::holds(READS_BACK, scoped::recovery_reads_back()),
        property::some_view(COMPLETES, |model: &Model<P, O>, view| {
            model.application().are_done(view)
        }),
    ];
    let properties = promises.chain(others).collect();
    let environment = scenario.environment.clone();
    let fairness = fairness(scenario);
    Claimed {
        model: System::new(protocol, clients, environment),
        properties,
        fairness,
    }
}

fn condition<O: Object, P: Replicated<O>>(
    promise: Promise,
    clients: &Clients<O>,
) -> Condition<Model<P, O>> {
    type State<P, O> = SystemState<P, Clients<O>>;
    match promise {
        Promise::Consistency(consistency) => scoped::views(All, move |_: &Model<P, O>, view| {
            view.satisfies(consistency)
        }),
        Promise::Available => {
            // A crash erases a process's pending requests, leaving their outcomes unknown. A
            // response is therefore required only for requests that the process remembers.
            let crashes = clients.crashes;
            let waits = move |_: &Model<P, O>, state: &State<P, O>, client: usize| {
                let waiting = state.view.waiting_at(client as u32);
                waiting.is_some_and(|(process, ticket)| {
                    !crashes || knows::<O, P>(&state.processes[process.index()], ticket)
                })
            };
            let is_answered = |_: &Model<P, O>, state: &State<P, O>, client: usize| {
                let waiting = state.view.waiting_at(client as u32);
                waiting.is_none_or(|(process, _)| !state.processes[process.index()].is_up())
            };
            Condition::leads_to(clients.clients_max(), waits, is_answered)
        }
        Promise::AtOnce => scoped::views(All, |_: &Model<P, O>, view| view.waiting.is_empty()),
        Promise::Convergent => Condition::eventually_always(are_equal),
        Promise::SameAtEveryMoment => Condition::always(are_equal),
    }
}

/// True if request `ticket` is pending at `process`, or if its response awaits a disk write.
fn knows<O: Object, P: Replicated<O>>(process: &Process<P>, ticket: Ticket) -> bool {
    let is_response = |release: &Release<P>| match release {
        Release::Emit(output) => output.ticket == ticket,
        Release::Send { .. } | Release::Durable(_) => false,
    };
    let mut held_back = process.pending().flat_map(|pending| &pending.releases);
    let state = process.state();
    state.is_some_and(|state| P::is_pending(state, ticket)) || held_back.any(is_response)
}

fn are_equal<O: Object, P: Replicated<O>>(
    model: &Model<P, O>,
    state: &SystemState<P, Clients<O>>,
) -> bool {
    let copies = state
        .live()
        .filter_map(|(id, state)| model.protocol().copy(id, state));
    copies.into_iter().all_equal()
}

/// Fairness: deliverable messages arrive, timers fire, disks flush, and allowed recoveries happen.
fn fairness<O: Object, P: Replicated<O>>(scenario: &Scenario) -> Vec<Fairness<Model<P, O>>> {
    let environment = &scenario.environment;
    // Under `Timers::Accurate`, timers are disabled while any message is in flight. In a consensus
    // protocol, every heartbeat therefore disables the timers, and weak fairness would never force
    // them to fire. Consensus protocols, the only ones with `terms > 0`, thus need strong fairness.
    let strength = match scenario.terms {
        0 => Strength::Weak,
        _ => Strength::Strong,
    };
    let timers = property::timers(strength);
    let mut fairness = vec![System::deliveries(), timers];
    fairness.extend(System::fair_environment(environment));
    fairness
}
