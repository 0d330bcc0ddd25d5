//! The conditions of the directed links between machines.

use std::cell::RefCell;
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
    Delayed(Duration),
    /// Each byte of a connection takes this long to send.
    Throttled(Duration),
    /// One in three responses resets its connection instead of being sent.
    Resets,
}

#[derive(Default)]
struct Network {
    latency: Duration,
    /// Each with the time at which it began, oldest first.
    conditions: BTreeMap<Link, Vec<(Condition, Duration)>>,
    watchers: BTreeMap<u64, Waker>,
    watches: u64,
}

thread_local! {
    static NETWORK: RefCell<Network> = RefCell::default();
}

pub(super) fn reset() {
    NETWORK.take();
}

pub(crate) fn set_latency(latency: Duration) {
    NETWORK.with_borrow_mut(|network| network.latency = latency);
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
            edit(network.conditions.entry(*link).or_default());
        }
        network
            .conditions
            .retain(|_, conditions| !conditions.is_empty());
        network.watchers.values().for_each(Waker::wake_by_ref);
    });
}

pub(super) fn partitioned_since(link: Link) -> Option<Duration> {
    NETWORK.with_borrow(|network| {
        let mut conditions = network.conditions.get(&link)?.iter();
        conditions.find_map(|(it, since)| (*it == Condition::Partitioned).then_some(*since))
    })
}

pub(super) fn draw_latency(link: Link) -> Duration {
    NETWORK.with_borrow(|network| {
        let conditions = network.conditions.get(&link).into_iter().flatten();
        let delays = conditions.filter_map(|(condition, _)| match condition {
            Condition::Delayed(delay) => Some(*delay),
            _ => None,
        });
        network.latency * fastrand::u32(20..180) / 100 + delays.max().unwrap_or_default()
    })
}

fn find<T>(link: Link, select: impl Fn(Condition) -> Option<T>) -> Option<T> {
    NETWORK.with_borrow(|it| (it.conditions.get(&link)?.iter()).find_map(|(it, _)| select(*it)))
}

pub(super) fn time_of_byte(link: Link) -> Option<Duration> {
    find(link, |condition| match condition {
        Condition::Throttled(time) => Some(time),
        _ => None,
    })
}

pub(super) fn draw_reset(link: Link) -> bool {
    find(link, |it| (it == Condition::Resets).then_some(())).is_some() && fastrand::u8(..3) == 0
}

/// Wakes a task whenever the condition of any link changes.
#[derive(Debug, Default)]
pub(super) struct Watch(Option<u64>);

impl Watch {
    pub(super) fn set(&mut self, waker: &Waker) {
        NETWORK.with_borrow_mut(|network| {
            network.watches += 1;
            network
                .watchers
                .insert(*self.0.get_or_insert(network.watches), waker.clone());
        });
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some(id) = self.0 {
            NETWORK.with_borrow_mut(|network| network.watchers.remove(&id));
        }
    }
}
