//! The parameters of a protocol's family: a size, and the flags that every protocol has.

use std::time::Duration;

use clap::Args;
use derive_where::derive_where;
use quorate::protocol::Protocol;
use quorate_checker::entry::{Label, Purpose, SEARCH_HEADING, Searches, Selection, UsageError};
use serde::{Serialize, Serializer};
use serde_json::json;

use super::PARAMETERS;
use super::features::{self, Feature};
use crate::adapter::Code;
use crate::assertions::Assertions;
use crate::faults::{Disks, LostWrites};

/// The default for the most steps with faults in one walk.
const STEPS: u32 = 1500;

/// What every check assumes, besides the assumptions that its report lists.
const ENVIRONMENT: &str = "Until the system stabilises, messages are lost, duplicated and \
    reordered, processes restart, and a running timer may fire at any moment. Then faults and bounds \
    end, and timers have the nodes' durations. Messages then take no time.";

/// The size of a protocol's model.
pub trait ModelSize: Args + Clone + Default + Serialize + 'static {
    /// The protocol's `Rules`, as a trait object.
    type Rules: ?Sized + Sync;

    /// The size in words, such as "3 servers, 2 terms, 1 command".
    fn in_words(&self) -> String;

    /// The part of the size that matters without bounds, such as "5 servers".
    fn processes(&self) -> String;

    fn disks(&self) -> Disks;

    fn set_disks(&mut self, disks: Disks);

    fn set_early_safety(&mut self, early_safety: bool);

    fn can_lose_writes(&self) -> bool {
        true
    }

    /// Shrinks this size until it takes only seconds with lost writes. Such disks disable the symmetry
    /// and `spent`, which larger sizes need. If this size is small enough, it is among the results.
    ///
    /// A variant keeps its servers or acceptors, because its quorums may need all of them.
    fn smaller(&self, is_variant: bool) -> Vec<Self>;
}

/// A size, with the flags that every protocol has.
#[derive_where(Clone, Default)]
#[derive(Args, Serialize)]
#[expect(missing_debug_implementations, reason = "the rules lack it")]
#[group(skip)]
pub struct Parameters<S: ModelSize> {
    /// The size as it is given. [`Self::size`] completes it.
    #[command(flatten)]
    #[serde(flatten)]
    pub given: S,
    /// Whether a size without lost writes is meant to have none. Otherwise it gets the default disks.
    #[arg(skip)]
    #[serde(rename = "lost_writes", serialize_with = "none")]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_atomic_disks: bool,
    /// Demand one run in which all these features take effect, such as reads,snapshots
    #[arg(long, value_name = "FEATURES", value_delimiter = ',', help_heading = PARAMETERS)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub together: Vec<String>,
    /// How long each disk sync takes [default: 0]
    #[arg(long, value_name = "MS", help_heading = PARAMETERS)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sync_ms: Option<u32>,
    /// Run several times as fast by not checking safety after faults stop
    #[arg(long, help_heading = SEARCH_HEADING)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub early_safety: bool,
    /// Whether the model is for runs with message delays.
    #[arg(skip)]
    #[serde(skip)]
    is_sampled: bool,
    /// The rules of a variant.
    #[arg(skip)]
    #[serde(skip)]
    pub rules: Option<&'static S::Rules>,
}

fn none<S: Serializer>(_: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str("none")
}

impl<S: ModelSize> Parameters<S> {
    /// Exactly this size, whose disks are atomic unless it loses writes.
    pub fn exactly(size: S) -> Self {
        Self::default().with_size(size)
    }

    fn with_size(&self, size: S) -> Self {
        Self {
            has_atomic_disks: size.disks().is_none(),
            given: size,
            ..self.clone()
        }
    }

    fn has_default_disks(&self) -> bool {
        !self.has_atomic_disks && self.given.disks().is_none()
    }

    /// The size of the model. By default, its crashes lose unsynced writes.
    pub fn size(&self) -> S {
        let mut size = self.given.clone();
        size.set_early_safety(self.early_safety);
        // Slow syncs need a disk of their own, which loses nothing.
        if self.has_default_disks() && !self.has_slow_syncs() && size.can_lose_writes() {
            size.set_disks(Some(LostWrites::Lazy));
        }
        size
    }

    /// How long each disk sync takes, if the model is for runs with message delays.
    pub fn sampled_sync(&self) -> Option<Duration> {
        let sync = Duration::from_millis(self.sync_ms.unwrap_or(0).into());
        self.is_sampled.then_some(sync)
    }

    fn has_slow_syncs(&self) -> bool {
        self.sampled_sync().is_some_and(|sync| !sync.is_zero())
    }

    /// The published rules, or those of the variant.
    pub fn code<P: Protocol>(&self) -> Code<P, S::Rules>
    where
        Code<P, S::Rules>: Default,
    {
        self.rules.map_or_else(Code::default, Code::with_rules)
    }

    /// Makes the check of `code` demand a run with the features that `--together` names.
    pub fn demanding<P: Protocol, R: ?Sized, N>(
        &self,
        mut code: Code<P, R>,
        all: &[Feature<P, N>],
    ) -> Code<P, R> {
        code.demanded = features::occurrences(all, &self.together).expect("the features exist");
        code
    }

    /// See `Family::select`. `self` has the parameters of the instance.
    pub fn select(mut self, selection: &Selection, purpose: Purpose) -> Result<Self, UsageError> {
        let flags = &selection.flags;
        if selection.mutant.is_some() && selection.instance.is_none() {
            // A mutant takes only the size of its instance. Atomic disks are known to show it at exactly
            // that size. If the user gives any other flag, the model gets the default disks instead.
            self.together.clear();
            self.early_safety = false;
            let is_whole = flags.without(["--early-safety"]).is_empty();
            self.has_atomic_disks = is_whole && self.given.disks().is_none();
        }
        let mut selected = flags.apply_to(self)?;
        if flags.has("--lost-writes") {
            selected.has_atomic_disks = selected.given.disks().is_none();
        }
        selected.is_sampled = purpose == Purpose::Sample;
        Ok(selected)
    }

    /// Checks the flags that every protocol has.
    pub fn validate<P: Protocol, N>(&self, all: &[Feature<P, N>]) -> Result<(), String> {
        if self.is_sampled {
            self.refuse_features()?;
        }
        if self.has_slow_syncs() && self.given.disks().is_some() {
            return Err("choose either --lost-writes or --sync-ms".to_owned());
        }
        features::occurrences(all, &self.together).map(drop)
    }

    /// For the commands that check no witness.
    pub fn refuse_features(&self) -> Result<(), String> {
        if self.together.is_empty() {
            return Ok(());
        }
        Err("--together adds a witness, which this command does not check".to_owned())
    }

    /// See `Family::searches`. Unless the disks are chosen, the search of this size loses writes if that
    /// is affordable and `can_lose` allows it. If not, smaller sizes follow.
    pub fn searches(&self, can_lose: bool) -> Searches<Self> {
        if !self.has_default_disks() {
            return Searches::only(self.clone());
        }
        let losing = |mut size: S| {
            size.set_disks(Some(LostWrites::Lazy));
            self.with_size(size)
        };
        let mut smaller = self.given.smaller(self.rules.is_some());
        if smaller.iter().any(|size| json!(size) == json!(self.given)) {
            if can_lose {
                return Searches::only(losing(self.given.clone()));
            }
            smaller = vec![self.given.clone()];
        }
        Searches {
            main: vec![self.with_size(self.given.clone())],
            smaller: smaller.into_iter().map(losing).collect(),
        }
    }

    /// See `Family::describe`. `notation` explains the abbreviations in a counterexample, and
    /// `assertions` are all that the protocol has with any options.
    pub fn describe<P: Protocol>(
        &self,
        label: &mut Label,
        notation: &'static str,
        assertions: Assertions<P>,
    ) {
        let size = self.size();
        label.bounds = match self.sampled_sync() {
            Some(sync) => format!("{}, syncs of {} ms", size.processes(), sync.as_millis()),
            None => size.in_words(),
        };
        label.parameters = json!(size);
        label.notation = vec![notation];
        label.environment = Some(ENVIRONMENT);
        let assertions = assertions.with_disk_checks();
        label.assertions = assertions.iter().map(|(name, _)| name).collect();
        label.fails_fast = true;
        label.walking.steps = STEPS;
    }
}
