//! One check of `cargo actors`, as a command that a user can repeat.

use itertools::Itertools;

use super::{Model, Simulation};
use crate::sizes;

/// One check of the default run or of `--deep`.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Row {
    /// The model's name on the command line.
    pub model: &'static str,
    /// The flags that select the model's size.
    pub flags: &'static str,
    /// How the model is checked.
    pub method: Method,
    /// The two features of a generated check.
    pub features: Option<[&'static str; 2]>,
    /// The approximate processor time, by which the default run orders and limits its checks.
    pub(super) seconds: f32,
}

/// How a [`Row`] checks its model.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Method {
    /// Quorate's search checks every property.
    Search,
    /// Quorate's search checks only safety.
    SafetySearch,
    /// Stateright's search checks the invariants, and is compared with Quorate's.
    Stateright,
    /// Stateright's search confirms the worst case of the liveness property whose name has this word.
    StaterightLiveness(&'static str),
    /// Random runs with delays must meet the deadline of the model's sampled line with this index.
    Sample(usize),
    /// Long random walks check every property.
    Walks,
    /// The flags say everything, including the disks.
    AsGiven,
}

impl Row {
    pub(super) const fn new(
        model: &'static str,
        flags: &'static str,
        method: Method,
        seconds: f32,
    ) -> Self {
        Self {
            model,
            flags,
            method,
            features: None,
            seconds,
        }
    }

    /// The one search that `check MODEL` runs with these flags, which must choose the disks.
    pub(crate) fn as_given(model: &'static str, flags: String) -> Self {
        Self::new(model, flags.leak(), Method::AsGiven, 1.0)
    }

    /// One protocol's checks of the default run, from the cheapest.
    pub(crate) fn of_model(model: &str) -> Vec<Self> {
        let mut rows = Self::default_run();
        rows.retain(|row| row.model == model);
        rows.sort_by(|one, other| one.rank().total_cmp(&other.rank()));
        rows
    }

    /// The checks of `--deep` that `.ci/run` runs on every change.
    pub fn of_ci() -> Vec<Self> {
        let mut rows = Self::searches("raft", sizes::DEEP_RAFT.in_ci);
        rows.extend(Self::searches("multi-paxos", sizes::DEEP_MULTI_PAXOS.in_ci));
        rows
    }

    /// All checks that `--deep` adds.
    pub fn deep() -> Vec<Self> {
        let mut rows = Self::of_ci();
        rows.push(Self::new("raft", sizes::TWO_TERMS, Method::Stateright, 0.0));
        for (model, flags, word) in sizes::DEEP_LIVENESS {
            rows.push(Self::new(
                model,
                flags,
                Method::StaterightLiveness(word),
                0.0,
            ));
        }
        rows.extend(Self::searches("raft", sizes::DEEP_RAFT.nightly));
        rows.extend(Self::searches(
            "multi-paxos",
            sizes::DEEP_MULTI_PAXOS.nightly,
        ));
        for model in ["raft", "multi-paxos"] {
            rows.extend(Self::searches(model, &sizes::DEEP_BROKEN_LINKS));
        }
        for flags in sizes::scenarios::DEEP {
            rows.push(Self::new("raft", flags, Method::Search, 0.0));
            if !flags.contains("--scenario=membership") {
                rows.push(Self::new("multi-paxos", flags, Method::Search, 0.0));
            }
        }
        rows
    }

    fn searches(model: &'static str, sizes: &[&'static str]) -> Vec<Self> {
        let search = |flags: &&'static str| Self::new(model, flags, Method::Search, 0.0);
        sizes.iter().map(search).collect()
    }

    /// Whether safety is checked only before stabilisation, which is several times as fast.
    fn has_early_safety(&self) -> bool {
        // With small quorums, a second value is often chosen only after stabilisation. A client's
        // timed retry, too, comes only then.
        let is_late = match self.features {
            Some(_) => {
                self.flags.contains("--quorums") || self.features == Some(["reads", "liveness"])
            }
            None => self.flags.is_empty(),
        };
        !is_late
    }

    /// The model at this row's size.
    pub fn sized_model(&self) -> Model {
        let model = Model::named(self.model).at(self.flags);
        let model = model.with_early_safety(self.has_early_safety());
        match self.loses_writes() {
            true => model.losing_writes(),
            false => model,
        }
    }

    /// Whether the row loses lazy writes, although its flags do not choose its disks.
    fn loses_writes(&self) -> bool {
        matches!(self.method, Method::Search | Method::SafetySearch)
            && sizes::WITH_LOST_WRITES.contains(&(self.model, self.flags))
    }

    /// The flags of the size. They state the disks, so that the row is exactly one search.
    fn flags_with_disks(&self) -> String {
        match self.flags {
            flags if flags.contains("--lost-writes") => flags.to_owned(),
            flags if self.loses_writes() => format!("{flags} --lost-writes=lazy"),
            flags => format!("{flags} --lost-writes=none"),
        }
    }

    /// The arguments of `cargo actors` that perform this check. They need no quotes in a shell.
    pub fn command(&self) -> String {
        let (model, mut flags) = (self.model, self.flags_with_disks());
        if let Some([one, other]) = self.features {
            flags += &format!(" --together={one},{other}");
        }
        let early = if self.has_early_safety() {
            "--early-safety"
        } else {
            ""
        };
        let command = match self.method {
            Method::AsGiven => format!("check {model} {flags}"),
            Method::Search => format!("check {model} {flags} {early}"),
            Method::SafetySearch => format!("check {model} {flags} --safety {early}"),
            Method::Stateright => format!("check {model} {flags} --engine=stateright"),
            Method::StaterightLiveness(word) => format!(
                "check {model} {flags} --engine=stateright --confirm-liveness --property={word}"
            ),
            Method::Sample(index) => {
                let line = self.sized_model().sampled_lines().remove(index);
                format!(
                    "sample {model} {} --lost-writes=none {}",
                    line.size,
                    line.flags()
                )
            }
            Method::Walks => format!(
                "simulate {model} --seeds={} --witnesses={}",
                Simulation::SEEDS,
                Simulation::WITNESSES
            ),
        };
        command.split_whitespace().join(" ")
    }
}
