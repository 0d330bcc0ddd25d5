//! The properties of the real protocols that the sketches are checked against.

pub mod two_phase_commit {
    use crate::presentation::properties;

    properties! {
        /// Only a failure, a timeout or the application causes an abort. This is the safety part of the
        /// atomic commitment condition AC4 of Bernstein, Hadzilacos and Goodman.
        pub NO_ABORT_WITHOUT_CAUSE = "no abort without cause (AC4)",
            title "No transaction aborts without a cause (AC4)";
        /// A participant that has output a commit never prepares that transaction again.
        pub COMMITTED_NEVER_PREPARED = "a committed transaction is never prepared again";
        /// If failures are repaired, every prepared participant outputs an outcome and stores it. This
        /// is condition AC5 of Bernstein, Hadzilacos and Goodman.
        pub IN_DOUBT_DECIDES = "whoever is in doubt decides (AC5)",
            title "Every prepared participant eventually decides (AC5)";
    }
}

pub mod raft {
    use crate::presentation::properties;

    properties! {
        /// At most one leader is ever elected in a term (§5.2 of the Raft paper).
        pub ELECTION_SAFETY = "Election Safety: at most one server leads a term",
            title "Election Safety: at most one leader per term";
        /// A leader never overwrites or deletes entries of its log (§5.3).
        pub LEADER_APPEND_ONLY = "Leader Append-Only: a leader only appends to its log";
        /// Two logs that have the same term at some index are equal up to that index (§5.3).
        pub LOG_MATCHING = "Log Matching: logs that share a position agree up to it",
            title "Log Matching: same index and term imply the same prefix";
        /// The terms of a log's entries never decrease from one index to the next.
        pub LOG_TERMS_GROW = "terms never decrease along a log";
        /// A server's term never decreases, even across a crash.
        pub TERMS_GROW = "terms never decrease",
            title "A server's term never decreases";
        /// A server sends a message only after the message's term is on its disk. Likewise, it stores a
        /// vote before granting it, and stores entries before acknowledging them.
        pub ANSWERS_ARE_DURABLE = "what a server has answered is on its disk",
            title "A server persists its state before it responds";
        /// Some server is elected.
        pub LEADS = "a leader is elected",
            reason "No server is connected to a majority that may vote for it.";
        /// A client's command is committed in some run.
        pub COMMITS = "a command is committed";
    }
}

pub mod paxos {
    use crate::presentation::properties;

    properties! {
        /// No two processes ever learn different values, and no process learns two values.
        pub AGREEMENT = "agreement: one value is learned, by all and for ever",
            title "Agreement: at most one value is ever learned";
        /// A value that is reported as chosen was proposed.
        pub VALIDITY = "validity: what is learned was proposed",
            title "Validity: only a proposed value is learned";
        /// P2: at most one value is ever chosen.
        pub CHOSEN_ONCE = "one value is chosen (P2)",
            title "At most one value is chosen (P2)";
        /// P2b: if a value is chosen, every higher ballot proposes it.
        pub HIGHER_BALLOTS = "once a value is chosen every higher ballot proposes it (P2b)",
            title "Every higher ballot proposes the chosen value (P2b)";
        /// A ballot proposes one value.
        pub ONE_VALUE_A_BALLOT = "a ballot proposes one value",
            title "Each ballot proposes at most one value";
        /// An acceptor makes each promise or vote durable before sending it.
        pub ANSWERS_ARE_DURABLE = "what an acceptor has answered is on its disk",
            title "An acceptor persists its state before it responds";
        /// An acceptor's promised ballot never decreases, even across a crash.
        pub PROMISES_GROW = "promises never decrease",
            title "An acceptor's promised ballot never decreases";
        /// A value is chosen in some run.
        pub CHOSEN = "a value is chosen";
        /// With a single proposer, a value is eventually chosen and learned, even under asynchrony.
        pub ALL_LEARN = "a proposal leads to a decision, and whoever is up learns it",
            title "A value is eventually learned (single proposer)",
            reason "The faults of this instance can use up the ballots, remove a quorum, or lose a \
                    vote that the learner never asks for.";
    }
}
