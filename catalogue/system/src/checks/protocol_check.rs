//! Checks a protocol's properties under a fixed list of client requests.

use std::process::ExitCode;
use std::sync::Arc;

use clap::{ArgAction, Args};
use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::presentation::Presentation;
use quorate_checker::program::Program;
use quorate_checker::report::Report;
use quorate_checker::{Claimed, Condition, Fairness, Predicate, Property, Strength};
use serde::Serialize;

use super::TITLES;
use super::entry::in_system;
use crate::environment::{Environment, FullLinks, Timers};
use crate::model::script::Script;
use crate::model::{Application, Settling, System, SystemState, scoped, settle};
use crate::processes::Action;

const READS_BACK: &str = "The records on disk match Protocol::durable";

/// A state of a [`ProtocolCheck`]. Its field `view`, an [`Observed`](crate::Observed), holds the
/// requests and outputs so far.
pub type ProtocolState<P> = SystemState<P, Script<P>>;

type Model<P> = System<P, Script<P>>;

/// The flags of a `ProtocolCheck`.
#[derive(Args, Clone, Serialize)]
struct Parameters {
    #[serde(flatten)]
    #[command(flatten)]
    environment: Environment,
    /// Check liveness on an unreliable network that eventually becomes synchronous
    #[arg(long, value_name = "BOOL", action = ArgAction::Set)]
    settles: bool,
}

/// A protocol with requests and properties to check. `catalogue/examples/` has an example.
///
/// One invariant is built in. [`Protocol::durable`] says what a process in a given state should
/// have on disk. Replaying the records that the process has written must yield exactly that.
///
/// # Default fairness
///
/// Liveness properties assume that requests are submitted and messages in flight are delivered.
/// They also assume each of the following if the environment enables it: timers fire, writes
/// complete, processes recover, partitions heal, the network becomes synchronous. Faults need not
/// happen.
///
/// Timers that fire only in quiescent states get strong fairness. All other fairness is weak.
#[derive(Clone, Debug)]
#[must_use = "a check runs only when `main`, `check` or `assert_properties` is called"]
pub struct ProtocolCheck<P: Protocol + 'static> {
    protocol: P,
    script: Script<P>,
    environment: Environment,
    properties: Vec<Property<Model<P>>>,
    /// The fairness assumptions that the user has added to the defaults.
    fairness: Vec<Fairness<Model<P>>>,
    settling: Option<Settling<P>>,
}

impl<P> ProtocolCheck<P>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static,
{
    /// Creates a check of `protocol` in the default [`Environment`], without requests.
    pub fn new(protocol: P) -> Self {
        Self {
            protocol,
            script: Script::default(),
            environment: Environment::default(),
            properties: vec![Property::holds(READS_BACK, scoped::recovery_reads_back())],
            fairness: Vec::new(),
            settling: None,
        }
    }

    /// Adds a client request for `process`. Each run submits the request at most once. The
    /// submission can happen in any state in which the process is up.
    ///
    /// # Panics
    ///
    /// If the protocol has no such process.
    #[track_caller]
    pub fn request(mut self, process: ProcessId, request: P::Request) -> Self {
        let count = self.protocol.processes();
        assert!(
            process.index() < count,
            "there is no process {process:?}: the protocol has {count}, numbered from 0"
        );
        self.script.requests.push((process, request));
        self
    }

    /// Sets the environment. Flags on the command line override its fields.
    pub fn environment(mut self, environment: Environment) -> Self {
        self.environment = environment;
        self
    }

    /// Lets a timer fire only if `permits` is true, for example to bound terms or ballots. A
    /// liveness property is undecided if it fails only in runs that reach this bound.
    pub fn bound_timers(
        mut self,
        permits: impl Fn(ProcessId, &P::State, &P::Timer) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.script.timer_guard = Some(Arc::new(permits));
        self
    }

    /// Adds a property of any kind.
    ///
    /// # Panics
    ///
    /// If another property has the same name. This applies to every method that adds a property.
    #[track_caller]
    pub fn property(mut self, property: Property<Model<P>>) -> Self {
        let is_new = self.properties.iter().all(|p| p.name != property.name);
        assert!(is_new, "two properties are named {:?}", property.name);
        self.properties.push(property);
        self
    }

    /// Adds an invariant.
    #[track_caller]
    pub fn always(
        self,
        name: &'static str,
        holds: impl Fn(&ProtocolState<P>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let condition = Condition::always(move |_, state| holds(state));
        self.property(Property::holds(name, condition))
    }

    /// Adds the property that some reachable state satisfies `holds`.
    #[track_caller]
    pub fn sometimes(
        self,
        name: &'static str,
        holds: impl Fn(&ProtocolState<P>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let condition = Condition::sometimes(move |_, state| holds(state));
        self.property(Property::holds(name, condition))
    }

    /// Adds the property that in every fair run, each `trigger` state is a `goal` state or is
    /// followed by one.
    #[track_caller]
    pub fn leads_to(
        self,
        name: &'static str,
        trigger: impl Fn(&ProtocolState<P>) -> bool + Send + Sync + 'static,
        goal: impl Fn(&ProtocolState<P>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let condition = Condition::leads_to(
            1,
            move |_, state, _| trigger(state),
            move |_, state, _| goal(state),
        );
        self.property(Property::holds(name, condition))
    }

    /// Adds a fairness assumption for some actions. All other actions keep the fairness described
    /// under "Default fairness" in this type's documentation.
    pub fn fairness(mut self, fairness: Fairness<Model<P>>) -> Self {
        self.fairness.push(fairness);
        self
    }

    /// Checks liveness under partial synchrony ([`settle`]), unless `--settles false` is passed.
    ///
    /// At an arbitrary point in each run, the system stabilises: faults stop and timeouts become
    /// accurate. From then on, `bound_timers` does not apply and every request is eventually
    /// submitted. This check ignores assumptions added with `fairness`.
    pub fn settles(mut self, settling: Settling<P>) -> Self {
        self.settling = Some(settling);
        self
    }

    /// Parses the program's arguments and runs the subcommand: `check` (the default),
    /// `simulate`, `explore` or `draw`. Each field of the [`Environment`] is a flag.
    pub fn main(self) -> ExitCode {
        self.program().main()
    }

    /// Checks every property without printing anything.
    ///
    /// # Panics
    ///
    /// If the environment is [invalid](Environment::validate).
    #[track_caller]
    pub fn check(self) -> Report {
        self.program().check()
    }

    /// Checks every property, and returns the report.
    ///
    /// # Panics
    ///
    /// If the environment is invalid, or a property is violated or undecided. The message has the
    /// counterexample.
    #[track_caller]
    pub fn assert_properties(self) -> Report {
        self.program().assert_properties()
    }

    fn program(self) -> Program<Parameters> {
        let settles = self.settling.is_some();
        Program {
            name: None,
            parameters: Parameters {
                environment: self.environment.clone(),
                settles,
            },
            presentation: presentation(),
            build: Box::new(move |parameters: &Parameters| {
                let Parameters {
                    environment,
                    settles,
                } = parameters;
                environment.validate(self.protocol.processes())?;
                let mut check = self.clone().environment(environment.clone());
                check.settling = settles.then(|| check.settling.unwrap_or_default());
                if *settles {
                    environment.validate_settling()?;
                }
                Ok(in_system(move || check.clone().build()))
            }),
        }
    }

    fn build(mut self) -> Claimed<Model<P>> {
        let is_bounded =
            self.script.timer_guard.is_some() || self.environment.full_links == FullLinks::HoldUp;
        let mut fairness = Vec::new();
        for property in &mut self.properties {
            if is_bounded && property.condition.is_liveness() {
                let own = property.bound.take();
                property.bound = Some(Predicate::new(Arc::new(move |system, state| {
                    is_at_bound(system, state) || own.as_ref().is_some_and(|own| own(system, state))
                })));
            }
        }
        if self.properties.iter().any(|p| p.condition.is_liveness()) {
            fairness = self.fairness;
            let defaults = default_fairness(&self.environment).into_iter();
            let defaults = Vec::from_iter(defaults.map(|it| it.except(&fairness)));
            fairness.extend(defaults);
        }
        let mut checked = Claimed {
            model: System::new(self.protocol, self.script, self.environment),
            properties: self.properties,
            fairness,
        };
        if let Some(settling) = self.settling {
            settle(&mut checked, settling.retrying(|_| true));
        }
        checked
    }
}

/// Whether a bound of the model disables an action that a real system could take.
fn is_at_bound<P: Protocol>(system: &Model<P>, state: &ProtocolState<P>) -> bool {
    let forbids_timer = |(id, process)| {
        let timers = system.protocol().timers(process);
        (timers.iter()).any(|timer| !system.application().permits(id, process, timer))
    };
    system.is_held_up(state) || state.live().any(forbids_timer)
}

fn default_fairness<P: Protocol>(environment: &Environment) -> Vec<Fairness<Model<P>>> {
    let mut fairness = vec![System::requests(), System::deliveries()];
    match environment.timers {
        Timers::Never => {}
        Timers::Asynchronous if !environment.stabilises => fairness.push(System::timers()),
        // In the remaining cases, a timer may be disabled while any message is in flight. If
        // processes keep retransmitting, the timer is enabled again and again, but never
        // continuously. Only strong fairness forces such a timer to fire.
        _ => fairness.push(Fairness {
            strength: Strength::Strong,
            ..System::timers()
        }),
    }
    fairness.extend(System::fair_environment(environment));
    if environment.stabilises {
        fairness.push(Fairness::weak("stabilisation", |_, action| {
            matches!(action, Action::Stabilise).then_some(0)
        }));
    }
    fairness
}

fn presentation() -> Presentation {
    let mut presentation = Presentation::default();
    presentation.titles = TITLES;
    presentation.bounds = |environment| {
        let kind = |field: &str| environment[field].as_str().unwrap_or_default();
        let mut parts = vec![
            format!("{} network", kind("network")),
            format!("{} disk", kind("disk")),
            match kind("timers") {
                "never" => "no timeouts".to_owned(),
                timers => format!("{timers} timers"),
            },
        ];
        for (field, one) in [
            ("drops", "drop"),
            ("crashes", "crash"),
            ("partitions", "partition"),
        ] {
            match environment[field].as_u64().unwrap_or_default() {
                0 => {}
                1 => parts.push(format!("1 {one}")),
                count => parts.push(format!("{count} {field}")),
            }
        }
        for (field, unusual, text) in [
            ("recovery", false, "no recovery"),
            ("heals", false, "no healing"),
            ("stabilises", true, "partial synchrony"),
            ("settles", true, "then partial synchrony"),
        ] {
            if environment[field] == unusual {
                parts.push(text.to_owned());
            }
        }
        parts.join(", ")
    };
    presentation
}
