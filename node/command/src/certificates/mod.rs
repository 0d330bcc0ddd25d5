//! The commands that issue and revoke certificates.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::{Args, Subcommand, value_parser};
use quorate::protocol::ProcessSet;
use quorate_node::tls::{self, ClientRole, Files};
use serde_json::json;

use self::authority::{Authority, DAYS};
use self::credentials::client_name;
use crate::config::{Cluster, DEFAULT_FILE};
use crate::output::{Exit, Format, note};

mod authority;
pub(crate) mod credentials;
mod private_key;
pub(crate) mod renewal;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create a certificate authority, and add it to ca.pem.
    Authority {
        #[command(flatten)]
        options: Options,
    },
    /// Issue or renew the certificates of nodes.
    Node {
        /// The nodes' ids [default: all members].
        #[arg(value_name = "ID", value_parser = value_parser!(u16).range(..ProcessSet::PROCESSES_MAX as i64))]
        nodes: Vec<u16>,
        /// Another host name or IP address, for clients of the metrics port.
        #[arg(long)]
        host: Vec<String>,
        /// Drop the hosts of the previous certificate, which a renewal keeps.
        #[arg(long)]
        forget_hosts: bool,
        #[command(flatten)]
        lifetime: Lifetime,
        #[command(flatten)]
        options: Options,
    },
    /// Issue or renew the certificate of a client.
    Client {
        /// The name, which the client passes to --identity.
        #[arg(value_parser = client_name)]
        name: String,
        /// The permissions: read, write or admin.
        #[arg(long)]
        role: ClientRole,
        #[command(flatten)]
        lifetime: Lifetime,
        #[command(flatten)]
        options: Options,
    },
    /// Revoke a certificate, and all others for the same key.
    ///
    /// This cannot be undone. Copy revoked.txt to all other machines afterwards.
    Revoke {
        /// The certificate's file.
        file: PathBuf,
        #[command(flatten)]
        options: Options,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Lifetime {
    /// The number of days until the certificate expires.
    #[arg(long, default_value_t = DAYS, value_parser = value_parser!(u32).range(1..=3650))]
    days: u32,
}

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// The cluster file. Certificates are in `tls` beside it, by default.
    #[arg(long, default_value = DEFAULT_FILE)]
    config: PathBuf,
    /// The output format.
    #[arg(long, default_value = "text")]
    format: Format,
}

pub(crate) fn run(command: &Command) -> Result<Exit> {
    let (Command::Authority { options }
    | Command::Node { options, .. }
    | Command::Client { options, .. }
    | Command::Revoke { options, .. }) = command;
    let cluster = Cluster::read(&options.config)?;
    let directory = cluster.tls_directory(&options.config);
    let print = |certificate: &Path, key: &Path| {
        let (certificate, key) = (certificate.to_string_lossy(), key.to_string_lossy());
        let json = json!({"certificate": certificate, "key": key});
        (options.format).print(format!("certificate: {certificate}; key: {key}"), json)
    };
    match command {
        Command::Authority { .. } => {
            Authority::create(&directory, &cluster)?;
            print(
                &directory.join(Files::AUTHORITIES),
                &directory.join(authority::KEY),
            )?;
        }
        Command::Node {
            nodes,
            host,
            forget_hosts,
            lifetime,
            ..
        } => {
            let authority = Authority::open(&directory, &cluster)?;
            let members = Vec::from_iter(cluster.members().into_iter().map(|(node, _)| node));
            for node in if nodes.is_empty() { &members } else { nodes } {
                let mut hosts = host.clone();
                if !forget_hosts {
                    hosts.extend(authority.hosts_of(*node)?);
                }
                let files = authority.issue_node(*node, &hosts, lifetime.days)?;
                print(&files.certificate, &files.key)?;
            }
        }
        Command::Client {
            name,
            role,
            lifetime,
            ..
        } => {
            let authority = Authority::open(&directory, &cluster)?;
            let files = authority.issue_client(name, *role, lifetime.days)?;
            print(&files.certificate, &files.key)?;
        }
        Command::Revoke { file, .. } => {
            let list = directory.join(Files::REVOKED);
            let is_new = !list.exists();
            tls::revoke(file, &list)?;
            let list = list.to_string_lossy();
            if is_new {
                note(format_args!(
                    "{list} is a new list: if an earlier one was lost, append a node's \
                     last-revoked.txt to it"
                ));
            }
            let text = format!(
                "revoked: nodes and clients that read {list} refuse the key within seconds. Other \
                 machines need this file: copy it to every node and client"
            );
            options.format.print(text, json!({"list": list}))?;
        }
    }
    Ok(Exit::Done)
}
