//! The syntax of the command line, and the dispatch of each command.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::{Arg, ArgAction, CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use quorate_node::transport::CallError;

use crate::client::values::ValueArguments;
use crate::client::{self, ClientArguments, KeyArguments, ObjectClientArguments, check};
use crate::cluster::{self, creation};
use crate::output::{self, Exit, hints, note};
use crate::recovery::{backup, convert, recover};
use crate::services::{keys, ledger, objects};
use crate::{bench, certificates, members, serve, simulate};

mod switches;

/// Run and query clusters of model-checked protocols.
///
/// Nodes offer a key-value store (Raft or Multi-Paxos), accounts (2PC or 3PC),
/// write-once registers (Paxos), or objects with weaker consistency.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, verbatim_doc_comment, max_term_width = 100)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a local cluster until Ctrl-C, one process per node.
    Cluster(creation::Arguments),
    /// Run one node.
    Serve(serve::Arguments),
    /// Write the value of a key.
    Put {
        /// The key.
        key: OsString,
        #[command(flatten)]
        value: ValueArguments,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Print the value of a key.
    ///
    /// On a terminal, control characters are escaped.
    ///
    /// Exits with 5 if the key does not exist.
    Get {
        /// The key.
        key: OsString,
        /// Write the value unchanged to this file (`-` is standard output).
        #[arg(long, value_name = "FILE")]
        to: Option<PathBuf>,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Delete a key.
    ///
    /// Exits with 5 if the key does not exist.
    Delete {
        /// The key.
        key: OsString,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Compare and swap the value of a key.
    ///
    /// Exits with 6 if the key does not have the expected value.
    Cas {
        /// The key.
        key: OsString,
        /// The expected value. If omitted, the key must not exist.
        #[arg(long)]
        expected: Option<OsString>,
        /// The new value.
        #[arg(long)]
        new: Option<OsString>,
        /// Delete the key, instead of giving it a new value.
        #[arg(long, conflicts_with = "new")]
        delete: bool,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Print a range of keys and their values, in key order.
    ///
    /// A tab separates key and value. Bytes that are not text are escaped.
    ///
    /// The output shows one moment. It fails if the leader stops meanwhile.
    Range {
        /// The first key.
        #[arg(default_value = "")]
        from: OsString,
        /// The exclusive end of the range [default: after the last key].
        to: Option<OsString>,
        /// The maximum number of keys [default: all].
        #[arg(long)]
        limit: Option<u64>,
        #[command(flatten)]
        client: KeyArguments,
    },
    /// Deposit money in an account.
    Deposit {
        /// The account.
        account: String,
        /// The amount, at least 1.
        #[arg(value_parser = clap::value_parser!(i64).range(1..))]
        amount: i64,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Transfer money between two accounts atomically.
    ///
    /// Exits with 4 if the transfer aborts. JSON then names the obstacle.
    Transfer {
        /// The account to debit.
        from: String,
        /// The account to credit.
        to: String,
        /// The amount, at least 1.
        #[arg(value_parser = clap::value_parser!(i64).range(1..))]
        amount: i64,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Print the balance of an account.
    Balance {
        /// The account.
        account: String,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// List in-doubt transactions and the accounts they lock.
    ///
    /// A transaction is in doubt if a shard has prepared it but lacks the decision.
    ///
    /// Exits with 6 if any exist, and with 4 if a shard does not respond.
    InDoubt {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Write a register.
    ///
    /// Exits with 6 if a write-once (Paxos) register holds another value.
    Write {
        /// The register.
        name: String,
        #[command(flatten)]
        value: ValueArguments,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Print a register, a set or a counter.
    ///
    /// Exits with 5 if the register has not been written.
    Read {
        /// The object.
        name: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Add an element to a set.
    Add {
        /// The set.
        name: String,
        /// The element.
        element: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Remove an element from a set.
    Remove {
        /// The set.
        name: String,
        /// The element.
        element: String,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Add a number to a counter.
    Count {
        /// The counter.
        name: String,
        /// The number, which may be negative.
        #[arg(default_value_t = 1, allow_negative_numbers = true)]
        number: i64,
        #[command(flatten)]
        client: ObjectClientArguments,
    },
    /// Back up all keys and values at one log index.
    Backup {
        /// A new or empty file, or a pipe (`-` is standard output).
        #[arg(long, value_name = "FILE")]
        to: PathBuf,
        /// Read this stopped node's data directory instead of a running cluster.
        #[arg(long, value_name = "DIR", conflicts_with_all = ["config", "identity", "timeout"])]
        from: Option<PathBuf>,
        /// With --from: go on although another store may have later writes.
        #[arg(long, requires = "from")]
        accept_lost_writes: bool,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Create a key-value cluster from a backup.
    ///
    /// Run the new cluster with `quorate cluster`.
    ///
    /// It takes TLS and the tuning from the old cluster's file.
    ///
    /// If that file is not in quorate-data, pass --config, --tls or --no-tls.
    Restore {
        /// The backup file (`-` is standard input).
        #[arg(long, value_name = "FILE")]
        from: PathBuf,
        #[command(flatten)]
        cluster: recover::Replacement,
    },
    /// Create a key-value cluster from one surviving node's data.
    ///
    /// Use this only if a majority is lost.
    ///
    /// Writes that never reached the node are lost too.
    ///
    /// The new cluster keeps the protocol, the tuning, and TLS with a new authority.
    Recover {
        /// The data directory of a stopped node.
        #[arg(long, value_name = "DIR")]
        from: PathBuf,
        /// Go on although an old node runs, or may have later writes.
        #[arg(long)]
        accept_lost_writes: bool,
        #[command(flatten)]
        cluster: recover::Replacement,
    },
    /// Convert a stopped node's store to format 4, or back.
    ///
    /// New stores have format 4, which releases up to 20210d0 refuse.
    ///
    /// After an interruption, the store is whole in one of the two formats.
    Convert(convert::Arguments),
    /// Compare the data of all nodes at one log index.
    ///
    /// The index covers all writes that were acknowledged before the command.
    ///
    /// Exits with 6 if the nodes differ.
    ///
    /// Exits with 4 if a node is down or lags, or if there is no leader.
    Check {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Measure throughput and latency, and compare protocols.
    #[command(after_long_help = include_str!("../bench/notes.txt"))]
    Bench(Box<bench::Arguments>),
    /// Test whole nodes under simulated faults, reproducibly.
    ///
    /// Exits with 6 if a run violates a check, or else with 1 if interrupted.
    Simulate(simulate::Arguments),
    /// Transfer leadership and print the new leader.
    ///
    /// Exits with 4 if the transfer fails.
    TransferLeadership {
        /// The new leader [default: the first node that has the whole log].
        #[arg(long)]
        to: Option<u16>,
        #[command(flatten)]
        client: ClientArguments,
    },
    /// List or change the members of a Raft cluster.
    ///
    /// A change can be repeated safely. It exits with 4 if it is refused.
    Member {
        #[command(subcommand)]
        command: members::Command,
    },
    /// Issue or revoke the certificates of a cluster.
    Certificate {
        #[command(subcommand)]
        command: certificates::Command,
    },
    /// Print the status of each node.
    ///
    /// With keys, exits with 4 if there is no leader or its disk is nearly full.
    ///
    /// With other protocols, exits with 4 if a node is down or its disk is nearly full.
    ///
    /// With TLS, warns about certificates that expire within 30 days.
    Status {
        #[command(flatten)]
        client: ClientArguments,
    },
    /// Print a completion script for a shell.
    ///
    /// In bash, load it with `source <(quorate completions bash)`.
    Completions {
        /// The shell.
        shell: Shell,
    },
}

fn parser() -> clap::Command {
    Arguments::command()
        .mut_subcommands(allow_any_case)
        .mut_subcommands(switches::allow_values)
        .mut_subcommands(drop_short_help)
        .mut_subcommand("restore", |restore| restore.mut_args(hide_unless_of_keys))
        .mut_subcommand("recover", |recover| recover.mut_args(hide_unless_of_keys))
}

/// Lets each flag that has a list of names accept them in any letter case.
fn allow_any_case(command: clap::Command) -> clap::Command {
    let command = command.mut_subcommands(allow_any_case);
    command.mut_args(|flag| {
        let has_names = !flag.get_possible_values().is_empty();
        flag.ignore_case(has_names)
    })
}

/// Removes `-h` from each command whose positional arguments can be any text. Otherwise a value such
/// as `-hX4` would print the help, and the command would succeed without doing anything.
fn drop_short_help(command: clap::Command) -> clap::Command {
    let texts = [
        TypeId::of::<String>(),
        TypeId::of::<OsString>(),
        TypeId::of::<PathBuf>(),
    ];
    let takes_text = command.get_positionals().any(|argument| {
        let parsed = argument.get_value_parser().type_id();
        texts.iter().any(|text| parsed == *text)
    });
    if !takes_text {
        return command.mut_subcommands(drop_short_help);
    }
    let help = Arg::new("help").long("help").help("Print help");
    command
        .disable_help_flag(true)
        .arg(help.action(ArgAction::Help))
}

/// Parses the command line, or exits with the help or a usage error.
fn parse() -> Arguments {
    let syntax = parser();
    let words = switches::without_false(&syntax, &Vec::from_iter(std::env::args_os()));
    let matches = syntax.clone().get_matches_from(words);
    hints::select(syntax, &matches);
    Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
}

/// `restore` and `recover` share the flags of `cluster`, but create only key-value clusters.
fn hide_unless_of_keys(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "protocol" => flag
            .hide_possible_values(true)
            .long_help(None)
            .help("raft or multi-paxos [default: as in --config or the store, else raft]"),
        "reads" => flag
            .hide_possible_values(true)
            .long_help(None)
            .help("round or lease [default: as in --config or the store, else round]"),
        "assume_synchronous" | "replication" | "quorums" | "objects" => flag.hide(true),
        _ => flag,
    }
}

/// Does what the command line says.
pub(crate) fn run() -> ExitCode {
    let Arguments { command } = parse();
    let result = match command {
        Command::Cluster(arguments) => cluster::run(&arguments),
        Command::Serve(arguments) => serve::run(&arguments),
        Command::Put { key, value, client } => keys::put(&client, key, value),
        Command::Get { key, to, client } => keys::get(&client, key, to),
        Command::Delete { key, client } => keys::delete(&client, key),
        Command::Cas {
            new: None,
            delete: false,
            ..
        } => {
            let advice = "pass --new VALUE, or --delete to delete the key\n";
            clap::Error::raw(ErrorKind::MissingRequiredArgument, advice).exit()
        }
        Command::Cas {
            key,
            expected,
            new,
            client,
            ..
        } => keys::compare_and_swap(&client, key, expected, new),
        Command::Range {
            from,
            to,
            limit,
            client,
        } => keys::range(&client, from, to, limit),
        Command::Backup {
            to,
            from,
            accept_lost_writes,
            client,
        } => backup::backup(&client, from.as_deref(), &to, accept_lost_writes),
        Command::Recover {
            from,
            accept_lost_writes,
            cluster,
        } => recover::recover(&cluster, &from, accept_lost_writes),
        Command::Restore { from, cluster } => recover::restore(&cluster, &from),
        Command::Check { client } => check::run(&client),
        Command::Convert(arguments) => convert::run(&arguments),
        Command::Simulate(arguments) => simulate::run(&arguments),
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
        Command::Member { command } => members::run(command),
        Command::Certificate { command } => certificates::run(&command),
        Command::Status { client } => client::status(&client),
        Command::Completions { shell } => completions(shell),
    };
    let exit = result.unwrap_or_else(|error| {
        note(format_args!("quorate: {error:#}"));
        match error.downcast_ref() {
            Some(CallError::Unknown { .. }) => Exit::Unknown,
            Some(error) if error.is_denied() => Exit::Denied,
            Some(CallError::NotDone { .. }) => Exit::Unavailable,
            None => Exit::Failed,
        }
    });
    exit.into()
}

fn completions(shell: Shell) -> anyhow::Result<Exit> {
    // The generator panics if a write fails, so it writes to memory.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut parser(), env!("CARGO_BIN_NAME"), &mut script);
    output::write_all(&script)?;
    Ok(Exit::Done)
}
