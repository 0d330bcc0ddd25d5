//! Chooses the decision procedure for a consistency model.

use alloc::vec::Vec;

use super::causal_search::{self, Explained};
use super::model::Consistency::{
    self, Causal, CausalConvergence, CausalMemory, ConsistentPrefix, DeltaAtomic, KAtomic,
    Linearizable, Pram, Regular, Safe, Sequential,
};
use super::registers::Registers;
use super::regular::{self, Asked};
use super::search::Budget;
use super::specification::{Call, Specification};
use super::staleness::{self, LastWrites};
use super::verdict::{Finding, Stop};
use super::{causal, guarantees, linearizability, orders, two_atomic};

/// Decides whether the operations satisfy the model, without minimising any violation it finds.
pub(super) fn find<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[&Call<S>],
    budget: &mut Budget,
) -> Result<Finding, Stop> {
    let registers = || Registers::new(specification, operations).ok_or(Stop::Inapplicable);
    match consistency {
        Linearizable => Ok(linearizability::find(specification, operations, budget)?),
        Sequential => Ok(orders::sequential(specification, operations, budget)?),
        ConsistentPrefix => Ok(orders::consistent_prefix(
            specification,
            operations,
            budget,
        )?),
        // Registers have a specialised procedure. Other objects need a general search.
        Pram => match Registers::new(specification, operations) {
            Some(registers) => Ok(registers.find(budget, causal::pram)?),
            None => Ok(orders::pram(specification, operations, budget)?),
        },
        Causal | CausalConvergence | CausalMemory => {
            let Some(registers) = Registers::new(specification, operations) else {
                let explained = match consistency {
                    CausalMemory => Explained::WithSession,
                    CausalConvergence => Explained::InOneOrder,
                    _ => Explained::Alone,
                };
                return Ok(causal_search::find(
                    specification,
                    operations,
                    explained,
                    budget,
                )?);
            };
            Ok(match consistency {
                CausalMemory => registers.find(budget, causal::memory)?,
                CausalConvergence => registers.find(budget, causal::convergence)?,
                _ => registers.find(budget, causal::causal)?,
            })
        }
        Consistency::Guarantee(guarantee, arbitration) => {
            let explain = |registers: &_, sources: &_, budget: &mut _| {
                guarantees::arbitrations(guarantee, arbitration, registers, sources, budget)
            };
            Ok(registers()?.find(budget, explain)?)
        }
        Regular(agreement) => regular::find(&registers()?, Asked::All, agreement, budget),
        Safe(agreement) => regular::find(&registers()?, Asked::WithoutOverlap, agreement, budget),
        DeltaAtomic(delta) => {
            let earlier = staleness::with_earlier_reads(specification, operations, delta);
            let earlier: Vec<&Call<S>> = earlier.iter().collect();
            Ok(linearizability::find(specification, &earlier, budget)?)
        }
        KAtomic(k) => {
            let registers = registers()?;
            if k.get() == 1 {
                return Ok(linearizability::find(specification, operations, budget)?);
            }
            if k.get() == 2
                && let Some(finding) = two_atomic::find(&registers, budget)?
            {
                return Ok(finding);
            }
            let last_writes = LastWrites::new(specification, k).ok_or(Stop::Inapplicable)?;
            Ok(last_writes.find(operations, budget)?)
        }
    }
}
