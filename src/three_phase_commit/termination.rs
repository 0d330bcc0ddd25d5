//! Failure handling (Bernstein, Hadzilacos, Goodman 1987, §7.5). Operational processes reach a
//! decision through the termination protocol, and restarted processes ask them for the outcome.
//!
//! The operational process with the smallest id becomes the new coordinator. It collects the states
//! of all operational processes, and applies these rules:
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
    /// Handles the failure of `process`, which has timed out or has inquired after a restart.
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

    /// Replaces the failed coordinator with the operational process that has the next higher id.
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
            // No candidate is left. This happens only if this process was falsely suspected, and so
            // followed a coordinator with a higher id than its own.
            None => {}
        }
    }

    /// Takes over as coordinator. The sender suspects every process with a lower id than `self.me`.
    pub(super) fn on_elected(&mut self, from: ProcessId) {
        match self.state.progress() {
            Some(Progress::Undecided(undecided)) => {
                if undecided.coordinator < self.me {
                    self.terminate();
                }
            }
            // A restarted process cannot coordinate. Its inquiries tell the sender that it crashed.
            Some(Progress::Recovering { .. }) => {}
            None | Some(Progress::Working | Progress::Committed | Progress::Aborted) => {
                self.send_outcome(from);
            }
        }
    }

    /// Starts the termination protocol as coordinator, by asking the others for their states.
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

    /// Reports this process's state to the new coordinator `from`. From now on, the process ignores
    /// requests from earlier coordinators.
    pub(super) fn on_state_request(&mut self, from: ProcessId) {
        if let Some(undecided) = self.state.undecided() {
            if !self.protocol.rules.follows(!undecided.is_operational(from)) {
                return;
            }
            undecided.follow(from);
        }
        match self.state.standing() {
            Standing::Recovering => return,
            // This process has neither voted nor requested votes. If it is the original
            // coordinator, it ignores the request. If it is a participant, it aborts and reports
            // the abort.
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
        // A correct process reports only these four states, so ignore any other.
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

    /// Applies the termination rules if all operational processes have reported their states.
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

    /// Handles the inquiry timer, which expires if no process has reported the outcome yet.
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

    /// Sends the outcome if it is known. A participant that has not voted yet aborts first.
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
            // A participant polls its coordinator. If the coordinator has decided, it responds with
            // the outcome.
            None => Message::Elected { transaction },
            Some(Round::Reports { .. }) => Message::StateRequest { transaction },
            Some(Round::Acknowledgements { .. }) => Message::PreCommit { transaction },
            // Prepare is never resent. If a vote is missing at the deadline, the transaction
            // aborts.
            Some(Round::Votes { .. }) => return,
        };
        self.effects.send_all(undecided.awaited(), &message);
    }
}
