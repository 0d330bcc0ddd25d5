//! Models slow links, on which a process receives keep-alives while a long message is arriving.
//!
//! The model sends each keep-alive as a separate message. A keep-alive may therefore be delayed or
//! duplicated. It may also arrive without the long message, which really happens at a follower
//! whose disk is nearly full.

use quorate::protocol::{Effect, Protocol};

/// Inserts a keep-alive before each sent message for which `keep_alive` returns one.
pub(crate) fn announce<P: Protocol>(
    effects: Vec<Effect<P>>,
    keep_alive: fn(&P::Message) -> Option<P::Message>,
) -> Vec<Effect<P>> {
    let mut all = Vec::new();
    for effect in effects {
        if let Effect::Send { to, message } = &effect {
            all.extend(keep_alive(message).map(|message| Effect::Send { to: *to, message }));
        }
        all.push(effect);
    }
    all
}
