//! What the commands of clients share, and the commands that inspect all nodes. The commands that
//! read and write are beside their service, in [`crate::services`].

pub(crate) use self::arguments::{ClientArguments, KeyArguments, ObjectClientArguments, seconds};
use crate::certificates::renewal;
use crate::config::Cluster;
use crate::output::Exit;

mod arguments;
pub(crate) mod check;
pub(crate) mod values;

/// Prints how each node of a cluster is, whatever it runs.
pub(crate) fn status(arguments: &ClientArguments) -> anyhow::Result<Exit> {
    let mut cluster = Cluster::read(&arguments.config)?;
    cluster.load_client(&arguments.config, arguments.identity.as_deref())?;
    let exit = cluster.service().status(&cluster, arguments)?;
    cluster.credentials.iter().for_each(renewal::warn_of_expiry);
    Ok(exit)
}
