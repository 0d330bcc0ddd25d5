//! Removes *obsolete* messages from states: those that can no longer have an effect.
//!
//! The model's [`Application`] supplies rules that identify obsolete messages. Each rule has three
//! tests. They compare a message with its sender's state, with its receiver's state, and with the
//! *view* (the history of client requests and outputs). The message is obsolete if it passes all
//! three tests of some rule ([`System::is_spent`]).
//!
//! The *reduced model* removes obsolete messages at once. The *unreduced model* keeps them in
//! flight. It counts obsolete and other messages separately against a link's capacity (`link_max`),
//! so obsolete messages never displace the others.
//!
//! * **Claim:** the two models differ only in obsolete messages (in flight or awaiting a disk
//!   flush), and in the steps that deliver or drop those. The models become quiescent in the same
//!   states, which matters because accurate timers wait for quiescence. So they agree on properties
//!   of processes, views and all other messages.
//! * **Condition:** items 1 to 4 below hold for each message and each rule that makes it obsolete.
//! * **Checked:** by `System::check_forgetting`, which runs the protocol's code after the search.
//!
//! # Conditions
//!
//! A *local state* is a process's volatile state and disk ([`Knowledge`]). The check covers every
//! local state, view, step and message that the search stored ([`Interned`]), and all replies to
//! obsolete messages. A local state or a view *matches* if the rule's test on it passes.
//!
//! 1. *Stability.* A matching sender, receiver or view still matches after every step, including a
//!    crash or a recovery. The check skips a client request if no matching view lets a client
//!    submit that request.
//! 2. *No effect.* When a matching receiver handles the message, its state does not change. It
//!    writes nothing, emits no output and does not call `report_durable`.
//! 3. *Obsolete replies.* If a matching receiver replies, the reply is itself lost or obsolete.
//!    This must hold for every matching view and every local state of the reply's destination. If
//!    the destination is the original sender, only its matching local states count. The sender test
//!    on the reply uses the local state that replies.
//! 4. *Termination.* No chain of replies leads from a message back to the same message.
//!
//! # Proof sketch
//!
//! The proof is by induction on a run of the unreduced model. The hypothesis for each state is: (a)
//! the search found the state, minus its obsolete messages; (b) the check covered those messages;
//! and (c) they stay obsolete.
//!
//! * *A step that neither delivers nor drops an obsolete message.* The reduced state has the same
//!   process, timers, view and fault budgets, so the search took the same step. Obsolete messages
//!   that await a flush do not matter: a crash drops them, and neither the protocol nor a rule sees
//!   them (rules get [`Knowledge`], not [`Process`]). By 1, obsolete messages stay obsolete.
//! * *A delivery of an obsolete message.* By 2 and 3, the delivery only produces obsolete replies.
//!   By 1, a reply that awaits a flush is still obsolete when it is sent. Likewise, the message
//!   itself stays obsolete if its receiver must first recover or flush.
//! * *The converse.* The unreduced model can take each step of the reduced model. On a FIFO link,
//!   it first delivers the obsolete messages that are ahead in the queue, which is always possible.
//! * *Quiescence.* By 4, every sequence of deliveries of obsolete messages is finite. Such
//!   deliveries therefore cannot prevent quiescence or form a fair infinite run.
//!
//! # Limits
//!
//! * [`Application::is_lost`] is an assumption of the model, and is not checked.
//! * [`Application::withholds`] must not read the network. If a property reads the network, its
//!   verdict does not cover obsolete messages. The check detects neither kind of read.
//! * Dropping an obsolete message may use up the unreduced model's drop budget. This is harmless,
//!   because a smaller budget enables no new step.
//! * Senders and receivers are checked separately, so the cost is local states × messages. A
//!   violation may thus involve local states that never occur together. To confirm a violation, the
//!   checker searches for a run of the [unreduced model](System::whole).
//! * A [quotient](quorate_checker::quotient) model renumbers ballots (or terms), keeping only their
//!   order. Removed messages are not renumbered, so each message is checked with every ballot in
//!   `lowest_seen - 1..=highest_seen` ([`Application::with_other_numbers`]). The check misses a
//!   ballot that, after renumbering, would lie between two consecutive ballots of a local state.

use quorate::protocol::{ProcessId, Protocol, Release};

use crate::ids::Scratch;
use crate::ids::interned::Interned;
use crate::ids::obsolete_check::{Fault, ObsoleteCheckResult, Violation};
use crate::model::store::Stores;
use crate::model::{Application, System, SystemState};
use crate::processes::text::{Narrator, Notation};
use crate::processes::{Action, Envelope, Process};

impl<P: Protocol + 'static> Stores<P> {
    /// Describes a violation. `names` holds the process names, indexed by id.
    fn violation(
        &self,
        (message, fault): Violation,
        notation: Notation,
        names: &[String],
    ) -> Vec<String> {
        let name = |id: ProcessId| &names[id.index()];
        let envelope = |id| {
            let Envelope { from, to, message } = &*self.network.envelopes.get(id);
            format!(
                "{} from {} to {}",
                notation.debug(message),
                name(*from),
                name(*to)
            )
        };
        let known = |id| {
            let process = self.processes.get(id);
            match process.state() {
                Some(knows) => format!("{}, {}", name(process.id), notation.debug(knows)),
                None => format!(
                    "{}, down, disk: {}",
                    name(process.id),
                    notation.debug(&process.durable)
                ),
            }
        };
        let mut sentences = vec![format!("{} is treated as obsolete", envelope(message))];
        sentences.extend(match fault {
            Fault::Revived { before, after } => vec![
                format!("it is obsolete at {}", known(before)),
                format!("but one step later it is not obsolete at {}", known(after)),
            ],
            Fault::RevivedByView => {
                vec!["but it stops being obsolete after a later request or output".into()]
            }
            Fault::Changes(receiver, consequences) => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the process will {}", consequences.join(", ")),
            ],
            Fault::Answered { receiver, answer } => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the reply is {}, which is not obsolete", envelope(answer)),
            ],
            Fault::Endless => vec!["but it starts an endless chain of replies".into()],
            Fault::Panics(receiver, message) => vec![
                format!("if it is delivered to {}", known(receiver)),
                format!("the protocol's code panics: {message}"),
            ],
        });
        sentences
    }
}

impl<P: Protocol + 'static, A: Application<P> + 'static> System<P, A> {
    /// True if the model declares the message obsolete, which means that the message can no longer
    /// have an effect. States that differ only in obsolete messages are equivalent.
    #[doc(hidden)]
    pub fn is_spent(&self, state: &SystemState<P, A>, envelope: &Envelope<P::Message>) -> bool {
        let message = self
            .tables
            .message(self.message_id(envelope.clone()))
            .message;
        (self.on_ids()).is_spent(&self.ids_of(state), message, &mut Scratch::default())
    }

    /// Keeps obsolete messages in flight instead of discarding them.
    pub(crate) fn whole(mut self) -> Self {
        self.tables.forgetting.keeps_spent = true;
        self
    }

    /// Checks one step of a model that keeps obsolete messages in flight (see `Self::whole`).
    /// Returns true if both conditions hold:
    ///
    /// * Every message that is obsolete in `state` is still obsolete in `next`.
    /// * If `action` delivers an obsolete message, the receiver does nothing but reply. Each reply
    ///   is itself obsolete, or is always lost.
    pub(crate) fn keeps_spent_messages_spent(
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
        let stays_obsolete = !state.network.in_flight().any(|envelope| revived(&envelope));
        let Action::Deliver(delivered) = action else {
            return stays_obsolete;
        };
        if !self.is_spent(state, delivered) {
            return stays_obsolete;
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
        stays_obsolete
            && before.knowledge() == after.knowledge()
            && records(before) == records(after)
            && held(after).iter().all(held_in_vain)
            && state.view == next.view
            && sent.iter().all(|envelope| is_spent(next, envelope))
    }

    /// Checks that obsolete messages have no effect, by running the protocol on each of
    /// them. Call this only after an exhaustive search of this system.
    #[doc(hidden)]
    pub fn check_forgetting(&self) -> ObsoleteCheckResult {
        self.on_ids().check_forgetting()
    }

    /// Describes a violation that [`Self::check_forgetting`] has found.
    pub(crate) fn violation(&self, violation: Violation) -> Vec<String> {
        let Narrator {
            notation, names, ..
        } = self.narrator();
        self.stores.violation(violation, notation, &names)
    }
}
