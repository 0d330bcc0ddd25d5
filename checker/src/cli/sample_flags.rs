//! The flags of `sample`.

use std::path::PathBuf;

use clap::Args;

use crate::reports::address::DEFAULT_ADDRESS;
use crate::reports::samples::Sampling;

#[derive(Args, Debug)]
pub struct SampleFlags {
    #[command(flatten)]
    pub sampling: Sampling,
    /// Print the slowest or a stuck run of each liveness property
    #[arg(long)]
    pub worst_run: bool,
    /// Write a plot of the distributions to this SVG file
    #[arg(long, value_name = "FILE")]
    pub plot: Option<PathBuf>,
    /// Open the slowest runs and the violations in Stateright's Explorer
    #[arg(long)]
    pub explore: bool,
    /// The Explorer's address; port 0 takes a free one
    #[arg(long, value_name = "HOST:PORT", default_value = DEFAULT_ADDRESS)]
    pub address: String,
}
