//! The conditions on invariants and witnesses. Each clause is tested alone, because one that is
//! true would hide another of the same property.

use std::sync::Arc;

use itertools::iproduct;

use crate::search::actors::Declined;
use crate::search::actors::ids::Part;
use crate::search::actors::ids::table::{Id, Mirror};
use crate::search::actors::model::per_round::observed;
use crate::search::actors::model::scopes::Clause;
use crate::search::actors::rounds::any::orders::{Move, grid, until_limit};
use crate::search::actors::rounds::any::ranks::{Ranks, Value};
use crate::search::actors::rounds::any::reached::Reached;
use crate::search::component_search::Mask;
use crate::search::erased::ErasedState;
use crate::search::monitor::Monitor;

/// A clause, and the name of its property.
#[derive(Clone, Copy)]
struct Named<'a> {
    name: &'a str,
    clause: &'a Clause,
}

/// What a clause reads: an actor's state, and either the history or a second actor's state.
#[derive(Clone, Copy)]
struct Arguments {
    actor: Value,
    other: Value,
}

/// Checks the clauses of the `open` properties on all reached values. Returns early at a limit.
pub fn check_properties(
    ranks: &mut Ranks,
    reached: &Reached,
    open: Mask,
    monitor: &Monitor<'_>,
) -> Result<(), Declined> {
    let properties = Arc::clone(&ranks.cache().properties);
    for (property, clause) in &properties.clauses {
        if property & open == 0 {
            continue;
        }
        let name = properties.names[property.trailing_zeros() as usize];
        let actors = with_distinct_views(ranks, clause, &reached.members.all);
        let others = match clause {
            Clause::History(_) | Clause::Actor(..) => reached
                .histories
                .iter()
                .copied()
                .map(Value::history)
                .collect(),
            Clause::Pair(..) => actors.clone(),
            Clause::Every(_) => vec![Value::history(ranks.initial_history())],
            // `check_step` covers step properties, and a joint property is never open.
            Clause::Step(_) | Clause::Joint(..) => continue,
        };
        for (other, &actor) in iproduct!(others, &actors) {
            if monitor.limit(0, 0).is_some() {
                return Ok(());
            }
            in_every_order(
                ranks,
                Named { name, clause },
                Arguments { actor, other },
                monitor,
            )?;
        }
    }
    Ok(())
}

/// Keeps one of those `members` that the clause cannot tell apart in any numbering.
fn with_distinct_views(ranks: &mut Ranks, clause: &Clause, members: &[Id]) -> Vec<Value> {
    let mut seen = Mirror::of(&Arc::default());
    let mut distinct = Vec::new();
    for &member in members {
        let mut views: Vec<ErasedState> = Vec::new();
        if let Some(view) = clause.view(ranks.cache().model.state(member)) {
            views.push(view);
            let count = ranks.rounds(Value::local(member)).len();
            for numbering in ranks.numberings(count).iter() {
                let moved = ranks.placed(Value::local(member), &numbering.rounds);
                views.extend(clause.view(ranks.cache().model.state(moved)));
            }
        }
        let is_new = seen.intern(views) as usize == distinct.len();
        if is_new {
            distinct.push(Value::local(member));
        }
    }
    distinct
}

fn in_every_order(
    ranks: &mut Ranks,
    named: Named<'_>,
    arguments: Arguments,
    monitor: &Monitor<'_>,
) -> Result<(), Declined> {
    let one = ranks.rounds(arguments.actor).len();
    let other = ranks.rounds(arguments.other).len();
    for order in until_limit(&ranks.orders(one, other), monitor) {
        let mut ranked = arguments;
        ranked.actor.id = ranks.placed(arguments.actor, &order.one);
        ranked.other.id = ranks.placed(arguments.other, &order.other);
        only_each_round_reads_facts(ranks, named, ranked)?;
        property_only_compares_rounds(ranks, named, ranked, order.count)?;
    }
    Ok(())
}

fn evaluate(ranks: &Ranks, clause: &Clause, Arguments { actor, other }: Arguments) -> bool {
    let model = &ranks.worker.cache.model;
    let state = model.state(actor.id);
    if other.part == Part::History {
        clause.is_shown_by(&[state], model.history(other.id))
    } else {
        clause.is_shown_by(&[state, model.state(other.id)], &())
    }
}

/// Any other reader could relate the facts of several rounds, which no state of the search has.
fn only_each_round_reads_facts(
    ranks: &Ranks,
    Named { name, clause }: Named<'_>,
    arguments: Arguments,
) -> Result<(), Declined> {
    let reads = observed(|| evaluate(ranks, clause, arguments));
    if reads.has_compared || reads.has_inspected {
        let what = format!("has a `PerRound` that “{name}” reads without `each_round`");
        return Err(ranks.blame(arguments.other, &what));
    }
    Ok(())
}

/// Tests the assumption: renumbering a clause's arguments does not change its result.
fn property_only_compares_rounds(
    ranks: &mut Ranks,
    Named { name, clause }: Named<'_>,
    arguments: Arguments,
    count: usize,
) -> Result<(), Declined> {
    let ranked = grid(count);
    let expected = evaluate(ranks, clause, arguments);
    for numbering in ranks.numberings(count).iter() {
        let by = Move::new(&ranked, &numbering.rounds);
        let mut moved = arguments;
        moved.actor.id = ranks.moved(arguments.actor, by);
        moved.other.id = ranks.moved(arguments.other, by);
        if evaluate(ranks, clause, moved) != expected {
            let culprit = match clause {
                Clause::History(_) => moved.other,
                _ => moved.actor,
            };
            let what =
                format!("is judged differently by “{name}” if its rounds have other numbers");
            return Err(ranks.blame(culprit, &what));
        }
    }
    Ok(())
}
