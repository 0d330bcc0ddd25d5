//! Each spec has the same states and transitions as its actor model, and TLC has the same verdicts
//! as Quorate's checker.
//!
//! The negative controls remove an action, a rule or a fairness assumption from a spec. By default,
//! only the first control of each kind runs for each spec. The others and the large instances are
//! ignored tests.
//!
//! Where TLC is missing, these tests are reported as ignored, and with `CI` set as failed.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};

use libtest_mimic::{Arguments, Failed, Trial};

mod actor_fairness;
mod atomic_commit;
mod counts;
mod deliveries;
mod graph;
mod instance;
mod liveness;
mod membership;
mod paxos;
mod quorum_registers;
mod raft;
mod removal;
mod script;
mod spec;
mod state;
mod three_phase_commit;
mod tlc;
mod translator;
mod two_phase_commit;
mod value;
mod verdicts;
mod walk;

use graph::{Graph, States, difference};
use instance::{Instance, folder, instances};
use membership::MembershipSpec;
use paxos::PaxosSpec;
use quorum_registers::QuorumRegistersSpec;
use raft::RaftSpec;
use spec::{Changed, Spec};
use three_phase_commit::ThreePhaseCommitSpec;
use two_phase_commit::TwoPhaseCommitSpec;
use value::Value;

/// No claims.
const NONE: &[&str] = &[];

/// Up to how many states spec and model are compared at every change.
const STATES_MAX: usize = 2_500;

/// Up to how many states TLC's verdict on properties of fair runs is compared at every change: it searches them again and again.
const FAIR_STATES_MAX: usize = 1_000;

/// What the names of instances begin with that take TLC a minute or more.
const LARGE: &str = "large-";

/// Whether an instance is checked only where ignored tests are asked for: its name says so, or it has more states than this.
fn is_large<S: Spec>(instance: &Instance, states_max: usize) -> bool {
    let row = counts::row::<S>(instance);
    instance.name.starts_with(LARGE) || row.is_ok_and(|it| it.states > states_max)
}

fn main() -> ExitCode {
    let mut arguments = Arguments::from_args();
    // Each runs a Java machine.
    arguments.test_threads.get_or_insert(2);
    let tlc = Availability::now();
    if !arguments.list {
        tlc.explain();
    }
    let mut trials = vec![
        Trial::test("a value is read as TLC writes it", values_are_read),
        Trial::test(
            "a verdict is read as TLC writes it",
            liveness::verdicts_are_read,
        ),
    ];
    trials.push(tlc.trial(
        "two workers find the states that one finds".to_owned(),
        true,
        two_workers_find_the_states_that_one_finds,
    ));
    trials.extend(script::trials(&tlc));
    trials.extend(trials_of::<TwoPhaseCommitSpec>(&tlc));
    trials.extend(trials_of::<ThreePhaseCommitSpec>(&tlc));
    trials.extend(trials_of::<PaxosSpec>(&tlc));
    trials.extend(trials_of::<RaftSpec>(&tlc));
    trials.extend(trials_of::<MembershipSpec>(&tlc));
    trials.extend(trials_of::<QuorumRegistersSpec>(&tlc));
    trials.extend(actor_fairness::trials(&tlc));
    libtest_mimic::run(&arguments, trials).exit_code()
}

/// All tests of one spec.
fn trials_of<S: Spec>(tlc: &Availability) -> Vec<Trial> {
    let spec = S::NAME;
    let found = instances::<S>().expect("the specs can be read");
    let mut trials = vec![
        Trial::test(
            format!("{spec}: each action is removed once"),
            each_action_is_removed_once::<S>,
        ),
        Trial::test(
            format!("{spec}: each fairness is removed once"),
            liveness::each_fairness_is_removed_once::<S>,
        ),
    ];
    for instance in &found {
        trials.extend(instance_trials::<S>(tlc, instance));
    }
    trials.extend(
        S::MATTERS_IN
            .iter()
            .enumerate()
            .map(|(number, &(action, instance))| {
                let name = format!("{spec}: spec without {action} and model differ on {instance}");
                let instance = found.iter().find(|i| i.name == instance).cloned();
                tlc.trial(name, number > 0, move || {
                    let instance = instance.as_ref().ok_or("no such instance")?;
                    differs::<S>(instance, &removal::without(&spec_text::<S>()?, action))
                })
            }),
    );
    trials.extend(S::CHANGED.iter().enumerate().map(|(number, changed)| {
        let Changed {
            without,
            rule,
            by,
            instance,
            violates,
        } = *changed;
        let name = match violates {
            Some(violated) => {
                format!("{spec}: {violated} is violated on {instance} without {without}")
            }
            None => format!("{spec}: spec without {without} and model differ on {instance}"),
        };
        let is_large = instance.starts_with(LARGE);
        let instance = found.iter().find(|i| i.name == instance).cloned();
        tlc.trial(name, number > 0 || is_large, move || {
            let instance = instance.as_ref().ok_or("no such instance")?;
            let spec = removal::changed(&spec_text::<S>()?, rule, by);
            match violates {
                Some(violated) => steps_violate::<S>(instance, violated, &spec),
                None => differs::<S>(instance, &spec),
            }
        })
    }));
    trials.extend(liveness_trials::<S>(tlc, &found));
    trials
}

/// The comparison of the graphs, and of the verdicts on safety.
fn instance_trials<S: Spec>(tlc: &Availability, instance: &Instance) -> Vec<Trial> {
    let (spec, on) = (S::NAME, &instance.name);
    let is_large = is_large::<S>(instance, STATES_MAX);
    let own = instance.clone();
    let name = format!("{spec}: spec and model agree on {on}");
    let mut trials = vec![tlc.trial(name, is_large, move || spec_and_model_agree::<S>(&own))];
    let own = instance.clone();
    let name = format!("{spec}: {on} lists the safety properties that hold in the model");
    let lists = Trial::test(name, move || verdicts::what_holds_is_listed::<S>(&own));
    if !S::PARTS_OF_LARGE_MODELS.contains(&on.as_str()) {
        trials.push(lists.with_ignored_flag(is_large));
    }
    for property in S::safety(instance).into_iter().map(|it| it.in_spec) {
        if instance.lists(property) {
            continue;
        }
        let own = instance.clone();
        let name = format!("{spec}: {property} is violated on {on}");
        trials.push(tlc.trial(name, is_large, move || {
            if S::STEPS.contains(&property) {
                steps_violate::<S>(&own, property, &spec_text::<S>()?)
            } else {
                invariant_is_violated::<S>(&own, property)
            }
        }));
    }
    trials
}

fn liveness_trials<S: Spec>(tlc: &Availability, found: &[Instance]) -> Vec<Trial> {
    let spec = S::NAME;
    let mut trials = Vec::new();
    for (number, &(action, instance, property)) in S::FAIRNESS_MATTERS_IN.iter().enumerate() {
        let name = format!("{spec}: {property} is violated on {instance} if {action} is not fair");
        let is_large = instance.starts_with(LARGE);
        let instance = found.iter().find(|i| i.name == instance).cloned();
        trials.push(tlc.trial(name, number > 0 || is_large, move || {
            let instance = instance.as_ref().ok_or("no such instance")?;
            liveness::is_violated_without_fair::<S>(action, instance, property)
        }));
    }
    let mut is_shown = false;
    for instance in found.iter().filter(|i| !i.properties.is_empty()) {
        let is_large = is_large::<S>(instance, FAIR_STATES_MAX);
        let hold = counts::row::<S>(instance).is_ok_and(|it| it.holds == Some(true));
        for property in instance.properties.iter().filter(|_| hold) {
            let name = &instance.name;
            let name = format!("{spec}: {property} is violated on {name} without fairness");
            let (instance, property) = (instance.clone(), property.clone());
            let is_slow = is_large || std::mem::replace(&mut is_shown, true);
            trials.push(tlc.trial(name, is_slow, move || {
                liveness::is_violated_without_fairness::<S>(&instance, &property)
            }));
        }
        let properties = instance.properties.join(" and ");
        let name = format!(
            "{spec}: TLC and the model agree on {properties} on {}",
            instance.name
        );
        let instance = instance.clone();
        trials.push(tlc.trial(name, is_large, move || {
            liveness::verdicts_agree::<S>(&instance, hold)
        }));
    }
    trials
}

/// Whether TLC is there, and what becomes of tests if it is not.
struct Availability {
    missing: Option<String>,
    is_required: bool,
}

impl Availability {
    fn now() -> Self {
        Self {
            missing: tlc::find().err(),
            is_required: std::env::var_os("CI").is_some(),
        }
    }

    fn explain(&self) {
        if let Some(missing) = &self.missing {
            let fate = match self.is_required {
                true => "failed, because CI is set",
                false => "ignored",
            };
            eprintln!("Tests that need TLC are {fate}. {missing}");
        }
    }

    /// A test that needs TLC; ignored unless that is asked for, if it is slow.
    fn trial(
        &self,
        name: String,
        is_slow: bool,
        test: impl FnOnce() -> Result<(), Failed> + Send + 'static,
    ) -> Trial {
        let missing = self.missing.clone();
        let is_ignored = is_slow || (missing.is_some() && !self.is_required);
        let test = move || match missing {
            Some(missing) => Err(missing.into()),
            None => test(),
        };
        Trial::test(name, test).with_ignored_flag(is_ignored)
    }
}

/// The model's graph, and its difference from that of `spec`, if there is one. TLC also checks these
/// invariants and properties of steps.
fn compare<S: Spec>(
    instance: &Instance,
    spec: &str,
    invariants: &[impl AsRef<str>],
    steps: &[impl AsRef<str>],
) -> Result<(Graph, Option<String>), Failed> {
    let configuration = instance.configuration("Spec", invariants, steps);
    let scratch = Scratch::new::<S>(&instance.name, spec, &configuration)?;
    let dump = scratch.directory.join("graph.dot");
    let run = tlc::run(&scratch.configuration, Some(&dump))?;
    let mut states = States::default();
    let spec = Graph::of_dump(&fs::read_to_string(&dump)?, &mut states)?;
    assert_eq!(spec.states(), run.distinct, "TLC dumps every state");
    let model = walk::graph::<S>(instance, &mut states)?;
    let difference = difference(&states, &model, &spec);
    Ok((model, difference))
}

fn spec_and_model_agree<S: Spec>(instance: &Instance) -> Result<(), Failed> {
    let (spec, invariants, steps) = (spec_text::<S>()?, &instance.invariants, &instance.steps);
    let (graph, difference) = compare::<S>(instance, &spec, invariants, steps)?;
    if let Some(difference) = difference {
        return Err(difference.into());
    }
    let (states, transitions) = (graph.states(), graph.steps());
    let found = format!("both have {states} states and {transitions} transitions");
    match counts::row::<S>(instance) {
        Ok(row) if (row.states, row.transitions) == (states, transitions) => Ok(()),
        Ok(_) => Err(format!("{found}, unlike tests/specs/counts.md").into()),
        Err(error) => Err(format!("{found}, but {error}").into()),
    }
}

fn two_workers_find_the_states_that_one_finds() -> Result<(), Failed> {
    let instance = folder("TwoPhaseCommit").join("TwoPhaseCommit.two.cfg");
    let [alone, together] = [
        tlc::run(&instance, None)?.distinct,
        tlc::run_distributed(&instance, 2)?.distinct,
    ];
    match alone == together {
        true => Ok(()),
        false => Err(format!("{alone} states alone, and {together} together").into()),
    }
}

/// The spec, which is not the one beside the model, has other states or steps.
fn differs<S: Spec>(instance: &Instance, spec: &str) -> Result<(), Failed> {
    match compare::<S>(instance, spec, NONE, NONE)?.1 {
        Some(_) => Ok(()),
        None => Err(format!("the specs have the same graph on {}", instance.name).into()),
    }
}

fn each_action_is_removed_once<S: Spec>() -> Result<(), Failed> {
    let actions = removal::actions(&spec_text::<S>()?);
    let removed: Vec<&str> = S::MATTERS_IN.iter().map(|(action, _)| *action).collect();
    match actions == removed {
        true => Ok(()),
        false => Err(format!("Next has {actions:?}, MATTERS_IN has {removed:?}").into()),
    }
}

/// TLC finds it violated, too.
fn invariant_is_violated<S: Spec>(instance: &Instance, invariant: &str) -> Result<(), Failed> {
    let configuration = instance.configuration("Spec", &[invariant], NONE);
    let scratch = Scratch::new::<S>(&instance.name, &spec_text::<S>()?, &configuration)?;
    match tlc::invariant_is_violated(&scratch.configuration, invariant)? {
        true => Ok(()),
        false => Err(format!("{invariant} holds on {}", instance.name).into()),
    }
}

/// TLC finds it violated by a step of this spec.
fn steps_violate<S: Spec>(instance: &Instance, property: &str, spec: &str) -> Result<(), Failed> {
    let configuration = instance.configuration("Spec", NONE, &[property]);
    let scratch = Scratch::new::<S>(&instance.name, spec, &configuration)?;
    match tlc::steps_violate(&scratch.configuration)? {
        true => Ok(()),
        false => Err(format!("{property} holds on {}", instance.name).into()),
    }
}

fn values_are_read() -> Result<(), Failed> {
    let written = r#"( 0 :> [epoch |-> -1, ok |-> TRUE] @@
      1 :> << {}, {2, 1}, "refused as unknown", <<>> >> )"#;
    let value = Value::function([
        (
            Value::Integer(0),
            Value::record([("epoch", Value::Integer(-1)), ("ok", true.into())]),
        ),
        (
            Value::Integer(1),
            Value::sequence([
                Value::set([]),
                Value::set([Value::Integer(1), Value::Integer(2)]),
                "refused as unknown".into(),
                Value::sequence([]),
            ]),
        ),
    ]);
    assert_eq!(Value::parse(written)?, value);
    assert_eq!(Value::parse(&value.to_string())?, value);
    assert_eq!(
        Value::parse("(1 :> 5 @@ 2 :> 6)")?,
        Value::parse("<<5, 6>>")?
    );
    assert!(Value::parse("{1, 2").is_err());
    Ok(())
}

fn spec_text<S: Spec>() -> Result<String, Failed> {
    Ok(fs::read_to_string(
        folder(S::NAME).join(format!("{}.tla", S::NAME)),
    )?)
}

/// A directory for one run of TLC, gone after it: a spec and a `.cfg`.
struct Scratch {
    directory: PathBuf,
    configuration: PathBuf,
}

impl Scratch {
    fn new<S: Spec>(instance: &str, spec: &str, configuration: &str) -> Result<Self, Failed> {
        Self::of_module(S::NAME, instance, spec, configuration)
    }

    fn of_module(
        module: &str,
        instance: &str,
        spec: &str,
        configuration: &str,
    ) -> Result<Self, Failed> {
        static RUNS: AtomicUsize = AtomicUsize::new(0);
        let run = RUNS.fetch_add(1, Ordering::Relaxed);
        let name = format!("specs-{}-{run}", std::process::id());
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        fs::create_dir_all(&directory)?;
        let scratch = Self {
            configuration: directory.join(format!("{module}.{instance}.cfg")),
            directory,
        };
        fs::write(scratch.directory.join(format!("{module}.tla")), spec)?;
        fs::write(&scratch.configuration, configuration)?;
        Ok(scratch)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // What is left over does no harm.
        let _ = fs::remove_dir_all(&self.directory);
    }
}
