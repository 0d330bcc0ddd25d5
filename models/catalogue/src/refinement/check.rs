//! Turns the check of an actor model into a check of its refinement.

use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};
use quorate_actors::Check;
use quorate_actors::adapter::{self, Node, envelopes, names};
use quorate_actors::assertions::Assertions;
use quorate_checker::check::AnyModel;
use quorate_checker::shown::Fact;
use quorate_checker::{Disks, ModelCheck, PartialSynchrony};
use stateright::actor::{ActorModel, ActorModelAction, Envelope, Id, Network};

use super::REFINES;
use super::history::{DiskOf, History, Mapping, StateOf};
use super::observed::{Contents, Message, Observed};

type ProtocolOf<M> = <M as Mapping>::Protocol;
type Model<M> = ActorModel<Observed<ProtocolOf<M>>, Arc<M>, History<ProtocolOf<M>>>;
type Phased<M> =
    ModelCheck<PartialSynchrony<Observed<ProtocolOf<M>>, Arc<M>, History<ProtocolOf<M>>>>;
type Original<M, H> = PartialSynchrony<Node<ProtocolOf<M>>, (), H>;

/// How the runs differ from those of the original model.
#[derive_where(Default)]
pub struct Variation<P: Protocol> {
    /// Further requests of the client.
    pub added: Vec<(ProcessId, P::Request)>,
    /// Whether all requests arrive again after each timeout of their receiver. Only random walks
    /// need this, because they consume the messages that they deliver.
    pub repeats_requests: bool,
}

/// Checks that the runs of `original` before stabilisation follow the abstract protocol. The
/// Explorer shows `facts` for each process.
pub fn refining<M: Mapping, H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static>(
    original: &Check<M::Protocol, H>,
    mapping: M,
    variation: Variation<M::Protocol>,
    facts: impl Fn(Id, Option<&StateOf<M>>, Option<&DiskOf<M>>) -> Vec<Fact> + Send + Sync + 'static,
) -> Box<dyn AnyModel> {
    let (original, mapping) = (original.model(), Arc::new(mapping));
    let mut names = names(&original.actor_model().actors);
    names.push("observer".to_owned());
    let model = observed(original.actor_model(), &mapping, &variation);
    let check = ModelCheck::erased(model)
        .stop_early(true)
        .actor_names(names.clone())
        .show_actors(facts);
    let check = with_properties(check, &mapping, names).partial_synchrony();
    let check = with_bounds(check, original);
    Box::new(with_hints(check, original, &mapping, &variation))
}

fn observed<M: Mapping, H: Clone + Debug + Hash>(
    original: &ActorModel<Node<M::Protocol>, (), H>,
    mapping: &Arc<M>,
    variation: &Variation<M::Protocol>,
) -> Model<M> {
    let mut nodes = original.actors.clone();
    // No property here reads the assertions, so spare their time.
    Assertions::new().attach(&mut nodes);
    // The client has the id after the last node.
    let observer = Id::from(nodes.len() + 1);
    let mut in_flight = envelopes(&nodes, variation.added.iter().cloned());
    in_flight.extend(
        original
            .init_network
            .iter_all()
            .map(|it| it.to_cloned_msg()),
    );
    let history = History::initial(mapping.abstraction(), nodes.len());
    let mut actors = Vec::from_iter(nodes.into_iter().map(|node| Observed {
        node,
        observer,
        repeated: Vec::new(),
    }));
    if variation.repeats_requests {
        for request in &in_flight {
            let receiver = &mut actors[usize::from(request.dst)];
            receiver.repeated.push(request.msg.clone());
        }
    }
    let in_flight = in_flight.into_iter().map(|it| Envelope {
        src: it.src,
        dst: it.dst,
        msg: Message::Own(it.msg),
    });
    ActorModel::new(Arc::clone(mapping), history)
        .actors(actors)
        .init_network(Network::new_unordered_duplicating(in_flight))
        .lossy_network(original.lossy_network)
        .max_crashes(original.max_crashes)
        .record_msg_out(|mapping, history, sent| match sent.msg {
            Message::Own(adapter::Message::Request(_)) => None,
            _ => history.after(&**mapping, sent),
        })
        .record_msg_in(|mapping, history, taken| match taken.msg {
            Message::Own(adapter::Message::Request(_)) => history.after(&**mapping, taken),
            _ => None,
        })
}

fn with_properties<M: Mapping>(
    mut check: ModelCheck<Model<M>>,
    mapping: &Arc<M>,
    names: Vec<String>,
) -> ModelCheck<Model<M>> {
    for &name in &mapping.abstraction().witnesses {
        check = check.witness(name, |it| it.history(|it| it.has_reached(name)));
    }
    let [of_disks, of_memory, described, shown] = std::array::repeat(Arc::clone(mapping));
    check
        .invariant(REFINES, |it| {
            it.history(move |history| violation(&*of_disks, history, &[]).is_none())
                .each_actor(M::memory, move |memory, history| {
                    memory_mismatch(&*of_memory, history, memory).is_none()
                })
        })
        .describe_run(REFINES, move |states, histories| {
            let history = histories.last().expect("a run has a state");
            let in_memory = states.iter().find_map(|(id, state)| {
                let rule = memory_mismatch(&*described, history, &M::memory(state))?;
                Some(differs("memory", names.get(usize::from(*id)), rule))
            });
            Vec::from_iter(violation(&*described, history, &names).or(in_memory))
        })
        .show_history(move |history| history.phrases(shown.abstraction()))
}

/// Says which guard was false, or which disk differs from the abstract state.
fn violation<M: Mapping>(
    mapping: &M,
    history: &History<M::Protocol>,
    names: &[String],
) -> Option<String> {
    let (state, disks) = match history.open(mapping.abstraction()) {
        Ok(parts) => parts,
        Err(sentence) => return Some(sentence.to_owned()),
    };
    (0..).map(ProcessId).zip(disks).find_map(|(process, disk)| {
        let rule = mapping.disk_mismatch(&state, process, disk)?;
        Some(differs("disk", names.get(process.index()), rule))
    })
}

fn memory_mismatch<M: Mapping>(
    mapping: &M,
    history: &History<M::Protocol>,
    memory: &M::Memory,
) -> Option<&'static str> {
    let (state, _) = history.open(mapping.abstraction()).ok()?;
    mapping.memory_mismatch(&state, memory)
}

fn differs(part: &str, process: Option<&String>, rule: &str) -> String {
    let process = process.map_or("a process", String::as_str);
    format!("The {part} of {process} differs from the abstract state: {rule}")
}

/// Gives `check` the bounds and the disks of `original`.
fn with_bounds<M: Mapping, H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static>(
    mut check: Phased<M>,
    original: &Original<M, H>,
) -> Phased<M> {
    for is_within in original.bounds.iter().cloned() {
        check = check.bound(move |state| is_within(state));
    }
    for (name, is_postponed) in original.postponed.iter().cloned() {
        check = check.postpone(name, move |timer| is_postponed(timer));
    }
    let (Some(start), Some(step)) = (original.starter.clone(), original.wrapper.clone()) else {
        return check;
    };
    check.with_disks(Disks::new(
        original.disks,
        move |actor: &Observed<M::Protocol>, id, disk, saved, out| {
            actor.relay(out, |out| start(&actor.node, id, disk, saved, out))
        },
        move |actor, disk, state, action, out| {
            use ActorModelAction::{Deliver, SelectRandom, Timeout};
            let action = match action {
                Deliver {
                    src,
                    dst,
                    msg: Message::Own(msg),
                } => Deliver { src, dst, msg },
                Timeout(id, timer) => {
                    actor.repeat_requests(id, out);
                    Timeout(id, timer)
                }
                SelectRandom { actor, key, random } => SelectRandom { actor, key, random },
                _ => return,
            };
            actor.relay(out, |out| step(&actor.node, disk, state, action, out));
        },
    ))
}

/// Gives `check` the spent messages and the symmetry of `original`. The receivers of the added
/// requests are no longer interchangeable with the other processes.
fn with_hints<M: Mapping, H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static>(
    mut check: Phased<M>,
    original: &Original<M, H>,
    mapping: &Arc<M>,
    variation: &Variation<M::Protocol>,
) -> Phased<M> {
    for is_spent in original.obsolete.iter().cloned() {
        check =
            check.spent(move |state, it| matches!(it, Message::Own(own) if is_spent(state, own)));
    }
    for (mut actors, rename) in original.interchangeable.iter().cloned() {
        actors.retain(|id| variation.added.iter().all(|(to, _)| to.index() != *id));
        let mapping = Arc::clone(mapping);
        let [disk, reported, last_reported] = std::array::repeat(rename.storage);
        check = check.interchangeable_by(actors, |it| {
            it.state(move |state, to| (rename.state)(state, to))
                .timer(move |timer, to| (rename.timer)(timer, to))
                .storage(move |own, to| disk(own, to))
                .message(move |message, to| match message {
                    Message::Own(own) => Message::Own((rename.message)(own, to)),
                    Message::Stored(own) => Message::Stored(Contents(reported(&own.0, to))),
                })
                .history(move |history, to| {
                    history.renamed(mapping.abstraction(), to, &*last_reported)
                })
        });
    }
    check
}
