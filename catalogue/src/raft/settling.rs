//! The liveness properties of Raft under partial synchrony.

use quorate_checker::Property;
use quorate_system::Settling;

use super::Model;
use super::application::View;
use super::bounded_liveness::ANSWERS_READS;
use super::parameters::Parameters;
use super::properties::AnyRaft;
use super::transfers::ENDS;
use crate::logs::goals::Goals;
use crate::presentation::properties;

properties! {
    RESPONDS = "a client that retries gets its response",
        title "A client that retries eventually gets its response";
}

pub(super) fn goals<P: AnyRaft>(parameters: &Parameters) -> (Vec<Property<Model<P>>>, Settling<P>) {
    let commands = parameters.commands;
    let are_answered = Box::new(move |view: &View| view.has_answers(commands));
    let goals = Goals {
        servers: (parameters.servers, 0),
        transfers_end: (parameters.transfers > 0).then_some(ENDS),
        reads_end: (parameters.reads > 0).then_some(ANSWERS_READS),
        retries_end: parameters.persistent.then_some((RESPONDS, are_answered)),
    };
    goals.build()
}
