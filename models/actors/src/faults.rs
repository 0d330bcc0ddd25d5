//! Optional faults, beyond crashes and an unreliable network.

use std::fmt::Debug;
use std::hash::Hash;

use clap::Args;
use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use quorate::protocol::Protocol;
use quorate_checker::CheckableActor;
use serde::Serialize;

use crate::Check;
pub use crate::adapter::disk::LostWrites;
// These are public for copies of the service, and may change in any release.
#[doc(hidden)]
pub use crate::adapter::disk::{Disk, buffered, start_buffered};
use crate::adapter::{MessageOf, Node, disk};

mod links;

pub use links::BrokenLinks;

/// The writes that a crash can lose. With `None`, disks are atomic.
pub type Disks = Option<LostWrites>;

/// Parses the value of `--lost-writes`.
pub fn parse_disks() -> impl TypedValueParser<Value = Disks> {
    let lossy = LostWrites::value_variants().iter();
    let mut values = Vec::from_iter(lossy.filter_map(LostWrites::to_possible_value));
    values.push(PossibleValue::new("none").help("Disks are atomic"));
    PossibleValuesParser::new(values).map(|it| LostWrites::from_str(&it, false).ok())
}

/// The flags that add faults.
#[derive(Args, Clone, Copy, Debug, Serialize)]
#[non_exhaustive]
pub struct Faults {
    /// Let a crash lose the writes that are not synced yet [default: lazy; if that is too slow,
    /// `check` uses none, and then lazy at a smaller size]
    #[arg(long, value_name = "WHICH", num_args = 0..=1, default_missing_value = "all")]
    #[arg(default_value = "none", value_parser = parse_disks(), hide_default_value = true)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost_writes: Disks,
    /// After stabilisation, this server keeps sending, but receives nothing; servers count from 1
    #[arg(long, value_name = "SERVER", value_parser = clap::value_parser!(u8).range(1..))]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deaf: Option<u8>,
    /// After stabilisation, these links deliver nothing: 1-2 is both directions between servers 1
    /// and 2, and 1to2 is one direction; separate several with commas
    #[arg(long, value_name = "LINKS")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub broken_links: Option<BrokenLinks>,
}

impl Faults {
    /// Adds the faults to `check`. A broken link or a deaf server takes the place of a crash.
    ///
    /// # Panics
    ///
    /// If the model lacks a server that a fault names.
    pub fn add_to<P, H>(self, mut check: Check<P, H>) -> Check<P, H>
    where
        P: Protocol + Clone,
        Node<P>:
            CheckableActor<State = P::State, Msg = MessageOf<P>, Timer = P::Timer, Random = ()>,
        disk::Disk<P>: Send + Sync + 'static,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        if let Some(lost) = self.lost_writes {
            check = lost.add_to(check);
        }
        for link in self.broken_links.iter().flat_map(BrokenLinks::links) {
            check = if link.is_mutual {
                check.broken_link(link.from, link.to)
            } else {
                check.broken_one_way(link.from, link.to)
            };
        }
        if let Some(server) = self.deaf {
            check = check.deaf(usize::from(server) - 1);
        }
        check.links_replace_crashes()
    }
}

impl LostWrites {
    /// Lets a crash in `check` lose these writes, if they are not synced yet. A property still sees
    /// a process's earlier state until the process restarts.
    pub fn add_to<P, H>(self, check: Check<P, H>) -> Check<P, H>
    where
        P: Protocol + Clone,
        Node<P>:
            CheckableActor<State = P::State, Msg = MessageOf<P>, Timer = P::Timer, Random = ()>,
        disk::Disk<P>: Send + Sync + 'static,
        H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
    {
        check.with_disks(self.disks())
    }

    /// These disks, for `ModelCheck::with_disks`.
    #[doc(hidden)]
    pub fn disks<P: Protocol + Clone>(self) -> quorate_checker::Disks<Node<P>>
    where
        Node<P>:
            CheckableActor<State = P::State, Msg = MessageOf<P>, Timer = P::Timer, Random = ()>,
        disk::Disk<P>: Send + Sync + 'static,
    {
        quorate_checker::Disks::new(
            self.assumption(),
            move |node, _, own, saved, out| disk::start_buffered((node, self), own, saved, out),
            move |node, own, state, action, out| {
                disk::buffered((node, self), own, state, action, out);
            },
        )
    }
}
