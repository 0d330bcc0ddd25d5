//! Accounts over several shards, whose changes are committed atomically: an application of atomic commit.
//!
//! A [`Ledger`] puts this application above a protocol of atomic commit, be it two-phase or three-phase commit, and is a
//! [`Protocol`] itself. Its processes are those of the protocol: the first coordinates, each other one is a *shard* that has some
//! of the accounts. So an application's own duties towards atomic commit are checked as the protocols are.
//!
//! # One transfer
//!
//! ```text
//! client             coordinator (0)                        shard (1 …)
//! Transfer       →   begins a transaction;
//!                    Work to each shard concerned       →   locks the accounts, writes the work lazily; Worked
//!                    all have worked: commits           ←→  the protocol of atomic commit, shards as participants
//!                    Finished                               Decided: applies the work or drops it, unlocks
//! ```
//!
//! A shard that cannot do the work declines, because an account is locked or its balance too low, and the transaction is aborted.
//! Nobody remembers such a transaction, unless a shard gets no Abandon after its Work and aborts by itself.
//! No transaction waits for a lock, so that there are no deadlocks.
//!
//! # What never happens, and why
//!
//! * **A vote without its work.** The work is a record that is written before the transaction can be prepared, and records become
//!   durable in order: a shard that has Prepared on its disk has the work.
//! * **Work that is applied twice, or that another transaction overlaps.** A transaction's accounts are locked from its work to
//!   its outcome, over crashes too; and the record of its outcome here removes the work.
//! * **A stale balance.** A prepared transaction may have been committed elsewhere already: until the outcome is known here, the
//!   balance is not.
//! * **Locks for ever on work that was never prepared.** The shard aborts such work by itself, as it still may. A transaction in
//!   doubt keeps its locks: that is the price of atomic commit, and [`Shard::in_doubt`] lists them.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::hash::Hasher;

use fnv::FnvHasher;

use crate::atomic_commit::{self, COORDINATOR};
use crate::protocol::{Effects, Input, ProcessId, Protocol, Step, TimerKind};

mod coordinator;
mod messages;
mod obstacle;
mod records;
mod requests;
mod roles;
mod shard;

pub use coordinator::{Coordinator, Transfer};
pub use messages::{Message, Timer};
pub use obstacle::Obstacle;
pub use records::{Durable, Record};
pub use requests::{Amount, Change, Output, Request, Ticket};
pub use roles::{Role, State};
pub use shard::{Shard, Work};

use roles::InRole;

/// A protocol of atomic commit.
pub trait AtomicCommit:
    Protocol<Request = atomic_commit::Request, Output = atomic_commit::Output>
{
}

impl<P> AtomicCommit for P where
    P: Protocol<Request = atomic_commit::Request, Output = atomic_commit::Output>
{
}

/// Accounts over shards, above a protocol of atomic commit.
#[derive(Clone, Copy, Debug)]
pub struct Ledger<P> {
    commitment: P,
}

impl<P: AtomicCommit> Ledger<P> {
    /// A ledger above this protocol, whose participants are the shards.
    pub fn new(commitment: P) -> Self {
        Self { commitment }
    }

    /// The shard that has this account.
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

/// The shard, of this number of shards, that has an account. This may never change: the balance is on that shard's disk.
pub fn shard_of(account: &str, shards: u16) -> ProcessId {
    let mut hasher = FnvHasher::default();
    hasher.write(account.as_bytes());
    let number = hasher.finish() % u64::from(shards.max(1));
    ProcessId(1 + number as u16)
}

/// Whether a transfer has changes, and one for each account at most.
fn is_well_formed(changes: &[Change]) -> bool {
    let accounts: BTreeSet<_> = changes.iter().map(|change| &change.account).collect();
    !changes.is_empty() && accounts.len() == changes.len()
}
