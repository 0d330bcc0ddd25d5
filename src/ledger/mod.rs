//! A sharded ledger of accounts, as an application of atomic commit.
//!
//! A [`Ledger`] runs on top of two-phase or three-phase commit. Process 0 is the coordinator, and
//! every other process is a *shard* that stores some of the accounts. The ledger is itself a
//! [`Protocol`], so the application's use of atomic commit is model-checked too.
//!
//! # One transfer
//!
//! ```text
//! client             coordinator (0)                        shard (1 …)
//! Transfer       →   begins a transaction;
//!                    Work to each shard concerned       →   locks the accounts, writes the work lazily; Worked
//!                    all sent Worked: commits           ←→  the atomic commit protocol, shards as participants
//!                    Finished                               Decided: applies the work or drops it, unlocks
//! ```
//!
//! A shard's *work* is its part of the transfer. If an account is locked or has insufficient funds,
//! the shard declines the work and the transaction aborts. Transactions never wait for locks, so
//! they cannot deadlock.
//!
//! Normally, no process remembers a declined transaction. The exception is a shard that receives
//! Work, misses the coordinator's Abandon message, and then aborts unilaterally.
//!
//! # Guarantees
//!
//! - **A shard that votes Yes has the work on disk.** It writes the Work record before Prepared,
//!   and records become durable in order.
//! - **Work is applied at most once, and in isolation.** The accounts stay locked until the shard
//!   learns the outcome, even across crashes. The record that applies the work also removes it.
//! - **Balances are never stale.** A prepared transaction may already have committed elsewhere, so
//!   the shard refuses to read its accounts until it learns the outcome.
//! - **Unprepared work does not hold locks forever.** The shard aborts it after a timeout. A
//!   transaction in doubt must keep its locks. [`Shard::in_doubt`] lists these transactions.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::hash::Hasher;

use fnv::FnvHasher;

use crate::atomic_commit::{self, COORDINATOR};
use crate::protocol::{Effects, Input, ProcessId, Protocol, Step, TimerKind};
use crate::timing::{CommitTimeouts, Durations, FALLBACK_TIMEOUT};

mod coordinator;
mod messages;
mod obstacle;
mod records;
mod requests;
mod roles;
mod shard;
mod timeouts;

pub use coordinator::{Coordinator, Transfer};
pub use messages::{Message, Timer};
pub use obstacle::Obstacle;
pub use records::{Durable, Record};
pub use requests::{Amount, Change, Output, Request, Ticket};
pub use roles::{Role, State};
pub use shard::{Shard, Work};

use roles::InRole;

/// An atomic commit protocol, such as two-phase or three-phase commit.
pub trait AtomicCommit:
    Protocol<Request = atomic_commit::Request, Output = atomic_commit::Output>
{
}

impl<P> AtomicCommit for P where
    P: Protocol<Request = atomic_commit::Request, Output = atomic_commit::Output>
{
}

/// A sharded ledger on top of the atomic commit protocol `P`.
#[derive(Clone, Copy, Debug)]
pub struct Ledger<P> {
    commitment: P,
}

impl<P: AtomicCommit> Ledger<P> {
    /// Creates a ledger whose shards are the participants of `commitment`.
    pub fn new(commitment: P) -> Self {
        Self { commitment }
    }

    /// The shard that stores `account`.
    pub fn shard(&self, account: &str) -> ProcessId {
        let shards = self.commitment.processes() - 1;
        shard_of(account, u16::try_from(shards).unwrap_or(u16::MAX))
    }
}

impl<P: AtomicCommit> Protocol for Ledger<P> {
    type State = State<P::State>;
    type Message = Message<P::Message>;
    type Timer = Timer<P::Timer>;
    type Durable = Durable<P::Durable>;
    type Request = Request;
    type Output = Output;

    fn processes(&self) -> usize {
        self.commitment.processes()
    }

    fn name(&self, process: ProcessId) -> String {
        match process {
            COORDINATOR => self.commitment.name(process),
            ProcessId(number) => format!("shard {number}"),
        }
    }

    fn initial(&self, me: ProcessId) -> Self::State {
        State {
            commitment: self.commitment.initial(me),
            role: match me {
                COORDINATOR => Role::Coordinator(Coordinator::default()),
                _ => Role::Shard(Shard::default()),
            },
        }
    }

    fn step(
        &self,
        me: ProcessId,
        state: &mut Self::State,
        input: Input<Self>,
        effects: &mut dyn Effects<Self>,
    ) {
        let State { commitment, role } = state;
        match role {
            Role::Coordinator(role) => {
                let state = InRole { commitment, role };
                Step::new(self, me, state, effects).on_input(input);
            }
            Role::Shard(role) => {
                let state = InRole { commitment, role };
                Step::new(self, me, state, effects).on_input(input);
            }
        }
    }

    fn timers(&self, state: &Self::State) -> Vec<Self::Timer> {
        let commitment = self.commitment.timers(&state.commitment).into_iter();
        let own = state.role.at_work().flat_map(|transaction| {
            let resends = matches!(state.role, Role::Coordinator(_));
            let resend = resends.then_some(Timer::Resend(transaction));
            [Timer::Work(transaction)].into_iter().chain(resend)
        });
        commitment.map(Timer::Commitment).chain(own).collect()
    }

    fn default_timeout(&self, state: &Self::State, timer: &Self::Timer) -> Option<Durations> {
        let of_commitment = |timer: &P::Timer| {
            let own = self.commitment.default_timeout(&state.commitment, timer);
            own.unwrap_or(FALLBACK_TIMEOUT..=FALLBACK_TIMEOUT)
        };
        Some(CommitTimeouts::default().of_ledger(Some(&state.role), timer, of_commitment))
    }

    fn timer_kind(&self, state: &Self::State, timer: &Self::Timer) -> TimerKind {
        match timer {
            Timer::Commitment(timer) => self.commitment.timer_kind(&state.commitment, timer),
            Timer::Work(_) | Timer::Resend(_) => TimerKind::Plain,
        }
    }

    fn durable(&self, state: &Self::State) -> Self::Durable {
        let commitment = self.commitment.durable(&state.commitment);
        match &state.role {
            Role::Coordinator(_) => Durable {
                commitment,
                balances: BTreeMap::default(),
                work: BTreeMap::default(),
            },
            Role::Shard(shard) => Durable {
                commitment,
                balances: shard.balances.clone(),
                work: shard
                    .work
                    .iter()
                    .map(|(&transaction, work)| (transaction, work.changes.clone()))
                    .collect(),
            },
        }
    }
}

/// The shard that stores `account`, in `1..=shards`. This mapping must never change, or existing
/// balances would be looked up on the wrong shard.
pub fn shard_of(account: &str, shards: u16) -> ProcessId {
    let mut hasher = FnvHasher::default();
    hasher.write(account.as_bytes());
    let number = hasher.finish() % u64::from(shards.max(1));
    ProcessId(1 + number as u16)
}

/// Whether a transfer has at least one change, and at most one per account.
fn is_well_formed(changes: &[Change]) -> bool {
    let accounts: BTreeSet<_> = changes.iter().map(|change| &change.account).collect();
    !changes.is_empty() && accounts.len() == changes.len()
}
