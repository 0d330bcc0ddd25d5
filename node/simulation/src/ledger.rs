//! The scenario of the ledger.
//!
//! Each transfer also pays 1 into an account of its own, the receipt. At the end, the receipts show
//! which transfers were committed, and so determine every balance exactly.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use quorate::consistency::Moment;
use quorate::ledger::{Amount, Change, Ledger, Output, Role, State, shard_of};
use quorate::protocol::ProcessId;
use quorate::timing::transmission;
use quorate::two_phase_commit::COORDINATOR;
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_node::environment::{sleep, timeout};
use quorate_node::ledger::{ACCOUNT_MAX, Accounts, CHANGES_MAX, Client, Timed};
use quorate_node::transport::CallError;

use crate::cluster::{Boot, CLUSTER, Cluster, Exit};
use crate::drills;
use crate::events::Event;
use crate::history::{Action, History, Key};
use crate::injection::{Subject, all_peer_links, disable, inject_faults, power_cycle};
use crate::observer::Observer;
use crate::outcome::Violation::{Growth, Late, LostWrite, Unavailable, WrongBalance};
use crate::outcome::{count, history, violate};
use crate::overload::start_crowd;
use crate::plan::Plan;
use crate::service::{PATIENCE, Service, impose_climate};
use crate::workload::{Workload, eventually, record, settle, start_clients, think};
use crate::world::disk::{self, Condition::NearlyFull};
use crate::world::machine::{self, CROWD, Machine, Undo};
use crate::world::network::{
    self,
    Condition::{Delayed, Throttled},
};
use crate::world::{scheduler, triggers};

const HANDSHAKE: &str = <TwoPhaseCommit>::NAME;

struct Transfer {
    invoked: Moment,
    changes: Vec<(Key, Amount)>,
    /// Whether the client was told of a commit or an abort.
    is_committed: Option<bool>,
}

struct Bank {
    cluster: Rc<Cluster>,
    workload: Rc<Workload>,
    /// By receipt.
    transfers: RefCell<BTreeMap<Key, Transfer>>,
}

impl Subject for Rc<Bank> {
    fn cluster(&self) -> &Rc<Cluster> {
        &self.cluster
    }
}

impl Service for Rc<Bank> {
    type Client = Client;

    fn workload(&self) -> &Rc<Workload> {
        &self.workload
    }

    fn connect(&self, patience: Duration) -> Client {
        Client::new(CLUSTER, HANDSHAKE, self.cluster.addresses.clone(), patience)
    }

    async fn write(&self, client: &Client) -> Result<(), CallError> {
        let [receipt, account] = [(); 2].map(|()| self.new_account().0);
        self.transfer(client, receipt, vec![(account, 1)]).await
    }

    fn load_absent(&self) -> Option<Undo> {
        let client = Rc::new(self.connect(PATIENCE));
        // With lowered limits, the healthy lanes would take too long to drain.
        for _ in (0..100).filter(|_| self.cluster.plan.settings.percent_lowered == 0) {
            let (bank, client) = (Rc::clone(self), Rc::clone(&client));
            scheduler::spawn(
                CROWD,
                Box::pin(async move { drop(bank.write(&client).await) }),
            );
        }
        Some(Undo::new(|| scheduler::kill(CROWD)))
    }

    /// A transfer needs the coordinator and its own shards, but no others.
    fn spare(&self) -> Vec<Machine> {
        (1..self.cluster.plan.settings.nodes).collect()
    }
}

pub(crate) async fn scenario(plan: Plan) -> Option<()> {
    let (workload, size) = (Workload::new(&plan), plan.settings.nodes);
    let _slow = impose_climate(&plan);
    let cluster = Cluster::start(plan, size, |boot| Box::pin(serve(boot)));
    let bank = Rc::new(Bank {
        cluster: Rc::clone(&cluster),
        workload: Rc::clone(&workload),
        transfers: RefCell::default(),
    });
    let clients = start_clients(&cluster.plan, |_, rng| Rc::clone(&bank).work(rng));
    let crowd = start_crowd(&bank);
    inject_faults(&cluster).await;

    let absent = cluster.node(fastrand::choice(bank.spare())?);
    let absent = absent.filter(|_| cluster.is_founded());
    let disabled = Undo::all(absent.iter().map(disable));
    workload.absent.set(absent.map(|node| node.id));
    let client = bank.connect(PATIENCE);
    let probe = async || bank.write(&client).await;
    workload
        .recovers(Unavailable, "a transfer between healed shards", probe)
        .await?;
    drop(crowd);
    if workload.absent.get().is_some() && fastrand::u8(..4) == 0 {
        drop(clients);
        check_forgetting(&bank, &client).await?;
        drop(disabled);
    } else {
        drop(disabled);
        workload.check_clients().await;
        drop(clients);
    }

    workload.absent.set(None);
    drop(client);
    let own = async {
        match fastrand::u8(..4) {
            0 => check_exhausted_shard(&bank).await,
            1 if cluster.plan.settings.percent_lowered == 0 => check_largest_transfer(&bank).await,
            2 => drills::serve_with_full_disks(&bank, COORDINATOR.0).await,
            _ => None,
        }
    };
    drills::run(&bank, own).await;
    power_cycle(&cluster);
    bank.audit(&bank.connect(PATIENCE)).await
}

/// The largest transfer to one shard takes longer than the deadline on the slowest supported links.
async fn check_largest_transfer(bank: &Rc<Bank>) -> Option<()> {
    count(Event::LargestTransfer);
    tracing::warn!("the largest transfer crosses slow links");
    let _slow = network::impose(Throttled(transmission(1) * 4 / 5), all_peer_links());
    let bound = 2 * transmission(CHANGES_MAX * ACCOUNT_MAX) + bank.workload.bounds().request();
    let client = bank.connect(bound);
    let accounts = (0..).map(|number| format!("{number:-<ACCOUNT_MAX$}"));
    let accounts = accounts
        .filter(|it| client.shard(it) == ProcessId(1))
        .take(CHANGES_MAX);
    let changes = Vec::from_iter(accounts.map(|account| Change { account, by: 1 }));
    let transfer = async || client.transfer(changes.clone()).await;
    eventually(
        Late,
        "the largest transfer on links of 2 Mbit/s",
        bound,
        transfer,
    )
    .await;
    Some(())
}

/// Checks that a shard whose disk is exhausted under load still finishes its prepared transactions.
async fn check_exhausted_shard(bank: &Rc<Bank>) -> Option<()> {
    let shard = fastrand::choice(bank.spare())?;
    count(Event::ExhaustedNode);
    tracing::warn!("the disk of node {shard} is exhausted under load");
    let client = bank.connect(PATIENCE);
    // Each transfer is prepared for long enough to meet the node's next look at its disk.
    let slow = network::impose(Delayed(Duration::from_millis(40)), all_peer_links());
    let _full = disk::impose(shard, NearlyFull(0));
    let load = (0..4).map(async |number| {
        sleep(Duration::from_millis(40) * number).await;
        while bank.write(&client).await.is_ok() {}
    });
    // The load ends with the first refusals, or with this timeout.
    let _ = timeout(Duration::from_secs(1), join_all(load)).await;
    drop(slow);
    let has_decided = async || match client.status(ProcessId(shard)).await {
        Ok(status) if status.in_doubt.is_empty() => Ok(()),
        Ok(status) => Err(format!("{} are in doubt", status.in_doubt.len())),
        Err(error) => Err(error.to_string()),
    };
    let goal = format!("node {shard} to finish its transactions on an exhausted disk");
    bank.workload.recovers(Late, &goal, has_decided).await;
    Some(())
}

/// Checks that a healthy shard forgets finished transfers, whatever the absent one has missed.
async fn check_forgetting(bank: &Rc<Bank>, client: &Client) -> Option<()> {
    const TRANSFERS: u64 = 30;
    count(Event::Forgetting);
    let (workload, (_, shard)) = (&bank.workload, bank.new_account());
    let transfer = async || bank.write(client).await;
    // The coordinator has then given up all transfers that need the absent shard.
    sleep(4 * bank.cluster.plan.settings.ledger.deadline).await;
    for _ in 0..TRANSFERS {
        workload
            .recovers(Unavailable, "a transfer between healed shards", transfer)
            .await?;
    }
    let has_forgotten = async || {
        transfer().await.map_err(|error| error.to_string())?;
        let status = client.status(shard).await.map_err(|it| it.to_string())?;
        match status.remembered {
            ..5 => Ok(()),
            remembered => Err(format!("it remembers {remembered}")),
        }
    };
    workload
        .recovers(Growth, "a shard to forget its transactions", has_forgotten)
        .await
}

async fn serve(boot: Boot) -> Result<(), Exit> {
    let protocol = TwoPhaseCommit::new(boot.cluster.addresses.len() - 1);
    let protocol = Ledger::new(protocol.expect("the plan has shards"));
    let service = Accounts::new(boot.cluster.plan.settings.ledger.clone()).with_disk(boot.disk());
    let site = boot.site(HANDSHAKE).await?;
    boot.run_observed(site.assemble(protocol, service).await?, Doubts)
        .await
}

struct Doubts;

impl Observer<Ledger<TwoPhaseCommit>> for Doubts {
    fn on_state(&mut self, state: &State<two_phase_commit::State>) {
        let is_in_doubt = matches!(&state.role, Role::Shard(it) if it.in_doubt().next().is_some());
        triggers::count_on_crash(Event::CrashInDoubt, is_in_doubt);
    }

    fn on_output(&mut self, output: &Output) {
        if let Output::Prepared(_) = output {
            triggers::announce(machine::current(), Event::Prepared);
        }
    }
}

impl Bank {
    /// An unused account on a shard that is not absent.
    fn new_account(&self) -> (Key, ProcessId) {
        loop {
            let key = self.workload.unique_key();
            let shard = shard_of(&key.to_string(), self.cluster.plan.settings.nodes - 1);
            if Some(shard.0) != self.workload.absent.get() {
                return (key, shard);
            }
        }
    }

    async fn work(self: Rc<Self>, mut rng: Rng) {
        let plan = &self.cluster.plan;
        let client = self.connect(plan.settings.patience);
        loop {
            think(plan, &mut rng).await;
            let [from, to] = [(); 2].map(|()| self.workload.shared_key(&mut rng, 6, 10));
            let (amount, receipt) = (rng.i64(1..100), self.workload.unique_key());
            let operation = async {
                match rng.bool() {
                    true => balance(&client, from).await.map(drop),
                    false if from == to => self.transfer(&client, receipt, vec![(to, 500)]).await,
                    false => {
                        self.transfer(&client, receipt, vec![(from, -amount - 1), (to, amount)])
                            .await
                    }
                }
            };
            let result = self.workload.timed(operation).await;
            // The shard may not know the decision yet.
            if result.is_ok() && self.transfers.borrow().contains_key(&receipt) && rng.bool() {
                drop(self.workload.timed(balance(&client, receipt)).await);
            }
        }
    }

    async fn transfer(
        &self,
        client: &Client,
        receipt: Key,
        mut changes: Vec<(Key, Amount)>,
    ) -> Result<(), CallError> {
        changes.push((receipt, 1));
        let invoked = history(History::tick);
        let note = |is_committed: Option<bool>| {
            let transfer = Transfer {
                invoked,
                changes: changes.clone(),
                is_committed,
            };
            self.transfers.borrow_mut().insert(receipt, transfer);
        };
        note(None);
        let mut request = Vec::new();
        for &(key, by) in &changes {
            history(|it| it.invoke(invoked, key, Action::Add(by)));
            request.push(Change {
                account: key.to_string(),
                by,
            });
        }
        let result = client.transfer(request).await;
        tracing::debug!(?changes, ?result);
        for &(key, by) in &changes {
            settle(invoked, key, &result.clone().map(|()| Action::Add(by)));
        }
        if !matches!(result, Err(CallError::Unknown { .. })) {
            note(Some(result.is_ok()));
        }
        result
    }

    async fn audit(&self, client: &Client) -> Option<()> {
        let read = async |key: Key| {
            self.workload
                .recovers(Unavailable, "a final balance", async || {
                    balance(client, key).await
                })
                .await
        };
        let mut sums = BTreeMap::<Key, Amount>::new();
        for (receipt, transfer) in self.transfers.take() {
            let paid = read(receipt).await?;
            match (transfer.is_committed, paid) {
                (Some(true), 0) => violate(LostWrite, format!("transfer {receipt} is missing")),
                (None | Some(true), 1) | (None | Some(false), 0) => {}
                _ => violate(WrongBalance, format!("receipt {receipt} has {paid}")),
            }
            for (key, by) in transfer
                .changes
                .into_iter()
                .filter(|(key, _)| *key != receipt)
            {
                *sums.entry(key).or_default() += by * paid;
                if transfer.is_committed.is_none() && paid == 0 {
                    history(|it| it.forget(transfer.invoked, key));
                }
            }
        }
        for (key, sum) in sums {
            let found = read(key).await?;
            if found != sum || found < 0 {
                violate(
                    WrongBalance,
                    format!("account {key} has {found}, and its transfers add up to {sum}"),
                );
            }
        }
        Some(())
    }
}

async fn balance(client: &Client, key: Key) -> Result<Amount, CallError> {
    let mut amount = 0;
    let call = async {
        amount = client.balance(&key.to_string()).await?;
        Ok(Action::Balance(amount))
    };
    record(key, None, call).await?;
    Ok(amount)
}
