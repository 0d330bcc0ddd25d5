//! The key-value service of a leader, under requests that change nothing in its map.

use std::sync::Arc;

use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Limits, Origin, State, StateMachine, Timer};
use quorate_node::key_value::{
    Command, KeyValue, KeyValueSettings, Map, Operation, Protocol, Query, Reply,
};
use quorate_node::runtime::Service;
use quorate_node::transport::{Outbox, Request, TransportSettings};

const LEADER: ProcessId = ProcessId(0);
const CLIENT: ClientId = ClientId([1; 16]);

/// Three servers in memory, the service of their leader, and a client that has a session.
struct Served {
    cluster: Cluster<Protocol>,
    service: Box<dyn Service<Protocol, Request = Request<Operation>>>,
    connection: Arc<Outbox>,
}

impl Served {
    fn new() -> Self {
        let mut cluster = Cluster::new(Protocol::new(3, Limits::default()).unwrap(), 0);
        cluster.expire(LEADER, Timer::Election);
        cluster.settle();
        let settings = KeyValueSettings {
            snapshot_bytes: 1000,
            ..KeyValueSettings::default()
        };
        let mut served = Self {
            cluster,
            service: Box::new(KeyValue::new(LEADER, settings)),
            connection: Arc::new(Outbox::new(&TransportSettings::default())),
        };
        served.ask(Operation::Open { client: CLIENT });
        served.settle();
        served
    }

    fn state(&self) -> &State<Map> {
        self.cluster.state(LEADER).unwrap()
    }

    /// The number of requests for which the service keeps the connection.
    fn waiting(&self) -> usize {
        Arc::strong_count(&self.connection) - 1
    }

    fn ask(&mut self, query: Operation) {
        let state = self.cluster.state(LEADER).unwrap();
        let request = Request { number: 0, query };
        self.service.ask(state, &self.connection, request);
        for request in self.service.submit(state) {
            self.cluster.submit(LEADER, request);
        }
        self.end_turn();
    }

    fn settle(&mut self) {
        self.cluster.settle();
        self.end_turn();
    }

    fn end_turn(&mut self) {
        let outputs = self.cluster.outputs.drain(..);
        for (_, output) in outputs.filter(|(server, _)| *server == LEADER) {
            self.service.tell(output);
        }
        let state = self.cluster.state(LEADER).unwrap();
        self.service.turned(state);
        if self.service.prepare(state).is_some() {
            self.service.prepared();
        }
    }
}

/// A command in the first session, which is opened behind the leader's own entry.
fn command(client: ClientId, sequence: u64) -> Operation {
    let origin = Origin {
        client,
        session: 2,
        sequence,
    };
    let command = Command::Delete { key: "key".into() };
    Operation::Execute { origin, command }
}

#[test]
fn a_command_that_is_sent_again_while_it_is_pending_is_appended_once() {
    let mut served = Served::new();
    (0..10).for_each(|_| served.ask(command(CLIENT, 1)));
    assert_eq!((served.state().log.last().index, served.waiting()), (3, 1));
    served.settle();
    assert_eq!(served.waiting(), 0);
    // The answer may have been lost.
    served.ask(command(CLIENT, 1));
    served.settle();
    assert_eq!((served.state().commit, served.waiting()), (4, 0));
}

#[test]
fn entries_that_change_nothing_in_the_map_are_compacted_too() {
    let stranger = ClientId([2; 16]);
    let open = Operation::Open { client: stranger };
    for operation in [command(CLIENT, 1), command(stranger, 1), open] {
        let mut served = Served::new();
        for _ in 0..1000 {
            served.ask(operation.clone());
            served.settle();
        }
        let entries = served.state().log.entries().count();
        assert!(entries < 20, "{entries} entries of {operation:?}");
    }
}

#[test]
fn commands_that_their_session_has_passed_are_forgotten() {
    let mut served = Served::new();
    for sequence in (1..=20).rev() {
        served.ask(command(CLIENT, sequence));
    }
    served.cluster.settle();
    served.ask(command(CLIENT, 21));
    assert_eq!(served.waiting(), 1);
}

#[test]
fn a_client_is_not_forgotten_while_its_reply_is_held_back() {
    let mut served = Served::new();
    served.ask(command(CLIENT, 1));
    served.cluster.settle();
    served.cluster.outputs.clear();
    served.end_turn();
    assert_eq!((served.state().commit, served.waiting()), (3, 1));
}

#[test]
fn multi_paxos_doubles_its_timeouts_with_each_failed_ballot_until_there_is_a_leader() {
    type Paxos = quorate_node::key_value::MultiPaxosProtocol;
    let paxos = Paxos::new(3, Limits::default()).unwrap().with_extensions(
        quorate::multi_paxos::Extensions {
            back_off: true,
            ..Default::default()
        },
    );
    let mut cluster = Cluster::new(paxos, 0);
    let settings = KeyValueSettings::default();
    let mut service = KeyValue::new(LEADER, settings.clone());
    let mut factor = |cluster: &Cluster<Paxos>| {
        let state = cluster.state(LEADER).unwrap();
        let minimum = Service::<Paxos>::duration(&mut service, state, &Timer::Silence);
        minimum.as_millis() / settings.election.as_millis()
    };
    let mut factors = vec![factor(&cluster)];
    for _ in 0..6 {
        cluster.expire(LEADER, Timer::Election);
        factors.push(factor(&cluster));
    }
    cluster.settle();
    cluster.expire(ProcessId(1), Timer::Election);
    cluster.settle();
    factors.push(factor(&cluster));
    assert_eq!(factors, [1, 1, 2, 4, 8, 16, 16, 1]);
}

#[test]
fn a_page_has_a_limited_number_of_pairs_however_small_they_are() {
    let mut map = Map::default();
    for number in 0..40_000_u32 {
        let (key, value) = (number.to_be_bytes().to_vec().into(), "".into());
        map.apply(&Command::Put { key, value });
    }
    let (from, to, limit) = ("".into(), None, u64::MAX);
    let Reply::Pairs { pairs, more } = map.query(&Query::Range { from, to, limit }) else {
        panic!("the reply is no page");
    };
    assert_eq!((pairs.len(), more), (32_768, true));
}

impl Served {
    /// Receives all requests in one iteration, and completes the round of their reads.
    fn ask_at_once(&mut self, requests: impl Iterator<Item = (Arc<Outbox>, Operation)>) {
        let state = self.cluster.state(LEADER).unwrap();
        for (connection, query) in requests {
            (self.service).ask(state, &connection, Request { number: 0, query });
        }
        for request in self.service.submit(state) {
            self.cluster.submit(LEADER, request);
        }
        self.settle();
    }
}

/// A leader whose map has 2,000 pairs, which make one page.
fn with_pairs() -> Served {
    let mut served = Served::new();
    for sequence in 1..=2000_u64 {
        let (key, value) = (sequence.to_be_bytes().to_vec().into(), "".into());
        let Operation::Execute { origin, .. } = command(CLIENT, sequence) else {
            unreachable!();
        };
        let command = Command::Put { key, value };
        served.ask(Operation::Execute { origin, command });
        served.cluster.settle();
    }
    served.settle();
    served
}

fn whole_range() -> Query {
    Query::Range {
        from: "".into(),
        to: None,
        limit: u64::MAX,
    }
}

#[test]
fn one_iteration_serves_only_some_of_many_reads_and_later_ones_serve_the_rest() {
    let (range, query) = (0, whole_range());
    let operations = [
        Operation::Read(Query::Get { key: "key".into() }),
        Operation::Read(whole_range()),
        Operation::BeginRange { range, query },
    ];
    let mut served = with_pairs();
    for operation in operations {
        let request = (Arc::clone(&served.connection), operation.clone());
        served.ask_at_once(std::iter::repeat_n(request, 3000));
        assert!(served.service.has_work(), "{operation:?}");
        assert!((1..3000).contains(&served.waiting()), "{operation:?}");
        while served.service.has_work() {
            served.end_turn();
        }
        assert_eq!(served.waiting(), 0, "{operation:?}");
    }
}

#[test]
fn a_crowd_of_ranges_delays_no_get_and_no_backup_and_leaves_room_for_commands() {
    let mut served = with_pairs();
    let crowd = Arc::new(Outbox::new(&TransportSettings::default()));
    let ranges = std::iter::repeat_n((Arc::clone(&crowd), Operation::Read(whole_range())), 9000);
    let others = [
        Operation::Read(Query::Get { key: "key".into() }),
        Operation::BeginBackup { backup: 0 },
        command(CLIENT, 2001),
    ];
    let connection = Arc::clone(&served.connection);
    let others = others.map(|operation| (Arc::clone(&connection), operation));
    drop(connection);
    let last = served.state().log.last().index;
    served.ask_at_once(ranges.chain(others));
    assert!(Arc::strong_count(&crowd) > 1);
    assert_eq!((served.waiting(), served.state().commit), (0, last + 1));
}
