//! A state of the model as the spec has it: a value for each variable of `QuorumRegisters.tla`.
//!
//! The model's actors are *sites*, each a process with its client. They hold their own disks.

use quorate::mutant::Mutated;
use quorate::protocol::{Pending, ProcessId, ProcessSet, Release};
use quorate::replication::Response;
use quorate::replication::quorum::{Message, Phase, Published, State as Memory, Version};
use quorate_actors::adapter;
use quorate_actors::clients::Request;
use quorate_checker::check::AnyModel;
use quorate_models::replication::family::{ModelParameters, Object};
use quorate_models::replication::objects::Reply;
use quorate_models::replication::quorum::Registers;
use quorate_models::replication::quorum::parameters::{Parameters, ReadRepair, TagsFrom};
use quorate_models::replication::scenario::Scenario;
use quorate_models::replication::workload::Action;
use quorate_models::replication::{self, History, Key, Storage};
use stateright::actor::{Envelope, Id};

use super::instance::Instance;
use super::spec::{Changed, Named, Spec, named};
use super::state::{State, Variables};
use super::translator::process;
use super::value::{Fields, Value, process_id};

/// The register's name.
const KEY: Key = 'x';

/// `QuorumRegisters.tla`.
pub struct QuorumRegistersSpec;

impl Spec for QuorumRegistersSpec {
    const NAME: &'static str = "QuorumRegisters";

    const MATTERS_IN: &'static [(&'static str, &'static str)] = &[
        ("Write", "buffered"),
        ("Read", "buffered"),
        ("OnQuery", "buffered"),
        ("OnLatest", "buffered"),
        ("OnStore", "buffered"),
        ("OnStored", "buffered"),
        ("Resend", "lossy"),
        ("Flush", "buffered"),
        ("Crash", "buffered"),
        ("Recover", "buffered"),
        ("Drop", "lossy"),
    ];

    const FAIRNESS_MATTERS_IN: &'static [(&'static str, &'static str, &'static str)] = &[
        ("Receive", "live-crash", "Available"),
        ("Resend", "live-crash", "Available"),
        ("Flush", "live-crash", "Available"),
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
            .differs_in("crash"),
        Changed::without("the coordinator's sending before its disk has the version")
            .replaces("Stores(p, missing, ticket, v),\n              IF keeps")
            .by("<<>>,\n              IF keeps")
            .differs_in("crash"),
    ];

    fn check(instance: &Instance) -> Box<dyn AnyModel> {
        let parameters = parameters(instance);
        Mutated::of(parameters.protocol(&Published)).check(&parameters.scenario)
    }

    fn render(instance: &Instance, state: &State<'_>) -> Variables {
        let writers = members(instance, "Writers");
        let clients = clients(instance);
        Rendering { writers, clients }.state(state)
    }

    fn safety(_: &Instance) -> Vec<Named> {
        named(&[("Linearizable", "linearizable")])
    }

    fn liveness(_: &Instance) -> Vec<Named> {
        named(&[("Available", "available")])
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
            restarts: instance.count("MayCrash") > 0,
            lost_writes: instance.lost_writes(),
            gone_for_good: instance.flag("StaysDown"),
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
    fn state(&self, state: &State<'_>) -> Variables {
        let site = |id| state.memory::<replication::State<Registers>>(id)?.site();
        let store = |id| version(site(id).and_then(|it| it.process.versions.get(&KEY)));
        let disk = |id| match state.saved::<Storage<Registers>>(id) {
            Some(Storage::Site { disk, .. }) => version(disk.0.get(&KEY)),
            // A site that never restarts saves nothing.
            _ => store(id),
        };
        let pending = |id| {
            let entries = site(id).into_iter().flat_map(|it| it.disk.pending());
            Value::sequence(entries.map(|entry| self.pending(process(id), entry)))
        };
        let each = |value: &dyn Fn(Id) -> Value| {
            Value::function(state.ids().map(|id| (process_id(process(id)), value(id))))
        };
        let up = state.ids().filter(|id| state.is_up(*id));
        let variables = [
            ("up", Value::set(up.map(process).map(process_id))),
            ("store", each(&store)),
            ("op", each(&|id| operation(site(id).map(|it| &it.process)))),
            ("disk", each(&disk)),
            ("pending", each(&pending)),
            (
                "messages",
                Value::set(state.messages().into_iter().map(in_flight)),
            ),
            ("history", self.history(state.history())),
            ("stable", false.into()),
        ];
        variables
            .map(|(name, value)| (name.to_owned(), value))
            .into()
    }

    fn pending(&self, of: ProcessId, entry: &Pending<Mutated<Registers>>) -> Value {
        assert!(entry.forced, "the spec has no lazy records");
        let waiting = entry.releases.iter().map(|release| match release {
            Release::Send { to, message } => envelope(of, *to, content(message)),
            Release::Emit(output) => {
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
            Release::Durable(_) => panic!("the spec has no report for {:?}", entry.record),
        });
        Value::record([
            ("record", version(Some(&entry.record.version))),
            ("waiting", Value::sequence(waiting)),
        ])
    }

    /// The value that the client of a process writes.
    fn written(&self, writer: ProcessId) -> Value {
        let before = self.writers.iter().filter(|other| **other <= writer);
        (before.count() as u64).into()
    }

    fn history(&self, history: &History) -> Value {
        let operations = history.operations();
        let moment = operations.iter().map(|operation| operation.invoked).max();
        let moment = moment.unwrap_or(0);
        let ops = self.clients.iter().zip(0_u32..).map(|(client, session)| {
            let its = operations.iter().filter(|op| op.session == session);
            let its = its.map(|operation| {
                let (writes, val) = match (&operation.request, &operation.response) {
                    (Action::Write(value), _) => (true, value_of(*value)),
                    (_, Some(Reply::Number(value))) => (false, Value::Integer(*value)),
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

fn in_flight(sent: Envelope<&replication::Message<Registers>>) -> Value {
    let content = match sent.msg {
        adapter::Message::Peer(message) => content(message),
        adapter::Message::Request(Request::Invoke(invocation)) => {
            let kind = match invocation.operation.action {
                Action::Read => "Read",
                _ => "Write",
            };
            (kind, vec![("ticket", (invocation.index as u64 + 1).into())])
        }
        other => panic!("a site receives {other:?}"),
    };
    envelope(process(sent.src), process(sent.dst), content)
}

fn envelope(from: ProcessId, to: ProcessId, content: (&'static str, Fields)) -> Value {
    let (kind, fields) = content;
    Value::record(fields.into_iter().chain([
        ("type", kind.into()),
        ("from", process_id(from)),
        ("to", process_id(to)),
    ]))
}

/// A message's `type`, and its other fields except `from` and `to`.
fn content(message: &Message<Key, replication::Value>) -> (&'static str, Fields) {
    let (kind, ticket, carried) = match message {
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
fn operation(state: Option<&Memory<Key, replication::Value>>) -> Value {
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
