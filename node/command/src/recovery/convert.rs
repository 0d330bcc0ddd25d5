//! The command that changes the format of a stopped node's store.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use quorate_node::storage::Store;

use crate::config::room_bytes;
use crate::output::{Exit, print_line};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The data directory of a stopped node.
    #[arg(long, value_name = "DIR")]
    directory: PathBuf,
    /// Convert to format 2 or 3 instead, which older releases can open.
    #[arg(long)]
    downgrade: bool,
    /// The bytes that the log file preallocates [default: 128 MiB].
    #[arg(long, conflicts_with = "downgrade")]
    room_bytes: Option<u64>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit> {
    let (directory, name) = (&arguments.directory, arguments.directory.display());
    let conversion = match arguments.downgrade {
        true => Store::remove_log_file(directory),
        false => Store::add_log_file(directory, arguments.room_bytes.unwrap_or_else(room_bytes)),
    };
    let conversion = conversion.map_err(|error| anyhow!("{name}: {error}"))?;
    let (from, to) = (conversion.from, conversion.to);
    match from == to {
        true => print_line(format_args!("the store already has format {to}")),
        false => print_line(format_args!(
            "converted the store from format {from} to {to}"
        )),
    }?;
    Ok(Exit::Done)
}
