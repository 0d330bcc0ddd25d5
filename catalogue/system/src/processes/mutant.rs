//! Injects bugs into a protocol without changing its code.
//!
//! A protocol makes its key decisions, such as whether to grant a vote, in the methods of its
//! `Rules` trait. To inject a wrong decision, override one of those methods. For other bugs,
//! [`Mutated`] can rewrite a step's sends and disk writes, alter the recovered state, or suppress a
//! timer.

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
