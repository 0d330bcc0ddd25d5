//! The load that a run puts on each cluster.

use anyhow::Result;
use quorate_command::load::Sample;

use super::Arguments;
use super::recording::Recording;
use super::runner::Runner;
use super::workload::{Bench, Workload};
use crate::config::Cluster;
use crate::output::note;

/// The parameters that all measurements of a target share.
pub(super) struct Plan<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) workload: &'a Workload,
    pub(super) recorder: Option<&'a Recording>,
    pub(super) runner: &'a Runner,
}

impl Plan<'_> {
    /// The parameters of a measurement with one client and no prefix.
    pub(super) fn bench<'a>(&'a self, cluster: &'a Cluster, processes: &'a [u32]) -> Bench<'a> {
        Bench {
            cluster,
            processes,
            clients: 1,
            workload: self.workload,
            prefix: "",
            recorder: self.recorder,
            is_preloaded: false,
        }
    }

    /// Measures a cluster that serves, with each number of clients. Adds the samples to the empty
    /// list `measured` as they finish, so that they survive an interruption.
    pub(super) async fn load(
        &self,
        title: &str,
        bench: Bench<'_>,
        measured: &mut Vec<Sample>,
    ) -> Result<()> {
        for &clients in self.arguments.client_counts() {
            let plural = if clients == 1 { "" } else { "s" };
            note(format_args!(
                "measuring {title} with {clients} client{plural}"
            ));
            let bench = Bench {
                clients,
                is_preloaded: !measured.is_empty(),
                ..bench
            };
            measured.extend(bench.cluster.service().measure(&bench).await?);
        }
        Ok(())
    }
}
