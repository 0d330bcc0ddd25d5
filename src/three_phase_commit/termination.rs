//! The termination protocol of operational processes after a failure, and the recovery of failed
//! ones (Bernstein, Hadzilacos, Goodman 1987, §7.5).
//!
//! The operational process with the smallest id coordinates the termination. It requests the
//! standing of all operational processes, and decides:
//!
//! ```text
//! rule   reports                                     decision
//! TR1    one is aborted                              abort
//! TR2    one is committed                            commit
//! TR3    all are uncertain                           abort (no process can have committed)
//! TR4    one is committable, none is committed       the second phase again; then commit
//! ```

use alloc::collections::BTreeMap;

use super::phases::{TransactionStep, decided};
use super::state::everybody;
use super::{COORDINATOR, Decision, Message, Progress, Round, Rules, Standing, Termination};
use crate::protocol::ProcessId;

impl<R: Rules> TransactionStep<'_, R> {
    /// Handles the failure of `process`, detected by a timeout or by its inquiry after a restart.
    pub(super) fn on_failure(&mut self, process: ProcessId) {
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        if !undecided.is_operational(process) {
            return;
        }
        undecided.failed.insert(process);
        match undecided.round {
            Some(Round::Votes { .. }) => self.on_deadline(),
            Some(Round::Reports { .. }) => self.check_reports(),
            Some(Round::Acknowledgements { .. }) => self.check_acknowledgements(),
            None if undecided.coordinator == process => {
                let standing = undecided.standing();
                match self.protocol.rules.coordinator_failed(standing) {
                    Some(decision) => self.settle(decision),
                    None => self.elect(),
                }
            }
            None => {}
        }
    }

    /// The coordinator has failed: the next operational process in the order of ids takes over.
    fn elect(&mut self) {
        let transaction = self.state.id;
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let failed = undecided.coordinator;
        let next = undecided.operational().find(|&process| process > failed);
        match next {
            Some(process) if process == self.me => self.terminate(),
            Some(process) => {
                undecided.follow(process);
                self.send(process, Message::Elected { transaction });
            }
            // This process followed a coordinator with a higher id than its own, and no successor
            // is left. Only a false suspicion leads here.
            None => {}
        }
    }

    /// Another process reports that all processes before this one have failed.
    pub(super) fn on_elected(&mut self, from: ProcessId) {
        match self.state.progress() {
            Some(Progress::Undecided(undecided)) => {
                if undecided.coordinator < self.me {
                    self.terminate();
                }
            }
            // This process has failed too. The sender will learn that from its inquiry.
            Some(Progress::Recovering { .. }) => {}
            None | Some(Progress::Working | Progress::Committed | Progress::Aborted) => {
                self.send_outcome(from);
            }
        }
    }

    /// This process coordinates the termination: it requests the standing of all operational
    /// processes.
    fn terminate(&mut self) {
        let (me, transaction) = (self.me, self.state.id);
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        undecided.follow(me);
        let reports = BTreeMap::from([(me, undecided.standing())]);
        undecided.round = Some(Round::Reports { reports });
        let request = Message::StateRequest { transaction };
        self.effects.send_all(undecided.awaited(), &request);
        self.check_reports();
    }

    /// A coordinator of the termination requests this process's standing. From now on the process
    /// ignores earlier coordinators.
    pub(super) fn on_state_request(&mut self, from: ProcessId) {
        if let Some(undecided) = self.state.undecided() {
            if !self.protocol.rules.follows(!undecided.is_operational(from)) {
                return;
            }
            undecided.follow(from);
        }
        match self.state.standing() {
            Standing::Recovering => return,
            // A participant that has not voted aborts, and reports the abort. The original
            // coordinator ignores the request, because it never requested votes on this
            // transaction.
            Standing::Unknown | Standing::Working if self.me == COORDINATOR => return,
            Standing::Unknown | Standing::Working => self.settle(Decision::Abort),
            Standing::Uncertain
            | Standing::Committable
            | Standing::Committed
            | Standing::Aborted => {}
        }
        let report = Message::StateReport {
            transaction: self.state.id,
            standing: self.state.standing(),
        };
        self.send(from, report);
    }

    pub(super) fn on_state_report(&mut self, from: ProcessId, standing: Standing) {
        // No correct process reports another standing.
        let is_reported = matches!(
            standing,
            Standing::Aborted | Standing::Uncertain | Standing::Committable | Standing::Committed
        );
        if let Some(undecided) = self.state.undecided()
            && is_reported
            && undecided.is_operational(from)
            && let Some(Round::Reports { reports }) = &mut undecided.round
        {
            reports.insert(from, standing);
            self.check_reports();
        }
    }

    /// The termination rules apply once all operational processes have reported.
    fn check_reports(&mut self) {
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let Some(Round::Reports { reports }) = &undecided.round else {
            return;
        };
        if undecided.awaited().next().is_some() {
            return;
        }
        let count = |wanted| reports.values().filter(|&&s| s == wanted).count();
        let (aborted, committed) = (count(Standing::Aborted), count(Standing::Committed));
        let committable = count(Standing::Committable);
        let rules = &self.protocol.rules;
        match rules.terminates(aborted, committed, committable) {
            Termination::Decide(decision) => self.decide(decision),
            Termination::PreCommit => self.pre_commit(),
        }
    }

    /// A recovering process asks all others for the outcome.
    pub(super) fn ask_for_outcome(&mut self) {
        let (me, transaction) = (self.me, self.state.id);
        if let Some(Progress::Recovering { participants }) = self.state.progress() {
            let others = everybody(participants).filter(|&process| process != me);
            let inquire = Message::Inquire { transaction };
            self.effects.send_all(others, &inquire);
        }
    }

    /// No process has reported the outcome yet.
    pub(super) fn inquire(&mut self) {
        match self.protocol.rules.recovering() {
            Some(decision) => self.settle(decision),
            None => self.ask_for_outcome(),
        }
    }

    /// Only a recovering process inquires, so an inquiry also shows that its sender has failed.
    pub(super) fn on_inquire(&mut self, from: ProcessId) {
        self.on_failure(from);
        self.send_outcome(from);
    }

    /// Reports the outcome, if this process knows it, or can still abort by itself.
    pub(super) fn send_outcome(&mut self, to: ProcessId) {
        let standing = self.state.standing();
        let Some(decision) = self.protocol.rules.answer(standing) else {
            return;
        };
        if matches!(standing, Standing::Unknown | Standing::Working) {
            // The coordinator never requested votes on this transaction, so no process can be
            // waiting for the outcome.
            if self.me == COORDINATOR {
                return;
            }
            self.settle(Decision::Abort);
        }
        self.send(to, decided(self.state.id, decision));
    }

    /// Resends the current round's message to the processes that have not responded.
    pub(super) fn resend(&mut self) {
        let transaction = self.state.id;
        let Some(undecided) = self.state.undecided() else {
            return;
        };
        let message = match undecided.round {
            // A coordinator that has decided responds with the outcome.
            None => Message::Elected { transaction },
            Some(Round::Reports { .. }) => Message::StateRequest { transaction },
            Some(Round::Acknowledgements { .. }) => Message::PreCommit { transaction },
            // The deadline ends this round.
            Some(Round::Votes { .. }) => return,
        };
        self.effects.send_all(undecided.awaited(), &message);
    }
}
