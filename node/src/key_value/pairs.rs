//! The state machine for the map's keys and values. It does not track cluster membership.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::page::{FREED_AT_ONCE_MAX, Page, Pages};
use super::{Command, Query, Reply};
use crate::environment::{Tunable, drop_in_background};
use quorate::raft::StateMachine;

/// The target size of a snapshot chunk or a range reply, in bytes. The last page or pair that is
/// added may take the total over this size.
const CHUNK_BYTES: Tunable = Tunable::new("bytes in a chunk", 64, 1 << 20);
/// The most pairs in a range reply. Each pair costs time however small it is.
const REPLY_PAIRS_MAX: Tunable = Tunable::new("pairs in a reply", 2, 1 << 15);

/// The size of a range reply.
#[derive(Debug, Default)]
pub(super) struct Extent {
    pub(super) pairs: usize,
    /// The total size of the keys and values.
    bytes: usize,
    /// Whether the range has further pairs.
    pub(super) more: bool,
}

/// A part of a snapshot or backup of the map. It holds consecutive key-value pairs.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
pub struct Chunk {
    written: u64,
    pairs: Pages,
}

impl Chunk {
    /// Creates a chunk with a single pair. `beside` is the map whose snapshot the chunk will
    /// extend.
    pub(super) fn of_pair(beside: &Pairs, key: &[u8], value: &[u8]) -> Self {
        let mut page = Page::default();
        page.put(key, value);
        let (written, pairs) = (beside.written, Pages(vec![Arc::new(page)]));
        Self { written, pairs }
    }

    pub(super) fn pages(&self) -> impl Iterator<Item = &Page> {
        self.pairs.0.iter().map(|page| &**page)
    }

    /// Frees the chunk now. Dropping it would leave that to a thread that may fall behind.
    pub(super) fn free(self) {
        self.pairs.free();
    }

    pub(super) fn first_pair(&self) -> Option<(&[u8], &[u8])> {
        self.pairs.0.first()?.pairs().next()
    }
}

/// A sorted map, stored as pages that are indexed by their lower bounds. The first bound is the
/// empty key, so every key belongs to a page.
#[derive(Clone, Debug, Default)]
pub struct Pairs {
    pages: BTreeMap<First, Arc<Page>>,
    /// The number of keys.
    pub(super) count: usize,
    /// The sum of the hashes of all pairs.
    pub(super) pairs_hash: u64,
    /// The total size of all commands ever applied, in bytes.
    pub(super) written: u64,
}

/// The lower bound of a page's key range. Its prefix is stored inline, so that most comparisons
/// need not follow a pointer.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
struct First {
    /// The key's first 16 bytes, padded with zeros.
    prefix: u128,
    key: SmallVec<u8, 24>,
}

impl From<&[u8]> for First {
    fn from(key: &[u8]) -> Self {
        let mut prefix = [0; size_of::<u128>()];
        let length = key.len().min(prefix.len());
        prefix[..length].copy_from_slice(&key[..length]);
        Self {
            prefix: u128::from_be_bytes(prefix),
            key: SmallVec::from(key),
        }
    }
}

/// Frees a large map in the background. Otherwise a follower would stall its event loop when it
/// replaces its map with a snapshot.
impl Drop for Pairs {
    fn drop(&mut self) {
        if self.pages.len() > FREED_AT_ONCE_MAX {
            drop_in_background(std::mem::take(&mut self.pages));
        }
    }
}

impl PartialEq for Pairs {
    fn eq(&self, other: &Self) -> bool {
        (self.written, self.count) == (other.written, other.count) && self.pairs().eq(other.pairs())
    }
}

impl Eq for Pairs {}

impl Hash for Pairs {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.written.hash(state);
        self.count.hash(state);
        self.pairs().for_each(|pair| pair.hash(state));
    }
}

impl Pairs {
    /// The size of all keys and values, in bytes. This visits every page.
    pub(super) fn bytes(&self) -> u64 {
        self.pages.values().map(|page| page.bytes() as u64).sum()
    }

    /// The page whose range contains the key.
    fn page(&self, key: &[u8]) -> Option<&Page> {
        let mut pages = self.pages.range(..=First::from(key));
        pages.next_back().map(|(_, page)| &**page)
    }

    /// The page whose range contains the key. Copies the page first if a snapshot shares it.
    fn page_mut(&mut self, key: &[u8]) -> &mut Page {
        if self.pages.is_empty() {
            self.pages.insert(First::from(&[][..]), Arc::default());
        }
        let page = self.pages.range_mut(..=First::from(key)).next_back();
        let (_, page) = page.expect("the first page begins with the empty key");
        Arc::make_mut(page)
    }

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

    /// Deletes a key. Returns whether it existed.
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

    /// Merges the page whose range contains `key` into the previous page, if both are small.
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

    /// The pairs whose keys are at least `key`, in order.
    fn pairs_from(&self, key: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> + use<'_> {
        let begin = self.pages.range(..=First::from(key)).next_back();
        let before = begin.map_or(0, |(_, page)| page.rank(key));
        let pages = begin
            .into_iter()
            .flat_map(|(first, _)| self.pages.range(first..));
        pages.flat_map(|(_, page)| page.pairs()).skip(before)
    }

    /// Measures the reply to a range query.
    pub(super) fn extent(&self, from: &Bytes, to: Option<&Bytes>, limit: u64) -> Extent {
        let pairs_max = limit.min(REPLY_PAIRS_MAX.get() as u64);
        let bytes_max = CHUNK_BYTES.get();
        let mut extent = Extent::default();
        for (key, value) in self.pairs_from(from) {
            if to.is_some_and(|to| key >= &to[..]) {
                break;
            }
            if extent.pairs as u64 >= pairs_max || extent.bytes >= bytes_max {
                extent.more = true;
                break;
            }
            extent.pairs += 1;
            extent.bytes += key.len() + value.len();
        }
        extent
    }

    fn range(&self, from: &Bytes, to: Option<&Bytes>, limit: u64) -> Reply {
        let extent = self.extent(from, to, limit);
        // All keys and values share one allocation.
        let mut block = BytesMut::with_capacity(extent.bytes);
        let mut copy = |bytes: &[u8]| {
            block.extend_from_slice(bytes);
            block.split().freeze()
        };
        let mut pairs = Vec::with_capacity(extent.pairs);
        for (key, value) in self.pairs_from(from).take(extent.pairs) {
            pairs.push((copy(key), copy(value)));
        }
        let more = extent.more;
        Reply::Pairs { pairs, more }
    }
}

impl StateMachine for Pairs {
    type Command = Command;
    type Query = Query;
    type Reply = Reply;
    type Chunk = Chunk;

    fn apply(&mut self, command: &Command) -> Reply {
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
        let written = self.written;
        let (mut chunks, mut pairs, mut bytes) = (Vec::new(), Pages::default(), 0);
        for page in self.pages.values().filter(|page| !page.is_empty()) {
            bytes += page.bytes();
            pairs.0.push(Arc::clone(page));
            if bytes >= CHUNK_BYTES.get() {
                let pairs = std::mem::take(&mut pairs);
                chunks.push(Chunk { written, pairs });
                bytes = 0;
            }
        }
        chunks.push(Chunk { written, pairs });
        chunks
    }

    fn restore(chunks: &[Chunk]) -> Option<Self> {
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
        })
    }

    fn chunk_size(chunk: &Chunk) -> usize {
        chunk.pairs.bytes()
    }

    fn size(command: &Command) -> usize {
        /// The approximate size of a command in bytes, excluding its key and values.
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
