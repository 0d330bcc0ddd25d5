//! How long a leader keeps its four views, on a simulated clock.

use std::time::Duration;

use bytes::Bytes;
use quorate::protocol::ProcessId;
use quorate_node::environment::{now, sleep};
use quorate_node::key_value::{
    Answer, Client, Operation, PROTOCOL, Pages, Query, Refusal, Reply, Session,
};
use quorate_node::transport::{CallError, Calls};
use quorate_simulation::harness::{CLUSTER, add_client_latency, kill};
use quorate_test_support::{PATIENCE, Text};

use crate::uneven_disks::{on_both_logs, on_log};

/// The keys of three pages.
const KEYS: &str = "bcdez";
const VALUE_BYTES: usize = 600_000;

async fn fill(session: &mut Session) {
    for key in KEYS.bytes() {
        let put = session.put(vec![key].into(), vec![0; VALUE_BYTES].into());
        put.await.unwrap();
    }
}

async fn pause(seconds: u64) {
    sleep(Duration::from_secs(seconds)).await;
}

async fn range(client: &Client) -> Result<Pages<'_>, CallError> {
    client.range(Bytes::new(), None, u64::MAX).await
}

/// Reads the remaining pages, and joins their keys.
async fn finish(pages: &mut Pages<'_>) -> Result<String, CallError> {
    let mut keys = String::new();
    while let Some(pairs) = pages.next_page().await? {
        keys.extend(pairs.iter().map(|(key, _)| char::from(key[0])));
    }
    Ok(keys)
}

/// A connection to the leader of a Raft cluster, which repeats no request.
struct Connection(Calls<Result<Answer, Refusal>>);

impl Connection {
    fn beside(client: &Client) -> Self {
        let nodes = client.nodes().map(|(_, address)| address.clone());
        Self(Calls::new(CLUSTER, PROTOCOL, nodes))
    }

    async fn ask(&self, operation: Operation) -> Result<Answer, Refusal> {
        let deadline = (now() + PATIENCE).into();
        self.0.ask(ProcessId(0), operation, deadline).await.unwrap()
    }

    async fn begin_backup(&self, backup: u64) -> Result<(), Refusal> {
        self.ask(Operation::BeginBackup { backup }).await.map(drop)
    }

    async fn copy(&self, backup: u64, part: u64) -> Result<(), Refusal> {
        let copy = Operation::CopyPart { backup, part };
        self.ask(copy).await.map(drop)
    }

    /// Returns the view's index.
    async fn begin_range(&self, range: u64) -> Result<u64, Refusal> {
        let query = query_from("");
        match self.ask(Operation::BeginRange { range, query }).await? {
            Answer::FirstPage { index, .. } => Ok(index),
            _ => panic!("the range has no view"),
        }
    }

    /// Returns whether more pages follow.
    async fn page(&self, range: u64, index: u64, from: &'static str) -> Result<bool, Refusal> {
        let query = query_from(from);
        match self
            .ask(Operation::ContinueRange {
                range,
                index,
                query,
            })
            .await?
        {
            Answer::Replied(Reply::Pairs { more, .. }) => Ok(more),
            _ => panic!("the answer is no page"),
        }
    }
}

fn query_from(from: &'static str) -> Query {
    Query::Range {
        from: from.into(),
        to: None,
        limit: u64::MAX,
    }
}

#[test]
fn a_range_keeps_its_moment_under_a_new_leader_until_the_old_one_stops() {
    on_both_logs(async |mut session| {
        fill(&mut session).await;
        let client = session.client().clone();
        let (mut kept, mut lost) = (range(&client).await.unwrap(), range(&client).await.unwrap());
        client
            .transfer_leadership(Some(ProcessId(1)))
            .await
            .unwrap();
        session.put("a".into(), "new".into()).await.unwrap();
        session.delete("z".into()).await.unwrap();
        assert_eq!(finish(&mut kept).await.unwrap(), KEYS);
        kill(0);
        let error = finish(&mut lost).await.unwrap_err();
        assert!(matches!(error, CallError::NotDone { .. }), "{error}");
        let mut later = range(&client).await.unwrap();
        assert_eq!(finish(&mut later).await.unwrap(), "abcde");
    });
}

#[test]
fn a_reader_that_takes_12_kb_a_second_keeps_its_backup_beside_other_backups() {
    on_both_logs(async |mut session| {
        fill(&mut session).await;
        let client = session.client();
        let mut slow = client.begin_backup().await.unwrap();
        let mut parts = 0;
        while slow.next_part().await.unwrap().is_some() {
            parts += 1;
            pause(2 * VALUE_BYTES as u64 / 12_000).await;
            client.backup().await.unwrap();
        }
        assert_eq!(parts, 3);
    });
}

#[test]
fn if_all_views_are_taken_a_new_reader_replaces_only_the_one_that_has_idled_longest() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let (client, idle) = (session.client(), Connection::beside(session.client()));
        for backup in 0..4 {
            idle.begin_backup(backup).await.unwrap();
        }
        idle.copy(0, 0).await.unwrap();
        pause(45).await;
        let error = client.begin_backup().await.unwrap_err();
        error.why().assert_contains("other backups and ranges");
        // This backup waits until a minute has passed.
        client.backup().await.unwrap();
        assert_eq!(idle.copy(1, 0).await, Err(Refusal::NoView));
        for backup in [0, 2, 3] {
            idle.copy(backup, 0).await.unwrap();
        }
    });
}

#[test]
fn a_view_survives_a_reconnection_but_soon_gives_way_while_its_reader_is_disconnected() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let [first, second] = [(); 2].map(|()| Connection::beside(session.client()));
        for backup in 0..4 {
            first.begin_backup(backup).await.unwrap();
        }
        drop(first);
        pause(1).await;
        assert_eq!(second.begin_backup(4).await, Err(Refusal::Full));
        for backup in 0..3 {
            second.copy(backup, 0).await.unwrap();
        }
        pause(4).await;
        assert_eq!(second.begin_backup(4).await, Ok(()));
        assert_eq!(second.copy(3, 0).await, Err(Refusal::NoView));
        assert_eq!(second.begin_backup(5).await, Err(Refusal::Full));
    });
}

#[test]
fn ranges_cannot_take_the_last_view_from_backups() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let reader = Connection::beside(session.client());
        let mut index = 0;
        for range in 0..3 {
            index = reader.begin_range(range).await.unwrap();
        }
        assert_eq!(reader.begin_range(3).await, Err(Refusal::Full));
        reader.begin_backup(0).await.unwrap();
        pause(100).await;
        for range in 0..3 {
            reader.page(range, index, "d").await.unwrap();
        }
        assert_eq!(reader.begin_range(3).await, Err(Refusal::Full));
        reader.copy(0, 0).await.unwrap();
    });
}

#[test]
fn a_range_of_one_page_needs_no_view() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let (client, other) = (session.client(), Connection::beside(session.client()));
        for backup in 0..4 {
            other.begin_backup(backup).await.unwrap();
        }
        let bounded = client.range("c".into(), Some("e".into()), u64::MAX);
        let mut bounded = bounded.await.unwrap();
        assert_eq!(finish(&mut bounded).await.unwrap(), "cd");
        assert_eq!(bounded.rest(), None);
        let mut limited = client.range("c".into(), None, 2).await.unwrap();
        assert_eq!(finish(&mut limited).await.unwrap(), "cd");
        assert_eq!(limited.rest().unwrap(), "d\0");
    });
}

#[test]
fn a_reader_that_is_dropped_releases_its_view() {
    on_both_logs(async |mut session| {
        fill(&mut session).await;
        for _ in 0..5 {
            range(session.client()).await.unwrap();
            session.client().begin_backup().await.unwrap();
        }
    });
}

#[test]
fn a_view_ends_with_its_last_page_which_can_be_requested_again() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let reader = Connection::beside(session.client());
        let index = reader.begin_range(0).await.unwrap();
        for backup in 0..3 {
            reader.begin_backup(backup).await.unwrap();
        }
        for _ in 0..2 {
            assert_eq!(reader.page(0, index, "z").await, Ok(false));
            assert_eq!(reader.copy(0, 2).await, Ok(()));
        }
        assert_eq!(reader.page(0, index, "d").await, Err(Refusal::NoView));
        assert_eq!(reader.copy(0, 1).await, Err(Refusal::NoView));
        assert_eq!(reader.copy(1, 3).await, Err(Refusal::NoView));
        for backup in [3, 4] {
            assert_eq!(reader.begin_backup(backup).await, Ok(()));
        }
    });
}

#[test]
fn a_delayed_request_to_begin_a_range_cannot_change_its_moment() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let reader = Connection::beside(session.client());
        let index = reader.begin_range(0).await.unwrap();
        session.delete("z".into()).await.unwrap();
        reader.begin_range(0).await.unwrap();
        assert_eq!(reader.page(0, index, "d").await, Err(Refusal::NoView));
    });
}

#[test]
fn a_view_ends_once_its_reader_has_been_disconnected_for_a_minute() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let [first, second] = [(); 2].map(|()| Connection::beside(session.client()));
        let index = first.begin_range(0).await.unwrap();
        first.begin_range(1).await.unwrap();
        first.begin_backup(0).await.unwrap();
        // The time before the disconnection does not count.
        pause(100).await;
        drop(first);
        pause(58).await;
        assert_eq!(second.page(0, index, "d").await, Ok(true));
        pause(4).await;
        assert_eq!(second.page(1, index, "d").await, Err(Refusal::NoView));
        assert_eq!(second.copy(0, 0).await, Err(Refusal::NoView));
        assert_eq!(second.page(0, index, "d").await, Ok(true));
    });
}

#[test]
fn a_reader_whose_last_attempt_is_cut_short_is_still_told_that_the_views_were_busy() {
    on_log(PROTOCOL, async |mut session| {
        fill(&mut session).await;
        let other = Connection::beside(session.client());
        for range in 0..3 {
            other.begin_range(range).await.unwrap();
        }
        let _slow = add_client_latency(Duration::from_millis(200));
        for _ in 0..4 {
            let error = range(session.client()).await.unwrap_err();
            error.why().assert_contains("views were busy");
        }
    });
}
