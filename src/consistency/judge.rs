//! Consistency models, by name, and the judgement of a history by one of them.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;
use core::fmt;
use core::num::NonZeroU32;

use super::causal;
use super::causal_search::{self, Explained};
use super::guarantees::{self, Arbitration, Guarantee};
use super::history::{Moment, Object, Operation};
use super::linearizability;
use super::minimise::minimise;
use super::orders;
use super::registers::Registers;
use super::regular::{self, Agreement, Asked};
use super::search::Budget;
use super::specification::{Call, Specification};
use super::staleness::{self, LastWrites};
use super::two_atomic;
use super::verdict::{Finding, Stop, Verdict};

/// A consistency model: a set of histories.
///
/// In these definitions, a *write* is an operation that changes the object, and a *read* is one
/// that does not. An operation with an unknown outcome takes effect at some point or never.
/// *Session order* orders the operations of one session: an operation precedes another if it
/// returned before the other was invoked. An operation with an unknown outcome therefore precedes
/// no other. An order *explains* a response if executing the operations sequentially in that order
/// produces the response.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub enum Consistency {
    /// Each operation takes effect atomically at some point between its invocation and its
    /// response. (Herlihy, Wing: *Linearizability: A Correctness Condition for Concurrent Objects*,
    /// TOPLAS 12(3), 1990. Lamport (1986) calls such a register *atomic*.)
    Linearizable,
    /// A single total order of all operations respects session order and explains every response.
    /// (Lamport: *How to Make a Multiprocessor Computer That Correctly Executes Multiprocess
    /// Programs*, IEEE ToC C-28(9), 1979.)
    Sequential,
    /// Causal consistency (CC). There is a causal order, a partial order that extends session
    /// order, such that each response is explained by some order of the operation's causal past.
    /// (Bouajjani, Enea, Guerraoui, Hamza: *On Verifying Causal Consistency*, POPL 2017,
    /// section 3.)
    Causal,
    /// Causal convergence (CCv). The history is causal, and all sessions agree on one total order
    /// of the writes. Each response is explained by the operation's causal past in that order.
    /// (Bouajjani et al. 2017; Burckhardt: *Principles of Eventual Consistency*, 2014.)
    CausalConvergence,
    /// Causal memory (CM). The history is causal, and for each session a single order of its causal
    /// past explains all its responses. (Bouajjani et al. 2017; Ahamad, Neiger, Burns, Kohli,
    /// Hutto: *Causal Memory*, Distributed Computing 9, 1995.)
    CausalMemory,
    /// Pipelined RAM. For each session, some order of its own operations and all other sessions'
    /// writes respects session order and explains its responses. (Lipton, Sandberg: *PRAM: A
    /// Scalable Shared Memory*, CS-TR-180-88, Princeton 1988.)
    Pram,
    /// A session guarantee. Each read has a set of *visible* writes, which excludes the later
    /// writes of its own session. The read returns the visible write that comes last in the
    /// *arbitration* order, a total order of all writes. (Terry et al.: *Session Guarantees for
    /// Weakly Consistent Replicated Data*, PDIS 1994.)
    Guarantee(Guarantee, Arbitration),
    /// A single total order of all writes respects session order, and each read sees the state
    /// after some prefix of it. The model constrains only reads of several objects at once. (Terry:
    /// *Replicated Data Consistency Explained Through Baseball*, CACM 56(12), 2013.)
    ConsistentPrefix,
    /// A read returns the value of the latest preceding write or of a concurrent write. A history
    /// of several registers is regular if each register is. (Lamport: *On Interprocess
    /// Communication*, Distributed Computing 1, 1986, part II. For multiple writers, see Shao,
    /// Welch, Pierce, Lee: *Multiwriter Consistency Conditions for Shared Memory Registers*, SIAM
    /// J. Comput. 40(1), 2011.)
    Regular(Agreement),
    /// Like [`Consistency::Regular`], but reads that overlap a write are unconstrained. (Lamport
    /// 1986; Shao et al. 2011.)
    Safe(Agreement),
    /// Δ-atomicity. The history is linearizable once each read's invocation is moved Δ earlier, so
    /// a read may be stale by at most Δ. With Δ = 0 this is [`Consistency::Linearizable`]. (Golab,
    /// Li, Shah: *Analyzing Consistency Properties for Fun and Profit*, PODC 2011.)
    DeltaAtomic(Moment),
    /// k-atomicity. In some total order of all operations that respects real time, each read
    /// returns one of the last k values written. With k = 1 this is [`Consistency::Linearizable`].
    /// (Aiyer, Alvisi, Bazzi: *On the Availability of Non-strict Quorum Systems*, DISC 2005.)
    KAtomic(NonZeroU32),
}

use Consistency::{
    Causal, CausalConvergence, CausalMemory, ConsistentPrefix, DeltaAtomic, KAtomic, Linearizable,
    Pram, Regular, Safe, Sequential,
};
use thiserror::Error;

impl Consistency {
    /// All models except the two families, [`Consistency::DeltaAtomic`] and
    /// [`Consistency::KAtomic`]. Monotonic writes and writes-follow-reads appear only once, because
    /// a shared arbitration order makes them no stronger than one order per session.
    pub const ALL: [Self; 17] = [
        Linearizable,
        Sequential,
        Causal,
        CausalConvergence,
        CausalMemory,
        Pram,
        Self::Guarantee(Guarantee::ReadYourWrites, Arbitration::OfEach),
        Self::Guarantee(Guarantee::MonotonicReads, Arbitration::OfEach),
        Self::Guarantee(Guarantee::MonotonicWrites, Arbitration::OfEach),
        Self::Guarantee(Guarantee::WritesFollowReads, Arbitration::OfEach),
        Self::Guarantee(Guarantee::ReadYourWrites, Arbitration::OfAll),
        Self::Guarantee(Guarantee::MonotonicReads, Arbitration::OfAll),
        ConsistentPrefix,
        Regular(Agreement::None),
        Regular(Agreement::OnWrites),
        Safe(Agreement::None),
        Safe(Agreement::OnWrites),
    ];

    /// The name, in lower case; that of its family, of a member of one.
    pub fn name(self) -> &'static str {
        use {Agreement as Ag, Arbitration as Ar, Guarantee as G};
        match self {
            Linearizable => "linearizable",
            Sequential => "sequential",
            Causal => "causal",
            CausalConvergence => "causal-convergence",
            CausalMemory => "causal-memory",
            Pram => "pram",
            Self::Guarantee(G::ReadYourWrites, Ar::OfEach) => "read-your-writes",
            Self::Guarantee(G::MonotonicReads, Ar::OfEach) => "monotonic-reads",
            Self::Guarantee(G::MonotonicWrites, Ar::OfEach) => "monotonic-writes",
            Self::Guarantee(G::WritesFollowReads, Ar::OfEach) => "writes-follow-reads",
            Self::Guarantee(G::ReadYourWrites, Ar::OfAll) => "read-your-writes-in-one-order",
            Self::Guarantee(G::MonotonicReads, Ar::OfAll) => "monotonic-reads-in-one-order",
            Self::Guarantee(G::MonotonicWrites, Ar::OfAll) => "monotonic-writes-in-one-order",
            Self::Guarantee(G::WritesFollowReads, Ar::OfAll) => "writes-follow-reads-in-one-order",
            ConsistentPrefix => "consistent-prefix",
            Regular(Ag::None) => "regular-weak",
            Regular(Ag::OnWrites) => "regular-strong",
            Safe(Ag::None) => "safe-weak",
            Safe(Ag::OnWrites) => "safe-strong",
            DeltaAtomic(_) => "delta-atomic",
            KAtomic(_) => "k-atomic",
        }
    }

    /// Whether the model is about reads and writes of registers only. The others judge histories of any object.
    pub fn is_of_registers(self) -> bool {
        match self {
            Linearizable | Sequential | Causal | CausalConvergence | CausalMemory | Pram
            | ConsistentPrefix | DeltaAtomic(_) => false,
            Self::Guarantee(..) | Regular(_) | Safe(_) | KAtomic(_) => true,
        }
    }

    /// The models that are weaker by an arrow of the lattice: their histories are all of this one's and more, and no model is
    /// between, members of families left aside. Of [`Consistency::ConsistentPrefix`] this is meant of objects whose reads see
    /// several registers.
    pub fn weaker(self) -> Vec<Self> {
        use Arbitration::{OfAll, OfEach};
        use Guarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};
        let of = |arbitration, guarantees: &[Guarantee]| {
            let guarantees = guarantees.iter();
            let models = guarantees.map(|guarantee| Self::Guarantee(*guarantee, arbitration));
            models.collect::<Vec<Self>>()
        };
        match self {
            Linearizable => vec![Sequential, Regular(Agreement::OnWrites)],
            Sequential => vec![CausalConvergence, CausalMemory, ConsistentPrefix],
            CausalConvergence => {
                let in_one_order = of(OfAll, &[ReadYourWrites, MonotonicReads]);
                [vec![Causal], in_one_order].concat()
            }
            CausalMemory => vec![Causal, Pram],
            Causal => of(OfEach, &[ReadYourWrites, WritesFollowReads]),
            Pram => of(OfEach, &[ReadYourWrites, MonotonicReads]),
            Self::Guarantee(guarantee, OfAll) => of(OfEach, &[guarantee]),
            Self::Guarantee(MonotonicWrites, OfEach) | ConsistentPrefix => Vec::new(),
            Self::Guarantee(_, OfEach) => of(OfEach, &[MonotonicWrites]),
            Regular(Agreement::OnWrites) => {
                let weaker = vec![Regular(Agreement::None), Safe(Agreement::OnWrites)];
                [weaker, of(OfAll, &[ReadYourWrites])].concat()
            }
            Regular(Agreement::None) => {
                let guarantees = of(OfEach, &[ReadYourWrites, WritesFollowReads]);
                [vec![Safe(Agreement::None)], guarantees].concat()
            }
            Safe(Agreement::OnWrites) => vec![Safe(Agreement::None)],
            Safe(Agreement::None) => Vec::new(),
            // The next member of the family, of which there is no last: none is among all models.
            DeltaAtomic(_) | KAtomic(_) => Vec::new(),
        }
    }

    /// Whether every history of this model is one of the other: the other is weaker, or the same.
    pub fn implies(self, other: Self) -> bool {
        self == other
            || self
                .weaker()
                .into_iter()
                .any(|weaker| weaker.implies(other))
    }

    /// Whether a history satisfies the model if each object's operations do.
    pub fn is_local(self) -> bool {
        match self {
            Linearizable | Regular(_) | Safe(_) | DeltaAtomic(_) | KAtomic(_) => true,
            Self::Guarantee(guarantee, _) => matches!(
                guarantee,
                Guarantee::ReadYourWrites | Guarantee::MonotonicReads
            ),
            Sequential | Causal | CausalConvergence | CausalMemory | Pram | ConsistentPrefix => {
                false
            }
        }
    }
}

impl fmt::Display for Consistency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DeltaAtomic(delta) => write!(f, "{delta}-delta-atomic"),
            KAtomic(k) => write!(f, "{k}-atomic"),
            _ => f.write_str(self.name()),
        }
    }
}

/// The model is about registers that are read and written, and nothing else.
#[derive(Clone, Copy, Debug, Eq, Error, PartialEq)]
#[error("{} applies only to reads and writes of registers", .0.name())]
pub struct Inapplicable(pub Consistency);

/// Whether a history satisfies a model, without a reason, which costs more than the answer; `None` if the budget, for each
/// object or for all, was too small.
///
/// # Errors
///
/// If the model is not about such operations.
pub fn satisfies<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<Option<bool>, Inapplicable> {
    let mut holds = Some(true);
    for places in parts(consistency, operations).into_values() {
        let part: Vec<&Call<S>> = places.iter().map(|place| &operations[*place]).collect();
        match find(consistency, specification, &part, &mut { budget }) {
            Err(Stop::Inapplicable) => return Err(Inapplicable(consistency)),
            Err(Stop::Exhausted) => holds = None,
            Ok(Finding::Holds(_)) => {}
            Ok(Finding::Wrong(_)) => return Ok(Some(false)),
        }
    }
    Ok(holds)
}

/// The places of the operations that are judged together: of each object, or of all.
fn parts<Q, A>(
    consistency: Consistency,
    operations: &[Operation<Q, A>],
) -> BTreeMap<Option<Object>, Vec<usize>> {
    let mut parts: BTreeMap<Option<Object>, Vec<usize>> = BTreeMap::new();
    for (place, operation) in operations.iter().enumerate() {
        let object = consistency.is_local().then_some(operation.object);
        parts.entry(object).or_default().push(place);
    }
    parts
}

/// Judges a history by a model: each object, with this budget for each, if the model is local;
/// otherwise all objects together, under `None`. Minimising a violation may take twice the budget
/// in addition. A history without operations has no verdicts.
///
/// # Errors
///
/// If the model is not about such operations.
pub fn judge<S: Specification>(
    consistency: Consistency,
    specification: &S,
    operations: &[Call<S>],
    budget: Budget,
) -> Result<BTreeMap<Option<Object>, Verdict<S>>, Inapplicable> {
    let mut verdicts = BTreeMap::new();
    for (object, places) in parts(consistency, operations) {
        let part: Vec<&Call<S>> = places.iter().map(|place| &operations[*place]).collect();
        let verdict = match find(consistency, specification, &part, &mut { budget }) {
            Err(Stop::Inapplicable) => return Err(Inapplicable(consistency)),
            Err(Stop::Exhausted) => Verdict::Undecided,
            Ok(Finding::Holds(mut explanation)) => {
                explanation.renumber(&places);
                Verdict::Holds(explanation)
            }
            Ok(Finding::Wrong(wrong)) => {
                let violation = minimise(consistency, specification, &part, &wrong, budget);
                Verdict::Violated(violation)
            }
        };
        verdicts.insert(object, verdict);
    }
    Ok(verdicts)
}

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
        // Without registers, by a search.
        Pram => match Registers::new(specification, operations) {
            Some(registers) => Ok(registers.find(budget, causal::pram)?),
            None => Ok(orders::pram(specification, operations, budget)?),
        },
        // Without registers, by a search.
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
