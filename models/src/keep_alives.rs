//! Models slow links, on which a process receives keep-alives while a long message is arriving.
//!
//! The keep-alive travels as a message of its own. It may therefore also arrive late, repeatedly,
//! or instead of its message, as it does at a follower whose disk is nearly full.

use quorate::protocol::{Effect, Protocol};

/// Sends a keep-alive before each message that has one.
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
