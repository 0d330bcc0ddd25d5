//! Bugs in Raft's elections.

use quorate::protocol::{Effect, ProcessId, ProcessSet};
use quorate::raft::{
    Configuration, Message, Position, Published, Purpose, Role, Rules, State, StateMachine, Term,
    Timer,
};

use super::{Code, Effects, Mutant, each_sent};
use crate::assertions::leaders::KEEPS_LEADER;
use crate::mutants::{SETTLES, with_constant, with_rule};
use crate::raft::assertions::names;
use crate::sizes::{self, TWO_DEPLOYED_SERVERS};

const ELECTION_SAFETY: &str = "Election Safety";

pub fn terms_and_votes<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        // The server votes once for a higher term, but its vote has the old term and does not count.
        with_rule!(
            Rules,
            fn term(&self, current: Term, _: Term) -> Term {
                current
            },
            fn may_vote(&self, own: Term, asked: Term, vote: Option<ProcessId>, _: ProcessId) -> bool {
                asked > own && vote.is_none()
            }
        )
        .named("never-adopts-term", SETTLES, "a server never adopts a higher term")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn term(&self, _: Term, heard: Term) -> Term {
                heard
            }
        )
        .named("adopts-any-term", names::TERMS_GROW, "a server adopts any term, even a lower one")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn counts_vote(&self, current: Term, answered: Term, _: bool) -> bool {
                answered == current
            }
        )
        .named("counts-refusals", ELECTION_SAFETY, "a candidate counts rejections as votes")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn is_quorum(&self, all: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                servers.len() >= all.voters.len() / 2
            }
        )
        .named("half-is-a-quorum", ELECTION_SAFETY, "half of the servers count as a quorum")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn is_quorum(&self, all: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                let peers = all.voters.len() - 1;
                servers.len() > peers / 2
            }
        )
        .named("counts-peers-only", names::ELECTED, "the quorum size ignores the server itself")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                (candidate.index, candidate.term) >= (own.index, own.term)
            }
        )
        .named("length-before-term", "Leader Completeness", "the up-to-date check puts length before term")
        .at(sizes::THREE_TERMS),
        with_rule!(
            Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate > own
            }
        )
        .named("wants-a-longer-log", SETTLES, "a voter rejects an equally up-to-date log")
        .at(TWO_DEPLOYED_SERVERS),
        with_constant!(Rules, fn first_votes(ProcessId, ProcessSet) -> ProcessSet = ProcessSet::default())
            .named("does-not-count-itself", SETTLES, "a candidate does not count its own vote")
            .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
                voted_for
            }
        )
        .named("keeps-its-vote", SETTLES, "a server keeps votedFor in a new term")
        .at(TWO_DEPLOYED_SERVERS),
        with_rule!(
            Rules,
            fn may_vote(&self, own: Term, asked: Term, vote: Option<ProcessId>, to: ProcessId) -> bool {
                asked % 2 == 1 && Published.may_vote(own, asked, vote, to)
            }
        )
        .named("votes-in-odd-terms", names::REFUSES, "a server votes only in odd terms")
        .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(votes_in_next_term)
            .named("votes-in-next-term", names::TERMS, "a vote has the term after the voter's")
            .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(overstates_its_log)
            .named("overstates-its-log", names::CAMPAIGNS, "a candidate claims one more entry than it has")
            .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(vote_keeps_timer)
            .named("vote-keeps-timer", names::RESTARTS_TIMER, "a server does not restart its election timer when it grants a vote")
            .at(TWO_DEPLOYED_SERVERS),
    ]
}

pub fn extensions<M: StateMachine>() -> Vec<Mutant<M>> {
    vec![
        Code::rewriting(pre_candidates_refuse)
            .named("pre-candidates-refuse", SETTLES, "pre-candidates deny each other pre-votes")
            .at(TWO_DEPLOYED_SERVERS),
        Code::rewriting(pre_vote_skips_log_check)
            .named("pre-vote-skips-log-check", names::VOTES, "a server without a leader grants every pre-vote")
            .at(TWO_DEPLOYED_SERVERS),
        with_constant!(Rules, fn campaigns_after_deferring(bool) -> bool = true)
            .named("resumes-without-quorum", names::PRE_VOTES, "a pre-candidate that has deferred campaigns without a quorum of pre-votes")
        .at(TWO_DEPLOYED_SERVERS),
        with_constant!(Rules, fn hears_candidates(bool) -> bool = true)
            .named("hears-candidates", names::STAYS, "a server with a live leader supports other candidates")
            .at(TWO_DEPLOYED_SERVERS),
        with_constant!(Rules, fn forgets_responses(bool) -> bool = true)
            .named("forgets-responses", KEEPS_LEADER, "a quorum must respond within one heartbeat interval")
            .at(sizes::QUORUM_OF_FOUR),
        with_constant!(Rules, fn defers_to((Position, ProcessId), (Position, ProcessId)) -> bool = false)
            .named("never-defers", names::DEFERS, "a pre-candidate campaigns against a better rival")
            .at(TWO_DEPLOYED_SERVERS),
        with_constant!(Rules, fn campaigns_after_deferring(bool) -> bool = false)
            .named("gives-up-for-rival", names::RESUMES, "a pre-candidate that has deferred discards its pre-votes")
            .at(TWO_DEPLOYED_SERVERS),
    ]
}

fn votes_in_next_term<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::Vote { term, .. } = message {
            *term += 1;
        }
    })
}

fn overstates_its_log<M: StateMachine>(
    _: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::RequestVote { last, .. } = message {
            last.index += 1;
        }
    })
}

fn vote_keeps_timer<M: StateMachine>(
    before: &State<M>,
    after: &State<M>,
    mut effects: Effects<M>,
) -> Effects<M> {
    let is_follower = |server: &State<M>| matches!(server.role, Role::Follower(_));
    let votes = after.voted_for.is_some() && after.voted_for != before.voted_for;
    if votes && is_follower(before) && is_follower(after) {
        effects.retain(|effect| !matches!(effect, Effect::SetTimer(Timer::Election)));
    }
    effects
}

fn pre_candidates_refuse<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let (Message::PreVote { granted, .. }, Role::PreCandidate { .. }) =
            (message, &before.role)
        {
            *granted = false;
        }
    })
}

fn pre_vote_skips_log_check<M: StateMachine>(
    before: &State<M>,
    _: &State<M>,
    effects: Effects<M>,
) -> Effects<M> {
    each_sent(effects, |message| {
        if let Message::PreVote { granted, .. } = message {
            *granted = before.leader(ProcessId(0)).is_none();
        }
    })
}
