//! The consistency models, their names, and their order by strength.

use alloc::vec;
use alloc::vec::Vec;
use core::fmt;
use core::num::NonZeroU32;

use self::Consistency::{
    Causal, CausalConvergence, CausalMemory, ConsistentPrefix, DeltaAtomic, KAtomic, Linearizable,
    Pram, Regular, Safe, Sequential,
};
use super::guarantees::{Arbitration, Guarantee};
use super::history::Moment;
use super::regular::Agreement;

/// A consistency model, which defines the histories that count as correct.
///
/// The definitions use these terms:
///
/// * A *write* is an operation that changes the object. Any other operation is a *read*.
/// * In *session order*, A precedes B if both belong to one session and A returned before B was
///   invoked.
/// * An operation with an *unknown outcome* takes effect at some point or never. It has not
///   returned, so it precedes no operation in session order.
/// * An order *explains* a response if executing the operations in that order produces the
///   response.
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
    /// Causal consistency (CC). Session order can be extended to a partial order, the *causal
    /// order*. An operation's predecessors in the causal order are its *causal past*. For each
    /// operation, some order of its causal past must explain its response. (Bouajjani, Enea,
    /// Guerraoui, Hamza: *On Verifying Causal Consistency*, POPL 2017, section 3.)
    Causal,
    /// Causal convergence (CCv). The history is causally consistent, and all sessions agree on one
    /// total order of the writes. Executing an operation's causal past in that order explains its
    /// response. (Bouajjani et al. 2017; Burckhardt: *Principles of Eventual Consistency*, 2014.)
    CausalConvergence,
    /// Causal memory (CM). The history is causally consistent. In addition, a single order of each
    /// session's causal past explains all of that session's responses. (Bouajjani et al. 2017;
    /// Ahamad, Neiger, Burns, Kohli, Hutto: *Causal Memory*, Distributed Computing 9, 1995.)
    CausalMemory,
    /// Pipelined RAM. Each session has an order of its own operations and all other sessions'
    /// writes. This order respects session order, and explains the session's responses. (Lipton,
    /// Sandberg: *PRAM: A Scalable Shared Memory*, CS-TR-180-88, Princeton 1988.)
    Pram,
    /// A session guarantee. Each read has a set of *visible* writes, which excludes the later
    /// writes of its own session. The read returns the visible write that comes last in the
    /// *arbitration* order, a total order of all writes. (Terry et al.: *Session Guarantees for
    /// Weakly Consistent Replicated Data*, PDIS 1994.)
    Guarantee(Guarantee, Arbitration),
    /// A single total order of all writes respects session order, and each read sees the state
    /// after some prefix of it. The model is mainly useful for reads of several registers at once.
    /// (Terry: *Replicated Data Consistency Explained Through Baseball*, CACM 56(12), 2013.)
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

impl Consistency {
    /// All models except [`Consistency::DeltaAtomic`] and [`Consistency::KAtomic`], which take a
    /// number. Monotonic writes and writes-follow-reads are listed only with per-session
    /// arbitration, because a shared arbitration order does not make them stronger.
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

    /// The model's name in lower case. It omits the parameter Δ or k.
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

    /// Whether the model applies only to reads and writes of registers. The other models apply to
    /// any object.
    pub fn is_of_registers(self) -> bool {
        match self {
            Linearizable | Sequential | Causal | CausalConvergence | CausalMemory | Pram
            | ConsistentPrefix | DeltaAtomic(_) => false,
            Self::Guarantee(..) | Regular(_) | Safe(_) | KAtomic(_) => true,
        }
    }

    /// The next weaker models, which lie directly below this model in the lattice.
    ///
    /// The lattice omits Δ-atomicity and k-atomicity. The position of
    /// [`Consistency::ConsistentPrefix`] assumes that one read can cover several registers.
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
            // The lattice omits these, because there is a different model for every Δ and k.
            DeltaAtomic(_) | KAtomic(_) => Vec::new(),
        }
    }

    /// Whether `other` is this model or lies below it in the lattice of [`Consistency::weaker`].
    pub fn implies(self, other: Self) -> bool {
        self == other
            || self
                .weaker()
                .into_iter()
                .any(|weaker| weaker.implies(other))
    }

    /// Whether the model is *local*: a history satisfies it whenever each object's subhistory does.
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
