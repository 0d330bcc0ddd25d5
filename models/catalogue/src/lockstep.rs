//! Runs a protocol without faults, and delivers its messages in synchronous rounds.

use quorate::protocol::{Driver, HoldBack, Input, Outside, ProcessId, Protocol, RecordOf};

/// A message with its sender and its receiver.
struct InFlight<P: Protocol> {
    from: ProcessId,
    to: ProcessId,
    message: P::Message,
}

/// What one step of a process has done.
#[derive(Clone, Debug)]
pub(crate) struct Stepped {
    pub process: ProcessId,
    pub receivers: Vec<ProcessId>,
    pub forced: usize,
    pub lazy: usize,
}

/// The processes of a protocol. Each write is durable at once, and no timer fires by itself.
pub(crate) struct Lockstep<'a, P: Protocol> {
    protocol: &'a P,
    pub states: Vec<P::State>,
    in_flight: Vec<InFlight<P>>,
    /// Every output so far, with the process that emitted it.
    pub outputs: Vec<(ProcessId, P::Output)>,
}

struct Effects<P: Protocol> {
    sent: Vec<(ProcessId, P::Message)>,
    outputs: Vec<P::Output>,
}

impl<P: Protocol> Outside<P> for Effects<P> {
    fn send(&mut self, to: ProcessId, message: P::Message) {
        self.sent.push((to, message));
    }

    fn emit(&mut self, output: P::Output) {
        self.outputs.push(output);
    }

    fn set_timer(&mut self, _: P::Timer) {}

    fn cancel_timer(&mut self, _: P::Timer) {}

    fn record_durable(&mut self, _: RecordOf<P>) {}
}

impl<'a, P: Protocol> Lockstep<'a, P> {
    /// Starts each process with an empty disk.
    pub fn new(protocol: &'a P) -> Self {
        let processes = (0..).map(ProcessId).take(protocol.processes());
        let mut lockstep = Self {
            protocol,
            states: processes.clone().map(|id| protocol.initial(id)).collect(),
            in_flight: Vec::new(),
            outputs: Vec::new(),
        };
        for process in processes {
            lockstep.step(process, Input::Start(P::Durable::default()));
        }
        lockstep
    }

    pub fn step(&mut self, process: ProcessId, input: Input<P>) -> Stepped {
        let mut effects = Effects {
            sent: Vec::new(),
            outputs: Vec::new(),
        };
        let mut driver = Driver {
            state: self.states[process.index()].clone(),
            hold_back: HoldBack::new(),
        };
        driver.step(self.protocol, process, input, &mut effects);
        let forced = driver.hold_back.pending().filter(|it| it.forced).count();
        let lazy = driver.hold_back.len() - forced;
        driver.all_durable(self.protocol, process, &mut effects);
        self.states[process.index()] = driver.state;
        let receivers = effects.sent.iter().map(|(to, _)| *to).collect();
        for (to, message) in effects.sent {
            let from = process;
            self.in_flight.push(InFlight { from, to, message });
        }
        let outputs = effects.outputs.into_iter();
        self.outputs.extend(outputs.map(|output| (process, output)));
        Stepped {
            process,
            receivers,
            forced,
            lazy,
        }
    }

    pub fn is_idle(&self) -> bool {
        self.in_flight.is_empty()
    }

    /// Delivers the messages that are in flight now, and calls `observe` after each.
    pub fn round(&mut self, mut observe: impl FnMut(&Self, Stepped)) {
        for InFlight { from, to, message } in std::mem::take(&mut self.in_flight) {
            let stepped = self.step(to, Input::Receive { from, message });
            observe(self, stepped);
        }
    }
}
