//! Stores, peers and clients notice an incompatible edit of a type, and accept a harmless one.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use quorate::protocol::ProcessId;
use quorate_node::layout::Layouts;
use quorate_test_support::{Text, eventually, free_addresses};
use redb::{Database, ReadableDatabase, ReadableTable, TableDefinition};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

use super::bank::{
    self, CHUNK, COMMAND, Call, Edited, Edition, GUARD, MESSAGE, OUTPUT, Operation, QUERY, RECORD,
    REPLY, REQUEST, ROLES, edit, undo_edits, withdraw, withdrawals,
};
use super::relay::{self, Output, Relays, Request};
use crate::own_machine::jobs::assert_fails;
use crate::own_machine::own_process::{in_own_process, standard_error_of};
use crate::own_machine::served::Served;

const SHORT: Duration = Duration::from_millis(300);

#[track_caller]
fn assert_refused<T>(result: Result<T, impl ToString>, role: usize) {
    let error = result.err().expect("the edit is accepted").to_string();
    error.assert_contains_all(&[
        &format!("at `{}", ROLES[role]),
        "has the variant `Withdraw`, but this program has the variant `Refund`",
    ]);
}

#[test]
fn a_store_refuses_an_inserted_variant_and_opens_again_once_that_is_undone() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        let mut served = Served::new(bank::describe(&addresses), 1);
        served.run(served.client.execute(&withdraw())).unwrap();
        served.stop(0);
        for role in [COMMAND, REPLY, CHUNK] {
            edit(role, Edition::Inserted);
            // A listed version excuses nothing.
            served.cluster = bank::describe(&addresses).version(1, [0]);
            assert_refused(served.start(0), role);
        }
        // Queries are not stored.
        edit(QUERY, Edition::Inserted);
        served.cluster = bank::describe(&addresses);
        served.start(0).unwrap();
        let client = served.nodes[&0].client();
        assert_eq!(served.run(client.query(&withdraw())), Ok(withdrawals(1)));
    });
}

#[test]
fn a_store_accepts_any_edit_before_its_first_start_and_harmless_ones_afterwards() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        edit(COMMAND, Edition::Inserted);
        let mut served = Served::new(bank::describe(&addresses), 0);
        for (count, edition) in (1..).zip([Edition::First, Edition::Appended, Edition::First]) {
            edit(COMMAND, edition);
            served.cluster = bank::describe(&addresses);
            served.start(0).unwrap();
            let client = served.nodes[&0].client();
            assert_eq!(
                served.run(client.execute(&withdraw())),
                Ok(withdrawals(count))
            );
        }
    });
}

#[test]
fn a_reused_name_needs_the_statement_that_the_error_proposes() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        let first = bank::describe(&addresses);
        let mut served = Served::new(first.clone(), 1);
        served.run(served.client.execute(&withdraw())).unwrap();
        edit(COMMAND, Edition::NameReused);
        served.cluster = bank::describe(&addresses);
        assert_fails(served.start(0), r#"`renamed("Withdraw", "WithdrawV1")`"#);
        served.cluster = bank::describe(&addresses).renamed("Withdraw", "WithdrawV1");
        served.start(0).unwrap();
        // The earlier program has no statement, but gets it from the node and from the store.
        assert_eq!(
            served.run(served.client.execute(&withdraw())),
            Ok(withdrawals(2))
        );
        served.cluster = first;
        served.start(0).unwrap();
    });
}

#[test]
fn a_client_refuses_a_node_whose_commands_queries_or_replies_differ() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        let served = Served::new(bank::describe(&addresses), 1);
        let execute_with_edit = |role, edition| {
            edit(role, edition);
            let client = bank::describe(&addresses).client().unwrap();
            undo_edits();
            served.run(client.execute(&withdraw()))
        };
        for role in [COMMAND, QUERY, REPLY] {
            assert_fails(execute_with_edit(role, Edition::Inserted), "has no effect");
            assert_refused(execute_with_edit(role, Edition::Inserted), role);
        }
        assert_eq!(
            execute_with_edit(CHUNK, Edition::Inserted),
            Ok(withdrawals(1))
        );
        assert_eq!(
            execute_with_edit(REPLY, Edition::Appended),
            Ok(withdrawals(2))
        );
    });
}

#[test]
fn peers_form_a_majority_only_if_their_types_agree() {
    in_own_process(
        &["at `chunk`, that node has the variant `Withdraw`"],
        || {
            let addresses = free_addresses(2);
            let mut served = Served::new(bank::describe(&addresses), 1);
            edit(CHUNK, Edition::Inserted);
            served.cluster = bank::describe(&addresses);
            served.start(1).unwrap();
            let impatient = served.cluster.clone().timeout(5 * SHORT).client().unwrap();
            assert_fails(served.run(impatient.query(&Call::Sample(0))), "no leader");

            let addresses = free_addresses(2);
            undo_edits();
            let mut served = Served::new(bank::describe(&addresses), 1);
            edit(COMMAND, Edition::Appended);
            served.cluster = bank::describe(&addresses);
            served.start(1).unwrap();
            assert_eq!(
                served.run(served.client.execute(&withdraw())),
                Ok(withdrawals(1))
            );
        },
    );
}

#[test]
fn a_deployment_compares_records_with_its_store_and_requests_and_outputs_with_its_clients() {
    in_own_process(&[], || {
        let (mut relays, withdrawal) = (Relays::new(), Operation::Withdraw(5));
        relays.submit(Request::Store(Edited(withdrawal))).unwrap();
        for role in [REQUEST, OUTPUT] {
            edit(role, Edition::Inserted);
            assert_refused(relays.submit(Request::Read), role);
        }
        edit(RECORD, Edition::Inserted);
        assert_refused(relays.start(0), RECORD);
        edit(RECORD, Edition::NameReused);
        let deployment = relays.describe().renamed("Withdraw", "WithdrawV1");
        relays.start_as(&deployment, 0).unwrap();
        let disk = Output::Disk {
            operations: vec![Edited(withdrawal)],
            is_marked: false,
        };
        assert_eq!(relays.submit(Request::Read).unwrap(), disk);
    });
}

/// Whether node 0 gets a response from node 1 within a short time.
fn reaches_peer(relays: &Relays) -> bool {
    let client = relays.describe().timeout(SHORT).client().unwrap();
    client.submit(ProcessId(0), &Request::Ping).is_ok()
}

#[test]
fn the_nodes_of_a_deployment_exchange_messages_only_if_their_types_agree() {
    in_own_process(
        &["at `message.Ping`, that node has the variant `Withdraw`"],
        || {
            let mut relays = Relays::new();
            edit(MESSAGE, Edition::Inserted);
            relays.start(1).unwrap();
            assert!(!(0..3).any(|_| reaches_peer(&relays)));
            edit(MESSAGE, Edition::Appended);
            relays.start(1).unwrap();
            eventually(|| reaches_peer(&relays));
        },
    );
}

#[test]
fn stores_and_clients_refuse_newtypes_that_have_changed_places() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        edit(COMMAND, Edition::Wrapped);
        let mut served = Served::new(bank::describe(&addresses), 1);
        served.run(served.client.execute(&withdraw())).unwrap();
        edit(COMMAND, Edition::Rewrapped);
        served.cluster = bank::describe(&addresses);
        let client = served.cluster.client().unwrap();
        let executed = served.run(client.execute(&withdraw()));
        assert_fails(executed, "that node has the type `Credit`");
        assert_fails(served.start(0), "the store has the type `Credit`");
    });
}

#[test]
fn peers_refuse_newtypes_that_have_changed_places() {
    in_own_process(&["that node has the type `Credit`"], || {
        edit(MESSAGE, Edition::Wrapped);
        let mut relays = Relays::new();
        edit(MESSAGE, Edition::Rewrapped);
        relays.start(1).unwrap();
        assert!(!(0..3).any(|_| reaches_peer(&relays)));
        edit(MESSAGE, Edition::First);
        relays.start(1).unwrap();
        eventually(|| reaches_peer(&relays));
    });
}

const IDENTITY: TableDefinition<'_, &str, &[u8]> = TableDefinition::new("identity");

fn stored(store: &Path, key: &str) -> Vec<u8> {
    let database = Database::open(store).unwrap();
    let table = database.begin_read().unwrap().open_table(IDENTITY).unwrap();
    table.get(key).unwrap().unwrap().value().to_vec()
}

fn overwrite(store: &Path, key: &str, value: &[u8]) {
    let database = Database::open(store).unwrap();
    let transaction = database.begin_write().unwrap();
    let mut table = transaction.open_table(IDENTITY).unwrap();
    table.insert(key, value).unwrap();
    drop(table);
    transaction.commit().unwrap();
}

#[test]
fn version_1_of_a_stores_layouts_stays_current_and_prevails_after_a_downgrade() {
    in_own_process(&[], || {
        let addresses = free_addresses(1);
        let mut served = Served::new(bank::describe(&addresses), 1);
        served.run(served.client.execute(&withdraw())).unwrap();
        served.stop(0);
        let store = served.directory.path().join("node-0/quorate.redb");
        let outdated = stored(&store, "layouts 2");

        edit(COMMAND, Edition::Appended);
        served.cluster = bank::describe(&addresses);
        served.start(0).unwrap();
        let client = served.nodes[&0].client();
        served.run(client.execute(&withdraw())).unwrap();
        served.stop(0);
        let [reduced, full] = ["layouts 1", "layouts 2"]
            .map(|key| postcard::from_bytes::<Layouts>(&stored(&store, key)).unwrap());
        assert_eq!(reduced, full.in_version_1());

        // A program of 0.2.0 that appends the variant leaves this behind.
        overwrite(&store, "layouts 2", &outdated);
        edit(COMMAND, Edition::NameReused);
        served.cluster = bank::describe(&addresses).renamed("Withdraw", "WithdrawV1");
        assert_fails(served.start(0), "the store has the variant `Refund`");
    });
}

#[test]
fn a_cluster_with_an_unreadable_part_starts_only_with_a_sample_or_a_statement() {
    in_own_process(&[], || {
        edit(COMMAND, Edition::Guarded);
        let cluster = bank::describe(&free_addresses(1));
        assert_fails(cluster.client(), "bank::Guard` before it");
        let mut served = Served::new(cluster.clone().sample(&GUARD), 1);
        served.run(served.client.execute(&withdraw())).unwrap();
        served.cluster = cluster.clone();
        assert_fails(served.start(0), r#"`unchecked("command.Operate.1")`"#);
        served.cluster = cluster.unchecked("command.Operate.1");
        served.start(0).unwrap();
        assert_eq!(
            served.run(served.client.query(&withdraw())),
            Ok(withdrawals(1))
        );
    });
}

#[test]
fn a_deployment_with_an_unreadable_part_starts_only_with_a_sample_or_a_statement() {
    in_own_process(&[], || {
        let mut relays = Relays::new();
        edit(MESSAGE, Edition::Guarded);
        assert_fails(relays.describe().client(), "bank::Guard` before it");
        assert_fails(relays.start(0), r#"`unchecked("message.Ping.1")`"#);
        let (first, second) = (relays.describe().sample(&GUARD), relays.describe());
        relays.start_as(&first, 0).unwrap();
        relays
            .start_as(&second.unchecked("message.Ping.1"), 1)
            .unwrap();
        let client = first.timeout(SHORT).client().unwrap();
        eventually(|| client.submit(ProcessId(0), &Request::Ping).is_ok());
    });
}

/// The reserved lengths that begin an offer of the wire extensions, and a version's announcement.
const OFFER: u32 = u32::MAX;
const ANNOUNCEMENT: u32 = u32::MAX - 1;

/// Starts a proxy that closes each connection instead of forwarding the reserved length `cut`.
/// Returns its address, and the number of such connections.
fn cutting_proxy(runtime: &Runtime, to: String, cut: u32) -> (String, Arc<AtomicUsize>) {
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let cuts = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&cuts);
    runtime.spawn(async move {
        loop {
            let (mut from_dialler, mut to_dialler) =
                listener.accept().await.unwrap().0.into_split();
            let Ok(outbound) = TcpStream::connect(&to).await else {
                continue;
            };
            let (mut from_listener, mut to_listener) = outbound.into_split();
            let count = Arc::clone(&count);
            let forward = async move {
                let mut bytes = [0; 1024];
                while let Ok(length @ 1..) = from_dialler.read(&mut bytes).await {
                    if bytes[..length].starts_with(&cut.to_le_bytes()) {
                        count.fetch_add(1, Ordering::Relaxed);
                        return;
                    }
                    let _ = to_listener.write_all(&bytes[..length]).await;
                }
            };
            tokio::spawn(async move {
                tokio::select! {
                    () = forward => {}
                    _ = copy(&mut from_listener, &mut to_dialler) => {}
                }
            });
        }
    });
    (address, cuts)
}

#[test]
fn a_closed_connection_does_not_make_a_peer_count_as_one_without_layouts() {
    let (runtime, mut relays) = (Runtime::new().unwrap(), Relays::new());
    relays.start(1).unwrap();
    eventually(|| reaches_peer(&relays));
    let (proxy, cuts) = cutting_proxy(&runtime, relays.addresses[1].clone(), OFFER);
    let deployment = relay::describe(&[relays.addresses[0].clone(), proxy]);
    relays.start_as(&deployment, 0).unwrap();
    eventually(|| {
        assert!(!reaches_peer(&relays));
        cuts.load(Ordering::Relaxed) >= 4
    });
}

#[test]
fn a_connection_that_is_closed_during_its_handshake_is_not_blamed_on_versions() {
    let errors = standard_error_of(|| {
        tracing_subscriber::fmt()
            .with_writer(std::io::stderr)
            .init();
        let (runtime, addresses) = (Runtime::new().unwrap(), free_addresses(1));
        let served = Served::new(bank::describe(&addresses).version(1, []), 1);
        let (proxy, _) = cutting_proxy(&runtime, addresses[0].clone(), ANNOUNCEMENT);
        let cluster = bank::describe(&[proxy]).version(1, []).timeout(SHORT);
        let error = served.run(cluster.client().unwrap().query(&withdraw()));
        assert_fails(error, "the connection is closed");
        // By the end of this command, the node has seen that the earlier connections have closed.
        let direct = served.run(served.client.execute(&withdraw()));
        assert_eq!(direct, Ok(withdrawals(1)));
    });
    if let Some(errors) = errors {
        errors.assert_contains("became leader");
        errors.assert_lacks("not compatible");
    }
}

#[test]
#[ignore = "needs a machine that answers within half a second: .ci/nightly runs it"]
fn a_client_waits_for_the_layouts_of_a_node_whose_hello_has_arrived_in_time() {
    let (runtime, addresses) = (Runtime::new().unwrap(), free_addresses(1));
    let served = Served::new(bank::describe(&addresses), 1);
    served.run(served.client.execute(&withdraw())).unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let proxy = listener.local_addr().unwrap().to_string();
    // The proxy serves one connection. It delays the layouts beyond the time for a usual handshake.
    runtime.spawn(async move {
        let (mut from_client, mut to_client) = listener.accept().await.unwrap().0.into_split();
        let node = TcpStream::connect(&addresses[0]).await.unwrap();
        let (mut from_node, mut to_node) = node.into_split();
        tokio::spawn(async move { copy(&mut from_client, &mut to_node).await });
        let mut hello = [0; 1024];
        let length = from_node.read(&mut hello).await.unwrap();
        to_client.write_all(&hello[..length]).await.unwrap();
        tokio::time::sleep(Duration::from_millis(900)).await;
        copy(&mut from_node, &mut to_client).await
    });
    let cluster = bank::describe(&[proxy]).timeout(Duration::from_secs(5));
    let client = cluster.client().unwrap();
    assert_eq!(served.run(client.query(&withdraw())), Ok(withdrawals(1)));
}
