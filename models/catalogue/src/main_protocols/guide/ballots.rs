//! Renames the ballots in Paxos processes and messages.

use quorate::paxos::{
    Acceptor, Ballot, Durable, Learner, Message, Progress, Proposer, State, Vote,
};

pub type Rename<'a> = &'a mut dyn FnMut(Ballot) -> Ballot;

fn renamed_vote<V: Copy>(vote: &Vote<V>, rename: Rename<'_>) -> Vote<V> {
    let (ballot, value) = *vote;
    (rename(ballot), value)
}

pub fn renamed_state<V: Copy>(knows: &State<V>, rename: Rename<'_>) -> State<V> {
    match knows {
        State::Proposer(Proposer { campaign, progress }) => State::Proposer(Proposer {
            campaign: campaign.as_ref().map(|vote| renamed_vote(vote, rename)),
            progress: match progress {
                Progress::Preparing { promises, adopted } => Progress::Preparing {
                    promises: *promises,
                    adopted: adopted.as_ref().map(|vote| renamed_vote(vote, rename)),
                },
                Progress::Waiting { heard } => Progress::Waiting {
                    heard: rename(*heard),
                },
                Progress::Idle | Progress::Accepting { .. } | Progress::Decided { .. } => {
                    progress.clone()
                }
            },
        }),
        State::Acceptor(Acceptor { promised, accepted }) => State::Acceptor(Acceptor {
            promised: promised.map(&mut *rename),
            accepted: accepted.as_ref().map(|vote| renamed_vote(vote, rename)),
        }),
        State::Learner(Learner::Counting(votes)) => {
            let votes = votes.iter();
            let votes = votes.map(|(acceptor, vote)| (*acceptor, renamed_vote(vote, rename)));
            State::Learner(Learner::Counting(votes.collect()))
        }
        State::Learner(Learner::Learned(_)) => knows.clone(),
    }
}

pub fn renamed_durable<V: Copy>(durable: &Durable<V>, rename: Rename<'_>) -> Durable<V> {
    Durable {
        campaign: (durable.campaign.as_ref()).map(|vote| renamed_vote(vote, rename)),
        promised: durable.promised.map(&mut *rename),
        accepted: (durable.accepted.as_ref()).map(|vote| renamed_vote(vote, rename)),
    }
}

pub fn renamed_message<V: Copy>(message: &Message<V>, rename: Rename<'_>) -> Message<V> {
    let mut message = message.clone();
    match &mut message {
        Message::Prepare { ballot }
        | Message::Accept { ballot, .. }
        | Message::Accepted { ballot, .. } => *ballot = rename(*ballot),
        Message::Promise { ballot, accepted } => {
            *ballot = rename(*ballot);
            *accepted = accepted.as_ref().map(|vote| renamed_vote(vote, rename));
        }
        Message::Rejected { ballot, promised } => {
            *ballot = rename(*ballot);
            *promised = rename(*promised);
        }
        Message::Decision { .. } | Message::Inquire => {}
    }
    message
}
