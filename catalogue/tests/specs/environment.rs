//! The environment's constants and variables, which have the same meaning in every spec.

use std::collections::BTreeMap;

use quorate::protocol::{ProcessId, Protocol};
use quorate_system::{Application, Disk, Envelope, Environment, NetworkKind, SystemState, Timers};

use super::instance::Instance;
use super::value::Value;

/// The environment of an instance. A setting keeps its default if the spec has no constant for it.
pub fn environment(instance: &Instance) -> Environment {
    let number = |name| instance.sets(name).then(|| instance.number(name));
    let flag = |name| instance.sets(name).then(|| instance.flag(name));
    let text = |name| instance.sets(name).then(|| instance.text(name));
    let default = Environment::default();
    Environment {
        network: match (text("Network"), flag("Duplicates")) {
            (None, None) if instance.sets("LinkMax") => NetworkKind::Fifo,
            (Some("fifo"), _) => NetworkKind::Fifo,
            (Some("bag"), _) | (None, Some(false)) => NetworkKind::Bag,
            (Some("set") | None, _) => NetworkKind::Set,
            (Some(other), _) => panic!("{}: no network {other}", instance.path.display()),
        },
        link_max: number("LinkMax").unwrap_or(default.link_max),
        drops: number("DropsMax").unwrap_or(default.drops),
        crashes: instance.number("CrashesMax"),
        down_max: number("DownMax").unwrap_or(default.down_max),
        recovery: flag("Recovery").unwrap_or(default.recovery),
        partitions: number("PartitionsMax").unwrap_or(default.partitions),
        heals: flag("Heals").unwrap_or(default.heals),
        disk: match flag("Buffered") {
            Some(true) => Disk::Buffered,
            _ => Disk::Atomic,
        },
        pending_max: number("PendingMax").unwrap_or(default.pending_max),
        timers: match (text("Timers"), flag("Timeouts")) {
            (Some("never"), _) | (None, Some(false)) => Timers::Never,
            (Some("campaigns"), _) => Timers::CampaignsAsynchronous,
            (Some("accurate"), _) => Timers::Accurate,
            (Some("asynchronous") | None, _) => Timers::Asynchronous,
            (Some(other), _) => panic!("{}: no timers {other}", instance.path.display()),
        },
        stabilises: flag("Stabilises").unwrap_or(default.stabilises),
        ..default
    }
}

/// A spec's `own` variables, with those of the network and the faults.
///
/// # Panics
///
/// If the state uses a part of the environment for which the spec has no constant.
pub fn with_environment<P: Protocol, A: Application<P>>(
    instance: &Instance,
    state: &SystemState<P, A>,
    id: fn(ProcessId) -> Value,
    message: impl Fn(&Envelope<P::Message>) -> Value,
    own: impl IntoIterator<Item = (&'static str, Value)>,
) -> BTreeMap<String, Value> {
    let mut variables = BTreeMap::new();
    let mut add = |name: &str, value| assert_eq!(variables.insert(name.to_owned(), value), None);
    own.into_iter().for_each(|(name, value)| add(name, value));
    add("up", Value::set(state.live().map(|(it, _)| id(it))));
    add("crashes", u64::from(state.crashes).into());
    if instance.sets("DropsMax") {
        add("drops", u64::from(state.drops).into());
    } else {
        assert_eq!(state.drops, 0);
    }
    if instance.sets("PartitionsMax") {
        add("partitions", u64::from(state.partitions).into());
        add("cut", Value::set(state.cut.iter().map(id)));
    } else {
        assert!(state.partitions == 0 && state.cut.is_empty());
    }
    if instance.sets("Stabilises") {
        add("stable", state.stable.into());
        add("campaigned", state.campaigned.map_or(Value::Integer(0), id));
    } else {
        assert!(!state.stable && state.campaigned.is_none());
    }
    let in_flight = || state.network.in_flight();
    if instance.sets("LinkMax") {
        let network = environment(instance).network;
        let link = |from, to| {
            let on_link = in_flight().filter(|it| it.link() == (from, to));
            let messages = on_link.map(|it| message(&it));
            match network {
                NetworkKind::Fifo => Value::sequence(messages),
                _ => Value::set(messages),
            }
        };
        let each = |value: &dyn Fn(ProcessId) -> Value| {
            Value::function(state.processes().map(|(it, _)| (id(it), value(it))))
        };
        add("links", each(&|from| each(&|to| link(from, to))));
    } else {
        add("messages", Value::set(in_flight().map(|it| message(&it))));
    }
    variables
}
