//! The scenario of write-once registers.

use std::rc::Rc;
use std::time::Duration;

use fastrand::Rng;
use quorate::protocol::ProcessId;
use quorate::registers::Registers;
use quorate_node::environment::now;
use quorate_node::registers::{Answer, Client, Operation, PROTOCOL, Service};
use quorate_node::transport::{CallError, Calls};

use crate::cluster::{Boot, CLUSTER, Cluster, Exit};
use crate::events::Event;
use crate::history::{Action, Key};
use crate::injection::{disable, inject_faults, power_cycle};
use crate::outcome::Violation::{self, Unavailable};
use crate::outcome::{count, history, violate};
use crate::overload::{check_throughput, start_crowd};
use crate::plan::Plan;
use crate::workload::{RECOVERY, Workload, check_kept, eventually, record, start_clients, think};
use crate::world::machine::Undo;

pub(crate) async fn scenario(plan: Plan) -> Option<()> {
    let (workload, size) = (Workload::new(&plan), plan.settings.nodes);
    let cluster = Cluster::start(plan, size, |boot| Box::pin(serve(boot)));
    let clients = start_clients(&cluster.plan, |_, rng| {
        work(Rc::clone(&cluster), Rc::clone(&workload), rng)
    });
    let connect = |patience: Duration| {
        let nodes = cluster.addresses.clone();
        move || Client::new(CLUSTER, nodes.clone(), patience)
    };
    let of_crowd = Rc::clone(&workload);
    let crowd = start_crowd(connect(cluster.plan.settings.patience), move |client| {
        let workload = Rc::clone(&of_crowd);
        async move { drop(write(&client, &workload, workload.unique_key()).await) }
    });
    inject_faults(&cluster).await;

    let mut nodes = cluster.nodes();
    fastrand::shuffle(&mut nodes);
    nodes.sort_by_key(|node| node.is_damaged.get());
    let others = nodes.iter().skip(usize::from(size / 2 + 1));
    let disabled = Undo::all(others.filter(|_| cluster.is_founded()).map(disable));
    let client = connect(RECOVERY)();
    let probe = async || write(&client, &workload, workload.unique_key()).await;
    eventually(Unavailable, "a write by a majority", probe).await?;

    drop((disabled, clients, crowd));
    power_cycle(&cluster);
    audit(&cluster, &workload).await?;

    let write = async move |client: &Client| {
        let name = workload.unique_key().to_string();
        client.write(name, "value".into()).await.is_ok()
    };
    check_throughput(&cluster, connect(RECOVERY), write).await;
    Some(())
}

async fn serve(boot: Boot) -> Result<(), Exit> {
    let protocol = Registers::new(boot.cluster.addresses.len()).expect("the plan has nodes");
    let service = Service::new(boot.cluster.plan.settings.registers.clone()).with_disk(boot.disk());
    let site = boot.site(PROTOCOL).await?;
    boot.run(site.assemble(protocol, service).await?).await
}

async fn work(cluster: Rc<Cluster>, workload: Rc<Workload>, mut rng: Rng) {
    let client = Client::new(
        CLUSTER,
        cluster.addresses.clone(),
        cluster.plan.settings.patience,
    );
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
            true => write(&client, &workload, key).await,
            false => record(key, None, read).await,
        };
    }
}

/// A write is a swap from no value. If it finds another value, it is a read.
async fn write(client: &Client, workload: &Workload, key: Key) -> Result<Action, CallError> {
    let number = workload.number();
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

/// Reads every register at every intact node.
async fn audit(cluster: &Cluster, workload: &Workload) -> Option<()> {
    let calls = Calls::<Answer>::new(CLUSTER, PROTOCOL, cluster.addresses.clone());
    for key in history(|it| it.keys()) {
        let mut chosen = None;
        for node in cluster.nodes().iter().filter(|node| !node.is_damaged.get()) {
            let read = async || {
                let (read, deadline) = (
                    Operation::Read(key.to_string()),
                    now() + Duration::from_secs(5),
                );
                match calls.ask(ProcessId(node.id), read, deadline.into()).await? {
                    Answer::Holds(value) => Ok(Action::Read(workload.decode(value))),
                    other => Err(CallError::NotDone {
                        why: format!("{other:?}"),
                    }),
                }
            };
            let read = eventually(Unavailable, "a final read", async || {
                record(key, None, read()).await
            });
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
