//! Accessors for a step's input, messages and outputs. Models use them to detect which protocol
//! features a step exercises. The features are listed in `features.txt`.

use quorate::protocol::Protocol;
use quorate_system::{Action, Event};

pub fn received<P: Protocol>(action: &Action<P>) -> Option<&P::Message> {
    match action {
        Action::Deliver(envelope) => Some(&envelope.message),
        _ => None,
    }
}

pub fn submitted<P: Protocol>(action: &Action<P>) -> Option<&P::Request> {
    match action {
        Action::Submit(_, request) => Some(request),
        _ => None,
    }
}

pub fn fired<P: Protocol>(action: &Action<P>) -> Option<&P::Timer> {
    match action {
        Action::Timeout(_, timer) => Some(timer),
        _ => None,
    }
}

/// Whether the process with this id takes the step.
pub fn is_at<P: Protocol>(action: &Action<P>, id: usize) -> bool {
    action
        .process()
        .is_some_and(|process| process.index() == id)
}

pub fn sent<P: Protocol>(events: &[Event<P>]) -> impl Iterator<Item = &P::Message> {
    events.iter().filter_map(|event| match event {
        Event::Sent(envelope, _) => Some(&envelope.message),
        _ => None,
    })
}

pub fn outputs<P: Protocol>(events: &[Event<P>]) -> impl Iterator<Item = &P::Output> {
    events.iter().filter_map(|event| match event {
        Event::Told(_, output) => Some(output),
        _ => None,
    })
}
