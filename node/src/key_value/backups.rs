//! Serves backups to clients. The leader holds only one backup at a time.

use std::time::{Duration, Instant};

use quorate::replicated_log::StateMachine;
use quorate::timing::transmission;

use super::backup::contents;
use super::{Answer, Chunk, Map, Summary};
use crate::environment::{Levels, elapsed, now};
use crate::log_service::{Refusal, View, WaitingClient};
use crate::transport::Presence;

/// How long a backup is kept after the client's most recent request for it.
const DROPPED_AFTER: Duration = Duration::from_secs(60);
/// The idle time after which another backup may replace an unfinished one.
const REPLACED_AFTER: Duration = Duration::from_secs(3);

/// A copy-on-write snapshot of the map at one index.
#[derive(Debug)]
struct BackupSource {
    /// A random id that the client has chosen for the backup.
    number: u64,
    summary: Summary,
    chunks: Vec<Chunk>,
    /// The connection of the last request.
    client: Presence,
    /// The time of the last request.
    requested: Instant,
    /// The time that the latest part may need to reach the client.
    transmission: Duration,
    /// Whether the client has requested the last part.
    is_complete: bool,
}

impl BackupSource {
    fn new(number: u64, client: Presence, state: &View<'_, Map>) -> Self {
        let (summary, chunks) = contents(&state.applied.machine, state.commit);
        Self {
            number,
            summary,
            chunks,
            client,
            requested: now(),
            transmission: Duration::ZERO,
            is_complete: false,
        }
    }

    fn is_abandoned(&self) -> bool {
        elapsed(self.requested) > DROPPED_AFTER
    }

    /// Whether a client is still downloading this backup, in which case it must not be replaced.
    fn is_busy(&self) -> bool {
        // A closed connection carries no part, but its client may still reconnect.
        let patience = match self.client.is_connected() {
            true => self.transmission + REPLACED_AFTER,
            false => REPLACED_AFTER,
        };
        !self.is_complete && elapsed(self.requested) < patience
    }

    /// The response to `BeginBackup`.
    fn begun(&self) -> Answer {
        Answer::Backup {
            summary: self.summary,
            parts: self.chunks.len() as u64,
        }
    }

    fn part(&mut self, part: u64, client: Presence) -> Result<Answer, Refusal> {
        self.client = client;
        self.requested = now();
        self.is_complete |= part.saturating_add(1) >= self.chunks.len() as u64;
        let chunk = usize::try_from(part)
            .ok()
            .and_then(|part| self.chunks.get(part));
        self.transmission = transmission(chunk.map_or(0, Map::chunk_size));
        chunk.cloned().map(Answer::Part).ok_or(Refusal::NoBackup)
    }
}

#[derive(Debug, Default)]
pub(super) struct Backups {
    /// The id and the client of each backup that is ready to begin, because its linearizable read
    /// has completed in this iteration of the event loop.
    confirmed: Vec<(u64, WaitingClient)>,
    source: Option<BackupSource>,
}

impl Backups {
    pub(super) fn on_confirmed(&mut self, number: u64, client: WaitingClient) {
        self.confirmed.push((number, client));
    }

    pub(super) fn add_levels(&self, levels: &mut Levels) {
        levels.empty("waiting backups", self.confirmed.len());
        let idle = (self.source.as_ref()).map_or(0, |it| elapsed(it.requested).as_secs());
        levels.at_most("idle seconds of a backup", idle, DROPPED_AFTER.as_secs());
    }

    /// Drops the current backup if its client has abandoned it, and answers the confirmed requests.
    pub(super) fn update(&mut self, state: &View<'_, Map>) {
        self.source.take_if(|source| source.is_abandoned());
        for (number, client) in self.confirmed.drain(..) {
            let source = self.source.as_ref();
            let is_busy = source.is_some_and(|other| other.number != number && other.is_busy());
            client.respond(match is_busy {
                true => Err(Refusal::Full),
                false => {
                    let source = BackupSource::new(number, client.presence(), state);
                    Ok(self.source.insert(source).begun())
                }
            });
        }
    }

    pub(super) fn part(
        &mut self,
        number: u64,
        part: u64,
        client: Presence,
    ) -> Result<Answer, Refusal> {
        let source = self.source.as_mut().filter(|it| it.number == number);
        source.ok_or(Refusal::NoBackup)?.part(part, client)
    }
}
