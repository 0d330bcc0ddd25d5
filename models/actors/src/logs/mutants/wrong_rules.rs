//! The wrong rules that both logs share.

use quorate::raft::Position;
use quorate::replicated_log::{Index, StateMachine};
use quorate::{multi_paxos, raft};

use super::properties::{ADVANCES, AGREE, LINEARIZABLE, ONCE, RESPONDS};
use super::{MultiPaxos, Raft};
use crate::mutants::{Code, Mutant};
use crate::wrong_rule;

wrong_rule!(ReadsWithoutQuorum for raft, multi_paxos:
    fn is_confirmed(&self, _: u64, _: u64) -> bool {
        true
    }
);

wrong_rule!(AppliesAgain for raft, multi_paxos:
    fn is_repeated(&self, _: u64, _: u64) -> bool {
        false
    }
);

wrong_rule!(InstallsOldSnapshots for raft, multi_paxos:
    fn is_old_snapshot(&self, _: Index, _: Index) -> bool {
        false
    }
);

wrong_rule!(MixesSnapshotChunks for raft, multi_paxos:
    fn continues_snapshot(&self, _: Position, _: Position) -> bool {
        true
    }
);

wrong_rule!(NeverAbortsTransfers for raft, multi_paxos:
    fn gives_up_transfer(&self, _: u16, _: u16) -> bool {
        false
    }
);

wrong_rule!(AnswersOneRoundLate for raft, multi_paxos:
    fn is_confirmed(&self, round: u64, confirmed: u64) -> bool {
        confirmed > round
    }
);

wrong_rule!(DetectsOnlyTheLast for raft, multi_paxos:
    fn is_repeated(&self, applied: u64, sequence: u64) -> bool {
        sequence == applied
    }
);

/// The mutants whose wrong rule is the same in both logs. A function could not convert a rule to
/// either log's trait object.
macro_rules! shared_rules {
    ($code:ty) => {
        [
            <$code>::overriding(ReadsWithoutQuorum::RULE, &ReadsWithoutQuorum)
                .named(
                    "reads-without-quorum",
                    LINEARIZABLE,
                    "a leader serves reads without confirming that it leads",
                )
                .at("reads"),
            <$code>::overriding(AnswersOneRoundLate::RULE, &AnswersOneRoundLate)
                .named(
                    "answers-one-round-late",
                    RESPONDS,
                    "a leader answers a read only after another read, which retries would hide",
                )
                .at("reads+liveness"),
            <$code>::overriding(AppliesAgain::RULE, &AppliesAgain)
                .named("applies-again", ONCE, "a retried command is applied again")
                .at("retries"),
            <$code>::overriding(DetectsOnlyTheLast::RULE, &DetectsOnlyTheLast)
                .named(
                    "applies-older-commands",
                    ONCE,
                    "a session detects only a retry of its last command",
                )
                .at("late-retries"),
            <$code>::overriding(InstallsOldSnapshots::RULE, &InstallsOldSnapshots)
                .named(
                    "installs-old-snapshots",
                    ADVANCES,
                    "a follower installs an outdated snapshot",
                )
                .at("snapshots"),
            <$code>::overriding(MixesSnapshotChunks::RULE, &MixesSnapshotChunks)
                .named(
                    "mixes-snapshot-chunks",
                    AGREE,
                    "a follower mixes the chunks of two snapshots",
                )
                .at("snapshots"),
            <$code>::overriding(NeverAbortsTransfers::RULE, &NeverAbortsTransfers)
                .named(
                    "never-aborts-transfers",
                    RESPONDS,
                    "a leader waits forever for the target of a transfer",
                )
                .at("live-transfer"),
        ]
    };
}

pub fn of_raft<M: StateMachine>() -> Vec<Mutant<Raft<M>, dyn raft::Rules>> {
    Vec::from(shared_rules!(Code<Raft<M>, dyn raft::Rules>))
}

pub fn of_multi_paxos<M: StateMachine>() -> Vec<Mutant<MultiPaxos<M>, dyn multi_paxos::Rules>> {
    Vec::from(shared_rules!(Code<MultiPaxos<M>, dyn multi_paxos::Rules>))
}
