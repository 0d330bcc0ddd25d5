//! Checks eventual consistency as Jepsen's and Maelstrom's checkers define it. Unlike a
//! linearizability check, these checks do not search for an order of the operations.

mod counters;
mod queues;
mod sets;

use clap::ValueEnum;
use hashbrown::HashSet;
use quorate::consistency::{Call, Map, MultiRegister, Mutex, Operation, Register};

use crate::context::{Hints, ObjectKind, Origin};
use crate::datum::{Data, Datum, DatumId};
use crate::notation::Notation;

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum Workload {
    /// The final reads agree, and contain every acknowledged element
    Set,
    /// No element is duplicated, or lost after it was acknowledged or read
    SetFull,
    /// Maelstrom's grow-only set: like set-full, but the final reads must also agree
    GSet,
    /// The same as g-set
    Broadcast,
    /// Each read lies between the acknowledged and the attempted adds
    Counter,
    /// Maelstrom's counter: the final reads agree on a possible sum
    GCounter,
    /// The same as g-counter
    PnCounter,
    /// Every acknowledged element is dequeued or drained
    #[value(alias = "total-queue")]
    Queue,
}

impl Workload {
    pub fn object(self) -> ObjectKind {
        match self {
            Self::Set | Self::SetFull | Self::GSet | Self::Broadcast => ObjectKind::Set,
            Self::Counter | Self::GCounter | Self::PnCounter => ObjectKind::Counter,
            Self::Queue => ObjectKind::Queue,
        }
    }

    pub fn name(self) -> String {
        let value = self.to_possible_value().expect("no variant is skipped");
        value.get_name().to_owned()
    }
}

/// The result of checking one object.
#[derive(Debug, Default)]
pub struct Summary {
    pub object: Option<String>,
    pub operations: usize,
    /// How many items of each kind were checked, such as `("read", 12)`. The noun is singular.
    pub counts: Vec<(&'static str, usize)>,
    pub anomalies: Vec<Anomaly>,
    /// Why the check was inconclusive, if it was. A violation in `anomalies` fails the check even
    /// if this field is set.
    pub undecided: Option<&'static str>,
    pub has_guessed_final_reads: bool,
    pub hints: Hints,
}

/// The result of looking for one kind of anomaly, such as lost elements. `items` lists the
/// occurrences, and may be empty.
#[derive(Debug)]
pub struct Anomaly {
    pub name: &'static str,
    pub meaning: &'static str,
    pub is_violation: bool,
    pub items: Vec<String>,
}

impl Summary {
    pub fn is_violated(&self) -> bool {
        let mut anomalies = self.anomalies.iter();
        anomalies.any(|anomaly| anomaly.is_violation && !anomaly.items.is_empty())
    }

    fn violation(&mut self, name: &'static str, meaning: &'static str, items: Vec<String>) {
        self.anomalies.push(Anomaly {
            name,
            meaning,
            is_violation: true,
            items,
        });
    }

    fn allowed(&mut self, name: &'static str, meaning: &'static str, items: Vec<String>) {
        self.anomalies.push(Anomaly {
            name,
            meaning,
            is_violation: false,
            items,
        });
    }
}

/// The Jepsen-style checkers that apply to a type of object.
pub(crate) trait Workloads: Notation {
    /// Checks the operations of one object, which are in the order of their invocations.
    fn check(
        &self,
        workload: Workload,
        _: &[Call<Self>],
        _: &[Origin],
        _: &Data,
    ) -> Result<Summary, String> {
        let (workload, object) = (workload.name(), Self::NAME);
        Err(format!("{workload} does not apply to a {object}"))
    }
}

impl Workloads for Register<DatumId> {}
impl Workloads for MultiRegister<DatumId> {}
impl Workloads for Map {}
impl Workloads for Mutex {}

const NO_FINAL_READ: &str = "no read is marked as final or began after the last add";

fn marked_reads<Q: PartialEq, A>(
    operations: &[Operation<Q, A>],
    origins: &[Origin],
    read: &Q,
) -> Vec<usize> {
    let is_marked = |at: &usize| {
        let call = &operations[*at];
        origins[*at].is_final && call.request == *read && call.returned.is_some()
    };
    (0..operations.len()).filter(is_marked).collect()
}

/// Finds the final reads, which should see the converged state. Returns indices into `operations`.
///
/// A history file can mark these reads with the field `final?`. If no successful read is marked,
/// each client's last read counts as final, provided that it succeeded and began after the last
/// update.
fn final_reads<Q: PartialEq, A>(
    operations: &[Operation<Q, A>],
    origins: &[Origin],
    read: &Q,
) -> Vec<usize> {
    let marked = marked_reads(operations, origins, read);
    if !marked.is_empty() {
        return marked;
    }
    let updates = operations.iter().filter(|call| call.request != *read);
    let last_update = updates
        .map(|call| call.returned.unwrap_or(call.invoked))
        .max();
    let mut sessions = HashSet::new();
    let is_final = |at: &usize| {
        let call = &operations[*at];
        let is_late_read = call.request == *read && Some(call.invoked) > last_update;
        let is_last = !origins[*at].precedes_failed_read;
        is_late_read && is_last && call.returned.is_some() && sessions.insert(call.session)
    };
    let mut reads: Vec<usize> = (0..operations.len()).rev().filter(is_final).collect();
    reads.reverse();
    reads
}

fn listed(elements: Vec<DatumId>, data: &Data) -> Vec<String> {
    let mut elements: Vec<&Datum> = elements.into_iter().map(|id| data.get(id)).collect();
    elements.sort_unstable();
    elements.iter().map(ToString::to_string).collect()
}
