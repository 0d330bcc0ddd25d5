//! The coordinator, which drives a client's operation through its phases. Its state is volatile, so
//! a crash leaves the outcomes of its operations unknown.

use super::{Message, RegistersStep, Repair, Rules, Tag, Tags, Timer, Version};
use crate::protocol::{Data, ProcessId, ProcessSet};
use crate::replication::{Operation, Output, Request, Response, Ticket};

/// An operation that the coordinator has not responded to yet.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct Pending<K, V> {
    /// The register.
    pub key: K,
    /// The operation's current phase.
    pub phase: Phase<V>,
}

/// The phase of an operation.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub enum Phase<V> {
    /// The query phase of a write: it looks for the latest tag.
    QueryTag {
        /// The value that will be written.
        value: V,
        /// The replicas that have answered.
        answered: ProcessSet,
        /// The highest tag number in the responses so far, or 0 if none contained a version.
        number: u64,
    },
    /// The query phase of a read: it looks for the latest version.
    QueryVersion {
        /// The replicas that have answered.
        answered: ProcessSet,
        /// The latest version in the responses so far.
        latest: Option<Version<V>>,
        /// The replicas that have answered with the version in `latest`.
        holders: ProcessSet,
    },
    /// The propagation phase, which stores a version at a write quorum.
    Propagate {
        /// The version being stored.
        version: Version<V>,
        /// The replicas known to hold this version or a later one.
        stored: ProcessSet,
        /// Whether this phase is the write-back of a read.
        is_read: bool,
    },
}

impl<V> Phase<V> {
    /// The replicas that have answered in this phase.
    pub fn answered(&self) -> ProcessSet {
        match self {
            Phase::QueryTag { answered, .. } | Phase::QueryVersion { answered, .. } => *answered,
            Phase::Propagate { stored, .. } => *stored,
        }
    }
}

impl<K: Data, V: Data, R: Rules> RegistersStep<'_, K, V, R> {
    pub(super) fn on_request(&mut self, request: Request<K, V>) {
        let Request {
            ticket,
            key,
            operation,
        } = request;
        if self.state.pending.contains_key(&ticket) {
            return;
        }
        self.set_timer(Timer::Resend(ticket));
        match (operation, self.protocol.configuration.tags) {
            (Operation::Write(value), Tags::Queried) => {
                let phase = Phase::QueryTag {
                    value,
                    answered: ProcessSet::default(),
                    number: 0,
                };
                self.query(ticket, key, phase);
            }
            (Operation::Write(value), Tags::Clock) => {
                let held = self.state.versions.get(&key);
                let latest = held.map_or(0, |held| held.tag.number);
                let version = self.tagged(ticket, latest, value);
                self.propagate(ticket, key, version, ProcessSet::default(), false);
            }
            (Operation::Read, _) => {
                let phase = Phase::QueryVersion {
                    answered: ProcessSet::default(),
                    latest: None,
                    holders: ProcessSet::default(),
                };
                self.query(ticket, key, phase);
            }
        }
    }

    /// Creates a version whose tag number is above `latest`.
    fn tagged(&self, ticket: Ticket, latest: u64, value: V) -> Version<V> {
        let tag = Tag {
            number: self.protocol.rules.number(latest),
            writer: self.me,
            ticket,
        };
        Version { tag, value }
    }

    /// Begins a query phase. The local replica answers first, because it may be a quorum by itself.
    fn query(&mut self, ticket: Ticket, key: K, phase: Phase<V>) {
        let own = self.state.versions.get(&key).cloned();
        self.state.pending.insert(ticket, Pending { key, phase });
        if self.protocol.is_replica(self.me) {
            self.on_latest(self.me, ticket, own);
        }
        let pending = self.state.pending.get(&ticket);
        if pending.is_some_and(|pending| !matches!(pending.phase, Phase::Propagate { .. })) {
            self.ask(ticket);
        }
    }

    /// Handles a response in the query phase. Only a replica's first response counts.
    pub(super) fn on_latest(
        &mut self,
        from: ProcessId,
        ticket: Ticket,
        version: Option<Version<V>>,
    ) {
        let rules = &self.protocol.rules;
        let read_quorum = self.protocol.configuration.read_quorum;
        let Some(Pending { key, phase }) = self.state.pending.get_mut(&ticket) else {
            return;
        };
        if phase.answered().contains(from) {
            return;
        }
        match phase {
            Phase::QueryTag {
                value,
                answered,
                number,
            } => {
                answered.insert(from);
                let latest = version.map_or(0, |version| version.tag.number);
                *number = latest.max(*number);
                if rules.is_quorum(*answered, read_quorum) {
                    let (key, value, number) = (key.clone(), value.clone(), *number);
                    let version = self.tagged(ticket, number, value);
                    self.propagate(ticket, key, version, ProcessSet::default(), false);
                }
            }
            Phase::QueryVersion {
                answered,
                latest,
                holders,
            } => {
                answered.insert(from);
                if let Some(version) = version {
                    let held = latest.as_ref().map(|latest| latest.tag);
                    if rules.is_later(version.tag, held) {
                        *latest = Some(version);
                        *holders = ProcessSet::default();
                        holders.insert(from);
                    } else if held == Some(version.tag) {
                        holders.insert(from);
                    }
                }
                if rules.is_quorum(*answered, read_quorum) {
                    self.conclude_query(ticket);
                }
            }
            Phase::Propagate { .. } => {}
        }
    }

    /// Ends a read's query phase. Decides whether to respond now, and whether to write back.
    fn conclude_query(&mut self, ticket: Ticket) {
        let pending = self.state.pending.get(&ticket).cloned();
        let Some(Pending {
            key,
            phase:
                Phase::QueryVersion {
                    answered,
                    latest,
                    holders,
                },
        }) = pending
        else {
            return;
        };
        let configuration = &self.protocol.configuration;
        let Some(version) = latest else {
            return self.respond(ticket, Response::Value(None));
        };
        if !(self.protocol.rules).writes_back(holders, configuration.write_quorum) {
            return self.respond(ticket, Response::Value(Some(version.value)));
        }
        match configuration.repair {
            Repair::Awaited => self.propagate(ticket, key, version, holders, true),
            Repair::Background => {
                let is_stale = |replica: &ProcessId| answered.contains(*replica);
                let stale = self.protocol.replicas_beyond(holders).filter(is_stale);
                self.respond(ticket, Response::Value(Some(version.value.clone())));
                self.send_version(ticket, key, version, stale);
            }
        }
    }

    /// Begins a propagation phase. The replicas in `stored` already hold the version.
    fn propagate(
        &mut self,
        ticket: Ticket,
        key: K,
        version: Version<V>,
        stored: ProcessSet,
        is_read: bool,
    ) {
        let phase = Phase::Propagate {
            version: version.clone(),
            stored,
            is_read,
        };
        let pending = Pending {
            key: key.clone(),
            phase,
        };
        self.state.pending.insert(ticket, pending);
        let missing = self.protocol.replicas_beyond(stored);
        self.send_version(ticket, key.clone(), version.clone(), missing);
        let is_replica = self.protocol.is_replica(self.me);
        if is_replica && !stored.contains(self.me) {
            self.on_stored(self.me, ticket);
        } else if !is_replica && self.protocol.configuration.tags == Tags::Clock && !is_read {
            self.store(key, version);
        }
    }

    /// Sends a version to `replicas`, and stores it locally if this process is one of them. The
    /// local write comes last, so that the messages do not wait for the disk.
    fn send_version(
        &mut self,
        ticket: Ticket,
        key: K,
        version: Version<V>,
        replicas: impl Iterator<Item = ProcessId>,
    ) {
        let mut stores = false;
        for replica in replicas {
            if replica == self.me {
                stores = true;
                continue;
            }
            let (key, version) = (key.clone(), version.clone());
            let store = Message::Store {
                ticket,
                key,
                version,
            };
            self.send(replica, store);
        }
        if stores {
            self.store(key, version);
        }
    }

    /// Handles a replica's acknowledgement. Completes the operation once a quorum has answered.
    pub(super) fn on_stored(&mut self, from: ProcessId, ticket: Ticket) {
        let write_quorum = self.protocol.configuration.write_quorum;
        let pending = self.state.pending.get_mut(&ticket);
        let Some(Pending {
            key,
            phase:
                Phase::Propagate {
                    version,
                    stored,
                    is_read,
                },
        }) = pending
        else {
            return self.on_handed_off(from, ticket);
        };
        stored.insert(from);
        if (self.protocol.rules).is_quorum(*stored, write_quorum) {
            let response = match is_read {
                true => Response::Value(Some(version.value.clone())),
                false => Response::Written,
            };
            let (key, version, stored) = (key.clone(), version.clone(), *stored);
            self.respond(ticket, response);
            self.hand_off(ticket, key, version, stored);
        }
    }

    fn respond(&mut self, ticket: Ticket, response: Response<Option<V>>) {
        self.state.pending.remove(&ticket);
        self.effects.cancel_timer(Timer::Resend(ticket));
        self.emit(Output { ticket, response });
    }

    /// Resends a pending operation's messages in case they were lost, and restarts its timer.
    pub(super) fn on_resend(&mut self, ticket: Ticket) {
        if self.state.pending.contains_key(&ticket) {
            self.ask(ticket);
            self.set_timer(Timer::Resend(ticket));
        }
    }

    /// Sends the current phase's request to the replicas that have not answered yet.
    fn ask(&mut self, ticket: Ticket) {
        let Some(Pending { key, phase }) = self.state.pending.get(&ticket) else {
            return;
        };
        let key = key.clone();
        let message = match phase {
            Phase::QueryTag { .. } | Phase::QueryVersion { .. } => Message::Query { ticket, key },
            Phase::Propagate { version, .. } => Message::Store {
                ticket,
                key,
                version: version.clone(),
            },
        };
        let me = self.me;
        let missing = self.protocol.replicas_beyond(phase.answered());
        self.send_all(missing.filter(|replica| *replica != me), &message);
    }
}
