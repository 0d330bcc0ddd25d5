//! A protocol whose behaviour is a table, and the checks of its liveness.

use std::collections::BTreeMap;

use quorate::protocol::{Effects, Input, Permute, ProcessId, Protocol, TimerKind};
use quorate_checker::report::Report;
use quorate_checker::{Claimed, Condition, Fairness, Property, Search, Settings, Strength};
use quorate_system::entry::in_system_or_orbits;
use quorate_system::{
    Action, Application, Envelope, Environment, Knowledge, Process, Settling, System, SystemState,
    settle,
};

pub const TICK: On = On::Timer(0);
pub const TOCK: On = On::Timer(1);
pub const CAMPAIGN: On = On::Timer(2);
pub const HEARTBEAT: On = On::Timer(3);
/// Suspects process 0.
pub const SUSPICION: On = On::Timer(4);

/// The request that can be made any number of times. Any other is made once.
pub const RETRIED: u8 = 7;

/// A rule for this value applies to every value that has no rule of its own.
pub const ANY: u16 = u16::MAX;

pub const DELIVERIES_END: &str = "after stabilisation, deliveries end";

/// An input. A timer is set while it has a rule.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum On {
    Start,
    Message(u8),
    Timer(u8),
    Request(u8),
    Durable,
}

#[derive(Clone, Copy, Debug)]
pub enum Do {
    Become(u16),
    Increment,
    Reply(u8),
    /// Sends a message to the other processes with this role.
    Send(u8, u8),
    /// Writes the value, to which the process returns after a crash.
    Save,
    /// Like `Save`, and causes [`On::Durable`].
    SaveAndReport,
    Emit,
}

/// A role, a value, an input, and the reaction.
pub type Rule<'a> = (u8, u16, On, &'a [Do]);

#[derive(Clone, Debug)]
pub struct Table {
    /// By process. Processes with the same role are interchangeable.
    pub roles: Vec<u8>,
    pub rules: BTreeMap<(u8, u16, On), Vec<Do>>,
}

#[derive(Clone, Debug, Eq, Hash, PartialEq, Permute)]
pub struct Local {
    role: u8,
    pub value: u16,
    saved: Option<u16>,
}

impl Table {
    pub fn new(roles: &[u8], rules: &[Rule<'_>]) -> Self {
        let rules = (rules.iter()).map(|&(role, value, on, does)| ((role, value, on), does.into()));
        Self {
            roles: roles.into(),
            rules: rules.collect(),
        }
    }

    pub fn with_role(&self, role: u8) -> impl Iterator<Item = ProcessId> {
        let all = (0..).map(ProcessId).zip(&self.roles);
        all.filter_map(move |(id, own)| (*own == role).then_some(id))
    }

    fn rule(&self, state: &Local, on: On) -> Option<&Vec<Do>> {
        let of = |value| self.rules.get(&(state.role, value, on));
        of(state.value).or_else(|| of(ANY))
    }
}

impl Protocol for Table {
    type State = Local;
    type Message = u8;
    type Timer = u8;
    type Durable = Option<u16>;
    type Request = u8;
    type Output = ();

    fn processes(&self) -> usize {
        self.roles.len()
    }

    fn name(&self, process: ProcessId) -> String {
        format!("process {process:?}")
    }

    fn initial(&self, me: ProcessId) -> Local {
        Local {
            role: self.roles[me.index()],
            value: 0,
            saved: None,
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut Local,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let before = self.timers(state);
        let (on, sender) = match input {
            Input::Start(saved) => {
                (state.value, state.saved) = (saved.unwrap_or(0), saved);
                (On::Start, me)
            }
            Input::Receive { from, message } => (On::Message(message), from),
            Input::Timeout(timer) => (On::Timer(timer), me),
            Input::Submit(request) => (On::Request(request), me),
            Input::Durable(_) => (On::Durable, me),
        };
        for action in self.rule(state, on).into_iter().flatten() {
            match *action {
                Do::Become(value) => state.value = value,
                Do::Increment => state.value += 1,
                Do::Reply(message) => effects.send(sender, message),
                Do::Send(role, message) => {
                    effects.send_all(self.with_role(role).filter(|id| *id != me), &message);
                }
                Do::Save | Do::SaveAndReport => {
                    state.saved = Some(state.value);
                    effects.persist(state.value);
                    if matches!(action, Do::SaveAndReport) {
                        effects.report_durable(0);
                    }
                }
                Do::Emit => effects.emit(()),
            }
        }
        let after = self.timers(state);
        let cancelled = before.into_iter().filter(|it| !after.contains(it));
        cancelled.for_each(|timer| effects.cancel_timer(timer));
        after.into_iter().for_each(|timer| effects.set_timer(timer));
    }

    fn timers(&self, state: &Local) -> Vec<u8> {
        let is_set = |timer: &u8| self.rule(state, On::Timer(*timer)).is_some();
        (0..5).filter(is_set).collect()
    }

    fn timer_kind(&self, _: &Local, timer: &u8) -> TimerKind {
        match On::Timer(*timer) {
            CAMPAIGN => TimerKind::Campaigns { epoch: 0 },
            HEARTBEAT => TimerKind::Heartbeat { epoch: 0 },
            SUSPICION => TimerKind::Suspects(ProcessId(0)),
            _ => TimerKind::Plain,
        }
    }

    fn durable(&self, state: &Local) -> Option<u16> {
        state.saved
    }
}

#[derive(Clone, Debug, Default)]
pub struct Client {
    pub requests: Vec<(ProcessId, u8)>,
    /// Before stabilisation, a timer fires only at a lower value.
    pub bound: Option<u16>,
    /// Whether timers wait while two messages are in flight, which keeps a bag finite.
    pub waits: bool,
    /// A message that is spent once its receiver has saved at least this value.
    pub spent: Option<(u8, u16)>,
}

impl Application<Table> for Client {
    /// A bit for each request that was made, and whether there was an output.
    type View = (u8, bool);

    fn initial(&self) -> Self::View {
        (0, false)
    }

    fn requests(&self, view: &Self::View, requests: &mut Vec<(ProcessId, u8)>) {
        requests.extend(self.requests.iter().filter(|it| view.0 >> it.1 & 1 == 0));
    }

    fn submitted(&self, view: &Self::View, _: ProcessId, request: &u8) -> Option<Self::View> {
        (*request != RETRIED).then_some((view.0 | 1 << request, view.1))
    }

    fn told(&self, view: &Self::View, _: ProcessId, (): &()) -> Option<Self::View> {
        Some((view.0, true))
    }

    fn permits(&self, _: ProcessId, state: &Local, _: &u8) -> bool {
        self.bound.is_none_or(|bound| state.value < bound)
    }

    fn may_withhold(&self, _: ProcessId, _: &Local, _: &u8) -> bool {
        self.waits
    }

    fn withholds(&self, _: &Environment, state: &State, _: ProcessId, _: &u8) -> bool {
        state.network.in_flight().count() > 1
    }

    fn forgets(&self) -> bool {
        self.spent.is_some()
    }

    fn spent_rules(&self) -> usize {
        self.spent.iter().len()
    }

    fn is_past_for_sender(&self, _: usize, _: &Envelope<u8>, _: Knowledge<'_, Table>) -> bool {
        true
    }

    fn is_past_for_receiver(
        &self,
        _: usize,
        envelope: &Envelope<u8>,
        receiver: Knowledge<'_, Table>,
    ) -> bool {
        (self.spent).is_some_and(|(message, value)| {
            envelope.message == message && *receiver.durable >= Some(value)
        })
    }
}

pub type Model = System<Table, Client>;
pub type State = SystemState<Table, Client>;

/// The value of a process that is up.
pub fn value(process: &Process<Table>) -> Option<u16> {
    process.state().map(|it| it.value)
}

/// An instance with its properties.
#[derive(Clone, Debug)]
pub struct Case {
    pub table: Table,
    pub client: Client,
    /// With `stabilises`, the system does not settle, and has the fairness of partial synchrony.
    pub environment: Environment,
    pub settling: Settling<Table>,
    pub properties: Vec<Property<Model>>,
    pub is_symmetric: bool,
}

impl Case {
    pub fn new(roles: &[u8], rules: &[Rule<'_>]) -> Self {
        Self {
            table: Table::new(roles, rules),
            client: Client::default(),
            environment: Environment::default(),
            settling: Settling::default(),
            properties: Vec::new(),
            is_symmetric: false,
        }
    }

    pub fn with(mut self, name: &'static str, condition: Condition<Model>) -> Self {
        self.properties.push(Property::holds(name, condition));
        self
    }

    pub fn symmetric(mut self) -> Self {
        self.is_symmetric = true;
        self
    }

    pub fn build(self) -> Claimed<Model> {
        let stabilises = self.environment.stabilises;
        let mut checked = Claimed {
            model: System::new(self.table, self.client, self.environment),
            properties: self.properties,
            fairness: Vec::new(),
        };
        if stabilises {
            checked.fairness = vec![
                Fairness::weak("stabilisation", |_, action| {
                    matches!(action, Action::Stabilise).then_some(0)
                }),
                Fairness {
                    strength: Strength::Strong,
                    ..System::timers()
                },
                System::deliveries(),
                System::flushes(),
                System::recoveries(),
            ];
        } else {
            settle(&mut checked, self.settling);
        }
        checked
    }

    pub fn check(&self, search: Search) -> Report {
        self.check_with(&settings(search))
    }

    pub fn check_with(&self, settings: &Settings<'_>) -> Report {
        let roles = (0..2).map(|role| self.table.with_role(role).collect::<Vec<_>>());
        let alike = roles.filter(|it| it.len() > 1).map(FromIterator::from_iter);
        let case = self.clone();
        let model = in_system_or_orbits(self.is_symmetric.then(|| alike.collect()), move || {
            case.clone().build()
        });
        let named = ("table", String::new(), ().into());
        model.check_instance(named, settings)
    }
}

pub fn settings(search: Search) -> Settings<'static> {
    Settings {
        search,
        threads: 1,
        ..Settings::default()
    }
}
