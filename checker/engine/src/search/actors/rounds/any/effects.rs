//! Ranks a step's updates of the history.

use super::orders::{Move, ascending, grid};
use super::ranks::{Ranks, Value};
use crate::search::actors::ids::Record;
use crate::search::actors::model::scopes::Round;
use crate::search::actors::rounds::recording::Effect;

/// A step's records, whose rounds are ranked together with the round of the step.
#[derive(Clone, Eq, Hash, PartialEq)]
pub struct RankedEffect {
    pub records: Effect,
    /// The number of distinct rounds.
    pub count: usize,
    /// The rank of the step's round. `None` stands for round 0.
    rank: Option<usize>,
}

impl RankedEffect {
    /// `now` is the round of the step. Pass 0 if it does not matter.
    pub fn new(ranks: &mut Ranks, records: &[Record], now: Round) -> Self {
        let mentioned = records
            .iter()
            .flat_map(|record| ranks.rounds(Value::envelope(record.envelope)));
        let rounds = ascending(mentioned.chain([now]));
        Self {
            records: ranks.moved_effect(records, Move::new(&rounds, &grid(rounds.len()))),
            count: rounds.len(),
            rank: rounds.iter().position(|round| *round == now),
        }
    }

    /// The step's round, if the effect's rounds have the numbers `to`.
    pub fn round(&self, to: &[Round]) -> Round {
        self.rank.map_or(0, |rank| to[rank])
    }

    /// The records, if the effect's rounds have the numbers `to`.
    pub fn placed(&self, ranks: &mut Ranks, to: &[Round]) -> Effect {
        ranks.moved_effect(&self.records, Move::new(&grid(self.count), to))
    }
}
