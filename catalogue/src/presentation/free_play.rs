//! Parameters for free play, the Explorer mode in which a user runs a model with its bounds lifted.
//! The Explorer displays the few limits that remain.

use quorate_checker::presentation::FreePlay;
use quorate_system::Environment;
use serde_json::Value;

/// A bound on terms and ballots. It is so high that no run in the Explorer reaches it.
pub(crate) const TERMS: u32 = 1_000_000;
/// The maximum number of requests. The models count them in a `u8`.
pub(crate) const REQUESTS: u8 = u8::MAX;
/// The maximum number of operations per client. It is low because every step checks the clients'
/// history for consistency, and that check can take exponential time.
pub(crate) const OPERATIONS: usize = 16;

/// The maximum number of processes for which partitions are enabled. Each of the `2^(n-1) - 1` ways
/// to partition `n` processes is a separate action.
const PARTITIONED_MAX: u64 = 9;

/// In free play, the Explorer runs a model without bounds. This struct holds the settings that
/// differ from model to model.
#[derive(Default)]
pub(crate) struct Play {
    pub processes: u64,
    pub fixed: String,
    pub defaults: String,
    pub limits: String,
}

impl Play {
    /// Sums the named parameters, skipping any that the model lacks.
    pub fn sum(parameters: &Value, names: &[&str]) -> u64 {
        let counts = names.iter().filter_map(|name| parameters[name].as_u64());
        counts.fold(0, u64::saturating_add)
    }

    /// Combines this model's own flags with the common ones, which allow unlimited faults and
    /// disable the state-space reductions.
    pub fn in_environment(self, parameters: &Value) -> FreePlay {
        let (mut play, any) = (FreePlay::default(), Environment::UNLIMITED);
        play.fixed = format!(
            "--crashes {any} --down-max {any} --recovery true --drops {any} --partitions {any} \
             --heals true --link-max 0 --full-links push-out --stabilises false"
        );
        // Set each of these flags only if the model has it.
        for (name, value) in [
            ("framework", "system"),
            ("requests", "orderly"),
            ("symmetry", "false"),
            ("refinement", "false"),
            ("any-restarts", "false"),
            ("settles", "false"),
            ("forgets-spent", "false"),
            ("terms-left", "0"),
        ] {
            if parameters.get(name.replace('-', "_")).is_some() {
                play.fixed += &format!(" --{name} {value}");
            }
        }
        play.fixed += &format!(" {}", self.fixed);
        play.defaults = format!(
            "--network bag --copies-max 1 --timers asynchronous {}",
            self.defaults
        );
        play.limits = self.limits;
        if self.processes > PARTITIONED_MAX {
            play.fixed += " --partitions 0";
            play.limits += &format!(" More than {PARTITIONED_MAX} processes have no partitions.");
        }
        play
    }
}
