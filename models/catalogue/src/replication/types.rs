//! The types of the actor model, for the modules that build and explain it.

use quorate::protocol::ProcessId;
use quorate_checker::ModelCheck;
use stateright::actor::{ActorModel, Id};

use super::history::History;
use super::site::{Member, State};
use super::{Copies, Replicated};

pub(crate) type Model<P> = ActorModel<Member<P>, (), History>;
pub(crate) type Unphased<P> = ModelCheck<Model<P>>;

/// What an actor holds, or `None` if it is not a replica.
pub(super) fn copies<P: Replicated>(protocol: &P, id: Id, state: &State<P>) -> Option<Copies> {
    protocol.copies(ProcessId(usize::from(id) as u16), &state.site()?.process)
}
