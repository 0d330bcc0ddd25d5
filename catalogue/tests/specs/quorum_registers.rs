//! A state of the model as the spec has it: a value for each variable of `QuorumRegisters.tla`. Nothing is left out.

use std::collections::BTreeMap;

use quorate::consistency::{RegisterRequest, RegisterResponse};
use quorate::protocol::{ProcessId, ProcessSet, Protocol, RecordOf};
use quorate::replication::Response;
use quorate::replication::quorum::{Message, Phase, Published, State, Version};
use quorate_checker::{Fairness, Property};
use quorate_models::for_tlc::quorum_registers::{
    Clients, Model, Registers, View, available, linearizable,
};
use quorate_models::replication::entry::ModelParameters;
use quorate_models::replication::quorum::parameters::{Parameters, ReadRepair, TagsFrom};
use quorate_models::replication::scenario::Scenario;
use quorate_models::replication::{self, Key};
use quorate_system::mutant::Mutated;
use quorate_system::scoped::recovery_reads_back;
use quorate_system::{Envelope, Process, System, SystemState};

use super::environment::environment;
use super::fairness::fair;
use super::instance::Instance;
use super::spec::{self, Changed, Named, Spec};
use super::translator::Translator;
use super::value::{Fields, Value, process_id};

type ModelState = SystemState<Registers, Clients>;

/// The register's name.
const KEY: Key = 'x';

/// `QuorumRegisters.tla`.
pub struct QuorumRegistersSpec;

impl Spec for QuorumRegistersSpec {
    const NAME: &'static str = "QuorumRegisters";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Write", "crash"),
        ("Read", "crash"),
        ("OnQuery", "crash"),
        ("OnLatest", "crash"),
        ("OnStore", "crash"),
        ("OnStored", "crash"),
        ("Resend", "lossy"),
        ("Flush", "crash"),
        ("Crash", "crash"),
        ("Recover", "crash"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-one", "Available"),
        ("Resend", "live-lossy", "Available"),
        ("Flush", "live-buffered", "Available"),
        ("Recover", "live-crash", "Available"),
    ];

    const CHANGED: &'static [Changed] = &[
        Changed::without("a number above the latest")
            .replaces("[num |-> above + 1, writer")
            .by("[num |-> Max(above, 1), writer")
            .differs_in("two"),
        Changed::without("the writer in tags")
            .replaces("\\/ v.num = w.num /\\ v.writer > w.writer")
            .by("\\/ v.num = w.num /\\ v # w")
            .differs_in("two"),
        Changed::without("write-back")
            .replaces("\\/ Cardinality(next.holders) >= WriteQuorum")
            .by("\\/ TRUE")
            .differs_in("default"),
        Changed::without("the coordinator's sending before its disk has the version")
            .replaces("Stores(p, missing, ticket, v),\n              IF keeps")
            .by("<<>>,\n              IF keeps")
            .differs_in("crash"),
    ];

    type Model = Model;

    fn model(instance: &Instance) -> Model {
        let parameters = parameters(instance);
        let protocol = Mutated::of(parameters.protocol(&Published));
        let clients = Clients(parameters.scenario.clients[0].clone());
        System::new(protocol, clients, environment(instance))
    }

    fn render(instance: &Instance, state: &spec::State<Self>) -> BTreeMap<String, Value> {
        let writers = members(instance, "Writers");
        let clients = clients(instance);
        Rendering { writers, clients }.state(instance, state)
    }

    fn invariants() -> Vec<Named<Property<Model>>> {
        let reads_back = Property::holds("reads back", recovery_reads_back());
        let names = [
            ("Linearizable", "linearizable"),
            ("RecoveryReadsBack", "reads back"),
        ];
        spec::named(names, vec![linearizable(), reads_back])
    }

    fn claims(instance: &Instance) -> Vec<Named<Property<Model>>> {
        spec::named(
            [("Available", "available")],
            vec![available(clients(instance).len())],
        )
    }

    fn fairness() -> Vec<Named<Fairness<Model>>> {
        vec![
            fair("Receive", System::deliveries()),
            fair("Resend", System::timers()),
            fair("Flush", System::flushes()),
            fair("Recover", System::recoveries()),
        ]
    }
}

/// The processes in a constant of the spec.
fn members(instance: &Instance, constant: &str) -> Vec<ProcessId> {
    let all = (0..u16::from(u8::MAX)).map(ProcessId);
    let members = all.filter(|id| instance.has(constant, &process_id(*id)));
    members.collect()
}

/// The processes with clients, each of which is a session, in order.
fn clients(instance: &Instance) -> Vec<ProcessId> {
    let mut clients = members(instance, "Writers");
    clients.extend(members(instance, "Readers"));
    clients.sort();
    clients.dedup();
    clients
}

/// The same instance of the model.
fn parameters(instance: &Instance) -> Parameters {
    let (writers, readers) = (members(instance, "Writers"), members(instance, "Readers"));
    let workload = clients(instance).into_iter().map(|client| {
        let write = writers.contains(&client).then_some("wx");
        let reads = match readers.contains(&client) {
            true => instance.number("ReadsMax").into(),
            false => 0,
        };
        let operations: Vec<&str> = write.into_iter().chain(vec!["rx"; reads]).collect();
        format!("{}:{}", client.0, operations.join(","))
    });
    let workload: Vec<String> = workload.collect();
    let parameters = Parameters {
        replicas: instance.count("Replicas"),
        coordinators: instance.count("Coordinators"),
        read_quorum: instance.number("ReadQuorum").into(),
        write_quorum: instance.number("WriteQuorum").into(),
        tags: match instance.flag("Clock") {
            true => TagsFrom::Clock,
            false => TagsFrom::Query,
        },
        read_repair: match instance.flag("Background") {
            true => ReadRepair::Background,
            false => ReadRepair::Awaited,
        },
        hinted_handoff: false,
        scenario: Scenario {
            clients: vec![workload.join("/").parse().expect("a workload")],
            ..Scenario::default()
        },
    };
    instance.assert_valid(parameters.validate());
    parameters
}

/// The clients of an instance.
struct Rendering {
    writers: Vec<ProcessId>,
    clients: Vec<ProcessId>,
}

impl Rendering {
    fn state(&self, instance: &Instance, state: &ModelState) -> BTreeMap<String, Value> {
        let each = |value: &dyn Fn(&Process<Registers>) -> Value| {
            let processes = state.processes();
            Value::function(processes.map(|(id, process)| (process_id(id), value(process))))
        };
        let variables = [
            (
                "store",
                each(&|process| {
                    let state = process.state();
                    version(state.and_then(|state| state.versions.get(&KEY)))
                }),
            ),
            ("op", each(&|process| operation(process.state()))),
            ("history", self.history(&state.view)),
        ];
        self.variables(instance, state, variables)
    }

    /// The value that the client of a process writes.
    fn written(&self, writer: ProcessId) -> Value {
        let before = self.writers.iter().filter(|other| **other <= writer);
        (before.count() as u64).into()
    }

    fn history(&self, view: &View) -> Value {
        let operations = view.operations();
        let moment = operations.iter().map(|operation| operation.invoked).max();
        let moment = moment.unwrap_or(0);
        let ops = self.clients.iter().zip(0_u32..).map(|(client, session)| {
            let its = operations.iter().filter(|op| op.session == session);
            let its = its.map(|operation| {
                let (writes, val) = match (&operation.request, &operation.response) {
                    (RegisterRequest::Write(value), _) => (true, value_of(*value)),
                    (_, Some(RegisterResponse::Value(value))) => (false, value_of(*value)),
                    _ => (false, NOTHING),
                };
                let returned = operation.returned.map_or(Value::Integer(-1), Value::from);
                Value::record([
                    ("writes", writes.into()),
                    ("val", val),
                    ("invoked", operation.invoked.into()),
                    ("returned", returned),
                ])
            });
            (process_id(*client), Value::sequence(its))
        });
        let mut returned = operations.iter().filter_map(|operation| operation.returned);
        Value::record([
            ("ops", Value::function(ops)),
            ("moment", moment.into()),
            ("closed", returned.any(|returned| returned == moment).into()),
        ])
    }
}

impl Translator<Registers> for Rendering {
    const HAS_LAZY_RECORDS: bool = false;

    fn disk(&self, _: ProcessId, durable: &<Registers as Protocol>::Durable) -> Value {
        version(durable.0.get(&KEY))
    }

    fn record(&self, _: ProcessId, record: &RecordOf<Registers>) -> Value {
        version(Some(&record.version))
    }

    fn output(&self, of: ProcessId, output: &<Registers as Protocol>::Output) -> Value {
        let val = match output.response {
            Response::Written => self.written(of),
            Response::Value(value) => value.map_or(NOTHING, value_of),
        };
        Value::record([
            ("type", "Respond".into()),
            ("from", process_id(of)),
            ("val", val),
        ])
    }

    fn message(
        &self,
        envelope: &Envelope<Message<Key, replication::Value>>,
    ) -> (&'static str, Fields) {
        let (kind, ticket, carried) = match &envelope.message {
            Message::Query { ticket, .. } => ("Query", ticket, None),
            Message::Latest {
                ticket,
                version: held,
            } => ("Latest", ticket, Some(version(held.as_ref()))),
            Message::Store {
                ticket,
                version: sent,
                ..
            } => ("Store", ticket, Some(version(Some(sent)))),
            Message::Stored { ticket } => ("Stored", ticket, None),
        };
        let carried = carried.map(|version| ("version", version));
        let ticket = ("ticket", (*ticket).into());
        (kind, carried.into_iter().chain([ticket]).collect())
    }
}

/// No value, number, writer or ticket.
const NOTHING: Value = Value::Integer(0);

fn value_of(value: replication::Value) -> Value {
    u64::from(value).into()
}

fn version(version: Option<&Version<replication::Value>>) -> Value {
    let fields = version.map_or([NOTHING, NOTHING, NOTHING, NOTHING], |version| {
        let tag = version.tag;
        let (writer, val) = (process_id(tag.writer), value_of(version.value));
        [tag.number.into(), writer, tag.ticket.into(), val]
    });
    let [num, writer, ticket, val] = fields;
    Value::record([
        ("num", num),
        ("writer", writer),
        ("ticket", ticket),
        ("val", val),
    ])
}

fn set(processes: ProcessSet) -> Value {
    Value::set(processes.iter().map(process_id))
}

/// The operation that a process coordinates: there is one client at a process.
fn operation(state: Option<&State<Key, replication::Value>>) -> Value {
    let mut pending = state.into_iter().flat_map(|state| &state.pending);
    let only = pending.next();
    assert!(pending.next().is_none(), "one client at a process");
    let none = ProcessSet::default();
    let (phase, val, num, latest, holders, reads) = match only.map(|(_, only)| &only.phase) {
        None => ("idle", NOTHING, NOTHING, None, none, false),
        Some(Phase::QueryTag { value, number, .. }) => {
            ("tag", value_of(*value), (*number).into(), None, none, false)
        }
        Some(Phase::QueryVersion {
            latest, holders, ..
        }) => (
            "version",
            NOTHING,
            NOTHING,
            latest.as_ref(),
            *holders,
            false,
        ),
        Some(Phase::Propagate {
            version, is_read, ..
        }) => ("propagate", NOTHING, NOTHING, Some(version), none, *is_read),
    };
    let answered = only.map_or(none, |(_, only)| only.phase.answered());
    Value::record([
        ("phase", phase.into()),
        (
            "ticket",
            only.map_or(NOTHING, |(ticket, _)| (*ticket).into()),
        ),
        ("val", val),
        ("num", num),
        ("latest", version(latest)),
        ("answered", set(answered)),
        ("holders", set(holders)),
        ("reads", reads.into()),
    ])
}
