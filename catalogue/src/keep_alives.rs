//! Models slow links, on which a process receives keep-alives while a long message is arriving.
//!
//! The model sends each keep-alive as a separate message, which may be delayed or duplicated. A
//! keep-alive may arrive even if the long message never does. This also happens in a real cluster:
//! if a follower has no disk space for a long message, it treats the message as a keep-alive.

use quorate::protocol::{Effect, Protocol};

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
