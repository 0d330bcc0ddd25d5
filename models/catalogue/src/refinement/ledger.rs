//! Maps the ledger's steps to the actions of the abstract two-phase commit.
//!
//! The refinement also checks that the ledger uses two-phase commit correctly. For example, the
//! mapping treats every shard that was sent `Work` as a participant. If the ledger commits without
//! the vote of such a shard, the refinement check fails.

use std::fmt::Debug;
use std::hash::Hash;

use quorate::atomic_commit::Decision;
use quorate::ledger::{self, Durable, Message, Output};
use quorate::mutant::Mutated;
use quorate::protocol::{ProcessId, Protocol};
use quorate::two_phase_commit::{self as commitment, TwoPhaseCommit};
use quorate_actors::Check;
use quorate_checker::check::AnyModel;

use super::check::{Variation, refining};
use super::history::{AbstractState, Abstraction, Mapping};
use super::two_phase_commit::{self, decide, element, enlist, vote_yes};
use super::{DROPS_WORK, ON_A_SUBSET};
use crate::ledger::parameters::SHARDS;
use crate::ledger::view;

type Ledger = Mutated<ledger::Ledger<TwoPhaseCommit>>;
type Disk = Durable<commitment::Durable>;

/// With `subsets`, some transfer of `original` omits a shard.
pub(crate) fn check<H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static>(
    original: &Check<Ledger, H>,
    ledger: Ledger,
    subsets: bool,
) -> Box<dyn AnyModel> {
    let mut abstraction = two_phase_commit::abstraction(SHARDS as u16, "shard");
    abstraction.witnesses.push(DROPS_WORK);
    if subsets {
        abstraction.witnesses.push(ON_A_SUBSET);
    }
    let mapping = LedgerMapping(abstraction);
    refining(
        original,
        mapping,
        Variation::default(),
        move |_, state, _| state.map_or_else(Vec::new, |it| view::facts(&ledger, it)),
    )
}

struct LedgerMapping(Abstraction);

impl Mapping for LedgerMapping {
    type Protocol = Ledger;
    type Memory = ();

    fn abstraction(&self) -> &Abstraction {
        &self.0
    }

    fn stored(&self, state: &mut AbstractState<'_>, shard: ProcessId, before: &Disk, after: &Disk) {
        two_phase_commit::stored(state, shard, &before.commitment, &after.commitment);
        if after.balances == before.balances {
            return;
        }
        // The shard has applied the work that its disk no longer has.
        for &of in before.work.keys() {
            if !after.work.contains_key(&of) {
                decide(state, shard, of, Decision::Commit);
                if state.tuples("takes_part", &[element(of)]).len() < SHARDS {
                    state.reach(ON_A_SUBSET);
                }
            }
        }
    }

    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        to: ProcessId,
        message: &<Ledger as Protocol>::Message,
    ) {
        match *message {
            Message::Commitment(ref message) => two_phase_commit::sent(state, from, to, message),
            Message::Work { transaction, .. } => enlist(state, to, transaction),
            Message::Abandon { transaction } => state.perform("abandon", &[element(transaction)]),
            Message::Worked { .. } | Message::Declined { .. } => {}
        }
    }

    fn emitted(&self, state: &mut AbstractState<'_>, process: ProcessId, output: &Output) {
        match *output {
            Output::Finished {
                transaction: Some(of),
                decision,
                ..
            }
            | Output::Decided(of, decision) => decide(state, process, of, decision),
            Output::Prepared(of) => vote_yes(state, process, of),
            Output::Finished { .. } | Output::Balance { .. } => {}
        }
    }

    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &Disk,
    ) -> Option<&'static str> {
        two_phase_commit::disk_mismatch(state, process, &disk.commitment)
    }
}
