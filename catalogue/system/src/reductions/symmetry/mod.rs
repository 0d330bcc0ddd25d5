//! Symmetry reduction (Ip and Dill, *Better verification through symmetry*, 1996).
//!
//! An *orbit* is a set of states that differ only by a permutation of interchangeable processes.
//!
//! * **Claim:** it suffices to search one state of each orbit.
//! * **Condition:** the protocol, the application and the properties commute with each permutation.
//!   Code that orders process ids or does arithmetic on them may violate this condition.
//! * **Checked:** after the search, `differences` repeats each process step and application step
//!   under every permutation. During the search, [`SAME_STEPS`] checks that each state property
//!   gives the same result throughout an orbit. At first it compares all states of each orbit.
//!   After `IMAGES_MAX` states in total, it compares only two states per orbit. For one orbit in
//!   eight, it compares transitions too.

use std::sync::atomic::Ordering::Relaxed;

use quorate::protocol::{DiskState, Driver, Permutation, Permute, ProcessSet, Protocol, Release};
use quorate_checker::quotient::{Comparable, Quotient, Representative, SAME_STEPS};
use quorate_checker::short::sort_short;
use quorate_checker::{Claimed, Condition, Property};

use crate::ids::permutations::Symmetry;
use crate::ids::{Id, Part};
use crate::model::fairness::of_classes;
use crate::model::scoped::on_classes;
use crate::model::{Application, CanonicalForm, Permuting, System, SystemState};
use crate::processes::Process;
use crate::processes::other_words::hold_back_of;

mod differences;

/// A property must give the same result on all permutations of a state. At first, the search tests
/// every permutation of each state that it visits. After this many tests in total, the search tests
/// only one permutation of each state.
const IMAGES_MAX: usize = 8192;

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

/// Reduces a model by symmetry among the processes in each `interchangeable` set. Check the reduced
/// model with [`explore`](crate::explore) or on the command line.
///
/// Liveness properties are dropped, except under [partial synchrony](crate::settle). The reduction
/// may rename the processes at every step. To see that the same process waits forever, a search
/// must track those renamings, and only the search for partial synchrony does so.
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
        Condition::always(
            move |orbits: &Quotient<System<P, A>>, state: &Representative<SystemState<P, A>>| {
                // A search evaluates this predicate once per orbit, so this is the place to add the
                // orbit's size to the total number of states.
                orbits.model.count_orbit(state);
                orbits.has_same_steps(state, &[], &claims, System::another)
                    && agrees_with_images(orbits, state.canonical(), &claims)
            },
        ),
    ));
    properties.extend(of_fair_runs.into_iter().map(on_classes));
    Claimed {
        model: Quotient::new(model, canonical),
        properties,
        fairness: fairness.into_iter().map(of_classes).collect(),
    }
}

fn agrees_with_images<P, A>(
    orbits: &Quotient<System<P, A>>,
    state: &SystemState<P, A>,
    properties: &[Property<Quotient<System<P, A>>>],
) -> bool
where
    P: Permutable + 'static,
    A: Application<P, View: Permute> + 'static,
    System<P, A>: Comparable<State = SystemState<P, A>>,
{
    let system = orbits.model.on_ids();
    let Symmetry {
        compared,
        differs,
        permutations,
        ..
    } = system.symmetry();
    // To save time, skip this check once it has covered `IMAGES_MAX` permuted states. Never skip it
    // after it has failed, because it must fail again when the counterexample is replayed.
    if compared.load(Relaxed) > IMAGES_MAX && !differs.load(Relaxed) {
        return true;
    }
    compared.fetch_add(permutations.len(), Relaxed);
    let [own, mut image] = [(); 2].map(|()| orbits.model.ids_of(state));
    let agrees = (1..permutations.len()).all(|at| {
        system.permute(&own, at, &mut image);
        orbits.agree([state, &orbits.model.typed(&image)], properties)
    });
    differs.fetch_or(!agrees, Relaxed);
    agrees
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Checks that the model's steps treat interchangeable processes alike. Call this only after an
    /// exhaustive search.
    ///
    /// Returns a description of the first asymmetry as lines of text, or an empty list if the steps
    /// are symmetric. Returns `None` if symmetry reduction is off.
    #[doc(hidden)]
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
                self.view_id_with(view.permuted(to), view.memo().stage)
            }
        }
    }

    fn another(&self, state: &SystemState<P, A>) -> SystemState<P, A> {
        self.typed(&self.on_ids().another(&self.ids_of(state)))
    }

    fn count_orbit(&self, state: &SystemState<P, A>) {
        let (system, state) = (self.on_ids(), self.ids_of(state));
        let size = system.orbit(&state, &mut state.clone());
        system.symmetry().states.fetch_add(size, Relaxed);
    }
}

/// Permutes the process ids in `process`.
///
/// A process may queue outgoing messages until its next disk flush. A broadcast queues them in the
/// order of the receivers' ids, and a permutation breaks that order. This function therefore sorts
/// consecutive messages by receiver again. Sorting is sound, because no network preserves the order
/// of messages to different receivers.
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
            runs.for_each(|sends| sort_short(sends, receiver));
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
