//! Messages that can change nothing any more are left out of states: when that is right, and whether it is so here.
//!
//! A message is *spent* if a rule of the [`Application`] says so: one condition on its sender, one on its receiver, one on
//! the application's view. A spent message is forgotten as soon as it is spent ([`System::is_spent`]). That is a claim
//! about the protocol's code, so [`System::check_forgetting`] asks the code, at the end of a search.
//!
//! # The claim
//!
//! The *whole model* keeps spent messages in flight. (They push out no other message there, on a link with a `link_max`.) Its states without their spent messages, in flight and held back, are those of the reduced
//! model; so are its steps, but for deliveries and drops of spent messages, which lead to the same state without spent
//! messages. Hence a claim about processes, views and messages that are not spent has the same answer in both. Where timers
//! are accurate this needs one thing more: that the whole model comes to rest where the reduced model does.
//!
//! # What is checked
//!
//! A *part* is what a process knows and what its disk holds ([`Knowledge`]). The search keeps every distinct part, the
//! steps between them, every distinct view, and every message that was ever sent ([`Interned`]). Messages are asked about one
//! by one; the answers that they get join them. For each message *m*, and each rule that calls *m* spent somewhere:
//!
//! 1. *Spent for good.* Each step from a part that meets the rule's condition leads to one that meets it: of senders,
//!    receivers and views alike, and whatever happens: deliveries, timers, requests, flushes, crashes, recoveries. A request
//!    counts only if some view that meets the rule's condition allows it.
//! 2. *In vain.* Each part that takes input, and meets the condition on the receiver, is stepped with *m*. It writes nothing,
//!    emits nothing, asks for no report, and its state stays as it is.
//! 3. *Answered in vain.* What it sends thereupon is lost, or spent: for the part that sends it; for each part that meets
//!    the rule's condition on the sender of *m*, if that is whom the answer goes to, or else for every part of whoever it
//!    goes to; and for each view that meets the rule's condition.
//! 4. *Answers end.* No message gets, by way of answers, an answer equal to itself.
//!
//! # Why that is enough
//!
//! By induction over the steps of a run of the whole model: after each, the state without spent messages is one that the
//! search has found; whatever is spent in it is among the messages asked about; and whatever was spent still is.
//!
//! * *A step other than a delivery or a drop of a spent message.* The process, its timers, the view and the budgets are as
//!   in the state that the search has found, so the same step is there: its outcome is among those looked at, and what it
//!   sends is among the messages asked about. A process may hold back spent messages besides. No condition sees that (that is
//!   why it gets [`Knowledge`], not [`Process`]), nor does the protocol's step, and a crash drops them. The step changes one part
//!   or the view: by 1 what was spent is.
//! * *A delivery of a spent message.* The rule's conditions are met by the parts and the view of this state, which are among
//!   those looked at. By 2 nothing but the network or what is held back changes, by 3 only by spent messages. What is held
//!   back is sent later, or lost, and is then still spent by 1. A receiver that is down, or that first needs a flush, takes no
//!   input; 1 carries spentness over its recovery or its flush, and then it is asked.
//! * *The other way round* each step of the reduced model is one of the whole model, at once or, on a FIFO link, after the
//!   spent messages in front of the one that is delivered. They can be delivered wherever that one can.
//! * *Rest.* By 4 only finitely many deliveries of spent messages follow each other, so the whole model comes to rest where the
//!   reduced model is at rest, and no fair run consists of them.
//!
//! # What is not checked
//!
//! * That messages are lost which [`Application::is_lost`] names is an assumption of the model.
//! * [`Application::withholds`] must not look at the network, nor may a property whose answer is to hold of spent messages.
//! * A drop in the budget may be wasted on a spent message. The whole model can do less afterwards, never more.
//! * The conditions of a rule on sender and receiver are looked at one by one, so that the work is parts × messages. Parts
//!   that never meet are not told from those that do: a violation may be one that no run shows. So a violation
//!   searches for a [run of the whole model](System::whole).
//! * In a [quotient](quorate_checker::quotient) numbers mean nothing but their order. What was found are parts of
//!   representatives, and a spent message is not renamed along with the state that forgets it. So each message is asked about
//!   with all numbers up to the highest that was met, and with one below the lowest ([`Application::with_other_numbers`]). A
//!   number between two of a part that are next to each other is not among them.

use derive_where::derive_where;
use quorate::protocol::{ProcessId, Protocol, Release};

use crate::ids::interned::Interned;
use crate::ids::{Scratch, inquiry};
use crate::model::store::Stores;
use crate::model::{Application, System, SystemState};
use crate::processes::text::Notation;
use crate::processes::{Action, Envelope, Process};

/// The result of [`System::check_forgetting`].
#[derive_where(Debug)]
pub struct Asked<P: Protocol + 'static> {
    /// How many messages count as spent, with some sender, receiver and view that were found.
    pub messages: usize,
    /// How many parts were found, of all processes.
    pub parts: usize,
    /// How many times a spent message was delivered.
    pub deliveries: usize,
    /// The first violation that was found, if there is any.
    pub violation: Option<Violation<P>>,
}

/// A message that counts as spent, and is not.
#[derive_where(Clone, Debug)]
pub struct Violation<P: Protocol + 'static> {
    /// The message.
    pub message: Envelope<P::Message>,
    /// Why it is not spent.
    pub fault: Fault<P>,
}

/// Why a message that counts as spent is not.
#[derive_where(Clone, Debug)]
pub enum Fault<P: Protocol + 'static> {
    /// It is spent for good only until this step of its sender or receiver.
    Revived {
        /// The process before.
        before: Process<P>,
        /// The process afterwards.
        after: Process<P>,
    },
    /// It is spent for good only until the application asks, or is told, something.
    RevivedByView,
    /// It changes its receiver.
    Changes {
        /// The receiver, before.
        receiver: Process<P>,
        /// The effects that the message would have there, and the state that it would lead to, in words.
        consequences: Vec<String>,
    },
    /// Its receiver answers it, and the answer is not spent.
    Answered {
        /// The receiver.
        receiver: Process<P>,
        /// The answer.
        answer: Envelope<P::Message>,
    },
    /// It is answered, the answer is, and so on for ever.
    Endless,
    /// The receiver's own code panics.
    Panics {
        /// The receiver, before.
        receiver: Process<P>,
        /// The panic's message.
        message: String,
    },
}

impl<P: Protocol + 'static> Violation<P> {
    /// The violation in sentences. Processes have these names.
    pub fn sentences(&self, names: &[String]) -> Vec<String> {
        self.sentences_in(Notation::PLAIN, names)
    }

    pub(crate) fn sentences_in(&self, notation: Notation, names: &[String]) -> Vec<String> {
        let name = |id: ProcessId| &names[id.index()];
        let envelope = |envelope: &Envelope<P::Message>| {
            let Envelope { from, to, message } = envelope;
            format!(
                "{} from {} to {}",
                notation.debug(message),
                name(*from),
                name(*to)
            )
        };
        let known = |process: &Process<P>| match process.state() {
            Some(knows) => format!("{}, {}", name(process.id), notation.debug(knows)),
            None => format!(
                "{}, down, disk: {}",
                name(process.id),
                notation.debug(&process.durable)
            ),
        };
        let mut sentences = vec![format!(
            "{} is treated as obsolete",
            envelope(&self.message)
        )];
        sentences.extend(match &self.fault {
            Fault::Revived { before, after } => vec![
                format!("it is obsolete at {}", known(before)),
                format!("but one step later it is not obsolete at {}", known(after)),
            ],
            Fault::RevivedByView => {
                vec!["but it stops being obsolete after a later request or output".into()]
            }
            Fault::Changes {
                receiver,
                consequences,
            } => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the process will {}", consequences.join(", ")),
            ],
            Fault::Answered { receiver, answer } => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the reply is {}, which is not obsolete", envelope(answer)),
            ],
            Fault::Endless => vec!["but it starts an endless chain of replies".into()],
            Fault::Panics { receiver, message } => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the protocol's code panics: {message}"),
            ],
        });
        sentences
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// Whether a message can change nothing any more, by one of the application's rules. States that differ in such
    /// messages only are one.
    pub fn is_spent(&self, state: &SystemState<P, A>, envelope: &Envelope<P::Message>) -> bool {
        let message = self
            .tables
            .message(self.message_id(envelope.clone()))
            .message;
        (self.on_ids()).is_spent(&self.ids_of(state), message, &mut Scratch::default())
    }

    /// The whole model: spent messages stay in flight.
    pub fn whole(mut self) -> Self {
        self.tables.forgetting.keeps_spent = true;
        self
    }

    /// Of the whole model: whether a step leaves spent what is spent, and a delivery of a spent message changes nothing.
    pub fn keeps_spent_messages_spent(
        &self,
        state: &SystemState<P, A>,
        action: &Action<P>,
        next: &SystemState<P, A>,
    ) -> bool {
        let is_spent = |at, envelope: &Envelope<P::Message>| {
            self.application.is_lost(envelope) || self.is_spent(at, envelope)
        };
        let revived = |envelope: &Interned<Envelope<P::Message>>| {
            self.is_spent(state, envelope) && !self.is_spent(next, envelope)
        };
        let stays_spent = !state.network.in_flight().any(|envelope| revived(&envelope));
        let Action::Deliver(delivered) = action else {
            return stays_spent;
        };
        if !self.is_spent(state, delivered) {
            return stays_spent;
        }
        let (before, after) = (
            &state.processes[delivered.to.index()],
            &next.processes[delivered.to.index()],
        );
        let outboxes = [state, next].map(|at| &at.network.outboxes[delivered.to.index()]);
        let sent = outboxes[1].beyond(outboxes[0]);
        let held = |process: &Process<P>| {
            let pending = process.pending();
            let releases = pending.flat_map(|pending| pending.releases.clone());
            releases.collect::<Vec<Release<P>>>()
        };
        let records = |process: &Process<P>| process.pending_len();
        let held_before = held(before);
        let held_in_vain = |release: &Release<P>| match release {
            _ if held_before.contains(release) => true,
            Release::Send { to, message } => {
                let (from, to, message) = (delivered.to, *to, message.clone());
                is_spent(next, &Envelope { from, to, message })
            }
            Release::Emit(_) | Release::Durable(_) => false,
        };
        stays_spent
            && before.knowledge() == after.knowledge()
            && records(before) == records(after)
            && held(after).iter().all(held_in_vain)
            && state.view == next.view
            && sent.iter().all(|envelope| is_spent(next, envelope))
    }

    /// Asks the protocol about each message that was ever sent and counts as spent. The search that this system was made for
    /// is over, and has visited every state.
    pub fn check_forgetting(&self) -> Asked<P> {
        let inquired = self.on_ids().check_forgetting();
        Asked {
            messages: inquired.messages,
            parts: inquired.parts,
            deliveries: inquired.deliveries,
            violation: (inquired.violation).map(|violation| self.stores.violation(violation)),
        }
    }
}

impl<P: Protocol + 'static> Stores<P> {
    pub(crate) fn violation(&self, (message, fault): inquiry::Violation) -> Violation<P> {
        let process = |id| Process::clone(&self.processes.get(id));
        let envelope = |id| Envelope::clone(&self.network.envelopes.get(id));
        Violation {
            message: envelope(message),
            fault: match fault {
                inquiry::Fault::Revived { before, after } => Fault::Revived {
                    before: process(before),
                    after: process(after),
                },
                inquiry::Fault::RevivedByView => Fault::RevivedByView,
                inquiry::Fault::Changes(receiver, consequences) => Fault::Changes {
                    receiver: process(receiver),
                    consequences,
                },
                inquiry::Fault::Answered { receiver, answer } => Fault::Answered {
                    receiver: process(receiver),
                    answer: envelope(answer),
                },
                inquiry::Fault::Endless => Fault::Endless,
                inquiry::Fault::Panics(receiver, message) => Fault::Panics {
                    receiver: process(receiver),
                    message,
                },
            },
        }
    }
}
