//! Shows ballots, promises and votes in the Explorer, in the terms of *Paxos Made Simple*.

use std::fmt::Debug;

use quorate::paxos::{Learner, Progress, Proposer, State, Vote};
use quorate::protocol::ProcessId;
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

/// The facts that the Explorer shows for a running process. `name` maps process ids to names.
pub fn facts<V: Debug>(name: &dyn Fn(ProcessId) -> String, state: &State<V>) -> Vec<Fact> {
    let or_nothing = |value: Option<String>| value.unwrap_or_else(|| "nothing".to_owned());
    match state {
        State::Proposer(proposer) => proposers(name, proposer),
        State::Acceptor(acceptor) => {
            vec![
            Fact::new("promised", or_nothing(acceptor.promised.as_ref().map(words))).meaning(
                "The highest ballot that the acceptor has promised. It rejects proposals in lower \
                 ballots (§2.2).",
            ),
            Fact::new("accepted", or_nothing(acceptor.accepted.as_ref().map(vote))).meaning(
                "The last value that the acceptor accepted, and its ballot. Every promise reports \
                 them (§2.2).",
            ),
        ]
        }
        State::Learner(Learner::Counting(votes)) => {
            let votes = votes.iter();
            let votes: Vec<_> = votes
                .map(|(acceptor, accepted)| format!("{}: {}", name(*acceptor), vote(accepted)))
                .collect();
            let meaning = "The latest vote of each acceptor. A value is chosen when a quorum has accepted it in one ballot (§2.3).";
            vec![Fact::new("votes", votes).meaning(meaning)]
        }
        State::Learner(Learner::Learned(value)) => vec![chosen(value)],
    }
}

fn proposers<V: Debug>(name: &dyn Fn(ProcessId) -> String, proposer: &Proposer<V>) -> Vec<Fact> {
    let mut facts = Vec::new();
    if let Some((ballot, proposal)) = &proposer.campaign {
        facts.extend([
            Fact::new("ballot", words(ballot)).meaning(
                "The unique number of the proposer's latest attempt: a round and the proposer's \
                 id (§2.2).",
            ),
            Fact::new("proposal", words(proposal)).meaning(
                "The value that the application proposed. A different value may be chosen.",
            ),
        ]);
    }
    let phase = |words, meaning| Fact::new("phase", words).meaning(meaning);
    match &proposer.progress {
        Progress::Idle => {
            facts.push(phase("idle", "The application has proposed nothing."));
        }
        Progress::Preparing { promises, adopted } => {
            let promises = promises.iter().map(name);
            let adopted = adopted.as_ref().map(vote);
            facts.extend([
                phase(
                    "1: prepare",
                    "The proposer collects promises from a quorum of acceptors (§2.2).",
                ),
                Fact::new("promises", Vec::from_iter(promises))
                    .meaning("These acceptors have promised to reject lower ballots."),
                Fact::new(
                    "adopts",
                    adopted.unwrap_or_else(|| "its own proposal".to_owned()),
                )
                .meaning(
                    "The value with the highest ballot among those that the promises report. The \
                     proposer must propose it in phase 2, because it may have been chosen (§2.2).",
                ),
            ]);
        }
        Progress::Accepting { value } => facts.extend([
            phase(
                "2: accept",
                "The proposer asks the acceptors to accept a value (§2.2).",
            ),
            Fact::new("proposes", words(value)).meaning(
                "The value proposed in phase 2. It is chosen once a quorum accepts it in this \
                 ballot.",
            ),
        ]),
        Progress::Waiting { heard } => facts.extend([
            phase(
                "waiting",
                "The proposer was rejected or has restarted. It will retry with a higher ballot.",
            ),
            Fact::new("highest ballot seen", words(heard))
                .meaning("The proposer's next ballot will be higher than this one."),
        ]),
        Progress::Decided { value } => facts.push(chosen(value)),
    }
    facts
}

fn chosen(value: &impl Debug) -> Fact {
    Fact::new("chosen", words(value)).meaning("The process knows the chosen value. It is final.")
}

fn vote<V: Debug>((ballot, value): &Vote<V>) -> String {
    format!("{} in {}", words(value), words(ballot))
}
