//! Checks each reply as it arrives. A reply has the whole journal, so no search is needed.
//!
//! The history is linearizable if all replies are prefixes of one journal of invoked commands, each
//! reply includes those that preceded its request, and a command's reply ends with that command.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::journal::Id;

#[derive(Debug, Default)]
pub struct History {
    /// The longest journal in any reply.
    longest: Vec<Id>,
    /// The number of commands that have been invoked.
    invoked: usize,
    /// The commands that have no effect, according to their client.
    refused: BTreeSet<Id>,
}

impl History {
    pub fn invoke_command(&mut self) -> Id {
        self.invoked += 1;
        self.invoked
    }

    /// The number of commands that a request must observe if it begins now.
    pub fn observed(&self) -> usize {
        self.longest.len()
    }

    pub fn refuse(&mut self, id: Id) {
        self.refused.insert(id);
    }

    /// `observed` is the result of [`Self::observed`] when the request began.
    pub fn check_reply(&mut self, observed: usize, command: Option<Id>, journal: Vec<Id>) {
        if let Some(id) = journal.iter().duplicates().next() {
            panic!("command {id} was applied twice");
        }
        for id in &journal {
            assert!(*id <= self.invoked, "command {id} was never invoked");
            assert!(
                !self.refused.contains(id),
                "command {id} was refused, but applied"
            );
        }
        let longest = &self.longest;
        let agrees = journal.starts_with(longest) || longest.starts_with(&journal);
        assert!(
            agrees && journal.len() >= observed,
            "not linearizable: {journal:?} follows {longest:?}"
        );
        if command.is_some() {
            assert_eq!(
                journal.last().copied(),
                command,
                "the reply is another command's"
            );
        }
        if journal.len() > longest.len() {
            self.longest = journal;
        }
    }
}
