//! The clients of the key-value store.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use fastrand::Rng;
use futures_util::future::{join, join_all};
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Origin, StateMachine};
use quorate_node::environment::now;
use quorate_node::key_value::{
    Answer, Backup, Client, Command, Map, Operation, Query, Refusal, Reply, Session,
};
use quorate_node::transport::{CallError, Calls};

use super::run::{Run, usable};
use crate::cluster::{CLUSTER, until};
use crate::events::Event;
use crate::history::{Action, History, Key, Value, name};
use crate::outcome::Violation::{InconsistentHistory, LostWrite};
use crate::outcome::{count, history, violate};
use crate::service::Service;
use crate::workload::{Workload, check_kept, record, think};
use crate::world::machine::Machine;

/// The average number of operations after which a client reads all keys as a range.
const OPERATIONS_PER_RANGE: u8 = 8;

fn shared_key(run: &Run, rng: &mut Rng) -> Key {
    let key = run.workload.shared_key(rng, 2, 12);
    run.monitor().watch(key);
    key
}

pub(super) async fn work(run: Run, number: u16, mut rng: Rng) {
    until(|| run.monitor().roster.is_some()).await;
    loop {
        think(&run.cluster.plan, &mut rng).await;
        // A client without a roster cannot recognise a wiped sole founder.
        let Err(error) = match number == 2 && run.cluster.addresses.len() > 1 {
            true if !run.workload.is_healed.get() => work_without_roster(&run, &mut rng).await,
            _ => work_in_session(&run, &mut rng).await,
        };
        tracing::debug!(%error, "the client restarts");
    }
}

/// A client, and its sessions that no write is using.
pub(crate) struct Writer(Arc<Client>, RefCell<Vec<Session>>);

impl Service for Run {
    type Client = Writer;

    fn workload(&self) -> &Rc<Workload> {
        &self.workload
    }

    fn connect(&self, patience: Duration) -> Writer {
        let client = self.client_by_file(patience).with_roster(&self.roster());
        Writer(Arc::new(client), RefCell::default())
    }

    async fn write(&self, Writer(client, idle): &Writer) -> Result<(), CallError> {
        let known = idle.borrow_mut().pop();
        let mut session = match known {
            Some(session) => session,
            None => client.session().await?,
        };
        write_permanently(self, &mut session, self.workload.short_number()).await?;
        idle.borrow_mut().push(session);
        Ok(())
    }

    async fn read_at(&self, node: Machine, key: Key, patience: Duration) {
        let (node, roster) = (ProcessId(node), self.roster());
        let addresses = roster
            .address(node)
            .map(|it| vec![it.clone(); node.index() + 1]);
        let calls = Calls::new(CLUSTER, self.handshake(), addresses.unwrap_or_default());
        let read = Operation::Read(Query::Get { key: name(key) });
        let call = async {
            match calls.ask(node, read, (now() + patience).into()).await {
                Ok(Ok::<_, Refusal>(Answer::Replied(Reply::Value(it)))) => {
                    Ok(Action::Read(self.workload.decode(it)))
                }
                other => Err(CallError::NotDone {
                    why: format!("{other:?}").into(),
                }),
            }
        };
        // A backup is a read too, and must have everything that was committed before.
        let (committed, backup) = (self.monitor().committed.index, fastrand::u64(..));
        let backup = calls.ask(
            node,
            Operation::BeginBackup { backup },
            (now() + patience).into(),
        );
        if let (_, Ok(Ok(Answer::Backup { summary, .. }))) =
            join(record(key, None, call), backup).await
            && summary.index < committed
        {
            let (node, index) = (node.0, summary.index);
            violate(
                LostWrite,
                format!("a backup of node {node} has {index} of {committed} entries"),
            );
        }
    }

    async fn write_and_read(
        &self,
        Writer(client, _): &Writer,
        value: Bytes,
    ) -> Result<Option<Bytes>, CallError> {
        client.session().await?.put("largest".into(), value).await?;
        client.get("largest".into()).await
    }

    async fn prepare(&self, Writer(client, idle): &Writer, writes: usize) {
        let sessions = join_all((0..writes).map(|_| client.session())).await;
        idle.borrow_mut().extend(sessions.into_iter().flatten());
    }

    fn members(&self) -> Vec<Machine> {
        let is_intact = |id: &Machine| {
            self.cluster
                .node(*id)
                .is_some_and(|it| !it.is_damaged.get())
        };
        usable(self)
            .iter()
            .map(|it| it.0)
            .filter(is_intact)
            .collect()
    }

    fn spare(&self) -> Vec<Machine> {
        let voters = self.roster().membership.voters;
        let is_whole = voters.len() >= 3 && usable(self) == voters;
        voters.iter().filter(|_| is_whole).map(|it| it.0).collect()
    }
}

async fn work_in_session(run: &Run, rng: &mut Rng) -> Result<Infallible, CallError> {
    let (plan, workload) = (&run.cluster.plan, &run.workload);
    let mut client = run.client_by_file(plan.settings.patience);
    if rng.bool() || workload.is_healed.get() {
        client = client.with_roster(&run.roster());
    }
    let client = Arc::new(client);
    let mut session = workload.timed(client.session()).await?;
    let mut seen = BTreeMap::<Key, Value>::new();
    // A client that only reads is not driven away from a deposed leader by its own writes.
    let choices = if rng.u8(..4) == 0 { 4 } else { 10 };
    loop {
        think(plan, rng).await;
        if rng.u8(..OPERATIONS_PER_RANGE) == 0
            && !workload.is_healed.get()
            && let Err(error) = check_range(run, &mut session).await
        {
            tracing::debug!(%error, "a range has failed");
        }
        let (key, new) = (shared_key(run, rng), || Some(workload.number()));
        let read = async { Ok(Action::Read(workload.decode(client.get(name(key)).await?))) };
        let operation = async {
            match rng.u8(..choices) {
                0..4 => record(key, None, read).await,
                4..6 => write(run, &mut session, key, new()).await,
                6 => write(run, &mut session, key, None).await,
                7 => write_permanently(run, &mut session, workload.number()).await,
                _ => {
                    swap(
                        run,
                        &mut session,
                        key,
                        seen.get(&key).copied().flatten(),
                        new(),
                    )
                    .await
                }
            }
        };
        let result = workload.timed(operation).await;
        // In a healed cluster, only a client that may have lost all members needs a new roster.
        let mut restarts = || match workload.is_healed.get() {
            true => run.roster().version > 0,
            false => rng.u8(..3) == 0,
        };
        match result {
            Ok(Action::Read(value) | Action::Write(value) | Action::Swap(_, value)) => {
                seen.insert(key, value);
            }
            Err(error) if restarts() => return Err(error),
            _ => {}
        }
    }
}

pub(super) async fn write(
    run: &Run,
    session: &mut Session,
    key: Key,
    value: Value,
) -> Result<Action, CallError> {
    let call = async {
        match value {
            Some(number) => session.put(name(key), run.workload.encode(number)).await?,
            None => session.delete(name(key)).await.map(drop)?,
        }
        Ok(Action::Write(value))
    };
    record(key, Some(Action::Write(value)), call).await
}

async fn swap(
    run: &Run,
    session: &mut Session,
    key: Key,
    old: Value,
    new: Value,
) -> Result<Action, CallError> {
    let encode = |value: Value| value.map(|number| run.workload.encode(number));
    let call = async {
        Ok(
            match session
                .compare_and_swap(name(key), encode(old), encode(new))
                .await?
            {
                true => Action::Swap(old, new),
                false => Action::FailedSwap(old, new),
            },
        )
    };
    record(key, Some(Action::Swap(old, new)), call).await
}

/// Writes a key that nothing overwrites.
async fn write_permanently(
    run: &Run,
    session: &mut Session,
    number: u64,
) -> Result<Action, CallError> {
    let key = run.workload.unique_key();
    let action = swap(run, session, key, None, Some(number)).await?;
    run.workload.permanent.borrow_mut().insert(key, number);
    Ok(action)
}

/// Sends requests without a roster to one node of the cluster file, which may have to forward the requests.
async fn work_without_roster(run: &Run, rng: &mut Rng) -> Result<Infallible, CallError> {
    let (plan, workload) = (&run.cluster.plan, &run.workload);
    let calls = Calls::<Result<Answer, Refusal>>::new(
        CLUSTER,
        run.handshake(),
        run.cluster.addresses.clone(),
    );
    let (node, client) = (
        ProcessId(rng.u16(..calls.count())),
        ClientId(rng.u128(..).to_le_bytes()),
    );
    let ask = async |operation: Operation| {
        let answer = calls
            .ask(node, operation, (now() + plan.settings.patience).into())
            .await?;
        answer.map_err(|refusal| match (format!("{refusal:?}").into(), refusal) {
            (why, Refusal::Deposed { .. }) => CallError::Unknown { why },
            (why, _) => CallError::NotDone { why },
        })
    };
    let mut origin = match ask(Operation::Open { client }).await? {
        Answer::Opened(session) => Origin {
            client,
            session,
            sequence: 0,
        },
        other => panic!("{other:?} does not open a session"),
    };
    loop {
        think(plan, rng).await;
        origin.sequence += 1;
        let (key, number) = (shared_key(run, rng), workload.number());
        let command = Command::Put {
            key: name(key),
            value: workload.encode(number),
        };
        let (intent, operation) = match rng.bool() {
            true => (
                Some(Action::Write(Some(number))),
                Operation::Execute { origin, command },
            ),
            false => (None, Operation::Read(Query::Get { key: name(key) })),
        };
        let call = async {
            match (ask(operation).await?, intent) {
                (Answer::Replied(Reply::Done), Some(write)) => Ok(write),
                (Answer::Replied(Reply::Value(it)), None) => Ok(Action::Read(workload.decode(it))),
                (other, _) => panic!("{other:?} does not answer {intent:?}"),
            }
        };
        workload.timed(record(key, intent, call)).await?;
    }
}

/// Reads all keys, and checks that the map has had exactly these pairs at some moment since the
/// range began. Gives up once the cluster is healed, because operations must then be prompt.
async fn check_range(run: &Run, session: &mut Session) -> Result<(), CallError> {
    let (client, committed) = (Arc::clone(session.client()), run.monitor().committed.index);
    let mut pages = client.range(Bytes::new(), None, u64::MAX).await?;
    let (mut map, mut fetched) = (Map::default(), 0);
    while let Some(pairs) = pages.next_page().await? {
        for (key, value) in pairs {
            map.apply(&Command::Put { key, value });
        }
        fetched += 1;
        if fetched == 1 && pages.rest().is_some() {
            // Write the lowest key and then the highest. No moment has only the second write.
            let value = run.workload.encode(run.workload.short_number());
            for key in ["!", "~"] {
                if !run.workload.is_healed.get() {
                    session.put(key.into(), value.clone()).await?;
                }
            }
        }
        if run.workload.is_healed.get() {
            return Ok(());
        }
    }
    let moment = run.monitor().moments.get(&map.pairs_hash()).copied();
    if moment.is_none_or(|index| index < committed) {
        let evidence = format!(
            "a range of {fetched} pages shows a state that has not existed since index {committed}"
        );
        violate(InconsistentHistory, evidence);
    }
    if fetched > 1 {
        count(Event::LongRange);
    }
    Ok(())
}

/// Takes a backup, and checks it as a read of every key.
pub(super) async fn check_backup(run: &Run) -> Result<(), CallError> {
    let (invoked, acknowledged) = (
        history(History::tick),
        run.workload.permanent.borrow().clone(),
    );
    let mut file = Vec::new();
    run.client()
        .backup()
        .await?
        .write(&mut file)
        .expect("the parts match the summary");
    let backup = Backup::read(&mut &file[..]).expect("the file is a backup");
    let map = Map::restore(&backup.chunks).expect("the parts are a map");
    for key in history(|it| it.keys()) {
        let Reply::Value(found) = map.query(&Query::Get { key: name(key) }) else {
            unreachable!("a get returns a value")
        };
        let found = run.workload.decode(found);
        check_kept(key, acknowledged.get(&key).copied(), found);
        history(|it| it.complete(invoked, key, Action::Read(found)));
    }
    count(Event::Backup);
    Ok(())
}
