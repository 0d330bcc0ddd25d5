//! A cluster that already runs. The benchmark uses only keys under a new prefix, and deletes them.

use std::path::Path;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use quorate_command::load::{Counted, Sample};
use quorate_node::key_value::{Query, Reply, Session};

use super::Arguments;
use super::plan::Plan;
use super::target::Target;
use super::workload::{Bench, LoadClient, PATIENCE, for_each_key};
use crate::config::Cluster;
use crate::output::note;
use crate::services::keys::sessions;

/// Reads the cluster file, and refuses a cluster that the benchmark could not clean up.
pub(super) fn cluster(arguments: &Arguments, file: &Path) -> Result<Cluster> {
    let mut cluster = Cluster::read(file)?;
    if !cluster.protocol.has_keys() {
        bail!(
            "{} describes a {} cluster, whose {} could not be deleted afterwards: --config needs \
             raft or multi-paxos, and --protocol {1} measures a new cluster",
            file.display(),
            cluster.protocol,
            cluster.service().objects()
        );
    }
    if !arguments.metrics {
        cluster.metrics.clear();
    } else if cluster.metrics.is_empty() || cluster.metrics_require_tls() {
        bail!(
            "--metrics needs nodes that serve metrics without TLS, and {} has none",
            file.display()
        );
    }
    cluster.load_client(file, arguments.identity.as_deref())?;
    Ok(cluster)
}

/// Measures the cluster. The keys are also deleted after an error or a signal.
pub(super) async fn measure(
    plan: &Plan<'_>,
    target: &Target,
    samples: &mut Vec<Sample>,
) -> Result<()> {
    let runner = plan.runner;
    let prefix = format!("quorate-bench/{:016x}/", fastrand::u64(..));
    let bench = Bench {
        prefix: &prefix,
        ..plan.bench(&target.cluster, &[])
    };
    runner.until_signal(check_access(&bench)).await?;
    note(format_args!("writing keys under {prefix}"));
    let measured = runner
        .until_signal(load(plan, target, bench, samples))
        .await;
    for sample in samples {
        // The nodes are not children of this process.
        sample.measured.cpu_microseconds_per_operation = f64::NAN;
        if measured.is_err() && !target.cluster.metrics.is_empty() {
            sample.omit_counts("the run ended before the members were checked".to_owned());
        }
    }
    let deleted = runner.until_signal(delete_keys(&bench)).await;
    if let (Err(error), Err(_)) = (&measured, &deleted) {
        note(format_args!("quorate: {error:#}"));
    }
    deleted.with_context(|| format!("keys under {prefix} may remain"))?;
    note(format_args!("deleted the keys under {prefix}"));
    measured
}

/// Measures, and leaves out the counts unless they come from exactly the cluster's members.
async fn load(
    plan: &Plan<'_>,
    target: &Target,
    bench: Bench<'_>,
    samples: &mut Vec<Sample>,
) -> Result<()> {
    let was_covered = has_metrics_of_members(bench.cluster).await;
    plan.load(&target.label(), bench, samples).await?;
    if !was_covered || !has_metrics_of_members(bench.cluster).await {
        let reason = "the members differ from the nodes whose `metrics` the cluster file lists";
        (samples.iter_mut()).for_each(|sample| sample.omit_counts(reason.to_owned()));
    }
    Ok(())
}

/// Whether the members are the nodes whose metrics are read, or no metrics are read.
async fn has_metrics_of_members(cluster: &Cluster) -> bool {
    if cluster.metrics.is_empty() {
        return true;
    }
    let client = cluster.key_client(PATIENCE);
    let members = client
        .ask_members(async |node| client.status(node).await)
        .await;
    (members.iter().map(|(node, ..)| node.index())).eq(0..cluster.metrics.len())
}

/// Fails before any key is written if the cluster is down, or the client may not write.
async fn check_access(bench: &Bench<'_>) -> Result<()> {
    sessions(bench).await?;
    if has_metrics_of_members(bench.cluster).await {
        let counted = Counted::of_all(&bench.cluster.metrics).await;
        counted.context("cannot read the nodes' metrics")?;
    }
    Ok(())
}

/// Deletes keys until none is left under the prefix, which ends with a slash.
async fn delete_keys(bench: &Bench<'_>) -> Result<()> {
    let client = bench.cluster.key_client(PATIENCE);
    let range = Query::Range {
        from: Bytes::from(bench.prefix.to_owned()),
        // `0` is the character after `/`.
        to: Some(format!("{}0", bench.prefix.trim_end_matches('/')).into()),
        limit: u64::MAX,
    };
    // Opening sessions takes a commit, which also settles the puts that were cancelled in flight.
    let mut sessions = sessions(&bench.bulk(bench.workload.keys.unwrap_or(u64::MAX))).await?;
    loop {
        let Reply::Pairs { pairs, .. } = client.read(range.clone()).await? else {
            bail!("a node sent an unexpected response to a range query");
        };
        if pairs.is_empty() {
            return Ok(());
        }
        let delete = async |session: &mut LoadClient<Session>, index| {
            let (key, _) = &pairs[index as usize];
            session.client.delete(key.clone()).await?;
            Ok(())
        };
        for_each_key(&mut sessions, pairs.len() as u64, delete).await?;
    }
}
