//! Readers' views. A *view* is a copy-on-write snapshot of the map at one index, from which a node
//! serves all pages of one backup or range.
//!
//! A view belongs to its id and not to a connection, so its reader can reconnect. It ends after its
//! last page, when its reader releases it, or when its reader has been disconnected for a minute. The
//! view of a connected reader expires only if a new reader needs its slot.

use std::time::{Duration, Instant};

use quorate::raft::Index;
use quorate::replicated_log::StateMachine;

use super::backup::contents;
use super::{Answer, Chunk, Map, Query, Reply};
use crate::environment::{Levels, Tunable, elapsed, now};
use crate::log_service::{NewView, PageRequest, Refusal, ViewId, WaitingClient};
use crate::transport::Presence;

/// The maximum number of views, each of which can retain a copy of the data. Ranges get one fewer,
/// so that clients that may only read cannot block backups.
const VIEWS_MAX: Tunable = Tunable::new("views of readers", 2, 4);
/// The time without a request after which a new reader may replace a view.
const IDLE: Duration = Duration::from_secs(60);
/// The same for a view whose reader is disconnected, and may only be reconnecting.
const IDLE_WITHOUT_CONNECTION: Duration = Duration::from_secs(3);
/// The time without a connection after which a view ends.
const ABANDONED: Duration = Duration::from_secs(60);

#[derive(Debug)]
enum Contents {
    Backup(Vec<Chunk>),
    Range {
        index: Index,
        map: Map,
    },
    /// The view has ended. Its last page remains, because the response may have been lost.
    LastPage {
        request: PageRequest<Query>,
        answer: Answer,
    },
}

#[derive(Debug)]
struct ReaderView {
    id: ViewId,
    contents: Contents,
    /// The connection of the last request.
    reader: Presence,
    /// The time of the last request.
    requested: Instant,
    /// The last time at which the reader was known to be connected.
    connected: Instant,
}

impl ReaderView {
    fn is_range(&self) -> bool {
        matches!(self.id, ViewId::Range(_))
    }

    fn has_ended(&self) -> bool {
        matches!(self.contents, Contents::LastPage { .. })
    }

    fn is_replaceable(&self) -> bool {
        let limit = match self.reader.is_connected() {
            true => IDLE,
            false => IDLE_WITHOUT_CONNECTION,
        };
        self.has_ended() || elapsed(self.requested) >= limit
    }

    fn send_page(&mut self, request: PageRequest<Query>, client: &WaitingClient) {
        self.reader = client.presence();
        self.requested = now();
        self.connected = self.requested;
        let (answer, is_last) = match (&self.contents, &request) {
            (Contents::Backup(chunks), &PageRequest::Backup { part, .. })
                if part < chunks.len() as u64 =>
            {
                let chunk = chunks[part as usize].clone();
                (Answer::Part(chunk), part + 1 == chunks.len() as u64)
            }
            // A delayed request to begin may have replaced the view by a later one.
            (Contents::Range { index: own, map }, PageRequest::Range { index, query, .. })
                if index == own =>
            {
                let reply = map.query(query);
                let is_last = is_last_page(query, &reply);
                (Answer::Replied(reply), is_last)
            }
            (
                Contents::LastPage {
                    request: last,
                    answer,
                },
                _,
            ) if request == *last => {
                return client.respond(Ok::<_, Refusal>(answer));
            }
            _ => return client.respond(Err::<Answer, _>(Refusal::NoView)),
        };
        client.respond(Ok::<_, Refusal>(&answer));
        if is_last {
            self.contents = Contents::LastPage { request, answer };
        }
    }
}

/// Whether a reply reaches the end of its range, or the query's limit.
fn is_last_page(query: &Query, reply: &Reply) -> bool {
    match (query, reply) {
        (Query::Range { limit, .. }, Reply::Pairs { pairs, more }) => {
            !more || pairs.len() as u64 >= *limit
        }
        _ => true,
    }
}

#[derive(Debug, Default)]
pub(super) struct Views {
    views: Vec<ReaderView>,
}

impl Views {
    /// Ends the views whose readers have been disconnected for too long.
    pub(super) fn end_abandoned(&mut self) {
        for view in &mut self.views {
            if view.reader.is_connected() {
                view.connected = now();
            }
        }
        self.views.retain(|it| elapsed(it.connected) < ABANDONED);
    }

    /// Begins a backup or a range on `map`, which includes all acknowledged writes.
    pub(super) fn begin(
        &mut self,
        view: NewView<Query>,
        client: &WaitingClient,
        map: &Map,
        index: Index,
    ) -> Result<Answer, Refusal> {
        let id = view.id();
        self.release(id);
        let (contents, answer) = match view {
            NewView::Backup { .. } => {
                self.make_room(id)?;
                let (summary, chunks) = contents(map, index);
                let parts = chunks.len() as u64;
                (Contents::Backup(chunks), Answer::Backup { summary, parts })
            }
            NewView::Range { query, .. } => {
                if !map.has_several_pages(&query) {
                    return Ok(Answer::Replied(map.query(&query)));
                }
                self.make_room(id)?;
                let reply = map.query(&query);
                let map = map.clone();
                let answer = Answer::FirstPage { index, reply };
                (Contents::Range { index, map }, answer)
            }
        };
        self.views.push(ReaderView {
            id,
            contents,
            reader: client.presence(),
            requested: now(),
            connected: now(),
        });
        Ok(answer)
    }

    /// Ensures that a slot is free for a new view. If necessary, removes a view that has ended, or
    /// else the replaceable view that has been idle longest.
    fn make_room(&mut self, id: ViewId) -> Result<(), Refusal> {
        let ranges = self.views.iter().filter(|it| it.is_range()).count();
        let must_replace_range = matches!(id, ViewId::Range(_)) && ranges + 1 >= VIEWS_MAX.get();
        if !must_replace_range && self.views.len() < VIEWS_MAX.get() {
            return Ok(());
        }
        let replaced = (self.views.iter())
            .filter(|it| it.is_replaceable() && (it.is_range() || !must_replace_range))
            .max_by_key(|it| (it.has_ended(), elapsed(it.requested)))
            .ok_or(Refusal::Full)?;
        self.release(replaced.id);
        Ok(())
    }

    pub(super) fn send_page(&mut self, request: PageRequest<Query>, client: &WaitingClient) {
        match self.views.iter_mut().find(|it| it.id == request.id()) {
            Some(view) => view.send_page(request, client),
            None => client.respond(Err::<Answer, _>(Refusal::NoView)),
        }
    }

    pub(super) fn release(&mut self, id: ViewId) {
        self.views.retain(|it| it.id != id);
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        // The view of a reader that has vanished may stay for a minute.
        let (views, max) = (self.views.len() as u64, VIEWS_MAX.get() as u64);
        levels.at_most("views", views, max);
    }
}
