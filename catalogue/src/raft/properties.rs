//! Raft's five safety properties (Figure 3 of the paper), and helper invariants.

use itertools::Itertools;
use quorate::protocol::ProcessId;
use quorate::raft::{Entry, Log, Message, Raft, Register, Role, State};
use quorate_checker::Property;
use quorate_system::mutant::Like;
use quorate_system::scoped::{self, All, Any};
use quorate_system::{Disk, Envelope, NetworkKind, Process, SystemState, Timers};

use super::Model;
use super::application::{Clients, FORGED, View};
use super::parameters::Parameters;
use super::predicates::{
    an_entry_is_overwritten, answers_are_durable, commits_grow, entries, is_vote_split,
    leaders_append, leaders_are_complete, leading, log, log_terms_grow, logs_match, replicas_agree,
    terms_grow, two_lead,
};
use crate::presentation::properties;
use crate::property;
use crate::register::History;

/// Raft, or one of its mutants.
pub trait AnyRaft: Like<Raft<Register>> + 'static {}
impl<P: Like<Raft<Register>> + 'static> AnyRaft for P {}

pub(super) type ModelState<P> = SystemState<P, Clients>;

properties! {
    /// At most one leader is ever elected in a term (§5.2 of the Raft paper).
    pub ELECTION_SAFETY = "Election Safety: at most one server leads a term",
        title "Election Safety: at most one leader per term";
    /// A leader never overwrites or deletes entries of its log (§5.3).
    pub LEADER_APPEND_ONLY = "Leader Append-Only: a leader only appends to its log";
    /// Two logs that have the same term at some index are equal up to that index (§5.3).
    pub LOG_MATCHING = "Log Matching: logs that share a position agree up to it",
        title "Log Matching: same index and term imply the same prefix";
    /// The terms of a log's entries never decrease from one index to the next.
    pub LOG_TERMS_GROW = "terms never decrease along a log";
    /// An entry that is committed in a term is in the log of every leader of a higher term (§5.4).
    pub LEADER_COMPLETENESS = "Leader Completeness: leaders of later terms have what is committed",
        title "Leader Completeness: later leaders have committed entries";
    /// At most one entry is ever committed at each index (§5.4.3).
    pub STATE_MACHINE_SAFETY = "State Machine Safety: one entry is committed at an index",
        title "State Machine Safety: at most one entry commits per index";
    /// Servers that have applied the same number of entries have the same state.
    pub REPLICAS_AGREE = "who has applied as much has the same state",
        title "Servers at the same applied index have the same state";
    /// A server's term never decreases, even across a crash.
    pub TERMS_GROW = "terms never decrease",
        title "A server's term never decreases";
    /// A commit index never decreases while its server is up.
    pub COMMITS_GROW = "a commit index never decreases while its server is up",
        title "A running server's commit index never decreases";
    /// A server sends a message only after the message's term is on its disk. Likewise, it stores a
    /// vote before granting it, and stores entries before acknowledging them.
    pub ANSWERS_ARE_DURABLE = "what a server has answered is on its disk",
        title "A server persists its state before it responds";
    /// Recovery restores the state that the process considered durable.
    pub RECOVERY_READS_BACK = "recovery reads back what was believed durable",
        title "Recovery restores exactly the durable state";
    /// The clients' history is linearizable. It consists of all reads, and of the writes that use a
    /// client session.
    pub LINEARIZABLE = "a register on the log is linearizable",
        title "The replicated register is linearizable";
    /// Before a leader answers a read, it asks the followers to confirm that it still leads (thesis
    /// §6.4). A follower confirms only if its own term has reached the leader's term.
    pub CONFIRMED_IN_TERM = "who confirms a read has come to its leader's term",
        title "Only servers that reached the leader's term confirm reads";
    /// A leader confirms its leadership for reads with rounds of heartbeats, numbered from 1 in
    /// each term. A response never names a round that the leader of its term has not yet begun.
    pub ROUNDS_BEGUN = "no response names a read round that its leader has not begun",
        title "Responses confirm only read rounds that the leader began";
    /// A session's command is applied once, however often it is sent.
    pub APPLIED_ONCE = "a session's command is applied once",
        title "A session's command is applied at most once";
    /// A client cannot use another client's session by guessing the session id.
    pub NOT_FORGED = "a stranger's command in a client's session is not applied",
        title "A forged command in a client's session is never applied";
    /// Some server is elected.
    pub LEADS = "a leader is elected",
        reason "No server is connected to a majority that may vote for it.";
    /// A client's command is committed in some run.
    pub COMMITS = "a command is committed";
    SPLIT_VOTE = "a vote is split",
        title "Two candidates compete in the same term";
    TWO_LEAD = "two lead at once, in different terms",
        title "Two leaders of different terms coexist";
    FORGED_COMMITS = "a stranger's command is committed",
        title "A forged command is committed";
    WRITES = "a client is answered",
        title "A write completes";
    LOGGED_TWICE = "a command is in the log twice",
        title "A retried command appears twice in a log";
    READS = "a read is answered",
        title "A read completes";
    READ_WAITS = "a read has to wait",
        title "A confirmed read waits for the leader's first commit";
    OVERWRITES = "an entry is overwritten",
        title "A log entry is overwritten";
}

/// The properties that apply under these parameters.
pub fn properties<P: AnyRaft>(parameters: &Parameters) -> Vec<Property<Model<P>>> {
    let environment = &parameters.environment;
    let mut properties = vec![
        property::every_view(ELECTION_SAFETY, |_: &Model<P>, view| {
            view.has_one_leader_a_term()
        }),
        property::every_process_step(LEADER_APPEND_ONLY, leaders_append),
        property::every_process_step(TERMS_GROW, terms_grow),
        Property::holds(RECOVERY_READS_BACK, scoped::recovery_reads_back()),
        property::some_view(LEADS, |_: &Model<P>, view| !view.leaders.is_empty()),
    ];
    // `ANSWERS_ARE_DURABLE` compares each message in the network with its sender's disk. That is
    // useful in two cases:
    // * The network keeps every message, so the property covers past responses too.
    // * The disk buffers writes, so the property can detect a missing fsync.
    let keeps_responses = environment.network == NetworkKind::Set && environment.drops == 0;
    if keeps_responses || environment.disk == Disk::Buffered {
        properties.push(Property::holds(
            ANSWERS_ARE_DURABLE,
            scoped::messages(All, answers_are_durable),
        ));
    }
    // Expect a split vote only if two servers can campaign at once. They cannot if timers are
    // accurate and there is no partition.
    let has_rivals = !parameters.has_one_campaigner();
    let is_contested =
        has_rivals && (environment.timers != Timers::Accurate || environment.partitions > 0);
    if parameters.servers > 1 && is_contested {
        properties.push(Property::holds(
            SPLIT_VOTE,
            scoped::pairs(Any, is_vote_split),
        ));
    }
    if parameters.servers > 2 && parameters.terms > 1 && has_rivals {
        properties.push(Property::holds(TWO_LEAD, scoped::pairs(Any, two_lead)));
    }
    if parameters.replicates {
        properties.extend([
            Property::holds(LOG_MATCHING, scoped::pairs(All, logs_match)),
            Property::holds(LOG_TERMS_GROW, scoped::processes(All, log_terms_grow)),
            Property::holds(
                LEADER_COMPLETENESS,
                scoped::processes_with_view(All, |process, view: &View| {
                    leaders_are_complete(process, &view.committed)
                }),
            ),
            property::every_view(STATE_MACHINE_SAFETY, |_: &Model<P>, view| {
                view.has_one_entry_an_index()
            }),
            Property::holds(REPLICAS_AGREE, scoped::pairs(All, replicas_agree)),
            property::every_process_step(COMMITS_GROW, commits_grow),
        ]);
        if parameters.proposals > 0 {
            properties.extend([
                property::every_view(LINEARIZABLE, |_: &Model<P>, view| {
                    let history = view.history.as_ref();
                    history.is_none_or(History::is_linearizable)
                }),
                Property::holds(APPLIED_ONCE, scoped::processes(All, applied_once)),
            ]);
        }
        if parameters.stranger {
            properties.extend([
                Property::holds(NOT_FORGED, scoped::processes(All, nothing_forged)),
                property::some_process(FORGED_COMMITS, a_forged_command_is_committed),
            ]);
        }
        if parameters.proposals > 0 && parameters.commands > 0 {
            properties.push(property::some_view(WRITES, |model: &Model<P>, view| {
                (0..model.application().commands).any(|client| view.has_answer(client))
            }));
        }
        if parameters.proposals > 1 {
            properties.push(property::some_process(LOGGED_TWICE, is_in_log_twice));
        }
        if parameters.reads > 0 {
            properties.extend([
                Property::holds(
                    CONFIRMED_IN_TERM,
                    scoped::pairs(All, rounds_are_of_the_term),
                ),
                Property::holds(ROUNDS_BEGUN, scoped::messages(All, rounds_were_begun)),
                property::some_view(READS, |model: &Model<P>, view| {
                    let clients = model.application();
                    view.has_read(clients.commands, clients.reads)
                }),
                property::some_process(READ_WAITS, a_read_waits),
            ]);
        }
        if parameters.commands > 0 {
            properties.push(property::some_process(COMMITS, a_command_is_applied));
        }
        if parameters.servers > 2 && parameters.terms > 1 && is_contested {
            properties.push(Property::holds(
                OVERWRITES,
                scoped::process_steps(Any, an_entry_is_overwritten),
            ));
        }
    }
    properties
}

pub(super) fn leaders<P: AnyRaft>(
    state: &ModelState<P>,
) -> impl Iterator<Item = (ProcessId, &State<Register>)> {
    state
        .live()
        .filter(|(_, knows)| matches!(knows.role, Role::Leader(_)))
}

pub(super) fn logs<P: AnyRaft>(state: &ModelState<P>) -> impl Iterator<Item = &Log<u8>> {
    state.processes().map(|(_, process)| log(process))
}

/// The commands that a server has applied: none while it is down.
fn applied<P: AnyRaft>(process: &Process<P>) -> &[u8] {
    process
        .state()
        .map_or(&[], |knows| &knows.applied.machine.0)
}

fn applied_once<P: AnyRaft>(process: &Process<P>) -> bool {
    applied(process).iter().all_unique()
}

fn nothing_forged<P: AnyRaft>(process: &Process<P>) -> bool {
    !applied(process).contains(&FORGED)
}

fn a_forged_command_is_committed<P: AnyRaft>(process: &Process<P>) -> bool {
    process.state().is_some_and(|knows| {
        let mut committed = entries(&knows.log).take_while(|(index, ..)| *index <= knows.commit);
        committed.any(
            |(_, _, entry)| matches!(entry, Entry::Command { command, .. } if *command == FORGED),
        )
    })
}

fn is_in_log_twice<P: AnyRaft>(process: &Process<P>) -> bool {
    let commands = log(process).entries().map(|(_, entry)| entry);
    let mut commands = commands.filter(|entry| matches!(entry, Entry::Command { .. }));
    !commands.all_unique()
}

fn rounds_are_of_the_term<P: AnyRaft>(one: &Process<P>, other: &Process<P>) -> bool {
    [(one, other), (other, one)]
        .into_iter()
        .all(|(leader, follower)| {
            leading(leader).is_none_or(|(knows, leader)| {
                let progress = leader.progress.get(follower.id);
                progress.is_none_or(|progress| {
                    progress.round == 0 || follower.durable.term >= knows.term
                })
            })
        })
}

fn rounds_were_begun<P: AnyRaft>(
    envelope: &Envelope<Message<Register>>,
    _: &Process<P>,
    receiver: &Process<P>,
) -> bool {
    let (Message::Appended { term, round, .. }
    | Message::NotAppended { term, round, .. }
    | Message::Received { term, round, .. }) = &envelope.message
    else {
        return true;
    };
    leading(receiver).is_none_or(|(knows, leader)| knows.term != *term || *round <= leader.round)
}

/// True if a read is still waiting at the leader, although a follower has acknowledged the
/// heartbeat for that read. One possible cause is that the leader has not yet committed an entry in
/// its current term.
fn a_read_waits<P: AnyRaft>(process: &Process<P>) -> bool {
    leading(process).is_some_and(|(_, leader)| {
        let answered = leader.progress.iter().map(|progress| progress.round).max();
        (leader.reads.iter()).any(|waiting| answered >= Some(waiting.round))
    })
}

fn a_command_is_applied<P: AnyRaft>(process: &Process<P>) -> bool {
    !applied(process).is_empty()
}
