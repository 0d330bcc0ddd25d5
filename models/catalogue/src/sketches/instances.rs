//! Preset parameters for the textbook protocols. Each preset lists the properties that it violates.

use quorate_checker::Search;
use quorate_checker::instances::{Instance, Sentence, Tier};

use super::names::paxos::ALL_LEARN;
use super::names::paxos::{
    AGREEMENT, ANSWERS_ARE_DURABLE as PAXOS_ANSWERS_ARE_DURABLE, CHOSEN, CHOSEN_ONCE,
    HIGHER_BALLOTS, ONE_VALUE_A_BALLOT, PROMISES_GROW,
};
use super::names::raft::{
    ANSWERS_ARE_DURABLE, COMMITS, ELECTION_SAFETY, LEADER_APPEND_ONLY, LOG_MATCHING,
    LOG_TERMS_GROW, TERMS_GROW,
};
use super::names::two_phase_commit::IN_DOUBT_DECIDES;
use super::names::two_phase_commit::{COMMITTED_NEVER_PREPARED, NO_ABORT_WITHOUT_CAUSE};
use super::parameters::{Compares, Parameters, Participants, Peers, Which};
use super::raft::CAN_ELECT;
use super::two_phase_commit::CAN_STILL_COMMIT;
use crate::atomic_commit::{AGREEMENT as AC1, ALL_COMMIT, COMMITS as A_COMMIT, STABILITY};

const EMPTY: &str = "The participants' methods are empty, so no participant votes Yes.";
const REPLACES: &str =
    "Every node of the sketch, even a leader, replaces its log with any log that it receives.";
const NO_PROMISE: &str =
    "Acceptors of the sketch record no promise, and a proposer may ignore an accepted value.";
const REJECTS: &str = "An acceptor of the sketch rejects the ballot that it has promised.";

/// Pairs of a property and the reason why a simplified textbook protocol (a "sketch") violates it.
#[rustfmt::skip]
pub(super) const REASONS: &[(&str, &str)] = &[
    (A_COMMIT, EMPTY),
    (NO_ABORT_WITHOUT_CAUSE, EMPTY),
    (ALL_COMMIT, EMPTY),
    (IN_DOUBT_DECIDES,
     "The sketch has no timeout and no retry, so a participant never gets a lost decision."),
    (ELECTION_SAFETY,
     "The sketch counts votes wrongly, lets a node campaign after it has voted, and stores no \
     vote."),
    (CAN_ELECT, "A node of the sketch never resets its vote for a new term."),
    (COMMITS, "The sketch has no rule that commits an entry."),
    (LEADER_APPEND_ONLY, REPLACES),
    (LOG_MATCHING, "The sketch elects two leaders in one term, and each appends its own entry."),
    (LOG_TERMS_GROW, REPLACES),
    (AGREEMENT, NO_PROMISE),
    (CHOSEN_ONCE, NO_PROMISE),
    (HIGHER_BALLOTS, NO_PROMISE),
    (PROMISES_GROW,
     "Acceptors of the sketch record no promise, so they answer a lower ballot after a higher \
     one."),
    (CHOSEN, REJECTS),
    (ALL_LEARN, REJECTS),
    ("sketches",
     "The sketch writes nothing to disk, so a crash erases its votes, terms and decisions."),
];

const CRASH: Sentence = Sentence::limit(
    "Known limit: in the textbook's two-phase commit, processes may decide differently after 2 \
     crashes and a retry.",
);

/// All instances.
pub fn all() -> Vec<Instance<Parameters>> {
    let instance = Instance::new;
    let two = Parameters::of(Which::TwoPhaseCommit(Participants::Voting), 2);
    let elections = |sketch, members| {
        Parameters::of(sketch, members).violating(vec![
            ELECTION_SAFETY,
            ANSWERS_ARE_DURABLE,
            CAN_ELECT,
        ])
    };
    let commands = |sketch, members| Parameters {
        values: 2,
        breaks: vec![
            ELECTION_SAFETY,
            ANSWERS_ARE_DURABLE,
            CAN_ELECT,
            LEADER_APPEND_ONLY,
            LOG_MATCHING,
            COMMITS,
        ],
        ..Parameters::of(sketch, members)
    };
    // This version of Raft elects a node that has more than `peers.len() / 2` votes. With only one
    // peer, the node's own vote is enough, so elections cannot get stuck. The property `CAN_ELECT`
    // then holds, and must be removed from `breaks`, the list of expected violations.
    let elects_itself = |mut parameters: Parameters| {
        parameters.breaks.retain(|claim| *claim != CAN_ELECT);
        parameters
    };
    let paxos = |sketch, values| Parameters {
        values,
        ..Parameters::of(sketch, 3)
    };
    let mut all = vec![
        instance(
            "2pc-empty",
            "2PC with empty participant methods never commits",
            Parameters::of(Which::TwoPhaseCommit(Participants::Empty), 2).violating(vec![
                A_COMMIT,
                NO_ABORT_WITHOUT_CAUSE,
                ALL_COMMIT,
            ]),
        ),
        instance("2pc", "2PC without failures; 2 participants", two.clone()),
        instance(
            "2pc-refusing",
            "2PC in which participants may vote No",
            Parameters {
                gives_up: true,
                ..two.clone()
            },
        ),
        instance(
            "2pc-lossy",
            "2PC blocks forever after one lost message",
            Parameters {
                losses: 1,
                breaks: vec![IN_DOUBT_DECIDES],
                ..two.clone()
            },
        ),
        instance(
            "2pc-crash",
            "2PC violates agreement after 2 crashes and a retry",
            Parameters {
                rounds: 2,
                crashes: 2,
                breaks: vec![
                    AC1,
                    STABILITY,
                    CAN_STILL_COMMIT,
                    COMMITTED_NEVER_PREPARED,
                    IN_DOUBT_DECIDES,
                ],
                ..two
            },
        )
        .showing(CRASH),
        instance(
            "raft-others-2",
            "Raft elects 2 leaders among 2 nodes; peers exclude the node itself",
            elects_itself(elections(Which::Raft(Peers::Others), 2)),
        ),
        instance(
            "raft-others-3",
            "Raft elects 2 leaders among 3 nodes; peers exclude the node itself",
            elections(Which::Raft(Peers::Others), 3),
        ),
        instance(
            "raft-all-2",
            "Raft elections deadlock among 2 nodes; peers include the node itself",
            Parameters {
                rounds: 2,
                breaks: vec![ANSWERS_ARE_DURABLE, CAN_ELECT],
                ..Parameters::of(Which::Raft(Peers::All), 2)
            },
        ),
        instance(
            "raft-all-3",
            "Raft elects 2 leaders among 3 nodes; peers include the node itself",
            elections(Which::Raft(Peers::All), 3),
        ),
        instance(
            "raft-all-crash",
            "Raft loses votes and terms in a crash; 2 nodes",
            Parameters {
                crashes: 1,
                breaks: vec![ELECTION_SAFETY, TERMS_GROW, ANSWERS_ARE_DURABLE, CAN_ELECT],
                ..Parameters::of(Which::Raft(Peers::All), 2)
            },
        ),
        instance(
            "raft-others-commands",
            "Raft logs diverge among 2 nodes; peers exclude the node itself",
            {
                let commands = commands(Which::Raft(Peers::Others), 2);
                let mut two_terms = elects_itself(commands);
                two_terms.rounds = 2;
                two_terms.breaks.push(LOG_TERMS_GROW);
                two_terms
            },
        ),
        instance(
            "paxos-accepted",
            "Paxos chooses 2 values; acceptors compare with the accepted ballot",
            paxos(Which::Paxos(Compares::Accepted), 2).violating(vec![
                AGREEMENT,
                CHOSEN_ONCE,
                HIGHER_BALLOTS,
                PROMISES_GROW,
                PAXOS_ANSWERS_ARE_DURABLE,
            ]),
        ),
        instance(
            "paxos-accepted-crash",
            "Paxos proposes 2 values in one ballot after a crash",
            Parameters {
                members: 2,
                crashes: 1,
                breaks: vec![
                    AGREEMENT,
                    CHOSEN_ONCE,
                    HIGHER_BALLOTS,
                    ONE_VALUE_A_BALLOT,
                    PROMISES_GROW,
                    PAXOS_ANSWERS_ARE_DURABLE,
                ],
                ..paxos(Which::Paxos(Compares::Accepted), 2)
            },
        ),
        instance(
            "paxos-accepted-alone",
            "Paxos decides with 1 proposer; acceptors record no promises",
            paxos(Which::Paxos(Compares::Accepted), 1).violating(vec![PAXOS_ANSWERS_ARE_DURABLE]),
        ),
        instance(
            "paxos-promised",
            "Paxos never decides; acceptors reject the ballot that they promised",
            paxos(Which::Paxos(Compares::Promised), 2)
                .violating(vec![PAXOS_ANSWERS_ARE_DURABLE, CHOSEN]),
        ),
        instance(
            "paxos-promised-alone",
            "Paxos never decides, even with 1 proposer",
            paxos(Which::Paxos(Compares::Promised), 1).violating(vec![
                PAXOS_ANSWERS_ARE_DURABLE,
                CHOSEN,
                ALL_LEARN,
            ]),
        ),
        instance(
            "paxos-promised-crash",
            "Paxos decides only after 2 crashes erase promises",
            Parameters {
                crashes: 2,
                breaks: vec![PAXOS_ANSWERS_ARE_DURABLE, ALL_LEARN],
                ..paxos(Which::Paxos(Compares::Promised), 1)
            },
        ),
        instance(
            "raft-others-4",
            "Raft elects 2 leaders among 4 nodes; peers exclude the node itself",
            elections(Which::Raft(Peers::Others), 4),
        )
        .in_tier(Tier::OnRequest),
        instance(
            "raft-all-commands",
            "Raft logs diverge among 3 nodes; peers include the node itself",
            commands(Which::Raft(Peers::All), 3),
        )
        .in_tier(Tier::OnRequest),
    ];
    for instance in &mut all {
        let Parameters {
            sketch,
            values,
            crashes,
            ..
        } = instance.parameters;
        let is_paxos = matches!(sketch, Which::Paxos(_));
        // The other instances have a liveness property, which needs every state.
        if matches!(sketch, Which::Raft(_)) || is_paxos && (values > 1 || crashes > 0) {
            instance.search = Some(Search::Subsumption);
        }
    }
    all
}

impl Parameters {
    /// Sets the properties that are expected to be violated.
    fn violating(self, breaks: Vec<&'static str>) -> Self {
        Self { breaks, ..self }
    }
}
