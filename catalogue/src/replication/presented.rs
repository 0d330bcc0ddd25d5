//! The display settings that all replication models share.

use itertools::Itertools;
use quorate_checker::explorer::About;
use quorate_checker::presentation::{FreePlay, Presentation};
use serde_json::Value;

use super::{claims, promise};
use crate::presentation::{
    self, Bounds, Described, Group, OPERATIONS, Play, Sizes, TERMS, Title, Titles,
};

pub(super) const TITLES: &[&[Title]] = &[promise::TITLES, claims::TITLES];

/// The number of operations per client when the web Explorer runs a read/write register. This
/// exceeds the usual `OPERATIONS`, because register histories are quick to check.
const REGISTER_OPERATIONS: usize = 64;

/// Builds a replication model's display settings. `flags` assigns the model's own command-line
/// flags to sections of `--help`. This function adds the flags that all replication models share.
pub(super) fn new(
    titles: &'static Titles,
    flags: &[(Group, &'static str)],
    instances: &'static str,
) -> Presentation {
    let shared = [
        (Group::Timing, "terms terms-left"),
        (Group::Checking, "keeps"),
    ];
    presentation::new::<AnyProtocol>(titles, &[flags, &shared].concat(), instances)
}

/// The presentation of what all replication models share.
pub(super) fn plain() -> Presentation {
    static PLAIN: Titles = Titles::of(TITLES);
    new(&PLAIN, &[], "")
}

/// Among the replication models, only the write-once registers have a `--nodes` parameter.
fn is_write_once(parameters: &Value) -> bool {
    parameters["nodes"].is_number()
}

/// Stands for all replication models, which describe their instances alike.
struct AnyProtocol;

impl Described for AnyProtocol {
    fn bounds(parameters: &Value) -> Bounds {
        let term = if is_write_once(parameters) {
            "round"
        } else {
            "term"
        };
        Sizes::of(parameters)
            .main("nodes", "node")
            .main("processes", "process")
            .main("replicas", "replica")
            .main("terms", term)
            .left("terms_left", term)
            .other("clients", "client workload")
            .bounds()
    }

    fn free_play(about: &About, parameters: &Value) -> FreePlay {
        let mut play = Play {
            processes: Play::sum(
                parameters,
                &["nodes", "processes", "replicas", "coordinators"],
            ),
            ..Play::default()
        };
        if parameters["terms"] != 0 {
            play.fixed = format!("--terms {TERMS}");
        }
        let (operations, count): (&[&str], _) = match parameters["objects"].as_str() {
            Some("set") => (&["+xa", "rx", "+xb", "-xa", "rx", "-xb"], OPERATIONS),
            Some("counter") => (&["+x", "rx", "-x", "rx"], OPERATIONS),
            // Each register can be written only once, so the clients use several registers.
            _ if is_write_once(parameters) => (
                &["wx", "rx", "wy", "ry", "wz", "rz", "wv", "rv"],
                OPERATIONS,
            ),
            _ => (&["wx", "ry", "wy", "rx"], REGISTER_OPERATIONS),
        };
        // Give the clients long lists of operations, but only in the default instance. Other instances
        // keep their short lists, because their properties may not hold for different operations.
        if about.instance == "default" {
            let client = |process: usize| {
                let own = operations.iter().cycle().skip(2 * process).take(count);
                format!("{process}:{}", own.format(","))
            };
            let clients = (0..play.processes.clamp(1, 3) as usize).map(client);
            play.defaults = format!("--clients {}", clients.format("/"));
            play.limits = format!("Each client makes {count} operations.");
        } else {
            play.limits += "The clients run this instance’s workloads. Its guarantees are expected only \
                            with its own faults.";
        }
        play.limits += " A client waits forever if its process crashes during its operation.";
        play.in_environment(parameters)
    }
}
