//! The flags with which a client reaches its cluster.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use clap::Args;

use super::values;
use crate::certificates::credentials;
use crate::config;
use crate::output::Format;

/// How a client reaches the cluster.
#[derive(Args, Clone, Debug)]
pub(crate) struct ClientArguments {
    /// The cluster file, as written by `quorate cluster`.
    #[arg(long, default_value = config::DEFAULT_FILE)]
    pub(crate) config: PathBuf,
    /// With TLS: the client's name [default: `identity` in the file].
    #[arg(long, value_name = "NAME", value_parser = credentials::client_name)]
    pub(crate) identity: Option<String>,
    /// The total timeout in seconds, including retries.
    #[arg(long, default_value = "10", value_parser = seconds)]
    pub(crate) timeout: Duration,
    /// The output format.
    #[arg(long, default_value = "text")]
    pub(crate) format: Format,
}

/// The arguments of a client of keys with values.
#[derive(Args, Clone, Debug)]
pub(crate) struct KeyArguments {
    #[command(flatten)]
    pub(crate) client: ClientArguments,
    /// Use the escapes of `range` in keys and values: \xNN, \t, \n, \\.
    #[arg(long)]
    pub(crate) escaped: bool,
}

impl KeyArguments {
    /// The bytes of a key or value.
    pub(crate) fn read(&self, argument: OsString) -> anyhow::Result<Bytes> {
        values::argument(argument, self.escaped)
    }

    /// A value, as it is printed.
    pub(crate) fn text(&self, value: &[u8]) -> Vec<u8> {
        match self.escaped {
            true => values::escape(value).into_bytes(),
            false => value.to_vec(),
        }
    }
}

/// How a client of replicated objects reaches the cluster.
#[derive(Args, Clone, Debug)]
pub(crate) struct ObjectClientArguments {
    #[command(flatten)]
    pub(crate) client: ClientArguments,
    /// The node to contact [default: 0, or any node with ABD].
    ///
    /// Weak guarantees apply only to a client that stays with one node.
    #[arg(long)]
    pub(crate) node: Option<u16>,
}

pub(crate) fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().map_err(|_| "expected a number of seconds")?;
    // Much more could not be added to the time of day.
    match (0.0..=1e9).contains(&seconds) {
        true => Ok(Duration::from_secs_f64(seconds)),
        false => Err("expected 0 to 1000000000 seconds".to_owned()),
    }
}
