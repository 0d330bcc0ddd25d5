//! Keys with values, replicated by Raft or Multi-Paxos: the service, and the commands of its clients.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use bytes::Bytes;
use futures_util::future::{LocalBoxFuture, try_join_all};
use quorate::protocol::ProcessId;
use quorate_command::load::Sample;
use quorate_node::key_value::{
    Client, KeyValueSettings, MULTI_PAXOS, MemberSettings, PROTOCOL, Pages, Role, Session, Status,
};
use quorate_node::transport::CallError;
use serde_json::Value;

use super::{SERVES_WITHIN, Service, disk};
use crate::bench::workload::{Bench, LoadClient, PATIENCE, for_each_key};
use crate::client::values::{self, ValueArguments};
use crate::client::{ClientArguments, KeyArguments};
use crate::config::validation::WrongSetting;
use crate::config::{Cluster, Protocol};
use crate::output::{
    Exit, Format, Rows, note, note_verbatim, print_json, print_line, quoted, write_all,
};
use crate::runtime::single_threaded;
use crate::serve::host::Host;
use crate::services;

/// The service.
pub(crate) enum Keys {
    OnRaft,
    OnMultiPaxos,
}

impl Service for Keys {
    fn objects(&self) -> &'static str {
        "keys"
    }

    fn handshake(&self) -> &'static str {
        match self {
            Self::OnRaft => PROTOCOL,
            Self::OnMultiPaxos => MULTI_PAXOS,
        }
    }

    fn examples(&self) -> [&'static str; 3] {
        ["put greeting hello", "get greeting", "status"]
    }

    fn check(&self, _: &Cluster) -> Result<(), WrongSetting> {
        Ok(())
    }

    fn run<'a>(&self, host: Host<'a>) -> LocalBoxFuture<'a, Result<()>> {
        let raft = &host.cluster.raft;
        let mut settings = MemberSettings::default();
        settings.service = KeyValueSettings {
            heartbeat: Duration::from_millis(raft.heartbeat_milliseconds),
            election: Duration::from_millis(raft.election_milliseconds),
            snapshot_bytes: raft.snapshot_bytes,
        };
        settings.leases = host.cluster.has_leases();
        match self {
            Self::OnRaft => Box::pin(host.run_member(settings)),
            Self::OnMultiPaxos => Box::pin(host.run_multi_paxos(settings)),
        }
    }

    fn serves<'a>(&self, cluster: &'a Cluster, _: &'a [u16]) -> LocalBoxFuture<'a, bool> {
        let client = cluster.key_client(SERVES_WITHIN);
        Box::pin(async move { super::is_response(Arc::new(client).session().await) })
    }

    fn status(&self, cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
        single_threaded()?.block_on(status(cluster, arguments))
    }

    fn measure<'a>(&self, bench: &'a Bench<'a>) -> LocalBoxFuture<'a, Result<Vec<Sample>>> {
        Box::pin(load(bench))
    }

    fn has_history(&self) -> bool {
        true
    }

    fn client(
        &self,
        cluster: &Cluster,
        _: ProcessId,
        patience: Duration,
    ) -> Option<Box<dyn services::Client>> {
        let client = cluster.key_client(patience);
        Some(Box::new(KeyClient {
            client: Arc::new(client.with_turn(patience / 3)),
            session: None,
        }))
    }
}

/// A client, which needs a session for writes.
struct KeyClient {
    client: Arc<Client>,
    session: Option<Session>,
}

impl services::Client for KeyClient {
    fn write(&mut self, name: String, number: u64) -> LocalBoxFuture<'_, Result<bool, CallError>> {
        Box::pin(async move {
            let mut session = match self.session.take() {
                Some(session) => session,
                None => self.client.session().await?,
            };
            session.put(name.into(), number.to_string().into()).await?;
            self.session = Some(session);
            Ok(true)
        })
    }

    fn read(&mut self, name: String) -> LocalBoxFuture<'_, Result<Option<u64>, CallError>> {
        Box::pin(async move {
            let value = self.client.get(name.into()).await?;
            value.as_ref().map(services::number).transpose()
        })
    }
}

/// Gives a key a value.
pub(crate) fn put(arguments: &KeyArguments, key: OsString, value: ValueArguments) -> Result<Exit> {
    let (key, value) = (arguments.read(key)?, value.read(arguments.escaped)?);
    in_session(arguments, async |session| {
        session.put(key, value).await?;
        arguments.client.format.print_done()?;
        Ok(Exit::Done)
    })
}

/// Prints the value of a key, or writes it to a file.
pub(crate) fn get(arguments: &KeyArguments, key: OsString, to: Option<PathBuf>) -> Result<Exit> {
    let key = arguments.read(key)?;
    ask(&arguments.client, async |client| {
        let value = client.get(key).await?;
        match (value, to) {
            (Some(value), Some(file)) => {
                values::write(&file, &value)?;
                Ok(Exit::Done)
            }
            (Some(value), None) => {
                let json = values::object([("value", &value[..])]);
                arguments
                    .client
                    .format
                    .print(arguments.text(&value), json)?;
                Ok(Exit::Done)
            }
            (None, _) => {
                note("quorate: no such key");
                Ok(Exit::Absent)
            }
        }
    })
}

/// Takes a key out.
pub(crate) fn delete(arguments: &KeyArguments, key: OsString) -> Result<Exit> {
    let key = arguments.read(key)?;
    in_session(arguments, async |session| {
        if session.delete(key).await? {
            arguments.client.format.print_done()?;
            return Ok(Exit::Done);
        }
        note("quorate: no such key");
        Ok(Exit::Absent)
    })
}

/// Gives a key a value if it has the one that is expected.
pub(crate) fn compare_and_swap(
    arguments: &KeyArguments,
    key: OsString,
    expected: Option<OsString>,
    new: Option<OsString>,
) -> Result<Exit> {
    let key = arguments.read(key)?;
    let read = |value: Option<OsString>| value.map(|value| arguments.read(value)).transpose();
    let (expected, new) = (read(expected)?, read(new)?);
    in_session(arguments, async |session| {
        if session.compare_and_swap(key, expected, new).await? {
            arguments.client.format.print_done()?;
            return Ok(Exit::Done);
        }
        note("quorate: the key does not have the expected value");
        Ok(Exit::NotMet)
    })
}

/// Prints keys and values as they are at one moment, page by page.
pub(crate) fn range(
    arguments: &KeyArguments,
    from: OsString,
    to: Option<OsString>,
    limit: Option<u64>,
) -> Result<Exit> {
    let from = arguments.read(from)?;
    let to = to.map(|to| arguments.read(to)).transpose()?;
    ask(&arguments.client, async |client| {
        let limit = limit.unwrap_or(u64::MAX);
        let mut pages = client.range(from, to.clone(), limit).await?;
        let printed = print_pages(arguments.client.format, &mut pages).await;
        let rest = pages.rest().cloned();
        pages.release().await;
        printed?;
        if let Some(rest) = rest {
            let mut bounds = quoted(values::escape(&rest));
            if let Some(to) = &to {
                bounds += &format!(" {}", quoted(values::escape(to)));
            }
            note_verbatim(format_args!(
                "quorate: more keys follow; continue the range with --escaped -- {bounds}"
            ));
        }
        Ok(Exit::Done)
    })
}

async fn print_pages(format: Format, pages: &mut Pages<'_>) -> Result<()> {
    while let Some(pairs) = pages.next_page().await.context("the range is incomplete")? {
        print_pairs(format, &pairs)?;
    }
    Ok(())
}

/// Prints a page of a range with one write.
fn print_pairs(format: Format, pairs: &[(Bytes, Bytes)]) -> Result<()> {
    match format {
        Format::Text => {
            let mut lines = String::new();
            for (key, value) in pairs {
                lines.extend([&values::escape(key), "\t", &values::escape(value), "\n"]);
            }
            write_all(lines.as_bytes())
        }
        Format::Json => {
            let object = |(key, value): &(Bytes, Bytes)| {
                values::object([("key", &key[..]), ("value", value)])
            };
            print_json(&Vec::from_iter(pairs.iter().map(object)))
        }
    }
}

/// Transfers leadership.
pub(crate) fn transfer_leadership(arguments: &ClientArguments, to: Option<u16>) -> Result<Exit> {
    let client = Cluster::read_with(arguments, &["keys"])?.key_client(arguments.timeout);
    single_threaded()?.block_on(async {
        let ProcessId(leader) = client.transfer_leadership(to.map(ProcessId)).await?;
        let text = format!("node {leader} is the leader");
        (arguments.format).print(text, serde_json::json!({"leader": leader}))?;
        let is_target = to.is_none_or(|to| to == leader);
        Ok(Exit::done_if(is_target, Exit::NotMet))
    })
}

/// Prints the status of each node.
async fn status(cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
    let client = cluster.key_client(arguments.timeout);
    let status = async |node| client.status(node).await;
    let all = client.ask_members(status).await;
    let leads = |status: &&Status| status.role == Role::Leader;
    let leader = all
        .iter()
        .flat_map(|(.., status)| status)
        .filter(leads)
        .max_by_key(|status| status.term);
    let is_raft = cluster.protocol == Protocol::Raft;
    let mut rows = Rows::new(&[
        "node",
        "address",
        "role",
        "term",
        "committed",
        "log",
        "snapshot",
        "keys",
        "behind the leader",
        "disk",
    ])
    .with_headings(match is_raft {
        true => const { &headings("term") },
        false => const { &headings("ballot") },
    });
    for (node, address, status) in &all {
        let cells = status.as_ref().map(|status| {
            // By the leader's own status: the nodes' statuses are of different moments.
            let behind = leader.map(|leader| {
                let mut matched = leader.matched.iter();
                let matched = matched.find(|(of, _)| of == node);
                matched.map_or(0, |(_, matched)| leader.last.saturating_sub(*matched))
            });
            [
                role(status.role).into(),
                status.term.into(),
                status.commit.into(),
                status.last.into(),
                status.snapshot.into(),
                status.keys.into(),
                behind.map_or("no leader answered".into(), Value::from),
                disk(status.is_disk_low, client.disk_delay(*node)),
            ]
        });
        rows.add_node(*node, address, cells.map_err(Clone::clone));
    }
    rows.print(arguments.format)?;
    let warn = |warning: String| match arguments.format {
        Format::Text => print_line(warning),
        Format::Json => {
            note(warning);
            Ok(())
        }
    };
    let answers = || all.iter().flat_map(|(.., status)| status);
    for Status { node, .. } in answers().filter(|it| it.is_disk_low && it.role == Role::Follower) {
        warn(format!(
            "node {} lacks disk space, and falls behind if the others are a majority without it.",
            node.0
        ))?;
    }
    let errors = || all.iter().filter_map(|(.., status)| status.as_ref().err());
    let with_space = answers().filter(|it| !it.is_disk_low).count();
    let is_well = leader.is_some_and(|leader| !leader.is_disk_low)
        && (with_space == answers().count() || 2 * with_space > all.len())
        && !errors().any(CallError::is_wrong_store);
    Ok(Exit::done_if(is_well, Exit::unanswered(errors())))
}

const fn headings(epoch: &'static str) -> [&'static str; 10] {
    [
        "node",
        "address",
        "role",
        epoch,
        "commit index",
        "last index",
        "snapshot index",
        "keys",
        "lag",
        "disk",
    ]
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
        Role::LeaderWithoutQuorum => "leader, without a quorum",
    }
}

fn in_session(
    arguments: &KeyArguments,
    what: impl AsyncFnOnce(&mut Session) -> Result<Exit>,
) -> Result<Exit> {
    ask(&arguments.client, async |client| {
        what(&mut client.session().await?).await
    })
}

pub(crate) fn ask(
    arguments: &ClientArguments,
    what: impl AsyncFnOnce(Arc<Client>) -> Result<Exit>,
) -> Result<Exit> {
    let cluster = Cluster::read_with(arguments, &["keys"])?;
    let runtime = single_threaded()?;
    let client = cluster.key_client(arguments.timeout);
    runtime.block_on(what(Arc::new(client)))
}

/// Measures puts and gets.
async fn load(bench: &Bench<'_>) -> Result<Vec<Sample>> {
    let (workload, values) = (bench.workload, bench.values());
    let keys = workload.keys_of(bench.cluster.protocol);
    let readable = bench.readable(keys);
    let name = |number: u64| format!("{}key-{number:08}", bench.prefix);
    let put_at = async |client: &mut LoadClient<Session>, number| {
        let (key, value) = (name(number), values.of(number));
        let put = client.client.put(Bytes::from(key.clone()), value.clone());
        bench.write(client.process, &key, &value, put).await
    };
    let put = async |client: &mut LoadClient<Session>| put_at(client, workload.choose(keys)).await;
    let get = async |client: &mut LoadClient<Session>| {
        let number = workload.choose(readable);
        let key = name(number);
        let get = client.client.client().get(Bytes::from(key.clone()));
        values.verify(&key, number, bench.read(client.process, &key, get).await?)
    };
    if !bench.is_preloaded {
        for_each_key(
            &mut sessions(&bench.bulk(readable)).await?,
            readable,
            &put_at,
        )
        .await?;
    }
    let mut sessions = sessions(bench).await?;
    bench
        .measure_both(&mut sessions, ("put", put), ("get", get))
        .await
}

/// Opens a session for each client of a load.
pub(crate) async fn sessions(bench: &Bench<'_>) -> Result<Vec<LoadClient<Session>>> {
    let clients = bench.shared(|| bench.cluster.key_client(PATIENCE));
    let sessions = try_join_all(clients.iter().map(Client::session)).await?;
    Ok(bench.clients(sessions))
}
