//! `Keyed`, which compares values by a key.

use std::cmp::Ordering;
use std::hash::{BuildHasher, RandomState};

use quorate_checker::Keyed;

fn by_first(pair: (u8, u8)) -> Keyed<(u8, u8), u8> {
    Keyed::new(pair, |pair| pair.0)
}

#[test]
fn equality_order_and_hash_depend_only_on_the_key() {
    let [a, same, greater] = [(1, 9), (1, 0), (2, 9)].map(by_first);
    let hasher = RandomState::new();
    assert_eq!(a, same);
    assert_eq!(a.cmp(&same), Ordering::Equal);
    assert_eq!(hasher.hash_one(&a), hasher.hash_one(&same));
    assert_ne!(a, greater);
    assert!(a < greater);
    assert_eq!(a.cmp(&greater), Ordering::Less);
    assert_ne!(hasher.hash_one(&a), hasher.hash_one(&greater));
}

#[test]
fn an_update_computes_the_key_again() {
    let mut pair = by_first((1, 9));
    assert_eq!(pair.update(|pair| std::mem::replace(&mut pair.0, 2)), 1);
    assert_eq!(pair, by_first((2, 0)));
    assert_eq!(pair.into_inner(), (2, 9));
}

#[test]
fn debug_prints_the_value_alone() {
    let pair = by_first((1, 9));
    assert_eq!(format!("{pair:?}"), "(1, 9)");
    assert_eq!(format!("{pair:#?}"), format!("{:#?}", (1, 9)));
}
