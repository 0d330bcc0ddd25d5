//! The runs that the guide shows for the four main protocols, each as a small actor model.
//!
//! Three of them are known limits, which a fair run repeats forever. Finding such a run needs no
//! exhaustive search, so those models keep only the states that can belong to it.

use crate::presentation::properties;

mod ballots;
pub mod duel;
pub mod gone_for_good;
pub mod split_votes;
pub mod star;

properties! {
    /// Non-blocking: no prepared participant waits for a crashed process.
    pub NON_BLOCKING = "nobody in doubt waits for a process that is down for good",
        title "Prepared participants decide despite a permanent crash",
        reason "A prepared participant may neither commit nor abort alone, so it blocks while the \
                coordinator is down.";
    /// Liveness under asynchrony. Proposers can pre-empt each other forever.
    pub LIVELOCK = "a proposal leads to a decision, whatever delays are (FLP: it need not)",
        title "A value is eventually learned (asynchrony)",
        reason "Without an assumption on timing, each proposer can pre-empt the other's ballot \
                forever (FLP).";
    /// Liveness under asynchrony. Votes can split forever (§5.2; FLP).
    pub SPLIT_VOTES = "a leader is elected, whatever delays are (split votes: none need be)",
        title "A leader is eventually elected (asynchrony)",
        reason "Without an assumption on timing, servers can time out together and split the vote \
                in every term (FLP).";
}
