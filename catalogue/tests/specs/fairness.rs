//! The specs' fairness assumptions, where they group actions differently from those of `System`.

use quorate::protocol::{ProcessId, Protocol};
use quorate_checker::{Fairness, Strength};
use quorate_system::{Action, Application, System};

use super::spec::Named;

/// An assumption of the model, under the name of the spec's action.
pub fn fair<T>(name: &'static str, of_model: T) -> Named<T> {
    Named { name, of_model }
}

/// Weak fairness of each link, even if the network is unordered.
pub fn each_link<P: Protocol, A: Application<P>>() -> Fairness<System<P, A>> {
    Fairness::weak("each link", |_, action: &Action<P>| match action {
        Action::Deliver(it) => Some(u64::from(it.from.0) << 16 | u64::from(it.to.0)),
        _ => None,
    })
}

/// Weak fairness of the recovery of each selected process.
pub fn recoveries<P: Protocol, A: Application<P>>(
    selects: fn(ProcessId) -> bool,
) -> Fairness<System<P, A>> {
    Fairness::weak("recoveries", move |_, action| match action {
        Action::Recover(id) if selects(*id) => Some(id.0.into()),
        _ => None,
    })
}

/// The timers that share a fairness class.
#[derive(Clone, Copy)]
pub enum Per {
    /// Each timer of each process has its own class.
    Timer,
    Process,
    System,
}

/// Fairness of the selected timers.
pub fn timers<P: Protocol, A: Application<P>>(
    strength: Strength,
    per: Per,
    selects: fn(&P::Timer) -> bool,
) -> Fairness<System<P, A>> {
    let each_timer = System::timers().class;
    let weak = Fairness::weak("timers", move |model, action: &Action<P>| match action {
        Action::Timeout(id, timer) if selects(timer) => match per {
            Per::Timer => each_timer(model, action),
            Per::Process => Some(id.0.into()),
            Per::System => Some(0),
        },
        _ => None,
    });
    Fairness { strength, ..weak }
}
