//! What the declarations of Raft and Multi-Paxos share: faults, scenarios with clients, and walks.

use std::fmt::Debug;
use std::time::Duration;

use clap::{ArgMatches, Args, Command};
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{Label, Purpose, UsageError};
use serde::Serialize;
use serde_json::{Value, json};

use crate::features;
use crate::mutants::{Code, Mutant};
use crate::selection::choice::Choice;
use crate::selection::declaration::{Addresses, Drawn, Size, names_of};
use crate::selection::words::counted;
use crate::service::{self, Log, LogInvariants, Name, Scenario, Versioned, Workload};
use crate::spawn::Cluster;

pub mod bounds;
mod scenarios;

use bounds::Bounds;

const ENVIRONMENT: &str = "Until the system stabilises, messages are lost, duplicated and \
    reordered, processes restart, and a running timer may fire at any moment. Then faults and bounds \
    end, and timers have the nodes' durations. Messages then take no time, so votes do not split.";

const NOTATION_OF_SERVICES: [&str; 3] = [
    "a log begins with “..” and the end of its snapshot",
    "2#1 is the first command of session 2, and 5 (v1) is the value 5 at version 1",
    "the timers Silence and LateSilence fire if a follower has not heard from its leader",
];

pub type ServiceMutants<L> = Vec<Mutant<L, <L as Log>::Rules>>;

/// The size of a log's model without clients.
pub trait LogSize: Args + Copy + Debug + Send + Serialize + Sync + 'static {
    /// The log as a service with clients.
    type Service: LogInvariants<Machine = Versioned>;

    /// A scenario that has every assertion of the log.
    const FULLEST: Name;

    /// Applies the choices that are no flags of the size.
    fn adapt(&mut self, choice: &Choice);

    fn bounds(&self) -> Bounds;

    fn in_words(&self) -> String;

    /// The restrictions that the checker cannot see.
    fn assumptions(&self) -> Vec<String> {
        Vec::new()
    }

    /// Gives `smaller` the shortest logs with which a later leader can miss a lost write.
    fn shorten_logs(&self, smaller: &mut Bounds);

    /// The model with its properties. With `sync`, it is the model for runs with delays.
    fn model(
        self,
        choice: &Choice,
        sync: Option<Duration>,
    ) -> Result<Box<dyn AnyModel>, UsageError>;

    fn spawn(self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError>;

    fn mutants_of_scenarios() -> ServiceMutants<Self::Service>;
}

pub fn flags<S: LogSize>(command: Command) -> Command {
    scenarios::with_flags(S::augment_args(command), S::Service::CHANGES_MEMBERS)
}

pub fn size<S: LogSize>(matches: &ArgMatches, choice: &Choice) -> Result<Box<dyn Size>, UsageError>
where
    Code<S::Service, <S::Service as Log>::Rules>: Default,
{
    let mut own = S::from_arg_matches(matches)?;
    own.adapt(choice);
    own.bounds().validate()?;
    let mut scenario = scenarios::read(matches)?;
    match &mut scenario {
        Some((_, scenario)) => scenario.early_safety = choice.early_safety,
        None if choice.together.is_empty() => {}
        None => return Err(UsageError("--together needs --scenario".to_owned())),
    }
    Ok(Box::new(WithClients { own, scenario }))
}

/// The service that `seed` selects. `mutants` are those that walks can have.
pub fn draw<L: LogInvariants<Machine = Versioned>>(
    seed: u64,
    servers: Option<u8>,
    choice: &Choice,
    mutants: ServiceMutants<L>,
) -> Result<Drawn, UsageError>
where
    Code<L, L::Rules>: Default,
{
    let (scenario, check) = service::for_walks(seed, servers, &choice.code([mutants])?)
        .map_err(|error| UsageError(error.to_string()))?;
    // A walk does not have the scenario's other bounds.
    let all = json!(scenario);
    let mut parameters = all["walk"].clone();
    for name in [
        "servers",
        "scripts",
        "tail",
        "next_voters",
        "heartbeat_milliseconds",
    ] {
        parameters[name] = all[name].clone();
    }
    Ok(Drawn {
        check: Box::new(check),
        parameters,
    })
}

/// A log's size, or the scenario that replaces it.
#[derive(Debug)]
struct WithClients<S> {
    own: S,
    scenario: Option<(Name, Scenario)>,
}

fn check_service<S: LogSize>(
    scenario: &Scenario,
    choice: &Choice,
) -> Result<service::Check<S::Service>, UsageError>
where
    Code<S::Service, <S::Service as Log>::Rules>: Default,
{
    let workload = Workload::new((1..=u8::MAX).collect(), vec![()]);
    let code = choice.code([S::mutants_of_scenarios()])?;
    let code = choice.demanding(code, &features::logs::all())?;
    service::check(scenario, &workload, &code).map_err(|error| UsageError(error.to_string()))
}

impl<S: LogSize> Size for WithClients<S>
where
    Code<S::Service, <S::Service as Log>::Rules>: Default,
{
    fn parameters(&self) -> Value {
        let Some((name, scenario)) = &self.scenario else {
            return json!(self.own);
        };
        let mut parameters = json!(scenario);
        parameters["scenario"] = json!(name);
        parameters
    }

    fn bounds(&self) -> String {
        let Some((name, scenario)) = &self.scenario else {
            return self.own.in_words();
        };
        let servers = counted(scenario.servers, "server");
        let bounds = scenarios::bounds(*name, scenario);
        format!("{servers} in the scenario {bounds}")
    }

    fn processes(&self) -> String {
        if self.scenario.is_some() {
            return self.bounds();
        }
        let own = self.own.bounds();
        counted(own.servers, "server") + &own.options() + &own.faults()
    }

    fn assertions(&self) -> Vec<&'static str> {
        names_of(S::Service::assertions(&Scenario::named(S::FULLEST)))
    }

    fn describe(&self, label: &mut Label, purpose: Purpose, choice: &Choice) {
        let own = self.own.bounds();
        label.environment = Some(ENVIRONMENT);
        // With broken links, a run lasts for seconds, and most of its steps are heartbeats.
        label.is_outlined = own.faults.broken_links.is_some();
        if self.scenario.is_some() || purpose == Purpose::Simulate {
            label.notation.extend(NOTATION_OF_SERVICES);
        }
        if let Some((_, scenario)) = &self.scenario {
            label.assumptions = scenarios::assumptions(scenario, own.round);
            label.hint = (!scenario.live).then_some("--live checks liveness");
            label.remedy = Some("it needs a client");
            return;
        }
        label.assumptions = self.own.assumptions();
        label.remedy = Some("omit --rounds, --entries and --slots");
        if purpose == Purpose::Check && own.options().is_empty() && choice.rules.is_none() {
            label.bounds += ", as in its paper";
        }
    }

    fn scenario(&self) -> Option<&(Name, Scenario)> {
        self.scenario.as_ref()
    }

    fn can_lose_writes(&self) -> bool {
        !self.own.bounds().is_any
    }

    fn smaller(&self, is_variant: bool) -> Vec<String> {
        // Scenarios use no symmetry.
        if self.scenario.is_some() {
            return vec![String::new()];
        }
        let shorten = |smaller: &mut Bounds| self.own.shorten_logs(smaller);
        self.own.bounds().smaller(is_variant, shorten)
    }

    fn check(&self, choice: &Choice) -> Result<Box<dyn AnyModel>, UsageError> {
        match &self.scenario {
            Some((_, scenario)) => Ok(Box::new(check_service::<S>(scenario, choice)?)),
            None => self.own.model(choice, None),
        }
    }

    fn sampled(&self, choice: &Choice, sync: Duration) -> Result<Box<dyn AnyModel>, UsageError> {
        let Some((_, mut scenario)) = self.scenario.clone() else {
            return self.own.model(choice, Some(sync));
        };
        if !sync.is_zero() {
            let why = "a scenario's disks are atomic: omit --sync-ms";
            return Err(UsageError(why.to_owned()));
        }
        scenario.live = true;
        Ok(Box::new(
            check_service::<S>(&scenario, choice)?.ordered_links(),
        ))
    }

    fn cluster(&self, choice: &Choice, addresses: Addresses<'_>) -> Result<Cluster, UsageError> {
        if self.scenario.is_some() {
            let why = "only `check`, `sample` and `explore` run a scenario";
            return Err(UsageError(why.to_owned()));
        }
        self.own.spawn(choice, addresses)
    }
}
