//! Services and clients under overload, on a simulated clock.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use quorate::protocol::{ProcessId, Protocol};
use quorate::registers::{Register, Registers, Timer};
use quorate::replication::{Output, Response};
use quorate_node::environment::sleep;
use quorate_node::key_value::{self, Client, MemberSettings, PROTOCOL};
use quorate_node::registers::{self, Operation};
use quorate_node::runtime::Service;
use quorate_node::transport::{Outbox, Request, TransportSettings};
use quorate_simulation::harness::{self, CLUSTER, Defects};

const TICK: Duration = Duration::from_millis(10);

/// Keeps 1,000 writes pending for 10 s, in a protocol that answers at most `capacity` of them in a
/// tick, each after at least `latency` ticks. The very first is answered at once. Passes the number
/// of started writes in each tick of the last 2 s to `check`.
fn overload(capacity: usize, latency: u32, check: fn(usize) -> bool) {
    type Paxos = Registers<String, Bytes>;
    let outcome = harness::simulate(0, Defects::default(), async move {
        let state = Paxos::new(3).unwrap().initial(ProcessId(0));
        let mut service: Box<dyn Service<Paxos, Request = _>> =
            Box::new(registers::Service::new(Default::default()));
        let connection = Arc::new(Outbox::new(&TransportSettings::default()));
        let mut started = VecDeque::new();
        for tick in 0..1000 {
            for _ in Arc::strong_count(&connection)..=1000 {
                let (name, value) = Default::default();
                let query = Operation::Write { name, value };
                service.ask(&state, &connection, Request { number: 0, query });
            }
            for request in service.submit(&state) {
                let is_first = tick == 0 && started.is_empty();
                started.push_back((request.ticket, if is_first { 0 } else { tick + latency }));
            }
            assert!(
                tick < 800 || check(started.len()),
                "{} started",
                started.len()
            );
            let due = started.iter().take_while(|(_, due)| *due <= tick).count();
            for (ticket, _) in started.drain(..due.min(capacity)) {
                let response = Response::Value(None);
                service.tell(Output { ticket, response });
            }
            sleep(TICK).await;
        }
    });
    assert_eq!(outcome.violations, [].into());
}

#[test]
fn a_slow_machine_starts_no_more_writes_than_it_answers_before_their_resend_timeout() {
    overload(10, 1, |started| (20..200).contains(&started));
}

#[test]
fn distant_peers_do_not_limit_the_writes_that_start_even_after_one_fast_response() {
    overload(usize::MAX, 20, |started| started == 1000);
}

/// Makes these bursts of writes, 5 s apart, in a protocol that has no load. Its latency, in ticks, depends
/// on the tick and on the write's number. Returns the ticks that each burst has taken, if no write was refused.
fn bursts(sizes: &'static [usize], latency: fn(u32, usize) -> u32) -> Vec<u32> {
    type Paxos = Registers<String, Bytes>;
    let result = std::rc::Rc::new(std::cell::RefCell::new(Vec::new()));
    let took = std::rc::Rc::clone(&result);
    let outcome = harness::simulate(0, Defects::default(), async move {
        let state = Paxos::new(3).unwrap().initial(ProcessId(0));
        let mut service: Box<dyn Service<Paxos, Request = _>> =
            Box::new(registers::Service::new(Default::default()));
        let connection = Arc::new(Outbox::new(&TransportSettings::default()));
        let (mut tick, mut started) = (0, Vec::new());
        for &size in sizes {
            for _ in 0..size {
                let (name, value) = Default::default();
                let query = Operation::Write { name, value };
                service.ask(&state, &connection, Request { number: 0, query });
            }
            let (begin, mut number) = (tick, 0);
            while Arc::strong_count(&connection) > 1 {
                for request in service.submit(&state) {
                    started.push((request.ticket, tick + latency(tick, number)));
                    number += 1;
                }
                sleep(TICK).await;
                tick += 1;
                for (ticket, _) in started.extract_if(.., |(_, due)| *due <= tick) {
                    let response = Response::Value(None);
                    service.tell(Output { ticket, response });
                }
            }
            assert_eq!(number, size, "writes were refused");
            took.borrow_mut().push(tick - begin);
            sleep(500 * TICK).await;
            service.submit(&state);
        }
    });
    assert_eq!(outcome.violations, [].into());
    result.take()
}

#[test]
fn a_burst_to_distant_peers_waits_for_the_window_which_then_stays_open() {
    assert!(bursts(&[300, 300], |_, _| 20)[1] <= 2 * 20);
    assert!(bursts(&[5000, 2000], |_, _| 40)[1] <= 2 * 40);
}

#[test]
fn a_few_responses_without_a_round_trip_do_not_close_the_window() {
    let latency = |_, number| if number % 10 == 0 { 1 } else { 20 };
    assert!(bursts(&[1000, 1000, 500], latency)[2] <= 2 * 21);
}

#[test]
fn the_window_opens_again_after_the_peers_have_become_distant() {
    let latency = |tick, _| if tick < 5 { 1 } else { 40 };
    assert!(bursts(&[32, 32, 32, 32, 32, 2000, 1000], latency)[6] <= 2 * 40);
}

#[test]
fn fast_responses_from_before_a_rise_of_the_latency_do_not_close_the_window() {
    let latency = |tick, _| if tick < 17 { 1 } else { 40 };
    // The first burst opens the window. The next 14 writes leave an unfinished measurement.
    let sizes = &[100, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 250];
    assert!(bursts(sizes, latency)[16] <= 3 * 40);
}

#[test]
fn paxos_resends_later_while_its_decrees_are_slow() {
    type Paxos = Registers<String, Bytes>;
    let outcome = harness::simulate(0, Defects::default(), async {
        let mut service = registers::Service::new(Default::default());
        let service: &mut dyn Service<Paxos, Request = _> = &mut service;
        let chosen = [(String::new(), Register::Chosen(Bytes::new()))].into();
        let (idle, timer) = (Default::default(), Timer::Read(String::new()));
        for (took, expected) in [(10, 200), (300, 900), (5000, 2000), (10, 200)] {
            service.duration(&idle, &timer);
            sleep(Duration::from_millis(took)).await;
            service.turned(&chosen);
            assert_eq!(service.duration(&idle, &timer).as_millis(), expected);
        }
    });
    assert_eq!(outcome.violations, [].into());
}

#[test]
fn more_clients_than_sessions_all_write_without_evicting_each_other_forever() {
    let outcome = harness::simulate(0, Defects::default(), async {
        let plan = harness::directed_plan();
        let cluster = harness::Cluster::start(plan, 1, |boot| {
            Box::pin(async move {
                let (mut site, mut settings) =
                    (boot.site(PROTOCOL).await?, MemberSettings::default());
                (site.settings, settings.limits.sessions_max) = (Default::default(), 3);
                boot.run(key_value::assemble(site, settings).await?).await
            })
        });
        let client = Client::new(CLUSTER, cluster.addresses.clone(), Duration::from_secs(20));
        let client = Arc::new(client);
        let mut sessions = Vec::new();
        for _ in 0..100 {
            sessions.push(client.session().await.unwrap());
        }
        let puts = sessions
            .iter_mut()
            .map(|it| it.put("key".into(), "value".into()));
        futures_util::future::try_join_all(puts).await.unwrap();
        let entries = client.status(ProcessId(0)).await.unwrap().commit;
        assert!(entries < 100 * 20, "{entries} entries");
    });
    assert_eq!(outcome.violations, [].into());
}
