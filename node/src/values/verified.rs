//! Remembers the parts of types that have survived a round trip through the codec.
//!
//! Whether a variant or a tuple survives depends only on its type. A long value therefore needs no
//! round trip if earlier values have had all its parts.

use std::any::TypeId;
use std::cell::RefCell;

use foldhash::HashSet;

use super::levels::Part;

thread_local! {
    /// Each part with the type of the whole value, because names are not unique.
    static VERIFIED: RefCell<HashSet<(TypeId, Part)>> = RefCell::default();
}

pub(super) fn has_all<T: 'static>(parts: &[Part]) -> bool {
    VERIFIED.with_borrow(|verified| {
        let is_verified = |part: &Part| verified.contains(&(TypeId::of::<T>(), *part));
        parts.iter().all(is_verified)
    })
}

pub(super) fn add<T: 'static>(parts: &[Part]) {
    VERIFIED.with_borrow_mut(|verified| {
        for part in parts {
            verified.insert((TypeId::of::<T>(), *part));
        }
    });
}
