//! The conditions of the directed links between machines.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::task::Waker;
use std::time::Duration;

use super::clock;
use super::machine::{MACHINES, Machine, Undo};

/// The sender and the receiver.
pub(crate) type Link = (Machine, Machine);

/// A fault of a link.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Condition {
    /// Nothing arrives. TCP delivers the bytes afterwards, unless the connection has timed out.
    Partitioned,
    /// A partition that ends all connections at once, as a firewall may.
    Broken,
    Delayed(Duration),
    /// Each byte of a connection takes this long to send.
    Throttled(Duration),
    /// One in three responses resets its connection instead of being sent.
    Resets,
    /// The connections that the sender has dialled end. Those of the receiver stay.
    Dropped,
    /// A partition of the open connections, as if their host had vanished. New connections work.
    Vanished,
    /// The open connections deliver nothing, but a proxy acknowledges their bytes, so they never time
    /// out. New connections work.
    Stalled,
}

/// The use of a link.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Traffic {
    /// The bytes that were ever sent.
    pub(crate) bytes: u64,
    /// The sender's attempts to connect.
    pub(crate) dials: u64,
    /// The connections that the sender has dialled, and not closed.
    pub(crate) dialled: usize,
    /// The connections that the sender has not closed.
    pub(crate) writers: usize,
    /// The connections that the receiver has not closed.
    pub(crate) readers: usize,
}

#[derive(Clone, Default)]
struct LinkState {
    /// Each with the time at which it began, oldest first.
    conditions: Vec<(Condition, Duration)>,
    traffic: Traffic,
}

#[derive(Default)]
struct Network {
    latency: Duration,
    links: Vec<LinkState>,
    watchers: BTreeMap<u64, Waker>,
    watches: u64,
}

impl Network {
    fn link(&mut self, (from, to): Link) -> &mut LinkState {
        &mut self.links[usize::from(from * MACHINES + to)]
    }
}

thread_local! {
    static NETWORK: RefCell<Network> = RefCell::default();
}

pub(super) fn reset() {
    NETWORK.set(Network {
        links: vec![LinkState::default(); usize::from(MACHINES * MACHINES)],
        ..Network::default()
    });
}

pub(crate) fn set_latency(latency: Duration) {
    NETWORK.with_borrow_mut(|network| network.latency = latency);
}

pub(crate) fn traffic(link: Link) -> Traffic {
    NETWORK.with_borrow_mut(|network| network.link(link).traffic)
}

pub(super) fn account(link: Link, edit: impl FnOnce(&mut Traffic)) {
    NETWORK.with_borrow_mut(|network| edit(&mut network.link(link).traffic));
}

pub(crate) fn impose(condition: Condition, links: impl IntoIterator<Item = Link>) -> Undo {
    let (links, entry) = (Vec::from_iter(links), (condition, clock::time()));
    change(&links, |conditions| conditions.push(entry));
    Undo::new(move || {
        change(&links, |conditions| {
            conditions.extract_if(.., |it| *it == entry).next();
        });
    })
}

/// The links between a machine and all others, in both directions.
pub(crate) fn links_of(machine: Machine) -> impl Iterator<Item = Link> {
    (0..MACHINES).flat_map(move |other| [(machine, other), (other, machine)])
}

fn change(links: &[Link], edit: impl Fn(&mut Vec<(Condition, Duration)>)) {
    NETWORK.with_borrow_mut(|network| {
        for link in links {
            edit(&mut network.link(*link).conditions);
        }
        network.watchers.values().for_each(Waker::wake_by_ref);
    });
}

/// The largest value that `select` has for a condition of the link and its beginning.
fn worst<T: Ord>(link: Link, select: impl Fn(Condition, Duration) -> Option<T>) -> Option<T> {
    NETWORK.with_borrow_mut(|network| {
        let conditions = network.link(link).conditions.iter();
        conditions
            .filter_map(|(it, since)| select(*it, *since))
            .max()
    })
}

pub(super) fn partitioned_since(link: Link) -> Option<Duration> {
    let select = |it, since| {
        matches!(it, Condition::Partitioned | Condition::Broken).then_some(Reverse(since))
    };
    worst(link, select).map(|Reverse(since)| since)
}

/// Since when `condition` affects a connection that was opened at this time.
pub(super) fn affected_since(
    link: Link,
    condition: Condition,
    opened: Duration,
) -> Option<Duration> {
    worst(link, |it, since| {
        (it == condition && opened <= since).then_some(since)
    })
}

pub(super) fn has(link: Link, condition: Condition) -> bool {
    worst(link, |it, _| (it == condition).then_some(())).is_some()
}

pub(super) fn draw_latency(link: Link) -> Duration {
    let delay = worst(link, |condition, _| match condition {
        Condition::Delayed(delay) => Some(delay),
        _ => None,
    });
    let mean = NETWORK.with_borrow(|network| network.latency);
    let latency = mean * fastrand::u32(20..180) / 100 + delay.unwrap_or_default();
    clock::delay_until(clock::time() + latency);
    latency
}

pub(super) fn time_of_byte(link: Link) -> Option<Duration> {
    worst(link, |condition, _| match condition {
        Condition::Throttled(time) => Some(time),
        _ => None,
    })
}

pub(super) fn draw_reset(link: Link) -> bool {
    has(link, Condition::Resets) && fastrand::u8(..3) == 0
}

/// Wakes a task whenever the condition of any link changes.
#[derive(Debug, Default)]
pub(super) struct Watch(Option<(u64, Waker)>);

impl Watch {
    pub(super) fn set(&mut self, waker: &Waker) {
        if self.0.as_ref().is_none_or(|(_, set)| !set.will_wake(waker)) {
            let id = NETWORK.with_borrow_mut(|network| {
                network.watches += 1;
                network.watchers.insert(network.watches, waker.clone());
                network.watches
            });
            *self = Self(Some((id, waker.clone())));
        }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some((id, _)) = self.0 {
            NETWORK.with_borrow_mut(|network| network.watchers.remove(&id));
        }
    }
}
