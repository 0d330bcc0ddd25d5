//! A simulated replicated store that generates histories. Each session has its own replica.

use fastrand::Rng;
use quorate::consistency::{Call, History, Object, Specification};

/// How a replica learns of the writes of other sessions.
#[derive(Clone, Copy, Debug)]
pub enum Replication {
    /// It has every write, in the order of execution.
    Atomic,
    /// It has a prefix of that order, and catches up before a write.
    Lagging,
    /// It appends the writes that another replica has.
    Causal,
    /// Like `Causal`, but it applies its writes in the order of execution.
    Convergent,
    /// It appends the writes that another session issued.
    Fifo,
}

/// The parameters of a simulation.
#[derive(Clone, Copy, Debug)]
pub struct Store {
    pub replication: Replication,
    pub sessions: usize,
    pub objects: Object,
    pub operations: usize,
    /// The number of initial operations that run one at a time, without faults.
    pub serial: usize,
    /// The expected number of times that a replica loses a recent write or reorders two.
    pub faults: usize,
}

/// A specification whose operations the store can execute.
pub trait Executable: Specification {
    fn response(&self, state: &Self::State, request: &Self::Request) -> Self::Response;
}

/// Brute force tries every subset of the operations with an unknown outcome.
const MAX_UNKNOWN: usize = 3;

struct Write<Q> {
    session: usize,
    object: Object,
    request: Q,
}

enum Client<Q, A> {
    Idle,
    Invoked(Object, Q),
    Executed(A),
}

impl Store {
    /// `request` receives the number of the operation, from 1.
    pub fn history<S: Executable>(
        &self,
        specification: &S,
        rng: &mut Rng,
        request: impl Fn(&mut Rng, u8) -> S::Request,
    ) -> Vec<Call<S>> {
        let mut history = History::new();
        let mut clients: Vec<_> = (0..self.sessions).map(|_| Client::Idle).collect();
        let mut writes: Vec<Write<S::Request>> = Vec::new();
        let mut logs = vec![Vec::new(); self.sessions];
        let (mut invoked, mut ended, mut unknown, mut session) = (0, 0, 0, 0);
        while ended < self.operations {
            let is_serial = ended < self.serial;
            if !is_serial || ended == invoked {
                session = rng.usize(..self.sessions);
            }
            let id = session as u32;
            match std::mem::replace(&mut clients[session], Client::Idle) {
                Client::Idle if invoked == self.operations => {}
                Client::Idle => {
                    invoked += 1;
                    let object = rng.u32(..self.objects);
                    let request = request(rng, invoked as u8);
                    history.invoke(id, object, request.clone()).expect("idle");
                    clients[session] = Client::Invoked(object, request);
                }
                _ if !is_serial && unknown < MAX_UNKNOWN && rng.u8(..16) == 0 => {
                    history.give_up(id).expect("pending");
                    (ended, unknown) = (ended + 1, unknown + 1);
                }
                Client::Invoked(object, request) => {
                    let is_write = !specification.is_read(&request, None);
                    self.replicate(&mut logs, session, is_write, &writes, rng);
                    let log = &mut logs[session];
                    if !is_serial && rng.usize(..self.operations - self.serial) < self.faults {
                        damage(log, rng);
                    }
                    let applied = log.iter().map(|write| &writes[*write]);
                    let applied = applied.filter(|write| write.object == object);
                    let state = applied.fold(specification.initial(), |state, write| {
                        let after = specification.step(&state, &write.request, None);
                        after.expect("any response is allowed")
                    });
                    clients[session] = Client::Executed(specification.response(&state, &request));
                    if is_write {
                        log.push(writes.len());
                        writes.push(Write {
                            session,
                            object,
                            request,
                        });
                    }
                }
                Client::Executed(response) => {
                    history.respond(id, response).expect("pending");
                    ended += 1;
                }
            }
        }
        history.operations().to_vec()
    }

    /// Updates the log of a session's replica. A log holds indices into `writes`.
    fn replicate<Q>(
        &self,
        logs: &mut [Vec<usize>],
        session: usize,
        is_write: bool,
        writes: &[Write<Q>],
        rng: &mut Rng,
    ) {
        let peer = rng.usize(..self.sessions);
        let mut received = match self.replication {
            Replication::Lagging if !is_write => (0..rng.usize(..=writes.len())).collect(),
            Replication::Atomic | Replication::Lagging => {
                logs[session] = (0..writes.len()).collect();
                return;
            }
            _ if rng.bool() => return,
            _ => logs[peer].clone(),
        };
        let log = &mut logs[session];
        received.retain(|write| !log.contains(write));
        if matches!(self.replication, Replication::Fifo) {
            received.retain(|write| writes[*write].session == peer);
        }
        log.extend(received);
        if matches!(self.replication, Replication::Convergent) {
            log.sort_unstable();
        }
    }
}

/// Removes one of the last four writes of a log, or moves it to the end.
fn damage(log: &mut Vec<usize>, rng: &mut Rng) {
    if let Some(index) = rng.choice(log.len().saturating_sub(4)..log.len()) {
        let write = log.remove(index);
        if rng.bool() {
            log.push(write);
        }
    }
}
