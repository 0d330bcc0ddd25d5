//! The rules of two-phase commit, with their sources.
//!
//! The default methods are the published protocol. Mutants override them to show that the model
//! checker detects the resulting bugs.

use super::{Decision, Phase, Record, Standing, TransactionId, Vote};
use auto_impl::auto_impl;

/// The rules of two-phase commit, as pure functions.
#[auto_impl(&)]
pub trait Rules: Send + Sync {
    /// The epoch that a starting coordinator uses, where `recovered` is the last epoch on its disk.
    /// The epoch increases every time, so that transaction ids are never reused after a crash.
    fn epoch(&self, recovered: u64) -> u64 {
        recovered + 1
    }

    /// A participant's response to Prepare, if any.
    ///
    /// The participant votes Yes if it has the work or is already prepared. It votes No if it has
    /// aborted or does not know the transaction, for example because a crash lost the work (Mohan,
    /// Lindsay, Obermarck 1986, §2.1). It does not vote on a committed or retired transaction,
    /// because the coordinator has already decided.
    fn vote(&self, standing: Standing) -> Option<Vote> {
        match standing {
            Standing::Working | Standing::Prepared => Some(Vote::Yes),
            Standing::Unknown | Standing::Aborted => Some(Vote::No),
            Standing::Committed | Standing::Retired => None,
        }
    }

    /// Whether the coordinator commits. Every participant must have voted Yes (AC3 of Bernstein,
    /// Hadzilacos, Goodman 1987, §7.3).
    fn commits(&self, yes: usize, participants: usize) -> bool {
        yes == participants
    }

    /// The coordinator's decision if the votes time out. It has not decided yet, so it may abort
    /// (Bernstein, Hadzilacos, Goodman 1987, §7.4, timeout actions).
    fn deadline(&self, yes: usize, participants: usize) -> Decision {
        let _ = (yes, participants);
        Decision::Abort
    }

    /// The coordinator's response to an inquiry, or `None` if it has not decided yet. `phase` is
    /// `None` for a transaction that the coordinator does not know. Such a transaction is reported
    /// as aborted (*presumed abort*; Mohan, Lindsay, Obermarck 1986, §3).
    fn answer(&self, phase: Option<Phase>) -> Option<Decision> {
        match phase {
            None => Some(Decision::Abort),
            Some(Phase::Working | Phase::Voting) => None,
            Some(Phase::Committed) => Some(Decision::Commit),
        }
    }

    /// Whether the coordinator may forget a committed transaction. Every participant must have
    /// acknowledged it, because the coordinator responds with Abort to any inquiry about a
    /// forgotten transaction (Mohan, Lindsay, Obermarck 1986, §3).
    fn forgets(&self, unacknowledged: usize) -> bool {
        unacknowledged == 0
    }

    /// The decision that a participant in doubt makes on its own after a timeout. The default is
    /// always `None`: the participant must wait, because the coordinator may have decided either
    /// way (Bernstein, Hadzilacos, Goodman 1987, §7.4: the uncertainty period).
    fn in_doubt(&self, peers: usize) -> Option<Decision> {
        let _ = peers;
        None
    }

    /// A participant's response to a peer in doubt, or `None` if both are in doubt (Bernstein,
    /// Hadzilacos, Goodman 1987, §7.4, cooperative termination).
    ///
    /// If the participant has not voted, it aborts and reports Abort.
    ///
    /// The participant also reports Abort for a retired (forgotten) transaction. That is safe even
    /// if the transaction committed. A commit is retired only after every participant has
    /// acknowledged it, so no peer can still be in doubt.
    fn answer_peer(&self, standing: Standing) -> Option<Decision> {
        match standing {
            Standing::Committed => Some(Decision::Commit),
            Standing::Aborted | Standing::Working | Standing::Unknown | Standing::Retired => {
                Some(Decision::Abort)
            }
            Standing::Prepared => None,
        }
    }

    /// Whether a participant must remember a commit until all participants have acknowledged it.
    ///
    /// - With cooperative termination, it must. A peer may still ask for the outcome, and
    ///   [`Rules::answer_peer`] would report a forgotten commit as an abort.
    /// - Without cooperative termination, it need not. A crashed participant then cannot stop the
    ///   others from forgetting old outcomes.
    fn keeps_for_peers(&self, is_cooperative: bool) -> bool {
        is_cooperative
    }

    /// Whether a participant permanently refuses an unknown transaction. The participant refuses
    /// ids below its watermark, because it may have finished and forgotten those transactions.
    fn retired(&self, transaction: TransactionId, watermark: TransactionId) -> bool {
        transaction < watermark
    }

    /// Whether a record is *forced*: the process sends and reports nothing more until the record is
    /// durable. Other records are written lazily, so a crash can lose them.
    ///
    /// A record is forced if another process relies on it. Under presumed abort, nobody relies on
    /// the record of an abort that a participant was told, because a participant that loses it asks
    /// again and gets the same answer (Mohan, Lindsay, Obermarck 1986, §3).
    /// [`Rules::forces_own_abort`] covers the other aborts.
    fn forces(&self, record: &Record) -> bool {
        match record {
            Record::Started { .. }
            | Record::Commit { .. }
            | Record::Prepared { .. }
            | Record::Committed { .. } => true,
            Record::End { .. } | Record::Aborted { .. } | Record::Retired { .. } => false,
        }
    }

    /// Whether a participant forces the record of an abort that it has decided itself. If a crash
    /// could erase that abort, the participant might redo the work and vote Yes on a delayed Prepare.
    fn forces_own_abort(&self) -> bool {
        true
    }
}

/// The published protocol: the default methods of [`Rules`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Published;

impl Rules for Published {}
