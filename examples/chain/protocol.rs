//! Chain replication of one register, on a fixed chain of three servers (R. van Renesse, F.
//! Schneider: *Chain Replication for Supporting High Throughput and Availability*, OSDI 2004).
//!
//! The head orders the writes, and each server stores a write before it passes it on. A write is
//! committed once the tail has it, so the tail answers reads. Acknowledgements travel back to the
//! head, which answers the write.

use quorate::protocol::{Effects, Input, ProcessId, Protocol};
use serde::{Deserialize, Serialize};

pub const HEAD: ProcessId = ProcessId(0);
pub const TAIL: ProcessId = ProcessId(2);

#[derive(Clone, Debug)]
pub struct Chain;

/// A client gives each request its own id, and repeats a request with the same id.
pub type RequestId = u64;

#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Update {
    pub id: RequestId,
    pub value: u8,
}

#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub enum Request {
    Write(Update),
    Read(RequestId),
}

#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub enum Output {
    Written(RequestId),
    Value(RequestId, u8),
}

/// Whether `output` is the response to `request`.
pub fn answers(request: &Request, output: &Output) -> bool {
    match (request, output) {
        (Request::Write(update), Output::Written(id)) => update.id == *id,
        (Request::Read(asked), Output::Value(id, _)) => asked == id,
        _ => false,
    }
}

#[derive(Clone, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub enum Message {
    /// The update at this index of the log.
    Forward(usize, Update),
    /// The tail has this many updates.
    Acknowledge(usize),
}

#[derive(Clone, Debug, Default, Eq, Hash, PartialEq)]
pub struct Server {
    log: Vec<Update>,
    /// How many updates the tail is known to have. A restart forgets this.
    committed: usize,
}

impl Server {
    fn on_write(&mut self, update: Update, fx: &mut dyn Effects<Chain>) {
        match self.log.iter().position(|logged| logged.id == update.id) {
            Some(index) if index < self.committed => fx.emit(Output::Written(update.id)),
            Some(_) => {}
            None => self.store(HEAD, update, fx),
        }
    }

    fn on_forward(
        &mut self,
        me: ProcessId,
        index: usize,
        update: Update,
        fx: &mut dyn Effects<Chain>,
    ) {
        if index == self.log.len() {
            self.store(me, update, fx);
        }
        if index < self.committed {
            fx.send(ProcessId(me.0 - 1), Message::Acknowledge(self.committed));
        }
    }

    fn on_acknowledge(&mut self, me: ProcessId, committed: usize, fx: &mut dyn Effects<Chain>) {
        if committed <= self.committed {
            return;
        }
        if me == HEAD {
            for update in &self.log[self.committed..committed] {
                fx.emit(Output::Written(update.id));
            }
        } else {
            fx.send(ProcessId(me.0 - 1), Message::Acknowledge(committed));
        }
        self.committed = committed;
        if committed == self.log.len() {
            fx.cancel_timer(());
        }
    }

    fn store(&mut self, me: ProcessId, update: Update, fx: &mut dyn Effects<Chain>) {
        self.log.push(update);
        fx.persist(update);
        self.pass_on(me, fx);
    }

    /// Sends the successor each update that is not committed. The tail commits them instead.
    fn pass_on(&mut self, me: ProcessId, fx: &mut dyn Effects<Chain>) {
        if me == TAIL {
            self.committed = self.log.len();
        }
        for (index, update) in self.log.iter().enumerate().skip(self.committed) {
            fx.send(ProcessId(me.0 + 1), Message::Forward(index, *update));
        }
        if self.committed < self.log.len() {
            fx.set_timer(());
        }
    }
}

impl Protocol for Chain {
    type State = Server;
    type Message = Message;
    type Timer = ();
    type Durable = Vec<Update>;
    type Request = Request;
    type Output = Output;

    fn step(
        &self,
        me: ProcessId,
        server: &mut Server,
        input: Input<Self>,
        fx: &mut dyn Effects<Self>,
    ) {
        match input {
            Input::Start(log) => {
                server.log = log;
                server.pass_on(me, fx);
            }
            Input::Timeout(()) => server.pass_on(me, fx),
            Input::Submit(Request::Write(update)) if me == HEAD => server.on_write(update, fx),
            // Clients must read at the tail. The model shows what happens if they do not.
            Input::Submit(Request::Read(id)) => {
                let value = server.log.last().map_or(0, |update| update.value);
                fx.emit(Output::Value(id, value));
            }
            Input::Receive { message, .. } => match message {
                Message::Forward(index, update) => server.on_forward(me, index, update, fx),
                Message::Acknowledge(committed) => server.on_acknowledge(me, committed, fx),
            },
            Input::Submit(Request::Write(_)) | Input::Durable(_) => {}
        }
    }

    fn processes(&self) -> usize {
        3
    }

    fn name(&self, id: ProcessId) -> String {
        ["head", "middle", "tail"][id.index()].to_owned()
    }

    fn initial(&self, _: ProcessId) -> Server {
        Server::default()
    }

    fn timers(&self, server: &Server) -> Vec<()> {
        if server.committed < server.log.len() {
            vec![()]
        } else {
            Vec::new()
        }
    }

    fn durable(&self, server: &Server) -> Vec<Update> {
        server.log.clone()
    }
}
