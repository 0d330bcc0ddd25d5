//! The clients of a side: some for load, and a witness at each node, whose history is judged.

use std::cell::{Cell, RefCell};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::join_all;
use quorate::consistency::{
    self, HistoryError, Object, RegisterRequest, RegisterResponse, Session,
};
use quorate::protocol::ProcessId;
use quorate_command::namespaces::Side;
use quorate_node::transport::CallError;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};

use super::network::nodes_of;
use crate::bench::timeline::{Ending, Now, PATIENCE, Phase, Timeline};
use crate::config::Cluster;
use crate::services::Client;

/// The rate of each client, if it is answered in time. It is fixed, so that all kinds can be compared.
pub(super) const PER_SECOND: u64 = 100;
const PACE: Duration = Duration::from_millis(1000 / PER_SECOND);
/// How many objects a client writes, unless each can be written only once.
const OBJECTS: u64 = 100;
/// Witnesses work at the same moments, so often in each phase: then they see most of what is not consistent.
const MEETINGS: u32 = 4;
/// How many operations a witness makes each time: so few that the history can be judged.
const WITNESSED: u32 = 6;
/// How many objects both sides write while the network is cut.
const CONTESTED: u64 = 10;

/// The value of a register: `None` before the first write.
type Value = Option<u64>;
/// The history of the witnesses' operations.
pub(super) type History = consistency::History<RegisterRequest<Value>, RegisterResponse<Value>>;

/// The state that the clients of both sides share.
#[derive(Debug)]
pub(super) struct Shared {
    pub(super) now: watch::Receiver<Now>,
    pub(super) history: Mutex<History>,
    pub(super) agreement: Mutex<Agreement>,
}

/// The contested objects, as each side read them last.
#[derive(Debug, Default)]
pub(super) struct Agreement {
    shown: [Option<Vec<Value>>; 2],
    /// The time from the heal until then.
    pub(super) after: Option<Duration>,
}

/// Locks what nobody leaves in disorder.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The clients of a side.
pub(super) struct Clients<'a> {
    pub(super) side: Side,
    pub(super) cluster: &'a Cluster,
    /// The number of clients that write; as many others read.
    pub(super) number: usize,
    /// The duration of each phase.
    pub(super) phase: Duration,
    pub(super) shared: &'a Shared,
}

impl Clients<'_> {
    fn now(&self) -> Now {
        *self.shared.now.borrow()
    }

    /// Waits for a phase, or until the experiment is given up.
    async fn until(&self, phase: Phase) {
        let mut now = self.shared.now.clone();
        let _ = now.wait_for(|now| now.phase == phase).await;
    }

    fn client(&self, node: u16) -> Box<dyn Client> {
        let service = self.cluster.service();
        let client = service.client(self.cluster, ProcessId(node), PATIENCE);
        client.expect("registers or accounts")
    }

    /// Has them work until the experiment ends.
    pub(super) async fn work(&self) -> Timeline {
        let counted = RefCell::new(Timeline::default());
        let nodes = nodes_of(self.side, self.cluster.nodes.len() as u16);
        let load = (0..self.number).zip(nodes.clone().cycle());
        let load = load.map(|(number, node)| self.load(number, node, &counted));
        let has_history = self.cluster.service().has_history();
        let witnesses = nodes.clone().filter(|_| has_history);
        let witnesses = witnesses.map(|node| self.witness(node));
        let all = async {
            self.until(Phase::Before).await;
            tokio::join!(
                join_all(load),
                join_all(witnesses),
                self.contest(nodes.start)
            );
        };
        tokio::select! {
            () = all => {}
            () = self.until(Phase::End) => {}
        }
        counted.into_inner()
    }

    /// A client that writes, and one that reads what was written.
    async fn load(&self, number: usize, node: u16, counted: &RefCell<Timeline>) {
        let is_write_once = self.cluster.service().is_write_once();
        let written = Cell::new(0);
        let name = |object| {
            let object = match is_write_once {
                true => object,
                false => object % OBJECTS,
            };
            format!("{}-{number}-{object}", self.side)
        };
        let write = async {
            let mut client = self.client(node);
            loop {
                let object = written.get() + 1;
                let write = client.write(name(object), object);
                self.paced(counted, Ending::Written, write).await;
                written.set(object);
            }
        };
        let read = async {
            let mut client = self.client(node);
            loop {
                let read = client.read(name(fastrand::u64(..=written.get())));
                self.paced(counted, Ending::Read, read).await;
            }
        };
        let ((), ()) = tokio::join!(write, read);
    }

    /// Awaits an operation and counts it, and then waits until the next one is due.
    async fn paced<T>(
        &self,
        counted: &RefCell<Timeline>,
        answered: Ending,
        operation: impl Future<Output = Result<T, CallError>>,
    ) {
        let due = Instant::now() + PACE;
        let phase = self.now().phase;
        let ending = match operation.await {
            Ok(_) => answered,
            Err(_) => Ending::Failed,
        };
        counted
            .borrow_mut()
            .count(phase, self.now(), self.phase, ending);
        sleep_until(due).await;
    }

    /// A client whose operations are recorded. Each time there is a new register, and the one before is still used.
    async fn witness(&self, node: u16) {
        let mut client = self.client(node);
        let begin = self.now().begin;
        let pause = self.phase / MEETINGS;
        for meeting in 0..=u32::MAX {
            sleep_until(begin + pause * meeting + pause / 2).await;
            for number in 0..WITNESSED {
                // Those of a client that is not served take long.
                if begin.elapsed() < pause * (meeting + 1) {
                    let value = u64::from(meeting * WITNESSED + number) << 16 | u64::from(node);
                    // All first read what the previous meeting has written, so sides that have
                    // diverged always show it.
                    let (register, written) = match number {
                        0 => (meeting, None),
                        _ => (
                            meeting + fastrand::u32(..2),
                            fastrand::bool().then_some(value),
                        ),
                    };
                    self.record(&mut *client, node.into(), register, written)
                        .await;
                }
            }
        }
    }

    /// Writes a value to a register, or reads it if `written` is `None`, and records that.
    async fn record(
        &self,
        client: &mut dyn Client,
        session: Session,
        register: Object,
        written: Option<u64>,
    ) {
        let name = format!("witnessed-{register}");
        let request = match (written, self.cluster.service().is_write_once()) {
            (Some(value), false) => RegisterRequest::Write(Some(value)),
            (Some(value), true) => RegisterRequest::Swap {
                expected: None,
                new: Some(value),
            },
            (None, _) => RegisterRequest::Read,
        };
        self.note(|history| history.invoke(session, register, request.clone()));
        let answer = match written {
            None => client.read(name).await.map(RegisterResponse::Value),
            Some(value) => client.write(name, value).await.map(|held| match request {
                RegisterRequest::Swap { .. } => RegisterResponse::Swapped(held),
                RegisterRequest::Read | RegisterRequest::Write(_) => RegisterResponse::Written,
            }),
        };
        self.note(|history| match answer {
            Ok(response) => history.respond(session, response),
            Err(CallError::NotDone { .. }) => history.fail(session),
            Err(CallError::Unknown { .. }) => history.give_up(session),
        });
    }

    fn note(&self, event: impl FnOnce(&mut History) -> Result<(), HistoryError>) {
        event(&mut lock(&self.shared.history)).expect("a session has one operation at a time");
    }

    /// A client that writes what the other side writes, too, while the network is cut, and looks at it afterwards.
    async fn contest(&self, node: u16) {
        let mut client = self.client(node);
        let name = |object| format!("contested-{object}");
        self.until(Phase::During).await;
        for object in 0..CONTESTED {
            if self.now().phase == Phase::During {
                // Some kinds serve one side, or none.
                let _ = client.write(name(object), self.side as u64 + 1).await;
            }
        }
        self.until(Phase::After).await;
        loop {
            let mut shown = Some(Vec::new());
            for object in 0..CONTESTED {
                match client.read(name(object)).await {
                    Ok(value) => shown.iter_mut().for_each(|shown| shown.push(value)),
                    Err(_) => shown = None,
                }
            }
            self.show(shown);
            sleep(PACE).await;
        }
    }

    fn show(&self, shown: Option<Vec<Value>>) {
        let mut agreement = lock(&self.shared.agreement);
        agreement.shown[self.side] = shown;
        let [one, other] = &agreement.shown;
        agreement.after = match one.is_some() && one == other {
            true => agreement.after.or_else(|| Some(self.now().since.elapsed())),
            false => None,
        };
    }
}
