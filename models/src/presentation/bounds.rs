//! The bounds of instances in words. Parameters with the same name mean the same in all models.

use itertools::Itertools;
use serde_json::Value;

use crate::ledger::parameters::SHARDS;

/// A parameter that counts something, with the singular and the plural of that thing.
type Count = (&'static str, &'static str, &'static str);

const CRASHES: Count = ("crashes", "crash", "crashes");

/// The counts that the summary also shows.
const MAIN: [Count; 8] = [
    ("participants", "participant", "participants"),
    ("transactions", "transaction", "transactions"),
    ("acceptors", "acceptor", "acceptors"),
    ("proposers", "proposer", "proposers"),
    ("ballots", "ballot", "ballots"),
    ("live_ballots", "live ballot", "live ballots"),
    ("servers", "server", "servers"),
    ("terms", "term", "terms"),
];

const COMMANDS: Count = ("commands", "command", "commands");

const PROCESSES: [Count; 4] = [
    ("nodes", "node", "nodes"),
    ("processes", "process", "processes"),
    ("replicas", "replica", "replicas"),
    ("members", "member", "members"),
];

const OTHER: [Count; 11] = [
    ("learners", "learner", "learners"),
    ("writers", "writer", "writers"),
    ("readers", "reader", "readers"),
    ("rounds", "round", "rounds"),
    ("values", "value", "values"),
    ("reads", "read", "reads"),
    ("snapshots", "snapshot", "snapshots"),
    ("transfers", "transfer", "transfers"),
    ("absent", "server always down", "servers always down"),
    (
        "terms_left",
        "more term after faults end",
        "more terms after faults end",
    ),
    (
        "ballots_left",
        "more ballot after faults end",
        "more ballots after faults end",
    ),
];

fn counted(number: u64, (_, one, many): Count) -> Option<String> {
    match number {
        0 => None,
        1 => Some(format!("1 {one}")),
        _ => Some(format!("{number} {many}")),
    }
}

fn count(parameters: &Value, count: Count) -> Option<String> {
    counted(parameters[count.0].as_u64()?, count)
}

/// The main bounds of instances, each in a few words.
pub(super) fn briefly(instances: &[&Value]) -> String {
    instances.iter().map(|it| main_bounds(it)).join("; ")
}

fn main_bounds(parameters: &Value) -> String {
    if let Some(bounds) = crate::actors::bounds(parameters) {
        return bounds;
    }
    let sizes = PROCESSES.into_iter().chain(MAIN).chain([COMMANDS]);
    // One transaction is the ordinary case.
    let sizes = sizes.filter(|it| it.0 != "transactions" || parameters[it.0] != 1);
    let mut bounds = sizes.filter_map(|it| count(parameters, it)).collect_vec();
    if let (Some(voters), Some(goals)) =
        (parameters["voters"].as_str(), parameters["goals"].as_str())
    {
        bounds.insert(0, format!("{{{voters}}} to {{{goals}}}"));
    }
    if parameters["commitment"].is_string() {
        bounds.insert(0, format!("{SHARDS} shards"));
    }
    bounds.extend(match parameters["any_restarts"] == true {
        true => Some("any restarts".to_owned()),
        false => count(parameters, CRASHES),
    });
    bounds.extend((parameters["network"] == "fifo").then(|| "FIFO".to_owned()));
    let nouns = nouns(parameters).iter();
    nouns.fold(bounds.join(", "), |text, (generic, specific)| {
        text.replace(generic, specific)
    })
}

/// The processes, the workload, the faults, the network, the disks and the timers of an instance.
pub(super) fn of_instance(parameters: &Value) -> String {
    if let Some(bounds) = crate::actors::bounds(parameters) {
        let timers = parameters["postponed_timers"].as_str();
        let timers = timers.map_or(String::new(), |it| {
            format!(", and {it} start at stabilisation")
        });
        return format!(
            "{bounds}; any number of other restarts; network that loses, duplicates and reorders; \
             atomic disks; partial synchrony{timers}; in Stateright's ActorModel"
        );
    }
    let counts = MAIN
        .into_iter()
        .chain([COMMANDS])
        .chain(PROCESSES)
        .chain(OTHER);
    let mut sizes = counts.filter_map(|it| count(parameters, it)).collect_vec();
    for (generic, specific) in nouns(parameters) {
        sizes = sizes
            .iter()
            .map(|size| size.replace(generic, specific))
            .collect();
    }
    if let Some(protocol) = parameters["commitment"].as_str() {
        sizes.push(format!("{SHARDS} shards on {protocol}"));
    }
    if let (Some(voters), Some(goals)) =
        (parameters["voters"].as_str(), parameters["goals"].as_str())
    {
        let goals = goals
            .split('/')
            .map(|goal| format!("{{{goal}}}"))
            .join(" or ");
        sizes.insert(0, format!("voters {{{voters}}} change to {goals}"));
        match parameters["start"].as_str() {
            Some("elected") => sizes.push("from the first election on".to_owned()),
            Some("joint") => sizes.push("from the joint entry on".to_owned()),
            _ => {}
        }
        let early = parameters["early"].as_str().filter(|early| *early != "all");
        sizes.extend(early.map(|early| format!("early timeouts only at {{{early}}}")));
    }
    if parameters["ballots"] == 0 {
        if let Some(live) = sizes.iter_mut().find(|size| size.contains("live ballot")) {
            live.push_str(" before stabilisation");
        }
        sizes.push("any number of ballots".to_owned());
    }
    if parameters["terms"] == 0 && parameters["servers"].is_number() {
        sizes.push("any number of terms".to_owned());
        let lead = ("ahead_max", "term", "terms");
        let lead = count(parameters, lead);
        sizes.extend(lead.map(|lead| format!("a lead of at most {lead}")));
    }
    if parameters["batches"] == true {
        sizes.push("batches".to_owned());
    }
    if parameters["replicates"] == false {
        sizes.push("elections only".to_owned());
    }
    if let Some(workloads) = parameters["clients"].as_array() {
        let noun = ("", "client workload", "client workloads");
        sizes.extend(counted(workloads.len() as u64, noun));
    }
    let disk = match parameters["disk"] == "buffered" {
        true => "buffered disks",
        false => "atomic disks",
    };
    let (sizes, faults, network) = (sizes.join(", "), faults(parameters), network(parameters));
    let (timers, framework) = (timers(parameters), framework(parameters));
    format!("{sizes}; {faults}; {network}; {disk}; {timers}{framework}")
}

fn framework(parameters: &Value) -> &'static str {
    let is_never_accurate = parameters["timers"] != "accurate" && parameters["stabilises"] != true;
    match parameters["framework"] == "actor-model" {
        true if is_never_accurate && parameters["campaigns"] == "leader" => {
            ", one campaigner; in Stateright's ActorModel"
        }
        true => "; in Stateright's ActorModel",
        false => "",
    }
}

/// Some models use one parameter for several protocols. These are the protocols' own words for it.
fn nouns(parameters: &Value) -> &'static [(&'static str, &'static str)] {
    let is_sketch_of = |protocol: &str| !parameters["sketch"][protocol].is_null();
    match () {
        () if is_sketch_of("two-phase-commit") => {
            &[("member", "participant"), ("round", "attempt")]
        }
        () if is_sketch_of("raft") => &[
            ("member", "server"),
            ("round", "term"),
            ("value", "command"),
        ],
        () if is_sketch_of("paxos") => &[("member", "acceptor"), ("value", "proposer")],
        () if parameters["nodes"].is_number() => &[("term", "round")],
        () => &[],
    }
}

fn faults(parameters: &Value) -> String {
    let permanent = |text: String, flag: &str| match parameters[flag] == false {
        true => format!("{text} (permanent)"),
        false => text,
    };
    let crashes = count(parameters, CRASHES).map(|text| permanent(text, "recovery"));
    let partitions = match parameters["one_way"] == true {
        true => ("partitions", "one-way partition", "one-way partitions"),
        false => ("partitions", "partition", "partitions"),
    };
    let partitions = count(parameters, partitions).map(|text| permanent(text, "heals"));
    let drops = count(
        parameters,
        (
            "drops",
            "permanent message loss",
            "permanent message losses",
        ),
    );
    let crashes = match parameters["any_restarts"] == true {
        true => "any number of restarts".to_owned(),
        false => crashes.unwrap_or_else(|| "no crashes".to_owned()),
    };
    [Some(crashes), partitions, drops]
        .into_iter()
        .flatten()
        .join(", ")
}

fn network(parameters: &Value) -> String {
    let kind = match parameters["network"].as_str() {
        Some("fifo") => "FIFO network",
        Some("bag") => "network that delays and reorders",
        _ => "network that delays, duplicates and reorders",
    };
    let link = count(parameters, ("link_max", "message", "messages"));
    let link = link.map(|link| format!(", {link} per link"));
    let hub = (parameters["hub"] == true).then_some(", star topology");
    format!(
        "{kind}{}{}",
        link.unwrap_or_default(),
        hub.unwrap_or_default()
    )
}

fn timers(parameters: &Value) -> &'static str {
    match parameters["timers"].as_str() {
        _ if parameters["stabilises"] == true => "partial synchrony",
        Some("accurate") => "accurate timeouts",
        Some("never") => "no timeouts",
        Some("campaigns-asynchronous") => "asynchronous campaign timeouts",
        _ => "asynchronous timeouts",
    }
}
