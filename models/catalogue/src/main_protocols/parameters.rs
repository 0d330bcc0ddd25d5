//! The parameters of a main protocol in the catalogue, and the instances that they make.

use clap::{Args, value_parser};
use quorate_actors::family::instances::named;
use quorate_actors::family::{self, ModelSize};
use quorate_checker::instances::{Instance, Sentence, Tier};
use serde::Serialize;

use crate::refinement::Operator;

/// The summary's heading has the default size, which these checks lack.
pub const REFINES: Sentence =
    Sentence::safety("in models of other sizes, the code refines the proved protocol.");

/// The parameters of `cargo actors`, and those that the catalogue adds.
#[derive(Args, Serialize)]
#[group(skip)]
pub struct Parameters<S: ModelSize> {
    #[command(flatten)]
    #[serde(flatten)]
    pub base: family::Parameters<S>,
    #[command(flatten)]
    #[serde(flatten)]
    pub refinement: Refinement,
    /// Whether the model is the guide's run, which ignores the other parameters.
    #[arg(skip)]
    #[serde(skip)]
    pub is_guide_run: bool,
}

#[derive(Args, Clone, Copy, Debug, Default, Serialize)]
#[command(about = None, long_about = None, next_help_heading = "Refinement")]
#[group(skip)]
pub struct Refinement {
    /// Check that every step follows the abstract protocol that `prove` proves
    #[arg(long)]
    pub refinement: bool,
    #[command(flatten)]
    #[serde(flatten)]
    pub operator: Operator,
    /// The slot that must refine single-decree Paxos [default: 1]
    #[arg(long, value_name = "NUMBER", value_parser = value_parser!(u64).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slot: Option<u64>,
}

impl Refinement {
    pub fn slot(self) -> u64 {
        self.slot.unwrap_or(1)
    }
}

impl<S: ModelSize> Clone for Parameters<S> {
    fn clone(&self) -> Self {
        Self {
            base: self.base.clone(),
            ..*self
        }
    }
}

impl<S: ModelSize> From<family::Parameters<S>> for Parameters<S> {
    fn from(base: family::Parameters<S>) -> Self {
        Self {
            base,
            refinement: Refinement::default(),
            is_guide_run: false,
        }
    }
}

pub type InstanceOf<S> = Instance<Parameters<S>>;

/// A size for the Explorer and its tours. Its disks are atomic unless it loses writes.
pub fn on_request<S: ModelSize>(
    name: &'static str,
    purpose: &'static str,
    size: S,
) -> InstanceOf<S> {
    let parameters = family::Parameters::exactly(size).into();
    named(name, purpose, parameters).in_tier(Tier::OnRequest)
}

/// The check that `size` refines its abstract protocol.
pub fn refinement<S: ModelSize>(
    name: &'static str,
    purpose: &'static str,
    size: S,
) -> InstanceOf<S> {
    let mut instance = on_request(name, purpose, size).in_tier(Tier::Default);
    instance.parameters.refinement.refinement = true;
    instance
}

/// The run that the guide shows, which is a model of its own.
pub fn guide_run<S: ModelSize>(name: &'static str, purpose: &'static str) -> InstanceOf<S> {
    let mut parameters = Parameters::from(family::Parameters::default());
    parameters.is_guide_run = true;
    named(name, purpose, parameters)
}
