//! The map that nodes replicate, against an ordered map.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;

use quorate::raft::StateMachine;
use quorate_node::key_value::{Chunk, Command, Map, Query, Reply};

/// Few, so that they meet, and of lengths about that of a key which stands in the map itself.
fn key() -> impl Strategy<Value = Bytes> {
    let key = (0..3u8, prop::sample::select(vec![0, 1, 23, 24, 25]));
    key.prop_map(|(byte, length)| Bytes::from(vec![byte; length]))
}

/// Of lengths of which many fit into a page of the map, or few, or less than one.
fn value() -> impl Strategy<Value = Bytes> {
    let value = (
        0..4u8,
        prop::sample::select(vec![0, 1, 2, 500, 9_000, 70_000]),
    );
    value.prop_map(|(byte, length)| Bytes::from(vec![byte; length]))
}

fn command() -> impl Strategy<Value = Command> {
    let some = prop::option::of;
    prop_oneof![
        (key(), value()).prop_map(|(key, value)| Command::Put { key, value }),
        key().prop_map(|key| Command::Delete { key }),
        (key(), some(value()), some(value()))
            .prop_map(|(key, expected, new)| Command::CompareAndSwap { key, expected, new }),
    ]
}

/// What a command does, by the sentence that describes it.
fn apply(pairs: &mut BTreeMap<Vec<u8>, Bytes>, command: Command) -> Reply {
    match command {
        Command::Put { key, value } => {
            pairs.insert(key.to_vec(), value);
            Reply::Done
        }
        Command::Delete { key } => Reply::Swapped(pairs.remove(&key[..]).is_some()),
        Command::CompareAndSwap { key, expected, new } => {
            let is_expected = pairs.get(&key[..]) == expected.as_ref();
            match new {
                _ if !is_expected => None,
                Some(new) => pairs.insert(key.to_vec(), new),
                None => pairs.remove(&key[..]),
            };
            Reply::Swapped(is_expected)
        }
    }
}

fn get(map: &Map, key: &[u8]) -> Option<Bytes> {
    let key = Bytes::copy_from_slice(key);
    match map.query(&Query::Get { key }) {
        Reply::Value(value) => value,
        other => panic!("{other:?} is no value"),
    }
}

fn range(map: &Map, from: &Bytes, to: Option<&Bytes>, limit: u64) -> (Vec<(Bytes, Bytes)>, bool) {
    let (from, to) = (from.clone(), to.cloned());
    match map.query(&Query::Range { from, to, limit }) {
        Reply::Pairs { pairs, more } => (pairs, more),
        other => panic!("{other:?} is no range"),
    }
}

/// All pairs, in the order of their keys.
fn all(map: &Map) -> Vec<(Bytes, Bytes)> {
    range(map, &Bytes::new(), None, u64::MAX).0
}

fn put(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Command {
    let (key, value) = (key.into(), value.into());
    Command::Put { key, value }
}

/// The state machine that has applied these commands.
fn applied(commands: impl IntoIterator<Item = Command>) -> Map {
    let mut map = Map::default();
    for command in commands {
        map.apply(&command);
    }
    map
}

proptest! {
    /// Snapshots share memory with the map.
    #[test]
    fn a_snapshot_does_not_change_when_the_map_does(
        before in prop::collection::vec(command(), 0..40),
        after in prop::collection::vec(command(), 0..40),
    ) {
        let mut map = applied(before.clone());
        let snapshot = map.snapshot();
        for command in &after {
            map.apply(command);
        }
        let mut restored = Map::restore(&snapshot).expect("a snapshot");
        prop_assert_eq!(&restored, &applied(before));
        for command in &after {
            restored.apply(command);
        }
        prop_assert_eq!(&restored, &map);
        prop_assert_eq!(all(&restored), all(&map));
    }

    #[test]
    fn it_does_what_an_ordered_map_does(
        commands in prop::collection::vec(command(), 0..40),
        from in key(),
        to in prop::option::of(key()),
        limit in 0..5u64,
    ) {
        let (mut map, mut pairs) = (Map::default(), BTreeMap::new());
        for command in commands {
            prop_assert_eq!(map.apply(&command), apply(&mut pairs, command));
        }
        prop_assert_eq!(map.len(), pairs.len());
        for (key, value) in &pairs {
            prop_assert_eq!(get(&map, key), Some(value.clone()));
        }
        let all = pairs.into_iter().map(|(key, value)| (Bytes::from(key), value));
        let all: Vec<_> = all.collect();
        prop_assert_eq!(range(&map, &Bytes::new(), None, u64::MAX), (all.clone(), false));
        let within = all.iter().filter(|(key, _)| *key >= from && to.as_ref().is_none_or(|to| key < to)).cloned();
        let within: Vec<_> = within.collect();
        let first = within.iter().take(limit as usize).cloned().collect();
        let more = within.len() as u64 > limit;
        prop_assert_eq!(range(&map, &from, to.as_ref(), limit), (first, more));
        let restored = Map::restore(&map.snapshot()).expect("a snapshot");
        // The hash is that of the pairs, however they came to be.
        let hash = applied(all.into_iter().map(|(key, value)| put(key, value))).pairs_hash();
        prop_assert_eq!([map.pairs_hash(), restored.pairs_hash()], [hash; 2]);
        prop_assert_eq!(&restored, &map);
        map.apply(&put("another key", "value"));
        prop_assert_ne!(map.pairs_hash(), hash);
    }
}

/// The keys do not come in their order, as in a shuffled list.
fn many() -> Vec<Command> {
    const KEYS: u32 = 20_011;
    let keys = (0..KEYS).map(|number| number * 7_919 % KEYS);
    let keys = keys.map(|number| format!("key {number:05}"));
    keys.map(|key| put(key.clone(), key.repeat(10))).collect()
}

#[test]
fn many_keys_are_found_again_in_order_and_after_a_restart() {
    let map = applied(many());
    assert_eq!(map.len(), many().len());
    let mut next = Bytes::new();
    let mut found = 0;
    loop {
        let (pairs, more) = range(&map, &next, None, 1_000);
        assert!(pairs.is_sorted());
        found += pairs.len();
        let Some((last, _)) = pairs.last().filter(|_| more) else {
            break;
        };
        next = Bytes::from([last, &b"\0"[..]].concat());
    }
    assert_eq!(found, map.len());
    for command in many() {
        let Command::Put { key, value } = command else {
            panic!("not a put");
        };
        assert_eq!(get(&map, &key), Some(value));
    }
    let snapshot = map.snapshot();
    assert!(snapshot.len() > 1, "parts that fit into a message each");
    let encoded = postcard::to_vec(&snapshot).unwrap();
    let decoded: Vec<Chunk> = postcard::from_bytes(&encoded).unwrap();
    assert_eq!(decoded, snapshot);
    assert_eq!(Map::restore(&decoded), Some(map));
}

#[test]
fn a_map_from_which_most_keys_were_taken_is_small() {
    let delete = many().into_iter().skip(10).map(|command| match command {
        Command::Put { key, .. } => Command::Delete { key },
        other => other,
    });
    let map = applied(many().into_iter().chain(delete));
    assert_eq!(all(&map).len(), 10);
    let bytes: usize = map.snapshot().iter().map(Map::chunk_size).sum();
    assert!(bytes < 2_000, "{bytes} bytes");
}

#[test]
fn pairs_of_a_snapshot_have_these_bytes_and_those_out_of_order_are_refused() {
    let map = applied([put("b", "2"), put("a", "1")]);
    let encoded = postcard::to_vec(&map.snapshot()).unwrap();
    // One part: the bytes of all commands, and two pairs.
    let golden = [1, 36, 2, 1, b'a', 1, b'1', 1, b'b', 1, b'2'];
    assert_eq!(encoded, golden);
    for key in *b"bc" {
        let mut wrong = golden;
        wrong[4] = key;
        assert!(postcard::from_bytes::<Vec<Chunk>>(&wrong).is_err());
    }
    let part = map.snapshot().remove(0);
    assert_eq!(Map::restore(&[part.clone(), part]), None);
}

#[test]
fn a_snapshot_costs_little_more_memory_than_the_pairs_that_were_overwritten() {
    let mut map = applied(many());
    let snapshot = map.snapshot();
    let data: usize = snapshot.iter().map(Map::chunk_size).sum();
    // Some in each page.
    let commands = &many()[..1_000];
    let more = allocation_counter::measure(|| {
        for command in commands {
            map.apply(command);
        }
    });
    assert!(
        more.bytes_current < data as i64 / 3,
        "{more:?} for {data} bytes"
    );
}

#[test]
fn a_large_map_and_its_snapshot_are_freed_by_another_thread() {
    let (map, snapshot) = (applied(many()), applied(many()).snapshot());
    let freed = allocation_counter::measure(|| drop((map, snapshot)));
    assert!(freed.count_current > -1_000, "{freed:?}");
}
