//! The successors of a state before stabilisation. Many threads compute them from the known moves, and
//! leave a step to the first thread if it needs the model.

use smallvec::SmallVec;

use super::bits::{self, BitSets};
use super::code::{Code, locals};
use super::group::{IDENTITY, Smallest, Tuple};
use super::moves::{MoveId, Moves};
use crate::search::FingerprintBits::Bits128;
use crate::search::actors::network::{HISTORY, LOCALS};
use crate::search::actors::table::Id;
use crate::search::fingerprint::fingerprint;
use crate::search::subsumption::{Antichains, Candidate, Key, Number};

/// More new messages in one tuple suggest that there is no end to them.
const ANSWERS_MAX: usize = 4096;

pub fn key(tuple: &[Id]) -> Key {
    let hash = fingerprint(&tuple, Bits128);
    [(hash >> 64) as u64, hash as u64]
}

/// Access to the moves. Its methods return `None` if they need the model, but may not call it.
pub trait Lookup {
    fn moves(&self) -> &Moves;
    /// Completes the row of an actor for the messages in a network.
    fn row(&mut self, tuple: &[Id], actor: usize, network: &[u32]) -> Option<()>;
    fn history(&mut self, tuple: &[Id], id: MoveId) -> Option<Id>;

    /// The tuple after a move.
    #[inline]
    fn after(&mut self, tuple: &[Id], id: MoveId) -> Option<Tuple> {
        let mut next = Tuple::from_slice(tuple);
        next[HISTORY] = self.history(tuple, id)?;
        let step = &self.moves().all[id as usize];
        next[LOCALS + step.actor] = step.to;
        Some(next)
    }

    /// Takes every step that only adds messages, and shows each to `taken`. Afterwards, the rows of
    /// the tuple are complete for the network. Also `None` if those steps do not end.
    fn close(&mut self, state: &mut Successor, taken: &mut dyn FnMut(MoveId)) -> Option<()> {
        let Successor {
            tuple,
            network,
            inherited,
            ..
        } = state;
        let messages_max =
            self.moves().messages.len() + ANSWERS_MAX * self.moves().orbits.group.order();
        let (mut moved, mut tried) = inherited
            .take()
            .map_or((None, Tuple::new()), |it| (Some(it.0), it.1));
        let mut answers = SmallVec::<[MoveId; 32]>::new();
        for is_first in std::iter::once(true).chain(std::iter::repeat(false)) {
            for (actor, &local) in locals(tuple).iter().enumerate() {
                self.row(tuple, actor, network)?;
                let (moves, is_new) =
                    (self.moves(), is_first && moved.is_none_or(|it| it == actor));
                let (row, tried) = (
                    &moves.rows[local as usize],
                    if is_new { &[] } else { &tried[..] },
                );
                for (index, (word, answered)) in network.iter().zip(&row.answered).enumerate() {
                    let untried = bits::slots(index, word & answered & !bits::word(tried, index));
                    answers.extend(untried.map(|slot| row.deliveries[slot as usize]));
                }
                let own = row.own.iter().flatten().filter(|_| is_new).copied();
                answers.extend(own.filter(|id| moves.all[*id as usize].to == local));
            }
            (moved, tried) = (None, Tuple::from_slice(network));
            let mut has_grown = false;
            for id in answers.drain(..) {
                let mut sent = self.moves().all[id as usize].sent.iter();
                if !sent.all(|it| bits::contains(network, *it))
                    && self.history(tuple, id)? == tuple[HISTORY]
                {
                    has_grown |= self.moves().send(network, id);
                    taken(id);
                }
            }
            if !has_grown {
                break;
            }
            if self.moves().messages.len() > messages_max {
                return None;
            }
        }
        self.moves().forget_spent(tuple, network);
        Some(())
    }
}

impl Lookup for &Moves {
    #[inline]
    fn moves(&self) -> &Moves {
        self
    }

    #[inline]
    fn row(&mut self, tuple: &[Id], actor: usize, network: &[u32]) -> Option<()> {
        self.knows(tuple, actor, network).then_some(())
    }

    #[inline]
    fn history(&mut self, tuple: &[Id], id: MoveId) -> Option<Id> {
        self.known_history(tuple[HISTORY], id)
    }
}

/// The lookup that calls the model.
pub struct Learning<'a>(pub &'a mut Moves, pub &'a mut dyn Code);

impl Lookup for Learning<'_> {
    #[inline]
    fn moves(&self) -> &Moves {
        self.0
    }

    #[inline]
    fn row(&mut self, tuple: &[Id], actor: usize, network: &[u32]) -> Option<()> {
        self.0.learn(self.1, tuple, actor, network);
        Some(())
    }

    #[inline]
    fn history(&mut self, tuple: &[Id], id: MoveId) -> Option<Id> {
        Some(self.0.history(self.1, tuple, id))
    }
}

/// A state in its canonical form. Its buffers are reused.
#[derive(Default)]
pub struct Successor {
    pub tuple: Tuple,
    pub key: Key,
    pub network: Vec<u32>,
    /// The first of these has given the state its form.
    pub smallest: Smallest,
    /// The actor that has moved, and messages that the others have answered in the parent.
    inherited: Option<(usize, Tuple)>,
    image: Vec<u32>,
}

impl Successor {
    /// Becomes the canonical form of a tuple, with the network of its parent and what `cause`
    /// sends.
    #[inline]
    pub fn set(&mut self, moves: &Moves, tuple: &[Id], network: &[u32], cause: Option<MoveId>) {
        self.smallest = moves.orbits.smallest(tuple, &[]);
        let by = self.smallest[0];
        self.tuple = moves.orbits.permuted(tuple, by);
        (self.key, self.inherited) = (key(&self.tuple), None);
        moves.permute(network, by, &mut self.network);
        for slot in cause.iter().flat_map(|id| &moves.all[*id as usize].sent) {
            bits::insert(&mut self.network, moves.image(*slot, by));
        }
        moves.forget_spent(&self.tuple, &mut self.network);
    }

    /// Lets [`Lookup::close`] skip the answers of the parent, which must have the same history.
    pub fn inherit(&mut self, moves: &Moves, cause: MoveId) {
        let (step, by) = (&moves.all[cause as usize], self.smallest[0]);
        let mut old = Tuple::from_slice(&self.network);
        for slot in step.sent.iter().map(|it| moves.image(*it, by) as usize) {
            old.get_mut(slot / 32)
                .into_iter()
                .for_each(|word| *word &= !(1 << (slot % 32)));
        }
        self.inherited = Some((moves.orbits.group.actor(step.actor, by), old));
    }

    /// Whether any form of the network under the permutations that keep the tuple is `wanted`.
    #[inline]
    fn any_image(&mut self, moves: &Moves, mut wanted: impl FnMut(&[u32]) -> bool) -> bool {
        let (group, first) = (&moves.orbits.group, self.smallest[0]);
        self.smallest
            .iter()
            .any(|by| match group.product(*by, group.inverse(first)) {
                IDENTITY => wanted(&self.network),
                by => {
                    moves.permute(&self.network, by, &mut self.image);
                    wanted(&self.image)
                }
            })
    }

    #[inline]
    pub fn is_subsumed(&mut self, moves: &Moves, kept: &Antichains) -> bool {
        let key = self.key;
        self.any_image(moves, |it| {
            kept.subsumes(key, (bits::summary(it), it), &mut BitSets)
        })
    }

    pub fn candidate(&mut self, moves: &Moves, parent: Number) -> Candidate {
        let mut images = SmallVec::<[(_, Vec<u32>); 1]>::new();
        self.any_image(moves, |image| {
            if images.iter().all(|known| known.1 != image) {
                images.push((bits::summary(image), image.to_vec()));
            }
            false
        });
        Candidate {
            parent,
            tuple: self.tuple.clone(),
            key: self.key,
            progress: moves.progress(&self.tuple),
            images,
        }
    }
}

impl Moves {
    /// Returns whether the move has added a message.
    #[inline]
    pub fn send(&self, network: &mut Vec<u32>, id: MoveId) -> bool {
        let sent = self.all[id as usize].sent.iter();
        sent.fold(false, |is_new, slot| bits::insert(network, *slot) | is_new)
    }

    #[inline]
    fn forget_spent(&self, tuple: &[Id], network: &mut Vec<u32>) {
        for &local in locals(tuple) {
            bits::remove_all(network, &self.rows[local as usize].spent);
        }
    }

    /// Lists the moves of a closed state.
    #[inline]
    pub fn enabled(&self, tuple: &[Id], network: &[u32], enabled: &mut Vec<MoveId>) {
        enabled.clear();
        for &local in locals(tuple) {
            let row = &self.rows[local as usize];
            for (index, (word, taken)) in network.iter().zip(&row.taken).enumerate() {
                enabled
                    .extend(bits::slots(index, word & taken).map(|it| row.deliveries[it as usize]));
            }
            enabled.extend(row.own.iter().flatten());
        }
    }
}
