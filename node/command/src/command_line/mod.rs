//! The command line.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use bytes::Bytes;
use clap::{Args, Parser, Subcommand};
use data::ValueArguments;
use output::{Exit, Format, note};
use quorate_node::transport::CallError;
use runtime::single_threaded;
use services::{keys, ledger, objects};

mod backup;
mod bench;
mod cluster;
mod config;
mod data;
mod data_loss;
mod host;
mod measurement;
mod metrics;
mod output;
mod prometheus;
mod recording;
mod running;
mod runtime;
mod serve;
mod services;
mod setting;

/// A replicated key-value store on Raft, accounts over shards on two-phase or three-phase commit, write-once registers on Paxos, and
/// replicated objects of each kind of consistency. The model checker steps the same code.
#[derive(Debug, Parser)]
#[command(version, max_term_width = 100)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Runs a cluster on this machine: a process for each node, until Ctrl-C.
    Cluster(cluster::Arguments),
    /// Runs one node.
    Serve(serve::Arguments),
    /// Writes the value of a key.
    Put {
        /// The key.
        key: OsString,
        #[command(flatten)]
        value: ValueArguments,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Prints the value of a key. On a terminal, control characters are escaped. Exit status 5 if there is no such key.
    Get {
        /// The key.
        key: OsString,
        /// Write the value to this file as it is; `-` is standard output.
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Deletes a key. Exit status 5 if there is no such key.
    Delete {
        /// The key.
        key: OsString,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Compares and swaps: writes a new value if the key has the expected one. Exit status 6 if it has another.
    Cas {
        /// The key.
        key: OsString,
        /// The expected value. Without it, the key must not exist.
        #[arg(long)]
        expected: Option<OsString>,
        /// The new value. Without it, the key is deleted.
        #[arg(long)]
        new: Option<OsString>,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Prints keys and their values, in the order of the keys, with a tab between them. Control characters and other bytes that are no text are escaped. Each
    /// page of a long range is read at a later moment.
    Range {
        /// The first key.
        #[arg(default_value = "")]
        from: OsString,
        /// The end, which is not included [default: after the last key].
        to: Option<OsString>,
        /// The highest number of keys [default: all].
        #[arg(long)]
        limit: Option<u64>,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Deposits money in an account.
    Deposit {
        /// The account.
        account: String,
        /// The amount, at least 1.
        #[arg(value_parser = clap::value_parser!(i64).range(1..))]
        amount: i64,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Transfers money from one account to another, atomically.
    Transfer {
        /// The account that is debited.
        from: String,
        /// The account that is credited.
        to: String,
        /// The amount, at least 1.
        #[arg(value_parser = clap::value_parser!(i64).range(1..))]
        amount: i64,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Prints the balance of an account.
    Balance {
        /// The account.
        account: String,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Lists transactions in doubt, which a shard has prepared without learning the outcome, and the accounts that they lock.
    /// Exit status 6 if there are any, 4 if a shard does not answer.
    InDoubt {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Writes a register. Exit status 6 if it is a write-once register of Paxos and holds another value.
    Write {
        /// The register.
        name: String,
        #[command(flatten)]
        value: ValueArguments,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Prints the value of a register, the elements of a set or the value of a counter. Exit status 5 if a register is not written yet.
    Read {
        /// The object.
        name: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Adds an element to a set.
    Add {
        /// The set.
        name: String,
        /// The element.
        element: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Removes an element from a set.
    Remove {
        /// The set.
        name: String,
        /// The element.
        element: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Adds a number to a counter.
    Count {
        /// The counter.
        name: String,
        /// The number, which may be negative.
        #[arg(default_value_t = 1, allow_negative_numbers = true)]
        number: i64,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Writes all keys and values of a running cluster to a file, as they are at one index.
    Backup {
        /// The file, which must be new or empty; `-` is standard output.
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Makes a new cluster that holds a backup. `quorate cluster` then runs it.
    Restore {
        /// The backup; `-` is standard input.
        #[arg(long, value_name = "FILE")]
        from: PathBuf,
        #[command(flatten)]
        cluster: cluster::Arguments,
    },
    /// Compares the keys and values of all nodes at one index. Exit status 6 if they differ, 4 if a node does not answer.
    Check {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Measures throughput and latency of a cluster on this machine.
    Bench(bench::Arguments),
    /// Transfers the leadership of Raft to another node, and prints the new leader. Exit status 4 if the transfer fails.
    TransferLeadership {
        /// The new leader [default: the first node that has the whole log].
        #[arg(long)]
        to: Option<u16>,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Prints the state of each node. Exit status 4 if Raft has no leader, if the leader's disk is nearly full, or if a node's disk is an older copy. With
    /// another protocol: if a node does not answer, or its disk is nearly full.
    Status {
        #[command(flatten)]
        client: ClientArguments,
    },
}

/// How a client reaches the cluster.
#[derive(Args, Clone, Debug)]
struct ClientArguments {
    /// The cluster's configuration, as `quorate cluster` writes it.
    #[arg(long, default_value = "quorate-data/cluster.toml")]
    config: PathBuf,
    /// How many seconds to retry.
    #[arg(long, default_value = "10", value_parser = seconds)]
    timeout: Duration,
    /// The format of the result.
    #[arg(long, default_value = "text")]
    format: Format,
}

/// The arguments of a client of keys with values.
#[derive(Args, Clone, Debug)]
struct KeyArguments {
    #[command(flatten)]
    client: ClientArguments,
    /// Keys and values have escapes, as `range` prints them: \xNN for a byte, \t, \n, \\.
    #[arg(long)]
    escaped: bool,
}

impl KeyArguments {
    /// The bytes of a key or value.
    fn read(&self, argument: OsString) -> anyhow::Result<Bytes> {
        data::argument(argument, self.escaped)
    }

    /// A value, as it is printed.
    fn text(&self, value: &[u8]) -> Vec<u8> {
        match self.escaped {
            true => data::escape(value).into_bytes(),
            false => value.to_vec(),
        }
    }
}

/// How a client of replicated objects reaches the cluster.
#[derive(Args, Clone, Debug)]
struct ObjectClientArguments {
    #[command(flatten)]
    client: ClientArguments,
    /// The node that is asked: others may not have seen yet what one has shown [default: any that answers].
    #[arg(long)]
    node: Option<u16>,
}

fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse().map_err(|_| "give a number of seconds")?;
    // Much more could not be added to the time of day.
    match (0.0..=1e9).contains(&seconds) {
        true => Ok(Duration::from_secs_f64(seconds)),
        false => Err("give from 0 to 1000000000 seconds".to_owned()),
    }
}

/// Does what the command line says.
pub(crate) fn run() -> ExitCode {
    let Arguments { command } = Arguments::parse();
    let result = match command {
        Command::Cluster(arguments) => cluster::run(&arguments),
        Command::Serve(arguments) => serve::run(&arguments),
        Command::Put { key, value, client } => keys::put(&client, key, value),
        Command::Get { key, to, client } => keys::get(&client, key, to),
        Command::Delete { key, client } => keys::delete(&client, key),
        Command::Cas {
            key,
            expected,
            new,
            client,
        } => keys::compare_and_swap(&client, key, expected, new),
        Command::Range {
            from,
            to,
            limit,
            client,
        } => keys::range(&client, from, to, limit),
        Command::Backup { to, client } => backup::backup(&client, &to),
        Command::Restore { from, cluster } => backup::restore(&cluster, &from),
        Command::Check { client } => backup::check(&client),
        Command::Bench(arguments) => bench::run(&arguments),
        Command::Deposit {
            account,
            amount,
            client,
        } => ledger::deposit(&client, account, amount),
        Command::Transfer {
            from,
            to,
            amount,
            client,
        } => ledger::transfer(&client, from, to, amount),
        Command::Balance { account, client } => ledger::balance(&client, &account),
        Command::InDoubt { client } => ledger::in_doubt(&client),
        Command::Write {
            name,
            value,
            client,
        } => objects::write(&client, name, value),
        Command::Read { name, client } => objects::read(&client, name),
        Command::Add {
            name,
            element,
            client,
        } => objects::add(&client, name, element),
        Command::Remove {
            name,
            element,
            client,
        } => objects::remove(&client, name, element),
        Command::Count {
            name,
            number,
            client,
        } => objects::count(&client, name, number),
        Command::TransferLeadership { to, client } => keys::transfer_leadership(&client, to),
        Command::Status { client } => status(&client),
    };
    let exit = result.unwrap_or_else(|error| {
        note(format_args!("quorate: {error:#}"));
        match error.downcast_ref() {
            Some(CallError::Unknown { .. }) => Exit::Unknown,
            Some(CallError::NotDone { .. }) => Exit::Unavailable,
            None => Exit::Failed,
        }
    });
    exit.into()
}

/// Prints how each node of a cluster is, whatever it runs.
fn status(arguments: &ClientArguments) -> anyhow::Result<Exit> {
    let cluster = config::Cluster::read(&arguments.config)?;
    cluster.service().status(arguments)
}
