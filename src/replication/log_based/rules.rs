//! The rules for handling requests. The log follows [Raft's rules](crate::raft::Rules).

use auto_impl::auto_impl;

/// The rules for handling requests, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// Whether the leader discards a forwarded write as a duplicate. `is_in_log` means that the log
    /// has the write, applied or not. `is_past` means that the sender no longer waits for it.
    fn is_repeated(&self, is_in_log: bool, is_past: bool) -> bool {
        is_in_log || is_past
    }

    /// Whether a replica at version `held` may answer a read that the leader confirmed at version
    /// `needed`. The state machine must have advanced at least as far as the readIndex (thesis
    /// §6.4).
    fn may_answer(&self, held: u64, needed: u64) -> bool {
        held >= needed
    }

    /// Whether a process may answer a read without contacting the leader. `is_current` means that
    /// the local replica has every write that the process's clients have observed.
    fn may_answer_at_once(&self, is_current: bool) -> bool {
        is_current
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Published;

impl Rules for Published {}
