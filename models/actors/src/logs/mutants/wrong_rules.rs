//! The wrong rules that several mutants share.

use quorate::protocol::ProcessId;
use quorate::raft::{Index, Position, Term};
use quorate::{multi_paxos, raft};

/// Defines a type that implements the `Rules` of the given protocols with one wrong method.
macro_rules! wrong_rule {
    ($name:ident for $($protocol:ident),+: fn $rule:ident $arguments:tt -> $result:ty $body:block) => {
        #[derive(Clone, Copy, Debug)]
        pub struct $name;
        impl $name {
            pub const RULE: &[&str] = &[stringify!($rule)];
        }
        $(impl $protocol::Rules for $name { fn $rule $arguments -> $result $body })+
    };
}
pub(super) use wrong_rule;

wrong_rule!(ReadsWithoutQuorum for raft, multi_paxos:
    fn is_confirmed(&self, _: u64, _: u64) -> bool {
        true
    }
);

wrong_rule!(ReadsBeforeOwnEntry for raft:
    fn read_index(&self, commit: Index, _: Index) -> Index {
        commit
    }
);

wrong_rule!(ReadsBeforeRecovery for multi_paxos:
    fn read_slot(&self, commit: Index, _: Index) -> Index {
        commit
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

wrong_rule!(CompactsTheWholeLog for multi_paxos:
    fn discards_through(&self, _: Index, last: Index) -> Index {
        last
    }
);

wrong_rule!(NeverAbortsTransfers for raft, multi_paxos:
    fn gives_up_transfer(&self, _: u16, _: u16) -> bool {
        false
    }
);

wrong_rule!(TransferSkipsLogCheck for raft:
    fn compares_logs_in_transfer(&self) -> bool {
        false
    }
);

wrong_rule!(IgnoresVotedFor for raft:
    fn may_vote(&self, current: Term, asked: Term, _: Option<ProcessId>, _: ProcessId) -> bool {
        asked == current
    }
);

wrong_rule!(AnyLogWillDo for raft:
    fn is_up_to_date(&self, _: Position, _: Position) -> bool {
        true
    }
);

wrong_rule!(AcceptsBelowPromise for multi_paxos:
    fn accepts(&self, _: Term, _: Term) -> bool {
        true
    }
);
