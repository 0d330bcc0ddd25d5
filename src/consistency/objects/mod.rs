//! Sequential specifications of common objects.

use core::hash::Hash;
use core::ops::Range;

use hashbrown::HashSet;

mod counter;
mod map;
mod multi_register;
mod mutex;
mod queue;
mod register;
mod set;

pub use counter::{Counter, CounterRequest, CounterResponse};
pub use map::{Map, MapRequest, MapResponse};
pub use multi_register::{MultiRegister, Part};
pub use mutex::{Mutex, MutexRequest, MutexResponse};
pub use queue::{Queue, QueueRequest, QueueResponse};
pub use register::{Register, RegisterRequest, RegisterResponse};
pub use set::{Set, SetRequest, SetResponse};

/// Numbers the distinct `items` from 0, and returns the items in the range `numbers`. Returns
/// `None` if the range selects no item.
fn numbered<T: Copy + Eq + Hash>(
    items: impl Iterator<Item = T>,
    numbers: Range<usize>,
) -> Option<HashSet<T>> {
    let mut seen = HashSet::new();
    let distinct = items.filter(|item| seen.insert(*item));
    let chosen: HashSet<T> = distinct.skip(numbers.start).take(numbers.len()).collect();
    (!chosen.is_empty()).then_some(chosen)
}
