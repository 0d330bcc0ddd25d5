//! Injects bugs into a protocol without changing its code.
//!
//! A protocol makes its key decisions, such as whether to grant a vote, in the methods of its
//! `Rules` trait. To inject a wrong decision, override one of those methods. For other bugs,
//! [`Mutated`] can rewrite a step's sends and disk writes, alter the recovered state, or suppress a
//! timer.

use std::fmt::{self, Debug};

use derive_where::derive_where;
#[doc(inline)]
pub use quorate::mutant::{
    ForgottenTimer, Mutated, RewriteEffects, RewriteRecovered, RewriteReplaced, unforced,
};
use quorate::protocol::{Effect, Protocol};

/// A protocol with the same associated types as `P`, but possibly different behaviour.
pub trait Like<P: Protocol>:
    Protocol<
        State = P::State,
        Message = P::Message,
        Timer = P::Timer,
        Durable = P::Durable,
        Request = P::Request,
        Output = P::Output,
    >
{
}

impl<P, Q> Like<P> for Q
where
    P: Protocol,
    Q: Protocol<
            State = P::State,
            Message = P::Message,
            Timer = P::Timer,
            Durable = P::Durable,
            Request = P::Request,
            Output = P::Output,
        >,
{
}

/// A bug to inject.
#[derive_where(Clone, Copy)]
pub enum Bug<R: Copy, P: Protocol> {
    /// The protocol makes a wrong decision in one method of its `Rules` trait. Holds the name of
    /// that method, and the faulty implementation of the trait.
    Rule(&'static str, R),
    /// A step's effects, such as sends and disk writes, are altered or reordered.
    Effects(RewriteEffects<P>),
    /// Recovery loses or alters durable state.
    Recovered(RewriteRecovered<P>),
    /// A timer is never set.
    Forgotten(ForgottenTimer<P>),
}

impl<R: Copy, P: Protocol> Bug<R, P> {
    /// Builds a protocol that has this bug. The closure `protocol` constructs the underlying
    /// protocol. Its argument is the faulty `Rules` implementation for a `Bug::Rule`, and `None`
    /// for any other bug.
    pub fn put_into(&self, protocol: impl FnOnce(Option<R>) -> P) -> Mutated<P> {
        let rules = match self {
            Bug::Rule(_, wrong) => Some(*wrong),
            Bug::Effects(_) | Bug::Recovered(_) | Bug::Forgotten(_) => None,
        };
        let mut mutated = Mutated::of(protocol(rules));
        match *self {
            Bug::Rule(..) => {}
            Bug::Effects(rewrite) => mutated.effects = Some(rewrite),
            Bug::Recovered(rewrite) => mutated.recovered = Some(rewrite),
            Bug::Forgotten(is_forgotten) => mutated.forgotten = Some(is_forgotten),
        }
        mutated
    }
}

impl<R: Copy, P: Protocol> Debug for Bug<R, P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Bug::Rule(rule, _) => write!(f, "the rule {rule}"),
            Bug::Effects(_) => write!(f, "effects"),
            Bug::Recovered(_) => write!(f, "recovery"),
            Bug::Forgotten(_) => write!(f, "timers"),
        }
    }
}

/// Replaces each sent message for which `other` returns a substitute.
pub fn instead<P: Protocol>(
    mut effects: Vec<Effect<P>>,
    other: impl Fn(&P::Message) -> Option<P::Message>,
) -> Vec<Effect<P>> {
    for effect in &mut effects {
        if let Effect::Send { message, .. } = effect
            && let Some(other) = other(message)
        {
            *message = other;
        }
    }
    effects
}
