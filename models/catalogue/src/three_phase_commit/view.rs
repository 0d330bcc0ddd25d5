//! Describes a process for the Explorer: its transactions and the responses that it has collected.

use itertools::Itertools;
use quorate::atomic_commit::name;
use quorate::three_phase_commit::{Progress, Round, State, Undecided};
use quorate_actors::shown::two_phase_commit::each;
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

use crate::atomic_commit::Shown;

impl Shown for State {
    fn facts(&self) -> Vec<Fact> {
        let mut facts = Vec::new();
        if self.epoch > 0 {
            facts.push(Fact::new("epoch", self.epoch.to_string()).meaning(
                "The number of times that the coordinator has started. Each transaction id begins with the epoch, so ids \
                 are never reused.",
            ));
        }
        for (transaction, progress) in &self.transactions {
            let (standing, meaning) = match progress {
                Progress::Working => (
                    "working",
                    "The process has not voted. Its work is volatile: a crash loses it.",
                ),
                Progress::Undecided(undecided) if undecided.is_committable => (
                    "committable",
                    "The process knows that all participants have voted Yes. While it is up and committable, no process \
                     aborts, unless a process is falsely suspected (§7.5).",
                ),
                Progress::Undecided(_) => (
                    "uncertain",
                    "The process has voted Yes or requested votes. No process commits while an operational process is \
                     uncertain, so the participants can decide without the coordinator (§7.5).",
                ),
                Progress::Recovering { .. } => (
                    "recovering",
                    "The process crashed while it was undecided. It asks the other processes for the outcome and does not \
                     decide on its own.",
                ),
                Progress::Committed => ("committed", "The outcome is final."),
                Progress::Aborted => ("aborted", "The outcome is final."),
            };
            let mut lines = vec![standing.to_owned()];
            if let Progress::Undecided(undecided) = progress {
                lines.extend(responses(undecided));
            }
            facts.push(Fact::new(transaction.to_string(), lines).meaning(meaning));
        }
        if facts.is_empty() {
            let meaning = "The process has no work, vote or decision.";
            facts.push(Fact::new("transactions", "none").meaning(meaning));
        }
        facts
    }
}

fn responses(undecided: &Undecided) -> Vec<String> {
    let participants = &undecided.participants;
    let mut lines = match &undecided.round {
        None => vec![format!("follows {}", name(undecided.coordinator))],
        Some(Round::Votes { yes }) => each("collects votes", participants, |participant| match yes
            .contains(participant)
        {
            true => "has voted Yes",
            false => "no vote yet",
        }),
        Some(Round::Acknowledgements { from }) => each(
            "collects acknowledgements",
            participants,
            |participant| match from.contains(participant) {
                true => "is committable",
                false => "no acknowledgement yet",
            },
        ),
        Some(Round::Reports { reports }) => {
            let reports = reports.iter();
            let reports = reports
                .map(|(process, standing)| format!("{}: {}", name(*process), words(standing)));
            ["termination: collects states".to_owned()]
                .into_iter()
                .chain(reports)
                .collect()
        }
    };
    if !undecided.failed.is_empty() {
        let failed = undecided.failed.iter().map(|process| name(*process));
        lines.push(format!("suspects: {}", failed.into_iter().join(", ")));
    }
    lines
}
