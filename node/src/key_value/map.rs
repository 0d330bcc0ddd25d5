//! The map itself: a state machine.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::changes::{self, Changes, RESERVED_KEY, Update};
use super::page::{FREED_AT_ONCE_MAX, Page, Pages};
use super::{Command, Query, Reply};
use crate::cleaner::drop_in_background;
use quorate::raft::{Membership, StateMachine};

/// Bytes of pairs in a part of a snapshot, and in an answer to a range: at least one pair, and no more than reaches this.
const CHUNK_BYTES: usize = 1 << 20;

/// A part of a map: some of its pairs, in order.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Chunk {
    written: u64,
    pairs: Pages,
}

impl Chunk {
    /// The membership changes, if this is the chunk that ends the snapshot of a changed cluster.
    fn changes(&self) -> Option<Changes> {
        let (key, value) = self.pairs.0.first()?.pairs().next()?;
        changes::decode(key, value)
    }
}

/// The map: pages by the first key that belongs into each. The first page begins with the empty key, so that every key belongs into one.
#[derive(Clone, Debug, Default)]
pub struct Map {
    pages: BTreeMap<First, Arc<Page>>,
    /// The number of keys.
    count: usize,
    /// The sum of the hashes of all pairs.
    pairs_hash: u64,
    /// Bytes of all commands that were applied.
    written: u64,
    /// `None` until the members of the cluster first change. Clients see it in no read or hash.
    changes: Option<Box<Changes>>,
}

/// The first key of a page. Mostly the prefix decides a comparison, without a look elsewhere in memory.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
struct First {
    /// The key's first bytes, and zeros if it is shorter.
    prefix: u128,
    key: SmallVec<[u8; 24]>,
}

impl From<&[u8]> for First {
    fn from(key: &[u8]) -> Self {
        let mut prefix = [0; size_of::<u128>()];
        let length = key.len().min(prefix.len());
        prefix[..length].copy_from_slice(&key[..length]);
        Self {
            prefix: u128::from_be_bytes(prefix),
            key: SmallVec::from_slice(key),
        }
    }
}

/// A follower that installs a snapshot drops its map in a step.
impl Drop for Map {
    fn drop(&mut self) {
        if self.pages.len() > FREED_AT_ONCE_MAX {
            drop_in_background(std::mem::take(&mut self.pages));
        }
    }
}

impl PartialEq for Map {
    fn eq(&self, other: &Self) -> bool {
        (self.written, self.count) == (other.written, other.count)
            && self.changes == other.changes
            && self.pairs().eq(other.pairs())
    }
}

impl Eq for Map {}

impl Hash for Map {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.written.hash(state);
        self.count.hash(state);
        self.changes.hash(state);
        self.pairs().for_each(|pair| pair.hash(state));
    }
}

impl Map {
    /// Bytes of all commands that were applied, ever.
    pub fn written(&self) -> u64 {
        self.written
    }

    /// The hash of all pairs: two maps with the same pairs have the same, in every version.
    pub fn pairs_hash(&self) -> u64 {
        self.pairs_hash
    }

    /// How many keys there are.
    pub fn len(&self) -> usize {
        self.count
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The size of all keys and values, in bytes. This visits every page.
    pub(super) fn bytes(&self) -> u64 {
        self.pages.values().map(|page| page.bytes() as u64).sum()
    }

    pub(super) fn changes(&self) -> Option<&Changes> {
        self.changes.as_deref()
    }

    /// A snapshot of the pairs alone, without the members of the cluster.
    pub(super) fn pair_chunks(&self) -> Vec<Chunk> {
        let written = self.written;
        let (mut chunks, mut pairs, mut bytes) = (Vec::new(), Pages::default(), 0);
        for page in self.pages.values().filter(|page| !page.is_empty()) {
            bytes += page.bytes();
            pairs.0.push(Arc::clone(page));
            if bytes >= CHUNK_BYTES {
                let pairs = std::mem::take(&mut pairs);
                chunks.push(Chunk { written, pairs });
                bytes = 0;
            }
        }
        chunks.push(Chunk { written, pairs });
        chunks
    }

    /// The page into which a key belongs.
    fn page(&self, key: &[u8]) -> Option<&Page> {
        let mut pages = self.pages.range(..=First::from(key));
        pages.next_back().map(|(_, page)| &**page)
    }

    /// The same page, to be changed. It is copied if a snapshot has it, too.
    fn page_mut(&mut self, key: &[u8]) -> &mut Page {
        if self.pages.is_empty() {
            self.pages.insert(First::from(&[][..]), Arc::default());
        }
        let page = self.pages.range_mut(..=First::from(key)).next_back();
        let (_, page) = page.expect("the first page begins with the empty key");
        Arc::make_mut(page)
    }

    /// Gives a key a value.
    fn put(&mut self, key: &[u8], value: &[u8]) {
        let page = self.page_mut(key);
        let before = page.hash();
        let is_new = page.put(key, value);
        let added = page.hash().wrapping_sub(before);
        if page.is_too_long() {
            let second = page.split();
            let first = First::from(second.key(0));
            self.pages.insert(first, Arc::new(second));
        }
        self.count += usize::from(is_new);
        self.pairs_hash = self.pairs_hash.wrapping_add(added);
    }

    /// Takes a key out. Returns whether it was there.
    fn delete(&mut self, key: &[u8]) -> bool {
        let is_there = self.get(key).is_some();
        if is_there {
            let page = self.page_mut(key);
            let before = page.hash();
            page.delete(key);
            let removed = before.wrapping_sub(page.hash());
            self.pairs_hash = self.pairs_hash.wrapping_sub(removed);
            self.count -= 1;
            self.join(key);
        }
        is_there
    }

    /// Joins the page of a key with the one before it, if both are small.
    fn join(&mut self, key: &[u8]) {
        let mut pages = self.pages.range_mut(..=First::from(key)).rev();
        if let (Some((first, page)), Some((_, before))) = (pages.next(), pages.next())
            && page.is_small()
            && before.is_small()
        {
            let first = first.clone();
            Arc::make_mut(before).append(page);
            self.pages.remove(&first);
        }
    }

    fn get(&self, key: &[u8]) -> Option<Bytes> {
        self.page(key)?.get(key)
    }

    /// All pairs, in order.
    fn pairs(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.pages.values().flat_map(|page| page.pairs())
    }

    /// The pairs from this key on.
    fn pairs_from(&self, key: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> + use<'_> {
        let begin = self.pages.range(..=First::from(key)).next_back();
        let before = begin.map_or(0, |(_, page)| page.rank(key));
        let pages = begin
            .into_iter()
            .flat_map(|(first, _)| self.pages.range(first..));
        pages.flat_map(|(_, page)| page.pairs()).skip(before)
    }

    fn range(&self, from: &Bytes, to: Option<&Bytes>, limit: u64) -> Reply {
        let mut pairs = Vec::new();
        let mut bytes = 0;
        for (key, value) in self.pairs_from(from) {
            if to.is_some_and(|to| key >= &to[..]) {
                break;
            }
            if pairs.len() as u64 >= limit || bytes >= CHUNK_BYTES {
                return Reply::Pairs { pairs, more: true };
            }
            bytes += key.len() + value.len();
            pairs.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
        }
        Reply::Pairs { pairs, more: false }
    }
}

impl StateMachine for Map {
    type Command = Command;
    type Query = Query;
    type Reply = Reply;
    type Chunk = Chunk;

    const CHANGES_MEMBERS: bool = true;

    fn apply(&mut self, command: &Command) -> Reply {
        if let Some(update) = Update::in_command(command) {
            self.changes.get_or_insert_default().apply(update);
            return Reply::Done;
        }
        self.written += Self::size(command) as u64;
        match command {
            Command::Put { key, value } => {
                self.put(key, value);
                Reply::Done
            }
            Command::Delete { key } => Reply::Swapped(self.delete(key)),
            Command::CompareAndSwap { key, expected, new } => {
                let is_expected = self.get(key) == *expected;
                match new {
                    _ if !is_expected => {}
                    Some(value) => self.put(key, value),
                    None => {
                        self.delete(key);
                    }
                }
                Reply::Swapped(is_expected)
            }
        }
    }

    fn query(&self, query: &Query) -> Reply {
        match query {
            Query::Get { key } => Reply::Value(self.get(key)),
            Query::Range { from, to, limit } => self.range(from, to.as_ref(), *limit),
        }
    }

    fn snapshot(&self) -> Vec<Chunk> {
        let mut chunks = self.pair_chunks();
        if let Some(changes) = &self.changes {
            let mut page = Page::default();
            page.put(&RESERVED_KEY, &changes::encode(changes));
            let (written, pairs) = (self.written, Pages(vec![Arc::new(page)]));
            chunks.push(Chunk { written, pairs });
        }
        chunks
    }

    fn restore(chunks: &[Chunk]) -> Option<Self> {
        let changes = chunks.last()?.changes().map(Box::new);
        let chunks = &chunks[..chunks.len() - usize::from(changes.is_some())];
        let written = chunks.first()?.written;
        let pages = || chunks.iter().flat_map(|chunk| &chunk.pairs.0);
        if !pages().is_sorted_by(|page, next| page.last_key() < next.first_key()) {
            return None;
        }
        let first_keys = pages().map(|page| page.first_key()).skip(1);
        let first_keys = std::iter::once(None).chain(first_keys);
        let first_keys = first_keys.map(|key| First::from(key.unwrap_or_default()));
        Some(Self {
            pages: first_keys.zip(pages().cloned()).collect(),
            count: pages().map(|page| page.len()).sum(),
            pairs_hash: pages().fold(0, |sum, page| sum.wrapping_add(page.hash())),
            written,
            changes,
        })
    }

    fn membership(&self) -> Option<Membership> {
        self.changes.as_ref()?.membership
    }

    #[inline]
    fn membership_in(command: &Command) -> Option<Membership> {
        match Update::in_command(command)? {
            Update::Membership(membership) => Some(membership),
            Update::Members(_) => None,
        }
    }

    fn membership_command(membership: Membership) -> Option<Command> {
        Some(Update::Membership(membership).command())
    }

    fn chunk_size(chunk: &Chunk) -> usize {
        chunk.pairs.bytes()
    }

    fn size(command: &Command) -> usize {
        /// The size of a command without its keys and values, in bytes, roughly.
        const REST: usize = 16;
        let length = |value: &Option<Bytes>| value.as_ref().map_or(0, Bytes::len);
        REST + match command {
            Command::Put { key, value } => key.len() + value.len(),
            Command::Delete { key } => key.len(),
            Command::CompareAndSwap { key, expected, new } => {
                key.len() + length(expected) + length(new)
            }
        }
    }
}
