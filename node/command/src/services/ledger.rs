//! Accounts over shards, above atomic commit: the service, and the commands of its clients.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use futures_util::future::{LocalBoxFuture, join_all, try_join_all};
use quorate::atomic_commit::COORDINATOR;
use quorate::ledger::{Change, Ledger, Obstacle};
use quorate::protocol::ProcessId;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_command::load::Sample;
use quorate_node::ledger::{self, Client, LedgerSettings, Status, Timed};
use quorate_node::runtime::Assembly;
use quorate_node::transport::CallError;
use quorate_servers::Server;
use serde_json::{Value, json};

use super::{SERVES_WITHIN, Service, all_answer, disk};
use crate::bench::workload::{Bench, PATIENCE, for_each_key};
use crate::client::ClientArguments;
use crate::config::validation::{WrongSetting, expect, expect_positive};
use crate::config::{Cluster, CommitSettings};
use crate::output::{Exit, Format, Rows, note, print_json};
use crate::runtime::single_threaded;
use crate::serve::host::Host;
use crate::services;

/// The service, by its protocol of atomic commit.
#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Accounts {
    /// Two-phase commit.
    InTwoPhases,
    /// Three-phase commit.
    InThreePhases,
}

impl Service for Accounts {
    fn objects(&self) -> &'static str {
        "accounts"
    }

    fn handshake(&self) -> &'static str {
        match self {
            Self::InTwoPhases => <TwoPhaseCommit>::NAME,
            Self::InThreePhases => <ThreePhaseCommit>::NAME,
        }
    }

    fn examples(&self) -> [&'static str; 3] {
        ["deposit alice 100", "transfer alice bob 30", "status"]
    }

    fn check(&self, cluster: &Cluster) -> Result<(), WrongSetting> {
        expect(
            cluster.nodes.len() > 1,
            "nodes",
            "atomic commit needs a coordinator and at least one shard: use at least 2 nodes",
        )?;
        let CommitSettings {
            deadline_milliseconds,
            resend_milliseconds,
            suspect_milliseconds,
            assume_synchronous,
        } = cluster.commit;
        expect_positive("commit.deadline-milliseconds", deadline_milliseconds)?;
        expect_positive("commit.resend-milliseconds", resend_milliseconds)?;
        if *self == Self::InTwoPhases {
            return Ok(());
        }
        expect(
            assume_synchronous,
            "protocol",
            "three-phase commit is atomic only if timeouts are accurate, so a partition or a slow \
             network can lose money: pass --assume-synchronous to accept this, or use --protocol \
             two-phase-commit",
        )?;
        expect(
            suspect_milliseconds / 2 >= deadline_milliseconds,
            "commit.suspect-milliseconds",
            "suspect-milliseconds is less than twice deadline-milliseconds: a node that is \
             waiting for another would be falsely suspected",
        )
    }

    fn run<'a>(&self, host: Host<'a>) -> LocalBoxFuture<'a, Result<()>> {
        let shards = host.cluster.nodes.len() - 1;
        match self {
            Self::InTwoPhases => Box::pin(async move {
                run(host, TwoPhaseCommit::new(shards)?, Server::two_phase_commit).await
            }),
            Self::InThreePhases => {
                Box::pin(
                    async move { run(host, ThreePhaseCommit::new(shards)?, Server::new).await },
                )
            }
        }
    }

    fn serves<'a>(&self, cluster: &'a Cluster, lost: &'a [u16]) -> LocalBoxFuture<'a, bool> {
        let client = client(cluster, SERVES_WITHIN);
        Box::pin(all_answer(cluster, lost, async move |node| {
            super::is_response(client.status(node).await)
        }))
    }

    fn status(&self, cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
        single_threaded()?.block_on(status(cluster, arguments))
    }

    fn measure<'a>(&self, bench: &'a Bench<'a>) -> LocalBoxFuture<'a, Result<Vec<Sample>>> {
        Box::pin(load(bench))
    }

    fn has_history(&self) -> bool {
        false
    }

    fn client(
        &self,
        cluster: &Cluster,
        _: ProcessId,
        patience: Duration,
    ) -> Option<Box<dyn services::Client>> {
        Some(Box::new(Arc::new(client(cluster, patience))))
    }
}

/// An object is an account at each shard. A write adds to all of them in one transaction.
impl services::Client for Arc<Client> {
    fn write(&mut self, name: String, _: u64) -> LocalBoxFuture<'_, Result<bool, CallError>> {
        let purse = Purse::new((name, Arc::clone(self)));
        Box::pin(async move {
            purse.transfer(1, 1).await?;
            Ok(true)
        })
    }

    fn read(&mut self, name: String) -> LocalBoxFuture<'_, Result<Option<u64>, CallError>> {
        let purse = Purse::new((name, Arc::clone(self)));
        Box::pin(async move {
            let balances = purse
                .accounts
                .iter()
                .map(|account| purse.client.balance(account));
            let balances = try_join_all(balances).await?;
            match balances.iter().all(|balance| *balance == balances[0]) {
                true => Ok(u64::try_from(balances[0]).ok()),
                false => Err(CallError::NotDone {
                    why: "a transaction has been applied at only some of the shards".into(),
                }),
            }
        })
    }
}

async fn run<P: Timed>(
    host: Host<'_>,
    protocol: P,
    wrap: fn(Assembly<Ledger<P>, ledger::Accounts>) -> Server,
) -> Result<()> {
    let settings = &host.cluster.commit;
    let service = ledger::Accounts::new(LedgerSettings {
        deadline: Duration::from_millis(settings.deadline_milliseconds),
        resend: Duration::from_millis(settings.resend_milliseconds),
        suspect: Duration::from_millis(settings.suspect_milliseconds),
    });
    let service = service.with_disk(host.disk());
    let store = host.open()?;
    host.run(store, Ledger::new(protocol), service, wrap).await
}

/// Puts money on an account.
pub(crate) fn deposit(arguments: &ClientArguments, account: String, amount: i64) -> Result<Exit> {
    let change = Change {
        account,
        by: amount,
    };
    make(arguments, vec![change])
}

/// Moves money.
pub(crate) fn transfer(
    arguments: &ClientArguments,
    from: String,
    to: String,
    amount: i64,
) -> Result<Exit> {
    let change = |account, by| Change { account, by };
    make(arguments, vec![change(from, -amount), change(to, amount)])
}

/// Makes all these changes.
fn make(arguments: &ClientArguments, changes: Vec<Change>) -> Result<Exit> {
    ask(arguments, async |client| {
        if let Err(aborted) = client.try_transfer(changes.clone()).await? {
            if arguments.format == Format::Json {
                print_json(&[describe(aborted.obstacle.as_ref(), &changes)])?;
            }
            return Err(CallError::from(aborted).into());
        }
        arguments.format.print_done()?;
        Ok(Exit::Done)
    })
}

/// The JSON result of changes that were aborted.
fn describe(obstacle: Option<&Obstacle>, changes: &[Change]) -> Value {
    let is_credited = |account| changes.iter().any(|it| it.account == account && it.by > 0);
    let (name, account) = match obstacle {
        Some(Obstacle::Insufficient { account }) if is_credited(account.as_str()) => {
            ("overflow", Some(account))
        }
        Some(Obstacle::Insufficient { account }) => ("insufficient-funds", Some(account)),
        Some(Obstacle::Locked { account, .. }) => ("locked", Some(account)),
        Some(Obstacle::Malformed) => ("malformed", None),
        Some(Obstacle::Role) => ("wrong-role", None),
        Some(Obstacle::Late) | None => ("shard-unavailable", None),
    };
    json!({"done": false, "obstacle": name, "account": account})
}

/// Prints how much there is on an account.
pub(crate) fn balance(arguments: &ClientArguments, account: &str) -> Result<Exit> {
    ask(arguments, async |client| {
        let balance = client.balance(account).await?;
        let json = json!({"balance": balance});
        arguments.format.print(balance.to_string(), json)?;
        Ok(Exit::Done)
    })
}

/// Lists what is in doubt.
pub(crate) fn in_doubt(arguments: &ClientArguments) -> Result<Exit> {
    ask(arguments, async |client| {
        let mut rows = Rows::new(&["shard", "transaction", "account", "by"])
            .with_headings(&["shard", "transaction", "account", "change"])
            .with_keys(2);
        let mut errors = Vec::new();
        for (node, _, status) in statuses(&client).await {
            if node == COORDINATOR {
                continue;
            }
            match status {
                Ok(status) => {
                    for (transaction, changes) in status.in_doubt {
                        for Change { account, by } in changes {
                            let transaction = transaction.to_string().into();
                            let by = match arguments.format {
                                Format::Text => format!("{by:+}").into(),
                                Format::Json => by.into(),
                            };
                            rows.add([node.0.into(), transaction, account.into(), by], Ok([]));
                        }
                    }
                }
                Err(error) => {
                    note(format_args!("quorate: shard {}: {error}", node.0));
                    errors.push(error);
                }
            }
        }
        let is_empty = rows.is_empty();
        if !is_empty {
            rows.print(arguments.format)?;
        }
        Ok(match errors.is_empty() {
            true => Exit::done_if(is_empty, Exit::NotMet),
            false => Exit::unanswered(&errors),
        })
    })
}

/// Prints the status of each node.
async fn status(cluster: &Cluster, arguments: &ClientArguments) -> Result<Exit> {
    let client = client(cluster, arguments.timeout);
    let mut rows = Rows::new(&[
        "node",
        "address",
        "role",
        "under way",
        "in doubt",
        "remembered",
        "accounts",
        "disk",
    ])
    .with_headings(&[
        "node",
        "address",
        "role",
        "active",
        "in doubt",
        "remembered",
        "accounts",
        "disk",
    ]);
    let (mut are_well, all) = (true, statuses(&client).await);
    let failure = Exit::unanswered(all.iter().filter_map(|(.., status)| status.as_ref().err()));
    for (node, address, status) in all {
        let role = match node {
            COORDINATOR => "coordinator",
            _ => "shard",
        };
        are_well &= status.as_ref().is_ok_and(|status| !status.is_disk_low);
        let cells = status.map(|status| {
            [
                role.into(),
                status.under_way.into(),
                status.in_doubt.len().into(),
                status.remembered.into(),
                status.accounts.into(),
                disk(status.is_disk_low, client.disk_delay(node)),
            ]
        });
        rows.add_node(node, address, cells);
    }
    rows.print(arguments.format)?;
    Ok(Exit::done_if(are_well, failure))
}

async fn statuses(client: &Client) -> Vec<(ProcessId, String, Result<Status, CallError>)> {
    let nodes: Vec<_> = client.nodes().collect();
    let all = nodes.into_iter().map(async |(node, address)| {
        let status = client.status(node).await;
        (node, address.to_string(), status)
    });
    join_all(all).await
}

/// A client of a cluster that has accounts.
pub(crate) fn client(cluster: &Cluster, patience: Duration) -> Client {
    let protocol = cluster.service().handshake();
    Client::new(&cluster.name, protocol, cluster.nodes.clone(), patience)
        .with_tls(cluster.credentials.clone())
}

fn ask(
    arguments: &ClientArguments,
    what: impl AsyncFnOnce(Client) -> Result<Exit>,
) -> Result<Exit> {
    let cluster = Cluster::read_with(arguments, &["accounts"])?;
    let runtime = single_threaded()?;
    runtime.block_on(what(client(&cluster, arguments.timeout)))
}

/// More money than a load can move.
const FUNDS: i64 = 1 << 40;

/// Measures transfers, and then overdrafts or reads of a balance. Each client has its own purse, so
/// that transactions never conflict, unless the load is skewed.
async fn load(bench: &Bench<'_>) -> Result<Vec<Sample>> {
    let workload = bench.workload;
    if workload.skew.is_some() {
        return load_shared(bench).await;
    }
    let (connections, owner) = (bench.shared(|| client(bench.cluster, PATIENCE)), owners());
    // Each with the number of its transfers.
    let mut purses: Vec<(Purse, i64)> = (0..)
        .zip(connections)
        .map(|(number, client)| (Purse::new((owner(number), client)), 0))
        .collect();
    try_join_all(purses.iter().map(|(purse, _)| purse.transfer(FUNDS, FUNDS))).await?;
    let transfer = async |(purse, transfers): &mut (Purse, i64)| {
        *transfers += 1;
        Ok(purse.transfer(-1, 1).await?)
    };
    let reads = workload.reads_all();
    let other = async |(purse, transfers): &mut (Purse, i64)| match reads {
        true => purse.read(|count| count == *transfers).await,
        false => purse.overdraw().await,
    };
    let other = (if reads { "balance" } else { "overdraw" }, other);
    bench
        .measure_both(&mut purses, ("transfer", transfer), other)
        .await
}

/// Names the owners of new purses. Earlier measurements may have used the same cluster.
fn owners() -> impl Fn(u64) -> String {
    let measurement = fastrand::u32(..);
    move |number| format!("{measurement:x}-{number}")
}

/// Measures transfers and reads of purses that all clients share.
async fn load_shared(bench: &Bench<'_>) -> Result<Vec<Sample>> {
    let connect = |bench: &Bench<'_>| bench.shared(|| client(bench.cluster, PATIENCE));
    let (keys, owner) = (bench.workload.keys_of(bench.cluster.protocol), owners());
    let purse = |client: &Arc<Client>, number| Purse::new((owner(number), Arc::clone(client)));
    let deposit = async |client: &mut Arc<Client>, number| {
        Ok(purse(client, number).transfer(FUNDS, FUNDS).await?)
    };
    for_each_key(&mut connect(&bench.bulk(keys)), keys, deposit).await?;
    // For each purse, the transfers that have started and those that have finished.
    let counts = vec![[Cell::new(0), Cell::new(0)]; keys as usize];
    let any = |client: &Arc<Client>| {
        let number = bench.workload.choose(keys);
        (purse(client, number), &counts[number as usize])
    };
    let transfer = async |client: &mut Arc<Client>| {
        let (purse, [started, finished]) = any(client);
        started.update(|count| count + 1);
        purse.transfer(-1, 1).await?;
        finished.update(|count| count + 1);
        Ok(())
    };
    let balance = async |client: &mut Arc<Client>| {
        let (purse, [started, finished]) = any(client);
        let least = finished.get();
        purse
            .read(|count| (least..=started.get()).contains(&count))
            .await
    };
    bench
        .measure_both(
            &mut connect(bench),
            ("transfer", transfer),
            ("balance", balance),
        )
        .await
}

/// A client of a ledger, and its accounts: one at each shard.
struct Purse {
    client: Arc<Client>,
    accounts: Vec<String>,
}

impl Purse {
    fn new((owner, client): (String, Arc<Client>)) -> Self {
        let names = (0..).map(|name| format!("{owner}.{name}"));
        let shards = client.nodes().count() - 1;
        let mut accounts = BTreeMap::new();
        for account in names {
            accounts.entry(client.shard(&account)).or_insert(account);
            if accounts.len() == shards {
                break;
            }
        }
        let accounts = accounts.into_values().collect();
        Self { client, accounts }
    }

    /// Changes the first account by `first`, and each other one by `others`.
    fn changes(&self, first: i64, others: i64) -> Vec<Change> {
        let by = std::iter::once(first).chain(std::iter::repeat(others));
        let accounts = self.accounts.iter().cloned().zip(by);
        accounts
            .map(|(account, by)| Change { account, by })
            .collect()
    }

    async fn transfer(&self, first: i64, others: i64) -> Result<(), CallError> {
        self.client.transfer(self.changes(first, others)).await
    }

    /// Requests a transfer that must be declined for insufficient funds.
    async fn overdraw(&self) -> Result<()> {
        let account = self.accounts[0].clone();
        let expected = Some(Obstacle::Insufficient { account });
        match self
            .client
            .try_transfer(self.changes(-(1 << 60), 1))
            .await?
        {
            Err(aborted) if aborted.obstacle == expected => Ok(()),
            Err(aborted) => Err(CallError::from(aborted).into()),
            Ok(()) => bail!("an overdraft was not declined"),
        }
    }

    /// Reads the balance of one of the accounts, and verifies the number of transfers that it shows.
    async fn read(&self, is_expected: impl Fn(i64) -> bool) -> Result<()> {
        let index = fastrand::usize(..self.accounts.len());
        let account = &self.accounts[index];
        let balance = self.client.balance(account).await?;
        let transfers = if index == 0 {
            FUNDS - balance
        } else {
            balance - FUNDS
        };
        if !is_expected(transfers) {
            bail!("the balance {balance} of {account} does not match the benchmark's transfers");
        }
        Ok(())
    }
}
