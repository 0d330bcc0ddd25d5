//! What the service of a replicated log does only for the key-value store.

use std::collections::VecDeque;

use bytes::Bytes;
use metrics::{Gauge, gauge};
use quorate::raft::{Index, Record};
use quorate::roster::{Changes, Update};

use super::views::Views;
use super::{Answer, Command, KEY_MAX, Map, PROTOCOL, Query, VALUE_MAX, migration};
use crate::environment::{Levels, Tunable};
use crate::log_service::{
    Extras, Machine, NewView, PageRequest, Refusal, Response, View, ViewId, WaitingClient,
};
use crate::storage::{self, Version1Log};

/// The maximum number of map hashes that a node keeps. The node records a hash whenever its commit
/// index advances.
const HASHES_MAX: Tunable = Tunable::new("remembered hashes", 1, 1 << 10);

const TOO_LONG: Response<()> = Response::Refusal(Refusal::TooLong {
    key_max: KEY_MAX as u64,
    value_max: VALUE_MAX as u64,
});

impl Machine for Map {
    type Values = Self;
    type Extras = MapExtras;

    const ON_RAFT: &'static str = PROTOCOL;
    const IS_USERS: bool = false;

    #[inline]
    fn accept_command(command: Command) -> Result<Command, Response<()>> {
        let is_value =
            |value: &Option<Bytes>| value.as_ref().is_none_or(|it| it.len() <= VALUE_MAX);
        let fits = match &command {
            Command::Put { key, value } => key.len() <= KEY_MAX && value.len() <= VALUE_MAX,
            Command::Delete { key } => key.len() <= KEY_MAX,
            Command::CompareAndSwap { key, expected, new } => {
                key.len() <= KEY_MAX && is_value(expected) && is_value(new)
            }
        };
        if fits { Ok(command) } else { Err(TOO_LONG) }
    }

    #[inline]
    fn accept_query(query: &Query) -> Result<(), Response<()>> {
        let fits = match query {
            Query::Get { key } => key.len() <= KEY_MAX,
            // A bound may exceed `KEY_MAX` by one byte, because a client continues a range by
            // appending a zero byte to the last key.
            Query::Range { from, to, .. } => {
                to.iter().chain([from]).all(|key| key.len() <= KEY_MAX + 1)
            }
        };
        if fits { Ok(()) } else { Err(TOO_LONG) }
    }

    #[inline]
    fn is_range(query: &Query) -> bool {
        matches!(query, Query::Range { .. })
    }

    fn empty_query() -> Query {
        Query::Get { key: Bytes::new() }
    }

    /// Clients can still open sessions and delete keys, and so free some space.
    #[inline]
    fn stores_a_value(command: &Command) -> bool {
        matches!(
            command,
            Command::Put { .. } | Command::CompareAndSwap { new: Some(_), .. }
        )
    }

    fn live_bytes(&self) -> Option<u64> {
        Some(self.bytes())
    }

    fn keys(&self) -> u64 {
        self.len() as u64
    }

    fn changes(&self) -> &Changes {
        Map::changes(self)
    }

    fn update_command(update: Update) -> Command {
        Map::command(update)
    }

    fn migrate(log: Version1Log) -> Result<Vec<Record<Self>>, storage::Error> {
        Ok(migration::convert(log.decode()?))
    }
}

/// The views of a node's readers, and the hashes by which replicas are compared.
#[derive(Debug)]
pub struct MapExtras {
    views: Views,
    /// The recent hashes of the map, each with the index of the last entry that it reflects.
    hashes: VecDeque<(Index, u64)>,
    hash: Gauge,
}

impl Default for MapExtras {
    fn default() -> Self {
        Self {
            views: Views::default(),
            hashes: VecDeque::new(),
            hash: gauge!("quorate_map_hash"),
        }
    }
}

impl Extras<Map> for MapExtras {
    fn turned(&mut self, state: &View<'_, Map>) {
        self.views.end_abandoned();
        let hash = state.applied.machine.pairs_hash();
        if self.hashes.back().map(|(index, _)| *index) != Some(state.commit) {
            if self.hashes.len() == HASHES_MAX.get() {
                self.hashes.pop_front();
            }
            self.hashes.push_back((state.commit, hash));
        }
        // Export only the top 53 bits of the hash, because an `f64` has 53 bits of precision.
        self.hash.set((hash >> 11) as f64);
    }

    fn begin_view(&mut self, view: NewView<Query>, client: &WaitingClient, state: &View<'_, Map>) {
        let map = &state.applied.machine;
        client.respond(self.views.begin(view, client, map, state.commit));
    }

    fn send_page(&mut self, request: PageRequest<Query>, client: &WaitingClient) {
        self.views.send_page(request, client);
    }

    fn release_view(&mut self, view: ViewId, client: &WaitingClient) {
        self.views.release(view);
        client.respond(Ok::<_, Refusal>(Answer::Released));
    }

    fn hashes(&self, client: &WaitingClient) {
        let hashes = self.hashes.iter().copied().collect();
        client.respond(Ok::<_, Refusal>(Answer::Hashes(hashes)));
    }

    fn add_levels(&self, levels: &mut Levels) {
        self.views.add_levels(levels);
    }
}
