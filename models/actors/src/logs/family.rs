//! Gives a log's models to the command line and the Explorer: the log by itself, its scenarios with
//! clients, and the services that walks draw.

use std::marker::PhantomData;
use std::time::Duration;

use clap::{Arg, Command, value_parser};
use itertools::Itertools;
use quorate::protocol::Protocol;
use quorate_checker::check::AnyModel;
use quorate_checker::entry::{
    Example, Family, Label, MutantSummary, Purpose, Searches, Selection, UsageError,
};
use quorate_checker::instances::DEFAULT;
use quorate_checker::presentation::Presentation;
use serde_json::{Value, json};

use super::instances::WALKS;
use super::parameters::{Drawn, LogSize, WithClients};
use super::{features, scenarios};
use crate::family::instances::InstanceOf;
use crate::family::{self, Examples};
use crate::mutants::{Code, Mutant, summaries};
use crate::service::{self, Log, LogInvariants, Name, OPERATIONS, Scenario, Versioned, Workload};
use crate::spawn::{Addresses, Cluster, Spawn};

const ENVIRONMENT: &str = "Until the system stabilises, messages are lost, duplicated and \
    reordered, processes restart, and a running timer may fire at any moment. Then faults and bounds \
    end, and timers have the nodes' durations. Messages then take no time, so votes do not split.";

const NOTATION_OF_SERVICES: [&str; 3] = [
    "a log begins with “..” and the end of its snapshot",
    "2#1 is the first command of session 2, and 5 (v1) is the value 5 at version 1",
    "the timers Silence and LateSilence fire if a follower has not heard from its leader",
];

const NOTATION_OF_LEASES: &str =
    "the timers Lease and Promise are called LateLease and LatePromise after the last election";

/// What differs between the families of Raft and Multi-Paxos.
pub trait LogModel: LogSize {
    /// The log by itself.
    type Protocol: Protocol;
    /// The log as a service with clients.
    type Service: LogInvariants<Machine = Versioned, Rules = Self::Rules>;

    const NAME: &'static str;
    const SUMMARY: &'static str;
    /// Explains the abbreviations in a counterexample.
    const NOTATION: &'static str;
    const EXAMPLES: Examples;
    /// A scenario that has every assertion of the log, apart from those of leases.
    const FULLEST: Name;
    const MUTANTS: Mutants<Self>;

    fn instances() -> Vec<InstanceOf<WithClients<Self>>>;

    fn presentation() -> Presentation;

    /// The model with its properties. With `sync`, it is the model for runs with delays.
    fn check(self, code: CodeOf<Self>, sync: Option<Duration>) -> Box<dyn AnyModel>;

    /// Prepares the actors to run over UDP.
    fn cluster(self, code: CodeOf<Self>, addresses: Addresses<'_>) -> Result<Cluster, String>;
}

type CodeOf<M> = Code<<M as LogModel>::Protocol, <M as LogSize>::Rules>;
type ServiceCodeOf<M> = Code<<M as LogModel>::Service, <M as LogSize>::Rules>;
type List<P, M> = fn() -> Vec<Mutant<P, <M as LogSize>::Rules>>;
type Parameters<M> = family::Parameters<WithClients<M>>;

/// The mutants of a log.
#[derive(Debug)]
pub struct Mutants<M: LogModel> {
    pub without_clients: List<M::Protocol, M>,
    pub with_clients: List<M::Service, M>,
    /// Those that need more servers or longer logs than any search has.
    pub only_in_walks: List<M::Service, M>,
    /// All that a walk can have.
    pub for_walks: List<M::Service, M>,
}

/// The models of the log whose size has the type `M`.
#[derive(Debug)]
pub struct LogFamily<M>(PhantomData<fn() -> M>);

impl<M> LogFamily<M> {
    /// The only value of this type.
    pub const NEW: Self = Self(PhantomData);
}

impl<M: LogModel> Family for LogFamily<M>
where
    CodeOf<M>: Default,
    ServiceCodeOf<M>: Default,
{
    type Parameters = Parameters<M>;
    const NAME: &'static str = M::NAME;
    const SUMMARY: &'static str = M::SUMMARY;

    fn instances() -> Vec<InstanceOf<WithClients<M>>> {
        M::instances()
    }

    fn validate(parameters: &Parameters<M>) -> Result<(), String> {
        let size = parameters.size();
        size.log.bounds().validate()?;
        size.log.validate()?;
        if let Some(drawn) = size.drawn {
            draw::<M>(size.walk, drawn).map_err(|error| error.to_string())?;
        } else if let Some((_, scenario)) = size.scenario() {
            let validity = scenario.validate::<M::Service>();
            validity.map_err(|error| error.to_string())?;
            if parameters.sampled_sync().is_some_and(|it| !it.is_zero()) {
                return Err("a scenario's syncs take no time: omit --sync-ms".to_owned());
            }
        } else if !parameters.together.is_empty() {
            return Err("--together needs --scenario".to_owned());
        }
        parameters.validate(&features::all::<M::Service>())
    }

    fn model(parameters: &Parameters<M>) -> Box<dyn AnyModel> {
        let size = parameters.size();
        if size.drawn.is_some() || size.clients.scenario.is_some() {
            return service(parameters, parameters.code());
        }
        size.log.check(parameters.code(), parameters.sampled_sync())
    }

    fn mutants() -> Vec<MutantSummary> {
        itertools::concat([
            summaries(M::NAME, &(M::MUTANTS.without_clients)()),
            summaries(M::NAME, &(M::MUTANTS.with_clients)()),
            summaries(M::NAME, &(M::MUTANTS.only_in_walks)()),
        ])
    }

    fn mutant(parameters: &Parameters<M>, name: &str) -> Result<Box<dyn AnyModel>, UsageError> {
        let size = parameters.size();
        let model = if size.drawn.is_some() {
            find(M::MUTANTS.for_walks, name).map(|it| service(parameters, it.code))
        } else if size.clients.scenario.is_some() {
            find(M::MUTANTS.with_clients, name).map(|it| service(parameters, it.code))
        } else {
            let mutant = find(M::MUTANTS.without_clients, name);
            mutant.map(|it| size.log.check(it.code, parameters.sampled_sync()))
        };
        model.ok_or_else(|| UsageError(misfit::<M>(name, size.drawn.is_some())))
    }

    fn liveness_assumptions(parameters: &Parameters<M>) -> Vec<String> {
        match parameters.given.clients.scenario {
            Some(_) => vec!["--live".to_owned()],
            None => Vec::new(),
        }
    }

    fn presentation() -> Presentation {
        M::presentation()
    }

    fn describe(parameters: &Parameters<M>, purpose: Purpose, label: &mut Label) {
        let mut fullest = Scenario::named(M::FULLEST);
        fullest.leases = M::Service::HAS_LEASES;
        let assertions = M::Service::assertions(&fullest);
        parameters.describe(label, M::NOTATION, assertions);
        let size = parameters.size();
        let bounds = size.log.bounds();
        label.environment = Some(ENVIRONMENT);
        // With broken links, a run lasts for seconds, and most of its steps are heartbeats.
        label.is_outlined = bounds.faults.broken_links.is_some();
        if let Some(drawn) = size.drawn {
            describe_walk::<M>(size.walk, drawn, label);
        } else if let Some((name, scenario)) = size.scenario() {
            label.parameters = json!(scenario);
            label.parameters["scenario"] = json!(name);
            label.notation.extend(NOTATION_OF_SERVICES);
            if scenario.leases {
                label.notation.push(NOTATION_OF_LEASES);
            }
            label.assumptions = scenarios::assumptions(&scenario, bounds.round);
            label.hint = (!scenario.live).then_some("--live checks liveness");
            label.remedy = Some("it needs a client");
        } else {
            label.parameters = json!(size.log);
            label.assumptions = size.log.assumptions();
            label.remedy = Some("omit --rounds, --entries and --slots");
            if purpose == Purpose::Check && !bounds.has_options() && parameters.rules.is_none() {
                label.bounds += ", as in its paper";
            }
        }
    }

    fn offered_flags(purpose: Purpose, command: Command) -> Command {
        if purpose == Purpose::Simulate {
            let servers = Arg::new("servers")
                .long("servers")
                .value_name("SERVERS")
                .value_parser(value_parser!(u8).range(3..=9))
                .help("Number of servers [default: each walk draws 3 or 5]");
            return command.arg(servers);
        }
        let common = [
            "servers",
            "terms",
            "ballots",
            "commands",
            "deployed",
            "broken-links",
            "scenario",
        ];
        let command = family::offered_flags::<WithClients<M>>(purpose, command, &common);
        command.mut_args(|flag| {
            let is_supported = match flag.get_id().as_str() {
                "next_voters" | "then_voters" => M::Service::CHANGES_MEMBERS,
                "leases" | "drift" => M::Service::HAS_LEASES,
                _ => true,
            };
            if is_supported { flag } else { flag.hide(true) }
        })
    }

    fn select(
        mut instance: Parameters<M>,
        selection: &Selection,
        purpose: Purpose,
    ) -> Result<Parameters<M>, UsageError> {
        let flags = &selection.flags;
        let name = selection.instance.as_deref();
        let names_no_size = name.is_none_or(|it| [DEFAULT, WALKS].contains(&it));
        let is_drawn = flags.has("--walk") || purpose == Purpose::Simulate && names_no_size;
        // The size of a bug without clients would not fit a scenario.
        let adds_clients = flags.has("--scenario") && instance.given.clients.scenario.is_none();
        if is_drawn || adds_clients && name.is_none() {
            instance = Parameters::default();
        }
        let mut selected = instance.select(selection, purpose)?;
        let size = &mut selected.given;
        if is_drawn {
            if let Some(flag) = flags.without(["--walk", "--servers"]).names().next() {
                return Err(UsageError(format!(
                    "each walk draws its own size: omit {flag}"
                )));
            }
            let servers = flags.has("--servers").then(|| size.log.bounds().servers);
            size.drawn = Some(Drawn { servers });
        }
        size.reconcile(flags).map_err(UsageError)?;
        let mutant = selection.mutant.as_deref();
        let mutant = mutant.and_then(|name| find(M::MUTANTS.without_clients, name));
        if mutant.is_some_and(|it| it.is_deployed) {
            size.change_bounds(|bounds| bounds.settings.deployed = true);
        }
        Ok(selected)
    }

    fn searches(parameters: &Parameters<M>, has_own_engine: bool) -> Searches<Parameters<M>> {
        parameters.searches(has_own_engine)
    }

    fn examples(purpose: Purpose) -> Vec<Example> {
        M::EXAMPLES.of(purpose)
    }
}

impl<M: LogModel> Spawn for LogFamily<M>
where
    CodeOf<M>: Default,
    ServiceCodeOf<M>: Default,
{
    fn cluster(
        parameters: &Parameters<M>,
        mutant: Option<&str>,
        addresses: Addresses<'_>,
    ) -> Result<Cluster, String> {
        parameters.refuse_features()?;
        if parameters.given.clients.scenario.is_some() {
            return Err("only `check`, `sample` and `explore` run a scenario".to_owned());
        }
        let code = match mutant {
            Some(name) => {
                let mutant = find(M::MUTANTS.without_clients, name);
                mutant.ok_or_else(|| misfit::<M>(name, false))?.code
            }
            None => parameters.code(),
        };
        parameters.given.log.cluster(code, addresses)
    }
}

fn find<P: Protocol, R: ?Sized>(
    list: fn() -> Vec<Mutant<P, R>>,
    name: &str,
) -> Option<Mutant<P, R>> {
    list().into_iter().find(|mutant| mutant.name == name)
}

/// Says why the selected model cannot have this mutant.
fn misfit<M: LogModel>(name: &str, is_drawn: bool) -> String {
    let why = if is_drawn {
        "needs delays: use `sample`"
    } else if find(M::MUTANTS.without_clients, name).is_some() {
        "belongs to the model without clients: omit --scenario"
    } else if find(M::MUTANTS.with_clients, name).is_some() {
        "needs --scenario"
    } else {
        "needs `simulate`"
    };
    format!("the mutant {name} {why}")
}

/// The scenario or the drawn service of valid parameters.
fn service<M: LogModel>(parameters: &Parameters<M>, code: ServiceCodeOf<M>) -> Box<dyn AnyModel> {
    const VALID: &str = "the scenario is valid";
    let size = parameters.size();
    if let Some(drawn) = size.drawn {
        let scenario = draw::<M>(size.walk, drawn).expect(VALID);
        return Box::new(service::for_walks(&scenario, &code).expect(VALID));
    }
    let (_, mut scenario) = size.scenario().expect("there is a scenario");
    let is_sampled = parameters.sampled_sync().is_some();
    scenario.live |= is_sampled;
    let workload = Workload::new((1..=u8::MAX).collect(), vec![()]);
    let code = parameters.demanding(code, &features::all());
    let check = service::check(&scenario, &workload, &code).expect(VALID);
    if is_sampled {
        Box::new(check.ordered_links())
    } else {
        Box::new(check)
    }
}

fn draw<M: LogModel>(seed: Option<u64>, drawn: Drawn) -> Result<Scenario, service::ScenarioError> {
    service::draw::<M::Service>(seed.unwrap_or(0), drawn.servers)
}

/// Without a `seed`, the label describes the walks of all seeds.
fn describe_walk<M: LogModel>(seed: Option<u64>, drawn: Drawn, label: &mut Label) {
    let scenario = json!(draw::<M>(seed, drawn).expect("the scenario is valid"));
    // A walk does not have the scenario's other bounds.
    label.parameters = scenario["walk"].clone();
    for name in [
        "servers",
        "scripts",
        "tail",
        "next_voters",
        "heartbeat_milliseconds",
    ] {
        label.parameters[name] = scenario[name].clone();
    }
    label.bounds = if seed.is_some() {
        in_words(&label.parameters)
    } else {
        let servers = drawn
            .servers
            .map_or("3 or 5".to_owned(), |it| it.to_string());
        format!("{servers} servers with the nodes' settings, 3 clients")
    };
    label.notation.extend(NOTATION_OF_SERVICES);
    label.walking.draws = true;
    label.walking.operations = Some(OPERATIONS);
}

/// The parameters that are set, such as "servers 3, tail 2".
fn in_words(parameters: &Value) -> String {
    let mut parts = Vec::new();
    for (name, value) in parameters.as_object().into_iter().flatten() {
        let name = name.replace('_', " ");
        match value {
            Value::Null | Value::Bool(false) => {}
            Value::Bool(true) => parts.push(name),
            Value::Array(items) if items.is_empty() => {}
            Value::Array(items) => parts.push(format!("{name} {}", items.iter().join(" "))),
            _ => parts.push(format!("{name} {value}")),
        }
    }
    parts.join(", ").replace('"', "")
}
