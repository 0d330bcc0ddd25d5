//! Derives timer effects from changes of state, so that handlers need not set or cancel timers.

use super::{Effects, Input, Protocol};

/// Runs `step`, then sets and cancels timers so that exactly those in `timers(state)` are running.
///
/// * A timer that has just fired is set again if the new state still lists it.
/// * A timeout is ignored as stale if its timer is not set.
/// * No timer is set before [`Input::Start`].
///
/// Do not use this function in a protocol that wraps another. Every step would compare the timers
/// of all inner instances, such as transactions or registers. The wrapper should instead forward
/// the inner protocol's timer effects, and set its own timers explicitly.
///
/// To *restart* a running timer, a handler must call [`Effects::set_timer`] itself.
#[inline]
pub fn with_timers<P: Protocol + ?Sized, S, T: AsRef<[P::Timer]>>(
    state: &mut S,
    timers: impl Fn(&S) -> T,
    input: Input<P>,
    effects: &mut dyn Effects<P>,
    step: impl FnOnce(&mut S, Input<P>, &mut dyn Effects<P>),
) {
    let before = (!matches!(input, Input::Start(_))).then(|| timers(state));
    let before = before.as_ref().map_or(&[][..], AsRef::as_ref);
    let expired = match &input {
        Input::Timeout(timer) if !before.contains(timer) => return,
        Input::Timeout(timer) => Some(timer.clone()),
        _ => None,
    };
    step(state, input, effects);
    let is_running = |timer: &P::Timer| before.contains(timer) && expired.as_ref() != Some(timer);
    let after = timers(state);
    let after = after.as_ref();
    // Most steps change no timer.
    if expired.is_none() && (core::ptr::eq(before, after) || before == after) {
        return;
    }
    for timer in before {
        if is_running(timer) && !after.contains(timer) {
            effects.cancel_timer(timer.clone());
        }
    }
    for timer in after {
        if !is_running(timer) {
            effects.set_timer(timer.clone());
        }
    }
}
