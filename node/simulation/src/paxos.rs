//! The scenario of write-once registers.

use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use fastrand::Rng;
use futures_util::future::join_all;
use quorate::protocol::ProcessId;
use quorate::registers::Registers;
use quorate::timing::STRETCH_MAX;
use quorate_node::environment::{now, sleep, timeout};
use quorate_node::registers::{Answer, Client, Operation, PROTOCOL, Service};
use quorate_node::transport::{CallError, Calls};

use crate::cluster::{Boot, CLUSTER, Cluster, Exit};
use crate::drills;
use crate::events::Event;
use crate::history::{Action, Key};
use crate::injection::{Subject, all_peer_links, disable, inject_faults, power_cycle};
use crate::outcome::Violation::{self, Unavailable};
use crate::outcome::{count, history, violate};
use crate::overload::start_crowd;
use crate::plan::Plan;
use crate::rest::write_promptly;
use crate::service::{self, PATIENCE, Service as _, impose_climate};
use crate::workload::{Workload, check_kept, record, start_clients, think};
use crate::world::disk::{self, Condition::NearlyFull};
use crate::world::machine::{Machine, Undo};
use crate::world::network::{self, Condition::Delayed};

#[derive(Clone)]
struct Run(Rc<Cluster>, Rc<Workload>);

impl Subject for Run {
    fn cluster(&self) -> &Rc<Cluster> {
        &self.0
    }
}

impl service::Service for Run {
    type Client = Client;

    fn workload(&self) -> &Rc<Workload> {
        &self.1
    }

    fn connect(&self, patience: Duration) -> Client {
        Client::new(CLUSTER, self.0.addresses.clone(), patience)
    }

    async fn write(&self, client: &Client) -> Result<(), CallError> {
        let (key, number) = (self.1.unique_key(), self.1.short_number());
        write(client, &self.1, key, number).await.map(drop)
    }

    async fn read_at(&self, node: Machine, key: Key, patience: Duration) {
        let calls = Calls::new(CLUSTER, PROTOCOL, self.0.addresses.clone());
        drop(read_at(&calls, &self.1, node, key, patience).await);
    }

    async fn write_and_read(
        &self,
        client: &Client,
        value: Bytes,
    ) -> Result<Option<Bytes>, CallError> {
        // The response has the value.
        client.write("largest".into(), value).await.map(Some)
    }

    async fn visit_all(&self) {
        let calls = Calls::<Answer>::new(CLUSTER, PROTOCOL, self.0.addresses.clone());
        // A node times one decree at once, and may still be timing one that nobody proposes.
        for _ in 0..2 {
            sleep(self.0.plan.settings.registers.resend * STRETCH_MAX).await;
            for node in self.members() {
                let (name, value) = (format!("visit {}", self.1.number()), "value".into());
                let (write, deadline) = (Operation::Write { name, value }, now() + PATIENCE);
                drop(calls.ask(ProcessId(node), write, deadline.into()).await);
            }
        }
    }

    fn spare(&self) -> Vec<Machine> {
        self.members()
    }
}

pub(crate) async fn scenario(plan: Plan) -> Option<()> {
    let (workload, size) = (Workload::new(&plan), plan.settings.nodes);
    let _slow = impose_climate(&plan);
    let cluster = Cluster::start(plan, size, |boot| Box::pin(serve(boot)));
    let run = Run(Rc::clone(&cluster), Rc::clone(&workload));
    let clients = start_clients(&cluster.plan, |_, rng| work(run.clone(), rng));
    let crowd = start_crowd(&run);
    inject_faults(&cluster).await;

    let mut nodes = cluster.nodes();
    fastrand::shuffle(&mut nodes);
    nodes.sort_by_key(|node| node.is_damaged.get());
    let others = nodes.iter().skip(usize::from(size / 2 + 1));
    let disabled = Undo::all(others.filter(|_| cluster.is_founded()).map(disable));
    let client = run.connect(workload.bounds().recovery());
    let probe = async || run.write(&client).await;
    workload
        .recovers(Unavailable, "a write by a majority", probe)
        .await?;

    drop((disabled, client));
    workload.check_clients().await;
    drop((clients, crowd));
    if !cluster.is_intact() {
        decide_all(&run).await?;
    }
    let own = async {
        match fastrand::u8(..4) {
            0 => check_duel(&run).await,
            1 => drills::serve_with_full_disks(&run, fastrand::choice(run.members())?).await,
            2 => outgrow_disk(&run).await,
            _ => check_exhausted_node(&run).await,
        }
    };
    drills::run(&run, own).await;
    power_cycle(&cluster);
    audit(&cluster, &workload).await
}

/// A learner inquires about a decree until it is decided. If its proposer has lost its disk, only
/// another write ends that.
async fn decide_all(run: &Run) -> Option<()> {
    let (Run(_, workload), client) = (run, run.connect(PATIENCE));
    let mut open = history(|it| it.keys());
    open.retain(|key| !workload.permanent.borrow().contains_key(key));
    for key in open {
        let decide = async || write(&client, workload, key, workload.short_number()).await;
        workload.recovers(Unavailable, "a write", decide).await?;
    }
    Some(())
}

/// A node always has space for the next value, but eventually not for a checkpoint of all values.
/// Its disk reports a checkpoint that uses up the reserve.
async fn outgrow_disk(run: &Run) -> Option<()> {
    const VALUE_BYTES: u64 = 1 << 15;
    const VALUES: u64 = 16;
    let (node, reserve) = (fastrand::choice(run.spare())?, run.0.plan.settings.reserve);
    if reserve > VALUES * VALUE_BYTES {
        return None;
    }
    tracing::warn!("the registers outgrow the disk of node {node}");
    let client = run.connect(PATIENCE);
    for number in 0..VALUES {
        let _tight = disk::space::leave_free(node, reserve + 3 * VALUE_BYTES);
        let value = Bytes::from(vec![1; VALUE_BYTES as usize]);
        let write = async || {
            client
                .write(format!("filler {number}"), value.clone())
                .await
        };
        (run.1
            .recovers(Unavailable, "a write beside a tight disk", write))
        .await?;
        sleep(run.1.bounds().request()).await;
    }
    // A write starts the next checkpoint, once the postponed one has finished.
    sleep(disk::LOOK + run.1.bounds().request()).await;
    let writes = async || write_promptly(run, &client).await;
    run.1.recovers(Unavailable, "prompt writes", writes).await
}

/// A node whose disk is exhausted must store nothing further, while the others serve.
async fn check_exhausted_node(run: &Run) -> Option<()> {
    let node = fastrand::choice(run.spare())?;
    count(Event::ExhaustedNode);
    tracing::warn!("the disk of node {node} is exhausted");
    let _full = disk::impose(node, NearlyFull(0));
    sleep(disk::LOOK).await;
    let (before, client) = (disk::count_writes(node), run.connect(PATIENCE));
    let writes = async || write_promptly(run, &client).await;
    run.1
        .recovers(Unavailable, &format!("writes without node {node}"), writes)
        .await?;
    sleep(run.1.bounds().request()).await;
    if let writes @ 1.. = disk::count_writes(node) - before {
        violate(
            Violation::ReserveUsedUp,
            format!("node {node} has written {writes} times to its exhausted disk"),
        );
    }
    Some(())
}

/// All nodes propose for one register, and a ballot takes far longer than the first back-off.
async fn check_duel(run: &Run) -> Option<()> {
    const DELAY: Duration = Duration::from_millis(300);
    count(Event::Duel);
    tracing::warn!("the nodes are {DELAY:?} apart, and all propose for one register");
    let _distant = network::impose(Delayed(DELAY), all_peer_links());
    let (key, bounds) = (run.1.unique_key(), run.1.bounds());
    // A ballot has two round trips.
    let bound = bounds.duel(4 * (DELAY + bounds.round()));
    let calls = &Calls::<Answer>::new(CLUSTER, PROTOCOL, run.0.addresses.clone());
    let writes = run.members().into_iter().map(async |node| {
        let (name, value) = (format!("duel {key}"), run.1.encode(run.1.short_number()));
        let write = Operation::Write { name, value };
        if let Err(why) = calls
            .ask(ProcessId(node), write, (now() + 2 * bound).into())
            .await
        {
            tracing::info!(%why, "a rival has no response");
        }
    });
    if timeout(bound, join_all(writes)).await.is_err() {
        violate(
            Violation::Late,
            format!("the nodes still duel for a register after {bound:.1?}"),
        );
    }
    Some(())
}

async fn serve(boot: Boot) -> Result<(), Exit> {
    let protocol = Registers::new(boot.cluster.addresses.len()).expect("the plan has nodes");
    let service = Service::new(boot.cluster.plan.settings.registers.clone()).with_disk(boot.disk());
    let site = boot.site(PROTOCOL).await?;
    boot.run(site.assemble(protocol, service).await?).await
}

async fn work(run: Run, mut rng: Rng) {
    let Run(cluster, workload) = &run;
    let client = run.connect(cluster.plan.settings.patience);
    loop {
        think(&cluster.plan, &mut rng).await;
        let key = workload.shared_key(&mut rng, 2, 3);
        let read = async {
            Ok(Action::Read(
                workload.decode(client.read(key.to_string()).await?),
            ))
        };
        // The history has the result.
        let _ = match rng.bool() {
            true => {
                workload
                    .timed(write(&client, workload, key, workload.number()))
                    .await
            }
            false => workload.timed(record(key, None, read)).await,
        };
    }
}

/// A write is a swap from no value. If it finds another value, it is a read.
async fn write(
    client: &Client,
    workload: &Workload,
    key: Key,
    number: u64,
) -> Result<Action, CallError> {
    let swap = Action::Swap(None, Some(number));
    let call = async {
        let held = client
            .write(key.to_string(), workload.encode(number))
            .await?;
        let held = workload.decode(Some(held));
        if held != Some(number) {
            count(Event::ContendedRegister);
            return Ok(Action::Read(held));
        }
        workload.permanent.borrow_mut().entry(key).or_insert(number);
        Ok(swap)
    };
    record(key, Some(swap), call).await
}

async fn read_at(
    calls: &Calls<Answer>,
    workload: &Workload,
    node: Machine,
    key: Key,
    patience: Duration,
) -> Result<Action, CallError> {
    let (read, deadline) = (Operation::Read(key.to_string()), now() + patience);
    let call = async {
        match calls.ask(ProcessId(node), read, deadline.into()).await? {
            Answer::Holds(value) => Ok(Action::Read(workload.decode(value))),
            other => Err(CallError::NotDone {
                why: format!("{other:?}").into(),
            }),
        }
    };
    record(key, None, call).await
}

/// Reads every register at every intact node.
async fn audit(cluster: &Cluster, workload: &Workload) -> Option<()> {
    let calls = Calls::<Answer>::new(CLUSTER, PROTOCOL, cluster.addresses.clone());
    for key in history(|it| it.keys()) {
        let mut chosen = None;
        for node in cluster.nodes().iter().filter(|node| !node.is_damaged.get()) {
            let read = async || read_at(&calls, workload, node.id, key, PATIENCE).await;
            let read = workload.recovers(Unavailable, "a final read", read);
            if let Action::Read(found) = read.await? {
                check_kept(key, workload.permanent.borrow().get(&key).copied(), found);
                if chosen.is_some() && found != chosen {
                    violate(
                        Violation::Divergence,
                        format!(
                            "key {key} has {chosen:?}, but {found:?} at node {}",
                            node.id
                        ),
                    );
                }
                chosen = found;
            }
        }
    }
    Some(())
}
