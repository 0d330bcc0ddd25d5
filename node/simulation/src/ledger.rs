//! The scenario of the ledger.
//!
//! Each transfer also pays 1 into an account of its own, the receipt. At the end, the receipts show
//! which transfers were committed, and so determine every balance exactly.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use quorate::consistency::Moment;
use quorate::ledger::{Amount, Change, Ledger, Output, Role, State};
use quorate::protocol::ProcessId;
use quorate::two_phase_commit::{self, TwoPhaseCommit};
use quorate_node::environment::sleep;
use quorate_node::ledger::{Accounts, Client, Timed};
use quorate_node::transport::CallError;

use crate::cluster::{Boot, CLUSTER, Cluster, Exit};
use crate::events::Event;
use crate::history::{Action, History, Key};
use crate::injection::{disable, inject_faults, power_cycle};
use crate::observer::{Observed, Observer};
use crate::outcome::Violation::{Growth, LostWrite, Unavailable, WrongBalance};
use crate::outcome::{count, history, violate};
use crate::overload::{check_throughput, start_crowd};
use crate::plan::Plan;
use crate::workload::{RECOVERY, Workload, eventually, record, settle, start_clients, think};
use crate::world::machine::{self, Undo};
use crate::world::triggers;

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

pub(crate) async fn scenario(plan: Plan) -> Option<()> {
    let (workload, size) = (Workload::new(&plan), plan.settings.nodes);
    let cluster = Cluster::start(plan, size, |boot| Box::pin(serve(boot)));
    let bank = Rc::new(Bank {
        cluster: Rc::clone(&cluster),
        workload,
        transfers: RefCell::default(),
    });
    let clients = start_clients(&cluster.plan, |_, rng| Rc::clone(&bank).work(rng));
    let connect = |patience: Duration| {
        let nodes = cluster.addresses.clone();
        move || Client::new(CLUSTER, HANDSHAKE, nodes.clone(), patience)
    };
    let of_crowd = Rc::clone(&bank);
    let crowd = start_crowd(connect(cluster.plan.settings.patience), move |client| {
        let bank = Rc::clone(&of_crowd);
        async move {
            let [receipt, account] = [(); 2].map(|()| bank.workload.unique_key());
            drop(bank.transfer(&client, receipt, vec![(account, 1)]).await);
        }
    });
    inject_faults(&cluster).await;

    // A transfer needs the coordinator and its own shards, but no others.
    let absent = fastrand::u16(1..size);
    let disabled = Undo::all(
        cluster
            .node(absent)
            .iter()
            .filter(|_| cluster.is_founded())
            .map(disable),
    );
    let client = connect(RECOVERY / 4)();
    let account = || loop {
        let key = bank.workload.unique_key();
        if client.shard(&key.to_string()).0 != absent {
            break key;
        }
    };
    let probe = async || {
        bank.transfer(&client, account(), vec![(account(), 1)])
            .await
    };
    eventually(Unavailable, "a transfer between healed shards", probe).await?;

    drop((clients, crowd));
    if cluster.is_founded() && fastrand::u8(..4) == 0 {
        let shard = client.shard(&account().to_string());
        check_forgetting(&cluster, &client, shard, probe).await?;
    }

    drop(disabled);
    power_cycle(&cluster);
    bank.audit(&client).await?;

    let deposit = async move |client: &Client| {
        let change = |()| Change {
            account: bank.workload.unique_key().to_string(),
            by: 1,
        };
        client.transfer([(); 2].map(change).into()).await.is_ok()
    };
    check_throughput(&cluster, connect(RECOVERY), deposit).await;
    Some(())
}

/// Checks that a healthy shard forgets finished transfers, whatever the absent one has missed.
async fn check_forgetting(
    cluster: &Cluster,
    client: &Client,
    shard: ProcessId,
    transfer: impl AsyncFn() -> Result<(), CallError>,
) -> Option<()> {
    const TRANSFERS: u64 = 30;
    count(Event::Forgetting);
    // The coordinator has then given up all transfers that need the absent shard.
    sleep(4 * cluster.plan.settings.ledger.deadline).await;
    for _ in 0..TRANSFERS {
        eventually(Unavailable, "a transfer between healed shards", &transfer).await?;
    }
    let has_forgotten = async || {
        transfer().await.map_err(|error| error.to_string())?;
        match client
            .status(shard)
            .await
            .map_err(|it| it.to_string())?
            .remembered
        {
            ..5 => Ok(()),
            remembered => Err(format!("it remembers {remembered}")),
        }
    };
    eventually(Growth, "a shard to forget its transactions", has_forgotten).await
}

async fn serve(boot: Boot) -> Result<(), Exit> {
    let protocol = TwoPhaseCommit::new(boot.cluster.addresses.len() - 1);
    let protocol = Ledger::new(protocol.expect("the plan has shards"));
    let service = Accounts::new(boot.cluster.plan.settings.ledger.clone()).with_disk(boot.disk());
    let site = boot.site(HANDSHAKE).await?;
    boot.run(site.assemble(protocol, Observed(service, Doubts)).await?)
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
    async fn work(self: Rc<Self>, mut rng: Rng) {
        let (plan, nodes) = (&self.cluster.plan, self.cluster.addresses.clone());
        let client = Client::new(CLUSTER, HANDSHAKE, nodes, plan.settings.patience);
        loop {
            think(plan, &mut rng).await;
            let [from, to] = [(); 2].map(|()| self.workload.shared_key(&mut rng, 6, 10));
            let (amount, receipt) = (rng.i64(1..100), self.workload.unique_key());
            // The history has the result.
            let _ = match rng.bool() {
                true => balance(&client, from).await.map(drop),
                false if from == to => self.transfer(&client, receipt, vec![(to, 500)]).await,
                false => {
                    self.transfer(&client, receipt, vec![(from, -amount - 1), (to, amount)])
                        .await
                }
            };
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
            eventually(Unavailable, "a final balance", async || {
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
