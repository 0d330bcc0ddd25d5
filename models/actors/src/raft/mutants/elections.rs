//! Bugs in Raft's elections.

use quorate::protocol::{Effect, Input, ProcessId, ProcessSet};
use quorate::raft::{
    Configuration, Follower, Message, Position, Published, Purpose, Role, Rules, State,
    StateMachine, Term, Timer,
};
use quorate_actors::assertions::leaders::KEEPS_LEADER;
use quorate_actors::logs::mutants::properties::{KEEPS_OFFICE, SETTLES};
use quorate_actors::logs::mutants::summaries::{STAYS, STICKS};
use quorate_actors::logs::mutants::timers::renew;
use quorate_actors::{with_constant, with_rule};

use super::super::assertions::names;
use super::{
    AnyLogWillDo, Bug, ELECTION_SAFETY, Effects, IgnoresVotedFor, Mutants, NeedsAll, Raft,
    each_sent,
};

pub fn terms_and_votes<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::<M>::overriding(
            IgnoresVotedFor::RULE,
            &IgnoresVotedFor,
        )
        .named(
            "votes-twice",
            "Election Safety",
            "a server votes for every candidate of its term",
        ),
        Bug::<M>::overriding(
            AnyLogWillDo::RULE,
            &AnyLogWillDo,
        )
        .named(
            "votes-for-stale-logs",
            "Leader Completeness",
            "a server votes without comparing logs",
        ),
        // This mutant counts a duplicated vote twice. `votes` is a set and would ignore the
        // duplicate, so the mutant changes the vote's sender to a server that is not in the set.
        Bug::<M>::tampering(|server, input| {
            if let Input::Receive {
                from,
                message: Message::Vote { .. },
            } = input
                && let Role::Candidate { votes } = server.role
                && votes.contains(*from)
            {
                *from = (0..)
                    .map(ProcessId)
                    .find(|it| !votes.contains(*it))
                    .expect("it has no majority");
            }
        })
        .named(
            "counts-a-vote-twice",
            "Election Safety",
            "a candidate counts a duplicated vote again",
        )
        .at("five-servers"),
        with_rule!(
            Rules,
            fn counts_vote(&self, _: Term, _: Term, granted: bool) -> bool {
                granted
            }
        )
        .named(
            "counts-old-votes",
            "Election Safety",
            "a candidate counts the votes of earlier terms",
        )
        .at("four-terms"),
        with_rule!(
            Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate.index >= own.index
            }
        )
        .named(
            "elects-the-longest-log",
            "Leader Completeness",
            "a voter compares only the lengths of logs",
        )
        .at("four-terms"),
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
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn term(&self, _: Term, heard: Term) -> Term {
                heard
            }
        )
        .named("adopts-any-term", names::TERMS_GROW, "a server adopts any term, even a lower one")
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn counts_vote(&self, current: Term, answered: Term, _: bool) -> bool {
                answered == current
            }
        )
        .named("counts-refusals", ELECTION_SAFETY, "a candidate counts rejections as votes")
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn is_quorum(&self, all: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                servers.len() >= all.voters.len() / 2
            }
        )
        .named("half-is-a-quorum", ELECTION_SAFETY, "half of the servers count as a quorum")
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn is_quorum(&self, all: &Configuration, _: Purpose, servers: ProcessSet) -> bool {
                let peers = all.voters.len() - 1;
                servers.len() > peers / 2
            }
        )
        .named("counts-peers-only", names::ELECTED, "the quorum size ignores the server itself")
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                (candidate.index, candidate.term) >= (own.index, own.term)
            }
        )
        .named("length-before-term", "Leader Completeness", "the up-to-date check puts length before term")
        .at("three-terms"),
        with_rule!(
            Rules,
            fn is_up_to_date(&self, candidate: Position, own: Position) -> bool {
                candidate > own
            }
        )
        .named("wants-a-longer-log", SETTLES, "a voter rejects an equally up-to-date log")
        .at("two-deployed-servers"),
        with_constant!(Rules, fn first_votes(ProcessId, ProcessSet) -> ProcessSet = ProcessSet::default())
            .named("does-not-count-itself", SETTLES, "a candidate does not count its own vote")
            .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn vote_in_new_term(&self, voted_for: Option<ProcessId>) -> Option<ProcessId> {
                voted_for
            }
        )
        .named("keeps-its-vote", SETTLES, "a server keeps votedFor in a new term")
        .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn may_vote(&self, own: Term, asked: Term, vote: Option<ProcessId>, to: ProcessId) -> bool {
                asked % 2 == 1 && Published.may_vote(own, asked, vote, to)
            }
        )
        .named("votes-in-odd-terms", names::REFUSES, "a server votes only in odd terms")
        .at("two-deployed-servers"),
        Bug::rewriting(votes_in_next_term)
            .named("votes-in-next-term", names::TERMS, "a vote has the term after the voter's")
            .at("two-deployed-servers"),
        Bug::rewriting(overstates_its_log)
            .named("overstates-its-log", names::CAMPAIGNS, "a candidate claims one more entry than it has")
            .at("two-deployed-servers"),
        Bug::rewriting(vote_keeps_timer)
            .named("vote-keeps-timer", names::RESTARTS_TIMER, "a server does not restart its election timer when it grants a vote")
            .at("two-deployed-servers"),
    ]
}

/// Bugs in Pre-Vote, CheckQuorum, stickiness and tie-breaking.
pub fn extensions<M: StateMachine>() -> Mutants<M> {
    vec![
        Bug::rewriting(pre_candidates_refuse)
            .named("pre-candidates-refuse", SETTLES, "pre-candidates deny each other pre-votes")
            .at("two-deployed-servers"),
        Bug::rewriting(pre_vote_skips_log_check)
            .named("pre-vote-skips-log-check", names::VOTES, "a server without a leader grants every pre-vote")
            .at("two-deployed-servers"),
        with_constant!(Rules, fn campaigns_after_deferring(bool) -> bool = true)
            .named("resumes-without-quorum", names::PRE_VOTES, "a pre-candidate that has deferred campaigns without a quorum of pre-votes")
        .at("two-deployed-servers"),
        with_constant!(Rules, fn hears_candidates(bool) -> bool = true)
            .named("hears-candidates", names::STAYS, "a server with a live leader supports other candidates")
            .at("two-deployed-servers"),
        with_constant!(Rules, fn forgets_responses(bool) -> bool = true)
            .named("forgets-responses", KEEPS_LEADER, "a quorum must respond within one heartbeat interval")
            .at("quorum-of-four"),
        with_constant!(Rules, fn defers_to((Position, ProcessId), (Position, ProcessId)) -> bool = false)
            .named("never-defers", names::DEFERS, "a pre-candidate campaigns against a better rival")
            .at("two-deployed-servers"),
        with_constant!(Rules, fn campaigns_after_deferring(bool) -> bool = false)
            .named("gives-up-for-rival", names::RESUMES, "a pre-candidate that has deferred discards its pre-votes")
            .at("two-deployed-servers"),
        with_rule!(
            Rules,
            fn first_votes(&self, _: ProcessId, pre_votes: ProcessSet) -> ProcessSet {
                pre_votes
            }
        )
        .named(
            "counts-pre-votes",
            "Election Safety",
            "Pre-Vote: a candidate counts pre-votes as votes",
        )
        .at("lost-writes"),
        with_constant!(Rules, fn leads_on(u16, u16) -> bool = true)
            .named("never-steps-down", SETTLES, STAYS)
            .at("deaf"),
        Bug::<M>::retiming(|server, input, timers, range| {
            if let Input::Receive { message, .. } = input
                && let Message::RequestPreVote { .. } = message
                && let Role::Follower(Follower { leader: Some(_) }) = server.role
            {
                renew::<Raft<M>>(timers, range);
            }
        })
        .named("sticks-to-a-dead-leader", SETTLES, STICKS)
        .at("deployed"),
        // The first server wins every tie, so the others defer to it.
        Bug::<M>::retiming(|server, input, timers, range| {
            if let Input::Receive { from, message } = input
                && let Message::RequestPreVote { term, last } = *message
                && let Role::PreCandidate { .. } = server.role
                && (*from, term, last) == (ProcessId(0), server.term, server.log.last())
            {
                timers.push((Timer::Election, Some(range(&Timer::Election))));
            }
        })
        .named(
            "keeps-deferring",
            SETTLES,
            "tie-breaking: a pre-candidate defers to its rival at every request",
        )
        .at("deaf"),
        Bug::overriding(
            &["is_quorum"],
            &NeedsAll(Purpose::Leading) as &dyn Rules,
        )
        .named(
            "needs-every-response",
            KEEPS_OFFICE,
            "CheckQuorum: a leader steps down unless every server responds",
        )
        .at("broken-link-1-2"),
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
