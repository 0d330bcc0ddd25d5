//! Symmetry reduction: states that differ only in which of some interchangeable processes is which are taken for one.
//!
//! Such states are an *orbit* of the group of permutations of these processes (Ip, Dill: *Better verification through symmetry*, Formal Methods in
//! System Design 9, 1996). A search visits one state of each orbit, and counts the others: a state has as many as the group has permutations, divided
//! by those that leave it as it is.
//!
//! # What is claimed, and how that is checked
//!
//! The reduction is right if protocol, application and claims do not prefer any of these processes: a step of a state that is permuted is the permuted
//! step. Ids are permuted by [`Permute`], which sees neither arithmetic with ids nor an order that follows them. So the code is asked:
//!
//! * At the end of a search, `differences` steps each process that was found in the place of others, with each thing that has happened to it: under all
//!   permutations of up to 3 interchangeable processes, and under 5 if there are more. The outcome must be the permuted outcome. Likewise for the
//!   application's requests, and for what it remembers.
//! * During a search, each claim about states must say the same of two states of each orbit, and two states of one orbit in eight must have the same
//!   steps ([`SAME_STEPS`]). That covers the environment, and what processes do together.

use std::sync::atomic::Ordering::Relaxed;

use quorate::protocol::{DiskState, Driver, Permutation, Permute, ProcessSet, Protocol, Release};
use quorate_checker::quotient::{Comparable, Quotient, Representative, SAME_STEPS};
use quorate_checker::{Claimed, Condition, Property};

use crate::ids::permutations::Symmetry;
use crate::ids::scope::{Reads, scoped};
use crate::ids::{Id, Part};
use crate::model::fairness::of_classes;
use crate::model::scoped::on_classes;
use crate::model::{Application, CanonicalForm, Permuting, System, SystemState};
use crate::processes::Process;
use crate::processes::other_words::hold_back_of;

mod differences;

/// A protocol whose data can be [permuted](Permute).
pub trait Permutable:
    Protocol<
        State: Permute,
        Message: Permute,
        Timer: Permute,
        Durable: Permute + DiskState<Record: Permute>,
        Request: Permute,
        Output: Permute,
    >
{
}
impl<P> Permutable for P where
    P: Protocol<
            State: Permute,
            Message: Permute,
            Timer: Permute,
            Durable: Permute + DiskState<Record: Permute>,
            Request: Permute,
            Output: Permute,
        >
{
}

/// The classes of a model's states that differ only in which of these processes is which, and the claims about states and steps. Claims about fair
/// runs are left out: in an orbit, a process that is treated unfairly cannot be told from the others. A system that [settles](crate::settle) keeps
/// them, because its search allows for that. Check it with [`explore`](crate::explore) or on the command line.
pub fn orbits<P, A>(
    claimed: Claimed<System<P, A>>,
    interchangeable: Vec<ProcessSet>,
) -> Claimed<Quotient<System<P, A>>>
where
    P: Permutable + 'static,
    A: Application<P, View: Permute> + 'static,
    System<P, A>: Comparable<State = SystemState<P, A>>,
{
    let Claimed {
        mut model,
        properties,
        mut fairness,
    } = claimed;
    let (mut of_fair_runs, properties): (Vec<_>, Vec<_>) = properties
        .into_iter()
        .partition(|property| property.condition.is_liveness());
    let mut left_out = Vec::new();
    if model.tables.settles.is_none() {
        left_out.extend(of_fair_runs.drain(..).map(|property| property.name));
        fairness.clear();
    }
    let symmetry = Symmetry::new(interchangeable, model.tables.process_count, left_out);
    let canonical: CanonicalForm<P, A> = |system, state| {
        let (state, mut representative) = (system.ids_of(state), system.ids_of(state));
        system.on_ids().orbit(&state, &mut representative);
        system.typed(&representative)
    };
    model.tables.symmetry = Some(symmetry);
    model.permuting = Some(Permuting {
        part: System::permuted_part,
        canonical,
        differences: System::differences,
    });
    let mut properties: Vec<_> = properties.into_iter().map(on_classes).collect();
    let claims = properties.clone();
    properties.push(Property::holds(
        SAME_STEPS,
        Condition::Always(scoped!(
            |orbits: &Quotient<System<P, A>>, state: &Representative<SystemState<P, A>>| {
                // A search asks this once of each orbit.
                orbits.model.count_orbit(state);
                orbits.has_same_steps(state, &[], &claims, System::another)
            },
            Reads::Everything.into()
        )),
    ));
    properties.extend(of_fair_runs.into_iter().map(on_classes));
    Claimed {
        model: Quotient::new(model, canonical),
        properties,
        fairness: fairness.into_iter().map(of_classes).collect(),
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// The number of states that the orbits stand for which a search has visited; none if it does not take states for one.
    pub fn states_in_orbits(&self) -> Option<usize> {
        let symmetry = self.tables.symmetry.as_ref()?;
        Some(symmetry.states.load(Relaxed))
    }

    /// The names of the claims about fair runs that were left out, because states are taken for one.
    pub fn left_out(&self) -> &[&'static str] {
        let symmetry = self.tables.symmetry.as_ref();
        symmetry.map_or(&[], |symmetry| &symmetry.left_out)
    }

    /// The first difference between interchangeable processes, in sentences; none if there is no difference. `None` if no processes are taken for
    /// interchangeable. The search that this system was made for is over, and has visited every orbit.
    pub fn check_symmetry(&self) -> Option<Vec<String>> {
        Some((self.permuting.as_ref()?.differences)(self))
    }
}

impl<P, A> System<P, A>
where
    P: Permutable + 'static,
    A: Application<P, View: Permute> + 'static,
{
    fn permuted_part(&self, part: Part, to: &Permutation) -> Id {
        match part {
            Part::Process(id) => {
                self.process_id(permuted_process(&self.stores.processes.get(id), to))
            }
            Part::Message(id) => self.message_id(self.envelope(id).permuted(to)),
            Part::View(id) => {
                let view = self.views.get(id);
                self.view_id_with(view.permuted(to), None, view.memo().3)
            }
        }
    }

    /// Another state of the same orbit. If there is none, the same.
    fn another(&self, state: &SystemState<P, A>) -> SystemState<P, A> {
        self.typed(&self.on_ids().another(&self.ids_of(state)))
    }

    fn count_orbit(&self, state: &SystemState<P, A>) {
        let (system, state) = (self.on_ids(), self.ids_of(state));
        let size = system.orbit(&state, &mut state.clone());
        system.symmetry().states.fetch_add(size, Relaxed);
    }
}

/// Messages that wait one behind the other for a disk are put in the order of their receivers: no network keeps the order of messages to different
/// processes, and a broadcast follows the ids.
fn permuted_process<P: Permutable>(process: &Process<P>, to: &Permutation) -> Process<P> {
    let receiver = |release: &Release<P>| match release {
        Release::Send { to, .. } => Some(*to),
        Release::Emit(_) | Release::Durable(_) => None,
    };
    let driver = process.driver.as_ref().map(|driver| {
        let pending = driver.hold_back.pending().map(|pending| {
            let mut pending = pending.permuted(to);
            let runs = (pending.releases)
                .chunk_by_mut(|one, next| receiver(one).is_some() && receiver(next).is_some());
            runs.for_each(|sends| sends.sort_by_key(receiver));
            pending
        });
        Driver {
            state: driver.state.permuted(to),
            hold_back: hold_back_of(pending),
        }
    });
    Process {
        id: process.id.permuted(to),
        driver,
        durable: process.durable.permuted(to),
    }
}
