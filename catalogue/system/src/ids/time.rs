//! Decides which timers may fire in a state.
//!
//! # Asynchronous timers
//!
//! An *asynchronous* timer may fire at any time while it is set. A process therefore cannot
//! distinguish a crashed peer from a slow one.
//!
//! # Accurate timers
//!
//! An *accurate* timer fires only when the system is *quiescent*: no disk flush is pending, and no
//! delivery would change the state. This models bounded delays, with timeouts that outlast every
//! chain of messages and replies. Timers do not wait for messages that a partition blocks, because
//! a partition can outlast any timeout.
//!
//! Three more rules restrict accurate timers:
//!
//! * A timer that [suspects](TimerKind::Suspects) a peer fires only if that peer is down or
//!   partitioned from the timer's owner. Quiescence alone would allow false suspicions, because a
//!   live peer may be silent while it waits for another process. Without partitions, this rule
//!   gives a perfect failure detector (Chandra and Toueg, 1996).
//! * If [heartbeats](TimerKind::Heartbeat) reset a timer, the timer does not fire while a reachable
//!   peer is sending heartbeats.
//! * Only one process at a time may start an [election](TimerKind::Campaigns), because competing
//!   elections could livelock. With [`Campaigns::InTurn`], the candidates take turns, which models
//!   randomised timeouts. With [`Campaigns::Leader`], only the first live process campaigns, which
//!   models the leader oracle Ω (Chandra, Hadzilacos and Toueg, 1996).
//!
//! # When timers are accurate
//!
//! * With [`Timers::Accurate`], all timers are accurate from the start. Crashes, message loss and
//!   partitions can still occur.
//! * With [`Timers::CampaignsAsynchronous`], election timers are asynchronous and all others are
//!   accurate. This shrinks the model by omitting runs, such as those with early retransmissions.
//! * In a system that *stabilises*, all timers become accurate at a time unknown to the processes.
//!   From then on, the network is connected and no fault occurs. This is partial synchrony (Dwork,
//!   Lynch and Stockmeyer, 1988).
//!
//! # References
//!
//! * Chandra, Toueg: *Unreliable failure detectors for reliable distributed systems*, JACM 43(2).
//! * Chandra, Hadzilacos, Toueg: *The weakest failure detector for solving consensus*, JACM 43(4).
//! * Dwork, Lynch, Stockmeyer: *Consensus in the presence of partial synchrony*, JACM 35(2).

use quorate::protocol::{ProcessId, TimerKind};
use smallvec::SmallVec;

use super::model::Network;
use super::state::{Counters, parts};
use super::tables::{ProcessRecord, Timer};
use super::{Action, Id, IdSystem, Scratch};
use crate::environment::{Campaigns, Timers};

/// A running timer.
#[derive(Clone, Copy)]
struct SetTimer {
    /// The id of `owner`'s local state.
    process: Id,
    /// The timer's index in `ProcessRecord::timers`.
    index: u16,
    owner: ProcessId,
    timer: Timer,
}

type SetTimers = SmallVec<SetTimer, 8>;

impl IdSystem<'_> {
    pub fn has_accurate_timers(&self, stable: bool) -> bool {
        self.tables.environment.timers == Timers::Accurate || stable
    }

    /// Appends a timeout action for each timer that may fire.
    ///
    /// `actions` must already hold the enabled message deliveries and disk flushes, because some
    /// timers may fire only when no such work is left.
    pub(super) fn timeouts(&self, state: &[Id], scratch: &mut Scratch, actions: &mut Vec<Action>) {
        let mode = match self.has_accurate_timers(Counters::read(state).stable) {
            true => Timers::Accurate,
            false => self.tables.environment.timers,
        };
        let is_quiescent = match mode {
            Timers::Never => return,
            Timers::Asynchronous => false,
            Timers::CampaignsAsynchronous | Timers::Accurate => {
                self.is_quiescent(state, actions, scratch)
            }
        };
        if mode == Timers::Accurate && !is_quiescent {
            return;
        }
        let mut timers = SetTimers::new();
        self.armed(state, |set| {
            if mode == Timers::Asynchronous
                || mode == Timers::CampaignsAsynchronous && self.kind(set).campaigns()
                || is_quiescent && self.is_justified(state, set)
            {
                timers.push(set);
            }
        });
        if timers.iter().any(|set| set.timer.may_be_withheld) && !self.has_settled(state) {
            self.withhold(state, &mut timers, scratch);
        }
        if mode == Timers::Accurate {
            let turn = self.next_to_campaign(state, &timers);
            let has_turn = |set: &SetTimer| scratch.ignores_turns || Some(set.owner) == turn;
            timers.retain(|set| !self.kind(*set).campaigns() || has_turn(set));
        } else if self.tables.has_one_campaigner {
            timers.retain(|set| set.owner == ProcessId(0) || !self.kind(*set).campaigns());
        } else if self.tables.environment.stabilises {
            timers.retain(|set| {
                !self.kind(*set).campaigns()
                    || self.callbacks.allows_unstable_campaign(state, set.owner)
            });
        }
        for set in &timers {
            actions.push(Action::Timeout(set.owner, set.timer.id));
        }
    }

    /// Whether `Application::withholds` might disable some running timer in this state.
    pub(super) fn has_withheld_timers(&self, state: &[Id]) -> bool {
        let mut is_asked = false;
        self.armed(state, |set| is_asked |= set.timer.may_be_withheld);
        is_asked
    }

    /// Visits the running timers of each process that can accept input.
    ///
    /// A model bounds its terms or ballots by disabling timers in `Application::permits`. This
    /// function skips the disabled timers, unless `has_settled` is true. In that case the network
    /// has stabilised for a liveness check, and the bounds no longer apply.
    #[inline]
    fn armed(&self, state: &[Id], mut visit: impl FnMut(SetTimer)) {
        let is_unbounded = self.has_settled(state);
        for &process in parts(state).0 {
            let record = self.process(process);
            for set in set_timers(process, record) {
                if record.takes_input && (set.timer.is_permitted || is_unbounded) {
                    visit(set);
                }
            }
        }
    }

    #[inline]
    fn kind(&self, set: SetTimer) -> TimerKind {
        let record = self.process(set.process);
        let kinds = record.timer_kinds.get_or_init(|| {
            let kind = |timer: &Timer| self.callbacks.timer_kind(set.process, timer.id);
            record.timers.iter().map(kind).collect()
        });
        kinds[usize::from(set.index)]
    }

    /// Removes the timers that `Application::withholds` disables in this state.
    fn withhold(&self, state: &[Id], timers: &mut SetTimers, scratch: &Scratch) {
        let asked = timers.iter().filter(|set| set.timer.may_be_withheld);
        let asked: SmallVec<_, 8> = asked.map(|set| (set.owner, set.timer.id)).collect();
        let mut withheld: SmallVec<bool, 8> = std::iter::repeat_n(false, asked.len()).collect();
        let network = match scratch.hides_network {
            true => Network::Hidden,
            false => Network::Shown,
        };
        (self.callbacks).withholds((state, network), &asked, &mut withheld);
        let mut withheld = withheld.iter();
        timers.retain(|set| !set.timer.may_be_withheld || withheld.next() == Some(&false));
    }

    /// Picks the one process that may start an election now, so that elections do not compete.
    /// `timers` holds the timers that are ready to fire.
    fn next_to_campaign(&self, state: &[Id], timers: &[SetTimer]) -> Option<ProcessId> {
        match self.tables.environment.campaigns {
            Campaigns::InTurn => {
                let last = Counters::read(state).campaigned;
                let candidates = timers.iter().filter(|set| self.kind(**set).campaigns());
                (candidates.map(|set| set.owner)).min_by_key(|id| (Some(*id) <= last, *id))
            }
            Campaigns::Leader => {
                let mut processes = parts(state).0.iter().map(|id| self.process(*id));
                processes.find_map(|process| process.is_up.then_some(process.id))
            }
        }
    }

    /// True if `actions` contains neither a state-changing delivery nor a disk flush.
    fn is_quiescent(&self, state: &[Id], actions: &[Action], scratch: &mut Scratch) -> bool {
        if matches!(actions.last(), Some(Action::Flush(_))) {
            return false;
        }
        let mut trial = std::mem::take(&mut scratch.trial);
        trial.resize(state.len(), 0);
        let mut deliveries = (actions.iter()).filter(|action| matches!(action, Action::Deliver(_)));
        let is_busy = deliveries.any(|action| self.step(state, *action, &mut trial, scratch));
        scratch.trial = trial;
        !is_busy
    }

    /// True if an election timer would be able to fire, but [`crate::Application::permits`]
    /// disables the timer, for example because the process has reached the bound on terms.
    pub fn withholds_campaign(&self, state: &[Id]) -> bool {
        let is_accurate = self.has_accurate_timers(Counters::read(state).stable);
        let processes = parts(state).0.iter();
        let mut timers = processes.flat_map(|id| set_timers(*id, self.process(*id)));
        let is_withheld = timers.any(|set| {
            !set.timer.is_permitted
                && self.kind(set).campaigns()
                && (!is_accurate || self.is_justified(state, set))
        });
        is_withheld && {
            let mut actions = Vec::new();
            self.inputs(state, &mut actions);
            !is_accurate || self.is_quiescent(state, &actions, &mut Scratch::default())
        }
    }

    /// True if `timer` is running, but firing it would wrongly suspect a live, reachable peer.
    pub fn is_premature(&self, state: &[Id], owner: ProcessId, timer: Id) -> bool {
        let process = parts(state).0[owner.index()];
        let mut timers = set_timers(process, self.process(process));
        timers.any(|set| set.timer.id == timer && !self.is_justified(state, set))
    }

    /// Whether the timer can fire without falsely suspecting a peer of having failed.
    ///
    /// For a `Suspects` timer, the suspected peer must be down or unreachable. For any other timer,
    /// there must be no reachable peer whose heartbeats would reset the timer.
    fn is_justified(&self, state: &[Id], set: SetTimer) -> bool {
        let counters = Counters::read(state);
        let is_cut = |from| counters.is_cut(self.tables.environment.one_way, from, set.owner);
        let kind = self.kind(set);
        if let TimerKind::Suspects(suspect) = kind {
            return !self.process(parts(state).0[suspect.index()]).is_up || is_cut(suspect);
        }
        let mut is_restarted = false;
        self.armed(state, |other| {
            is_restarted |=
                other.owner != set.owner && !is_cut(other.owner) && self.kind(other).restarts(kind);
        });
        !is_restarted
    }

    #[inline]
    pub(super) fn note_campaign(&self, state: &mut [Id], id: ProcessId, timer: Id) {
        if self.has_accurate_timers(Counters::read(state).stable)
            && self.tables.environment.campaigns == Campaigns::InTurn
            && self.is_campaign(state, id, timer)
        {
            Counters::update(state, |counters| counters.campaigned = Some(id));
        }
    }

    #[inline]
    pub(super) fn is_campaign(&self, state: &[Id], id: ProcessId, timer: Id) -> bool {
        let process = parts(state).0[id.index()];
        let mut timers = set_timers(process, self.process(process));
        timers.any(|set| set.timer.id == timer && self.kind(set).campaigns())
    }
}

#[inline]
fn set_timers(process: Id, record: &ProcessRecord) -> impl Iterator<Item = SetTimer> {
    (0..)
        .zip(&record.timers)
        .map(move |(index, timer)| SetTimer {
            process,
            index,
            owner: record.id,
            timer: *timer,
        })
}
