//! Makes the timeouts of a replicated object accurate from the start.

use std::collections::BTreeSet;
use std::sync::Arc;

use itertools::Itertools;
use quorate::mutant::Mutated;
use quorate::replicated_log::Term;
use quorate_actors::adapter::Message::Peer;
use quorate_actors::guard::is_accurate;
use quorate_checker::Guard;
use quorate_checker::check::AnyModel;
use stateright::actor::{ActorModelState, Id, Network};

use super::history::History;
use super::site::{Member, State};
use super::types::Unphased;
use super::{Renumbering, Replicated};

type ModelState<P> = ActorModelState<Member<P>, History>;

/// Applies `guard`, under which no process campaigns while it reaches a leader.
pub(super) fn guarded<P: Replicated>(
    check: Unphased<P>,
    protocol: &Mutated<P>,
    guard: Guard<Member<P>>,
) -> Box<dyn AnyModel> {
    let own = protocol.clone();
    // A site ignores an operation until the earlier ones of its client have returned.
    let guard = guard.repeat_requests().due(move |reachable, owner, timer| {
        let processes = reachable
            .iter()
            .filter_map(|(id, it)| Some((*id, &it.site()?.process)));
        is_accurate(&own, &processes.collect_vec(), owner, timer)
    });
    match P::TERMS {
        None => Box::new(check.guarded(guard)),
        Some(terms) => Box::new(
            check.guarded_quotient(guard.merge_equal_messages(), move |state, apart| {
                canonical(&terms, state, apart)
            }),
        ),
    }
}

/// Renumbers the terms, because a minority begins elections forever. The sides never compare their
/// terms, so each has its own numbering.
fn canonical<P: Replicated>(
    terms: &Renumbering<P>,
    state: &ModelState<P>,
    apart: &[Id],
) -> ModelState<P> {
    let mut state = state.clone();
    let envelopes = state.network.iter_all().map(|it| it.to_cloned_msg());
    let mut envelopes = envelopes.collect_vec();
    for side in [false, true] {
        let is_here = |id: Id| apart.contains(&id) == side;
        let mut visit = |on_current: &mut dyn FnMut(Term), to: &mut dyn FnMut(Term) -> Term| {
            for (id, own) in (0..).map(Id::from).zip(&mut state.actor_states) {
                if is_here(id)
                    && let State::Site(site) = Arc::make_mut(own)
                {
                    on_current(P::round(&site.process));
                    (terms.state)(&mut site.process, to);
                }
            }
            for envelope in &mut envelopes {
                if is_here(envelope.src)
                    && let Peer(message) = &mut envelope.msg
                {
                    (terms.message)(message, to);
                }
            }
        };
        let (mut lowest, mut all) = (Term::MAX, BTreeSet::from([0]));
        visit(&mut |current| lowest = lowest.min(current), &mut |term| {
            all.insert(term);
            term
        });
        // The terms below every server's own are only compared, so their order is all that matters.
        let rank = |term: Term| all.range(..term).count() as Term;
        visit(&mut |_| (), &mut |term| match term.checked_sub(lowest) {
            Some(ahead) => rank(lowest) + ahead,
            None => rank(term),
        });
    }
    state.network = Network::new_unordered_nonduplicating(envelopes);
    state
}
