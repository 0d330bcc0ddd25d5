//! The parameters of the Explorer's free play. "Free play" in `docs/exploring.md` lists the limits.

use itertools::Itertools;
use quorate_checker::explorer::About;
use quorate_checker::presentation::FreePlay;
use serde_json::Value;

use crate::system::Environment;

/// A bound on terms and ballots that no run of the Explorer is long enough to reach.
const TERMS: u32 = 1_000_000;
/// The models count requests in one byte.
const REQUESTS: u8 = u8::MAX;
/// The operations per client where each step checks the whole history, which takes exponential time
/// at worst.
const OPERATIONS: usize = 16;
/// The same for read/write registers, whose histories are quicker to check.
const REGISTER_OPERATIONS: usize = 64;

/// Each partition is an action, and n processes have 2<sup>n-1</sup>-1 of them.
const PARTITIONED_MAX: u64 = 9;

/// The free play of any model in the catalogue.
pub(super) fn of(about: &About, parameters: &Value) -> FreePlay {
    let mut play = FreePlay::default();
    if about.model == "roster" {
        // This model has its own environment, and it adds both counters in one byte.
        play.fixed = "--commands 6 --crashes 120 --drops 120 --recovery true".into();
        play.limits = "The client makes 6 writes, and the operators make the changes in \
                       --operators. Nodes crash up to 120 times, connections break up to 120 \
                       times, and the network does not partition."
            .into();
        return play;
    }
    let (fixed, defaults, limits) = of_protocol(about, parameters);
    let (exception, caveat) = exception(about, parameters);
    let any = Environment::UNLIMITED;
    play.fixed = format!(
        "--crashes {any} --down-max {any} --recovery true --drops {any} --partitions {any} \
         --heals true --link-max 0 --full-links push-out --stabilises false {fixed}"
    );
    play.defaults = format!("--network bag --copies-max 1 --timers asynchronous {defaults}");
    // A model has only some of these flags.
    for (name, value) in [
        ("framework", "system"),
        ("requests", "orderly"),
        ("symmetry", "false"),
        ("refinement", "false"),
        ("any-restarts", "false"),
        ("forgets-spent", "false"),
        ("terms-left", "0"),
    ] {
        if parameters.get(name.replace('-', "_")).is_some() {
            play.fixed += &format!(" --{name} {value}");
        }
    }
    play.fixed += &format!(" {exception}");
    play.limits = format!("{limits} {caveat}").trim_end().to_owned();
    if processes(parameters) > PARTITIONED_MAX {
        play.fixed += " --partitions 0";
        play.limits += &format!(" More than {PARTITIONED_MAX} processes have no partitions.");
    }
    play
}

/// The number of processes that the parameters count. `membership` lists its servers instead.
fn processes(parameters: &Value) -> u64 {
    let roles = "servers participants proposers acceptors learners nodes processes replicas \
                 coordinators members";
    let counts = roles.split(' ').filter_map(|it| parameters[it].as_u64());
    let coordinator = parameters.get("participants").is_some();
    counts.fold(coordinator.into(), u64::saturating_add)
}

/// The flags that a mutant needs for its property to be defined, and the reason.
fn exception(about: &About, parameters: &Value) -> (&'static str, &'static str) {
    match about.mutant.as_ref().map(|_| about.model) {
        Some("three-phase-commit") if parameters["timers"] == "accurate" => (
            "--timers accurate --partitions 0",
            "This mutant has accurate timeouts and no partitions, because otherwise even the \
             correct protocol violates agreement.",
        ),
        Some("paxos") if parameters["network"] == "set" => (
            "--network set --drops 0 --forgets-spent true",
            "This mutant’s network keeps its messages, because the properties refer to all that \
             were sent. To lose one, do not deliver it.",
        ),
        _ => ("", ""),
    }
}

/// The fixed flags, the default flags and the limits that depend on the protocol.
fn of_protocol(about: &About, parameters: &Value) -> (String, String, String) {
    let none = String::new;
    match about.model {
        "two-phase-commit" | "three-phase-commit" => (
            format!("--transactions {REQUESTS}"),
            none(),
            format!("The application begins {REQUESTS} transactions."),
        ),
        "paxos" => (
            format!("--ballots {TERMS} --live-ballots 0 --ballots-left 0 --inquiries true"),
            none(),
            "Single-decree Paxos chooses one value, and each proposer has one to propose.".into(),
        ),
        "raft" => {
            let (flags, limits) = of_raft(parameters);
            let elections = "--absent 0 --hub false --first-lags false --ahead-max 0";
            (
                format!("{flags} {elections} --replicates true"),
                none(),
                limits,
            )
        }
        "membership" => {
            let (flags, limits) = of_raft(parameters);
            let limits = limits + " The operator asks for each of the --goals once.";
            (flags, "--early all".into(), limits)
        }
        "registers" => (
            format!("--rounds {TERMS}"),
            none(),
            "The register is written once, and each client makes one request.".into(),
        ),
        "ledger" => (
            "--transfers 2".into(),
            none(),
            "The clients make 2 transfers.".into(),
        ),
        "sketches" => of_sketch(parameters),
        _ => of_replicated_object(about, parameters),
    }
}

fn of_raft(parameters: &Value) -> (String, String) {
    let commands = match parameters["proposals"] == 0 {
        true => REQUESTS.into(),
        false => OPERATIONS,
    };
    (
        format!("--terms {TERMS} --heartbeats true --commands {commands}"),
        format!(
            "The clients write {commands} commands. The parameters set the numbers of reads, \
             snapshots and transfers."
        ),
    )
}

/// The sketches offer an action for each round or value, so these remain few.
fn of_sketch(parameters: &Value) -> (String, String, String) {
    let (fixed, limits) = match &parameters["sketch"] {
        sketch if sketch.get("raft").is_some() => (
            format!("--rounds {REQUESTS} --values {OPERATIONS}"),
            format!("The sketch has {REQUESTS} terms and {OPERATIONS} commands."),
        ),
        sketch if sketch.get("paxos").is_some() => (
            format!("--rounds {OPERATIONS}"),
            format!("The sketch chooses one value, in {OPERATIONS} rounds."),
        ),
        _ => (
            format!("--rounds {OPERATIONS}"),
            format!("The sketch has one transaction, and {OPERATIONS} attempts to commit it."),
        ),
    };
    (fixed, String::new(), limits)
}

fn of_replicated_object(about: &About, parameters: &Value) -> (String, String, String) {
    let fixed = match parameters["terms"] == 0 {
        true => String::new(),
        false => format!("--terms {TERMS}"),
    };
    let crash = "A client waits forever if its process crashes during its operation.";
    // Other instances may expect guarantees that hold only for their own short workloads.
    if about.instance != "default" {
        let limits = format!(
            "The clients run this instance’s workloads. Its guarantees are expected only with its \
             own faults. {crash}"
        );
        return (fixed, String::new(), limits);
    }
    let (operations, count): (&[&str], _) = match parameters["objects"].as_str() {
        Some("set") => (&["+xa", "rx", "+xb", "-xa", "rx", "-xb"], OPERATIONS),
        Some("counter") => (&["+x", "rx", "-x", "rx"], OPERATIONS),
        // A register takes only its first write, so the clients move on to others.
        _ if about.model == "write-once" => (
            &["wx", "rx", "wy", "ry", "wz", "rz", "wv", "rv"],
            OPERATIONS,
        ),
        _ => (&["wx", "ry", "wy", "rx"], REGISTER_OPERATIONS),
    };
    let clients = (0..processes(parameters).clamp(1, 3))
        .zip(0..)
        .map(|(process, place)| {
            let own = operations.iter().cycle().skip(2 * place).take(count);
            format!("{process}:{}", own.format(","))
        });
    (
        fixed,
        format!("--clients {}", clients.format("/")),
        format!("Each client makes {count} operations. {crash}"),
    )
}
