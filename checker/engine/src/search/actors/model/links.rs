//! Links that deliver nothing after stabilisation.

use itertools::Itertools;
use stateright::actor::Id;

/// A declaration that some messages never arrive after stabilisation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum BrokenLink {
    /// Both directions between two actors.
    Between(Id, Id),
    /// One direction between two actors.
    OneWay {
        /// The sender.
        from: Id,
        /// The receiver.
        to: Id,
    },
    /// Every link to a deaf actor, including those of senders outside the model. Its messages to
    /// itself use no link.
    AllTo(Id),
}

impl BrokenLink {
    /// Whether a message from `src` to `dst` is lost.
    pub(crate) fn loses(self, src: Id, dst: Id) -> bool {
        match self {
            Self::Between(one, other) => (src, dst) == (one, other) || (src, dst) == (other, one),
            Self::OneWay { from, to } => (src, dst) == (from, to),
            Self::AllTo(deaf) => dst == deaf && src != deaf,
        }
    }

    /// The actors that the declaration names. A fault of any one of them could have this effect.
    pub fn ends(self) -> Vec<Id> {
        match self {
            Self::Between(one, other) => vec![one, other],
            Self::OneWay { from, to } => vec![from, to],
            Self::AllTo(deaf) => vec![deaf],
        }
    }

    /// The declaration as a line of a report.
    pub(super) fn in_words(self, name: impl Fn(Id) -> String) -> String {
        let clause = match self {
            Self::Between(one, other) => {
                format!("{} and {} cannot reach each other", name(one), name(other))
            }
            Self::OneWay { from, to } => {
                format!("{} receives nothing from {}", name(to), name(from))
            }
            Self::AllTo(deaf) => format!("{} receives nothing", name(deaf)),
        };
        format!("{clause} after stabilisation")
    }
}

/// The sets of actors that may still stay down, if `links` take the place of crashes. `tolerated`
/// has the sets of one call of `tolerating` or `tolerating_together`.
///
/// Each link counts as the fault of one of its ends, which keeps running. Several links may share
/// that end. A link does not count if the call names neither of its ends.
pub(super) fn remaining_crashes(tolerated: &[Vec<Id>], links: &[BrokenLink]) -> Vec<Vec<Id>> {
    let mut counted = Vec::from_iter(links.iter().map(|link| link.ends()));
    counted.retain(|ends| tolerated.iter().flatten().any(|id| ends.contains(id)));
    let explains_all = |faulty: &[Id]| {
        let mut links = counted.iter();
        links.all(|ends| ends.iter().any(|id| faulty.contains(id)))
    };
    let mut remaining = Vec::new();
    for set in tolerated {
        let ends = set
            .iter()
            .filter(|id| counted.iter().any(|ends| ends.contains(id)));
        for faulty in ends.copied().powerset() {
            let is_minimal = faulty
                .iter()
                .all(|id| !explains_all(&without(&faulty, &[*id])));
            if explains_all(&faulty) && is_minimal {
                remaining.push(without(set, &faulty));
            }
        }
    }
    remaining
}

fn without(set: &[Id], removed: &[Id]) -> Vec<Id> {
    let kept = set.iter().filter(|id| !removed.contains(id));
    kept.copied().collect()
}
