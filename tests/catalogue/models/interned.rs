//! The roster's model stores each distinct part of a state once.

use std::hash::{DefaultHasher, Hash, Hasher};

// The library builds no unit tests, so this suite compiles the module.
#[path = "../../../models/catalogue/src/roster/interned.rs"]
mod source;

use source::Interner;

fn hash<T: Hash>(value: &T) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[test]
fn equal_values_have_equal_handles_that_hash_alike_whoever_keeps_them() {
    let interner = Interner::default();
    let [first, again] = ["a", "a"].map(|text| interner.intern(text.to_owned()));
    let elsewhere = Interner::default().intern("a".to_owned());
    let other = interner.intern("b".to_owned());
    assert!(std::ptr::eq(&*first, &*again));
    assert!(!std::ptr::eq(&*first, &*elsewhere));
    assert_eq!(first, elsewhere);
    assert_eq!(hash(&first), hash(&elsewhere));
    assert_ne!(first, other);
    assert_ne!(hash(&first), hash(&other));
}

/// All of these hash alike.
#[derive(Clone, Copy, Eq, PartialEq)]
struct Colliding(usize);

impl Hash for Colliding {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

#[test]
fn values_that_hash_alike_have_different_handles() {
    let interner = Interner::default();
    let kept = [0, 1, 0].map(|n| interner.intern(Colliding(n)));
    assert!(kept[0] != kept[1] && kept[0] == kept[2]);
}

#[test]
fn threads_that_keep_the_same_values_get_the_same_handles() {
    let interner = Interner::default();
    let keep = || -> Vec<_> { (0..5_000).map(|n| interner.intern(n)).collect() };
    let kept: Vec<Vec<_>> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..4).map(|_| scope.spawn(keep)).collect();
        let kept = threads.into_iter().map(|thread| thread.join());
        kept.map(|kept| kept.expect("no panic")).collect()
    });
    for other in &kept[1..] {
        let mut both = kept[0].iter().zip(other);
        assert!(both.all(|(a, b)| std::ptr::eq(&**a, &**b)));
    }
}
