//! The history holds the abstract state, so the search never merges runs whose abstract states
//! differ.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol};
use quorate_actors::adapter;
use quorate_checker::IdPermutation;
use quorate_proofs::{Element, Evaluator, State, Tuple};
use stateright::actor::{Envelope, Id};

use super::observed::{Contents, Message};

pub type DiskOf<M> = <<M as Mapping>::Protocol as Protocol>::Durable;
pub type StateOf<M> = <<M as Mapping>::Protocol as Protocol>::State;
type Name = dyn Fn(&str, Element) -> String + Send + Sync;
type Disks<P> = [Arc<<P as Protocol>::Durable>];

/// An abstract protocol, with one instance's processes and quorums.
pub struct Abstraction {
    pub evaluator: Evaluator,
    /// The sort whose elements are the ids of processes.
    pub process_sort: &'static str,
    /// Formats an element of a sort.
    pub name: Box<Name>,
    /// The situations that some run must [reach](AbstractState::reach), so that the check is not
    /// vacuous.
    pub witnesses: Vec<&'static str>,
}

/// A refinement mapping from a protocol's code to an abstract protocol.
///
/// A vote, a promise or an entry enters the abstract state as soon as a process either makes it
/// durable or reveals it. If a process reveals it too early, the abstract state gets ahead of the
/// disk, and [`Self::disk_mismatch`] reports that.
pub trait Mapping: Send + Sync + 'static {
    type Protocol: Protocol<State: Send + Sync, Durable: Sync> + Clone + Send + Sync + 'static;

    /// The part of a process's memory that must agree with the abstract state.
    type Memory: Debug + Default + Hash + PartialEq + Send + Sync + 'static;

    fn abstraction(&self) -> &Abstraction;

    /// Performs the abstract actions for a request that a process takes.
    fn submitted(&self, _: &mut AbstractState<'_>, _: &<Self::Protocol as Protocol>::Request) {}

    /// Performs the abstract actions for a record that has become durable.
    fn stored(
        &self,
        state: &mut AbstractState<'_>,
        process: ProcessId,
        before: &DiskOf<Self>,
        after: &DiskOf<Self>,
    );

    /// Performs the abstract actions for a message that leaves its sender.
    fn sent(
        &self,
        state: &mut AbstractState<'_>,
        from: ProcessId,
        to: ProcessId,
        message: &<Self::Protocol as Protocol>::Message,
    );

    /// Performs the abstract actions for an output that reaches the application.
    fn emitted(
        &self,
        state: &mut AbstractState<'_>,
        process: ProcessId,
        output: &<Self::Protocol as Protocol>::Output,
    );

    /// The rule by which a disk differs from the abstract state after a step, if any.
    fn disk_mismatch(
        &self,
        state: &AbstractState<'_>,
        process: ProcessId,
        disk: &DiskOf<Self>,
    ) -> Option<&'static str>;

    fn memory(_: &StateOf<Self>) -> Self::Memory {
        Self::Memory::default()
    }

    /// The rule by which a process's memory differs from the abstract state after a step, if any.
    fn memory_mismatch(&self, _: &AbstractState<'_>, _: &Self::Memory) -> Option<&'static str> {
        None
    }
}

/// The abstract state, which a [`Mapping`] reads and advances.
pub struct AbstractState<'a> {
    abstraction: &'a Abstraction,
    relations: State,
    reached: BTreeSet<&'static str>,
    violation: Option<String>,
}

impl AbstractState<'_> {
    /// Lists the tuples that begin with `prefix` in `relation`, in ascending order.
    pub fn tuples(&self, relation: &str, prefix: &[Element]) -> &[Tuple] {
        (self.abstraction.evaluator).tuples(&self.relations, relation, prefix)
    }

    /// Whether a relation has a tuple that begins with `prefix`.
    pub fn has(&self, relation: &str, prefix: &[Element]) -> bool {
        !self.tuples(relation, prefix).is_empty()
    }

    /// Whether an action's guards hold.
    pub fn allows(&self, action: &str, arguments: &[Element]) -> bool {
        let mut relations = self.relations.clone();
        let evaluator = &self.abstraction.evaluator;
        evaluator.perform(&mut relations, action, arguments).is_ok()
    }

    /// Performs an abstract action, as [`Evaluator::perform`] does. If the action is not enabled,
    /// the refinement is violated, and later calls do nothing.
    pub fn perform(&mut self, action: &str, arguments: &[Element]) {
        let Abstraction {
            evaluator, name, ..
        } = self.abstraction;
        if self.violation.is_none()
            && let Err(guard) = evaluator.perform(&mut self.relations, action, arguments)
        {
            let action = evaluator.describe(action, arguments, name);
            self.violation = Some(format!(
                "The abstract action {action} violates its guard: {guard}"
            ));
        }
    }

    /// Records that the run has reached a situation, if that is one of the instance's witnesses.
    pub fn reach(&mut self, witness: &'static str) {
        if self.abstraction.witnesses.contains(&witness) {
            self.reached.insert(witness);
        }
    }
}

/// Stateright's history variable.
#[derive_where(Clone, Debug, Hash, PartialEq)]
pub enum History<P: Protocol> {
    Refines {
        relations: State,
        reached: BTreeSet<&'static str>,
        /// The last report of each process.
        disks: Vec<Arc<P::Durable>>,
    },
    /// A guard was false in the state `relations`, as `sentence` says. All violations compare equal,
    /// because the details depend on the order of a step's messages, and would break the symmetry.
    #[derive_where(skip_inner(EqHashOrd))]
    Violated { relations: State, sentence: String },
}

impl<P: Protocol> History<P> {
    pub fn initial(abstraction: &Abstraction, processes: usize) -> Self {
        Self::Refines {
            relations: abstraction.evaluator.initial(),
            reached: BTreeSet::new(),
            disks: vec![Arc::default(); processes],
        }
    }

    /// The abstract state and the disks, or else the sentence about the guard that was false.
    pub fn open<'a>(
        &'a self,
        abstraction: &'a Abstraction,
    ) -> Result<(AbstractState<'a>, &'a Disks<P>), &'a str> {
        match self {
            Self::Refines {
                relations,
                reached,
                disks,
            } => {
                let state = AbstractState {
                    abstraction,
                    relations: relations.clone(),
                    reached: reached.clone(),
                    violation: None,
                };
                Ok((state, disks))
            }
            Self::Violated { sentence, .. } => Err(sentence),
        }
    }

    /// The history after a process has sent a message, or has taken a request.
    pub fn after<M: Mapping<Protocol = P>>(
        &self,
        mapping: &M,
        envelope: Envelope<&Message<P>>,
    ) -> Option<Self> {
        let (mut state, disks) = self.open(mapping.abstraction()).ok()?;
        let mut disks = disks.to_vec();
        let (from, to) = (process(envelope.src), process(envelope.dst));
        match envelope.msg {
            Message::Own(adapter::Message::Peer(it)) => mapping.sent(&mut state, from, to, it),
            Message::Own(adapter::Message::Output(it)) => mapping.emitted(&mut state, from, it),
            Message::Own(adapter::Message::Request(it)) => mapping.submitted(&mut state, it),
            Message::Own(_) => return None,
            Message::Stored(Contents(disk)) => {
                mapping.stored(&mut state, from, &disks[from.index()], disk);
                disks[from.index()] = Arc::new(disk.clone());
            }
        }
        Some(match state.violation {
            Some(sentence) => Self::Violated {
                relations: state.relations,
                sentence,
            },
            None => Self::Refines {
                relations: state.relations,
                reached: state.reached,
                disks,
            },
        })
    }

    pub fn has_reached(&self, witness: &str) -> bool {
        matches!(self, Self::Refines { reached, .. } if reached.contains(witness))
    }

    /// Permutes the processes. `rename` does that inside a disk.
    pub fn renamed(
        &self,
        abstraction: &Abstraction,
        to: &IdPermutation,
        rename: &dyn Fn(&P::Durable, &IdPermutation) -> P::Durable,
    ) -> Self {
        let mut renamed = self.clone();
        if let Self::Refines {
            relations, disks, ..
        } = &mut renamed
        {
            let element = |id: Element| process(to.of(Id::from(id as usize))).0.into();
            let sort = abstraction.process_sort;
            *relations = abstraction.evaluator.renamed(relations, sort, &element);
            for (disk, id) in disks.clone().iter().zip(to.ids()) {
                disks[usize::from(id)] = Arc::new(rename(disk, to));
            }
        }
        renamed
    }

    /// The tuples of the abstract state.
    pub fn phrases(&self, abstraction: &Abstraction) -> Vec<String> {
        let (Self::Refines { relations, .. } | Self::Violated { relations, .. }) = self;
        (abstraction.evaluator).describe_state(relations, &abstraction.name)
    }
}

fn process(id: Id) -> ProcessId {
    ProcessId(usize::from(id) as u16)
}
