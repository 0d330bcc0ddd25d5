//! Breaks each condition of the searches by rounds in a small model, and expects its own message.

use std::borrow::Cow;
use std::hash::BuildHasher;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use foldhash::fast::FixedState;
use stateright::actor::{Actor, ActorModel, Id, Out, model_timeout};

use crate::properties::{Condition, Property};
use crate::search::Settings;
use crate::search::actors::ids::group::Group;
use crate::search::actors::ids::{Cache, IdModel};
use crate::search::actors::plan::Plan;
use crate::search::actors::verdicts::findings::Finding;
use crate::search::actors::{
    AnyRounds, Declined, Invariant, PartialSynchrony, PerRound, Renaming, Renumbering, RoundHints,
    RoundMap, Scopes, reader,
};
use crate::search::erased::ErasedState;

/// A state or a message.
#[derive(Clone, Debug, Default, Eq, Hash, Ord, PartialEq, PartialOrd)]
struct Value {
    round: u64,
    /// Further rounds.
    old: Vec<u64>,
    mark: u64,
    /// A state's actor. In a handler's result, it replaces the other actor as the receiver.
    me: Option<Id>,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct History {
    latest: u64,
    flag: bool,
    facts: PerRound<u8>,
    others: PerRound<u8>,
}

/// Two actors that enter the next round at each timeout. They send what their handlers return to
/// each other.
#[derive(Clone)]
struct Toy {
    first_round: u64,
    timeout: fn(&mut Value) -> Vec<Value>,
    receive: fn(&mut Value, Value) -> Vec<Value>,
    record: fn(&mut History, &Value),
    invariant: fn(Invariant<Value, History>) -> Invariant<Value, History>,
    round: fn(&Value) -> u64,
    key: fn(&Value) -> Vec<u64>,
    renumber: fn(&Value, &RoundMap) -> Value,
    boundary: u64,
    period: u64,
    time_max: Option<Duration>,
    is_symmetric: bool,
    /// `None` asks for any number of rounds.
    last_round: Option<u64>,
}

fn message(round: u64, mark: u64) -> Value {
    Value {
        round,
        mark,
        ..Value::default()
    }
}

fn renumbered(value: &Value, to: &RoundMap) -> Value {
    Value {
        round: to.of(value.round),
        old: value.old.iter().map(|it| to.of(*it)).collect(),
        ..*value
    }
}

const ANY: Toy = Toy {
    first_round: 0,
    timeout: |own| vec![message(own.round, 0)],
    receive: |_, _| vec![],
    record: |_, _| {},
    invariant: |it| it.history(|_| true),
    round: |own| own.round,
    key: |own| [&own.old[..], &[own.round, own.mark]].concat(),
    renumber: renumbered,
    boundary: u64::MAX,
    period: 1,
    time_max: None,
    is_symmetric: false,
    last_round: None,
};

const BOUNDED: Toy = Toy {
    last_round: Some(3),
    ..ANY
};

fn send(from: Id, messages: Vec<Value>, out: &mut Out<Toy>) {
    for it in messages {
        let other = Id::from(1 - usize::from(from));
        out.send(it.me.unwrap_or(other), Value { me: None, ..it });
    }
}

impl Actor for Toy {
    type Msg = Value;
    type State = Value;
    type Timer = ();
    type Random = ();
    type Storage = ();

    fn on_start(&self, id: Id, _: &Option<()>, out: &mut Out<Self>) -> Value {
        out.set_timer((), model_timeout());
        Value {
            me: Some(id),
            ..message(self.first_round, 0)
        }
    }

    fn on_timeout(&self, id: Id, own: &mut Cow<Value>, (): &(), out: &mut Out<Self>) {
        own.to_mut().round += 1;
        send(id, (self.timeout)(own.to_mut()), out);
        out.set_timer((), model_timeout());
    }

    fn on_msg(&self, id: Id, own: &mut Cow<Value>, _: Id, it: Value, out: &mut Out<Self>) {
        send(id, (self.receive)(own.to_mut(), it), out);
    }
}

impl Toy {
    fn model(&self) -> PartialSynchrony<Self, Self, History> {
        let model = ActorModel::new(self.clone(), History::default())
            .actors([self.clone(), self.clone()])
            .within_boundary(|toy, it| it.actor_states.iter().all(|own| own.round <= toy.boundary))
            .record_msg_out(|toy, history, it| {
                let mut next = history.clone();
                (toy.record)(&mut next, it.msg);
                (next != *history).then_some(next)
            });
        let mut model = PartialSynchrony::new(Arc::new(model));
        // The clauses replace this condition.
        model.own = vec![Property::holds("p", Condition::always(|_, _| true))];
        if let Some(last) = self.last_round {
            model.bounds.push(Arc::new(move |own| own.round <= last));
        }
        let renaming = Renaming::<Self, History>::default().state(|own, to| Value {
            me: own.me.map(|it| to.of(it)),
            ..own.clone()
        });
        model.interchangeable.push((vec![0, 1], renaming));
        model
    }

    fn hints(&self) -> RoundHints {
        let renumbering =
            Renumbering::new::<Self, History>(AnyRounds::with_period(self.period), |it| {
                let it = it.state(self.renumber).message(renumbered);
                it.history(|all, to| History {
                    latest: to.of(all.latest),
                    flag: all.flag,
                    facts: all.facts.renumbered(to),
                    others: all.others.renumbered(to),
                })
            });
        let key = self.key;
        RoundHints {
            round: reader(self.round),
            key: reader(move |own| ErasedState::new(key(own))),
            history_key: reader(|all: &History| ErasedState::new(all.clone())),
            renumbering: self.last_round.is_none().then_some(renumbering),
        }
    }

    /// "holds", "violated", or the reason for neither.
    fn verdict(&self) -> String {
        let clauses = (self.invariant)(Invariant(Vec::new(), PhantomData)).0;
        let scopes = Scopes {
            typed: vec!["p"],
            clauses: clauses.into_iter().map(|it| ("p", it)).collect(),
            ..Scopes::default()
        };
        let claimed = self.model().erased(&scopes).claimed();
        let settings = Settings {
            threads: 1,
            memory_max: usize::MAX,
            time_max: self.time_max,
            states_max: 200_000,
            ..Settings::default()
        };
        let mut ids = IdModel::new(&claimed.model, &claimed.properties).unwrap();
        let plan = Plan::new(claimed.parts(), &mut ids, &scopes, &settings).unwrap();
        let sets: &[&[usize]] = if self.is_symmetric { &[&[0, 1]] } else { &[] };
        let cache = Cache::new(ids, Group::new(2, sets), plan.properties.clone());
        let searched = super::search(&cache, &plan, &self.hints(), &settings, None);
        match searched.map(|mut it| it.findings.remove(0)) {
            Ok(Finding::Absent(_)) => "holds".to_owned(),
            Ok(Finding::Witness(_)) => "violated".to_owned(),
            Ok(Finding::Unknown) => "stopped".to_owned(),
            Ok(Finding::Open(why, _) | Finding::Refused(why)) | Err(Declined(why)) => why,
        }
    }

    #[track_caller]
    fn assert_verdict(&self, expected: &str) {
        let verdict = self.verdict();
        assert!(verdict.contains(expected), "{verdict}");
    }
}

fn is_first(own: &Value) -> bool {
    own.me == Some(Id::from(0))
}

#[test]
fn a_model_that_meets_the_conditions_is_decided() {
    for (mut toy, is_symmetric) in itertools::iproduct!([ANY, BOUNDED], [false, true]) {
        toy.is_symmetric = is_symmetric;
        toy.record = |all, it| {
            all.latest = all.latest.max(it.round);
            all.facts.insert(it.round, 1);
        };
        toy.invariant = |it| it.each_round(|all| &all.facts, |facts| facts == [&1]);
        toy.assert_verdict("holds");
        toy.invariant = |it| it.each_round(|all| &all.facts, |facts| facts != [&1]);
        toy.assert_verdict("violated");
    }
}

#[test]
fn a_step_must_not_lower_the_round() {
    for (mut toy, why) in [(ANY, "can go back"), (BOUNDED, "lowers the round")] {
        toy.receive = |own, it| {
            own.round = it.round;
            vec![]
        };
        toy.assert_verdict(why);
    }
}

#[test]
fn records_of_different_rounds_must_commute() {
    for (mut toy, why) in [
        (ANY, "in the other order"),
        (BOUNDED, "depends on the order"),
    ] {
        toy.record = |all, it| all.latest = it.round;
        toy.assert_verdict(why);
    }
}

#[test]
fn records_must_add_the_same_facts_in_either_order() {
    let mut toy = ANY;
    toy.record = |all, it| {
        if it.round < all.latest {
            all.facts.insert(it.round, 0);
        }
        all.latest = all.latest.max(it.round);
    };
    toy.assert_verdict("in the other order");
}

#[test]
fn a_record_that_changes_only_later_histories_is_not_omitted() {
    for mut toy in [ANY, BOUNDED] {
        // Marks count an actor's first five timeouts, which the first rounds do not reach.
        toy.last_round = toy.last_round.and(Some(5));
        toy.timeout = |own| {
            own.mark = 5.min(own.mark + 1);
            Vec::from_iter(is_first(own).then(|| message(own.round, own.mark)))
        };
        toy.record = |all, it| {
            all.flag |= it.mark == 1;
            if all.flag && it.mark == 5 {
                all.facts.insert(it.round, 0);
            }
        };
        toy.invariant = |it| it.each_round(|all| &all.facts, |_| false);
        assert_ne!(toy.verdict(), "holds");
    }
}

#[test]
fn the_boundary_must_exclude_nothing() {
    for mut toy in [ANY, BOUNDED] {
        toy.boundary = 1;
        toy.assert_verdict("the boundary excludes a state");
    }
}

#[test]
fn later_rounds_must_stop_sending_new_messages_to_an_earlier_one() {
    let mut toy = BOUNDED;
    toy.last_round = Some(1);
    toy.receive = |own, it| {
        let answers = it.round != own.round && it.mark < 200;
        Vec::from_iter(answers.then(|| message(own.round, it.mark + 1)))
    };
    toy.assert_verdict("keep sending new messages");
}

#[test]
fn permutations_must_keep_rounds() {
    let mut toy = BOUNDED;
    toy.is_symmetric = true;
    toy.round = |own| own.round + u64::from(is_first(own));
    toy.assert_verdict("are in different rounds");
}

#[test]
fn permutations_must_keep_keys() {
    for mut toy in [ANY, BOUNDED] {
        toy.is_symmetric = true;
        toy.last_round = toy.last_round.and(Some(6));
        toy.timeout = |own| {
            own.mark = 5.min(own.mark + 1);
            vec![]
        };
        toy.key = |own| vec![u64::from(is_first(own) && own.mark == 5)];
        toy.assert_verdict("images with different keys");
    }
}

#[test]
fn permutations_must_keep_the_order_of_records() {
    for mut toy in [ANY, BOUNDED] {
        toy.is_symmetric = true;
        toy.timeout = |own| {
            let to = |id: usize| Value {
                me: Some(id.into()),
                ..message(own.round, 0)
            };
            vec![to(0), to(1)]
        };
        toy.record = |all, _| all.flag = true;
        toy.assert_verdict("in different orders");
    }
}

#[test]
fn initial_values_must_be_in_round_0() {
    let mut toy = ANY;
    toy.first_round = 1;
    toy.assert_verdict("is initial");
}

#[test]
fn a_state_must_mention_no_future_round() {
    let mut toy = ANY;
    toy.receive = |own, it| {
        own.old = Vec::from_iter((it.round > own.round).then_some(it.round));
        vec![]
    };
    toy.assert_verdict("not its highest renumbered round");
}

#[test]
fn a_step_must_enter_the_round_that_it_creates() {
    let mut toy = ANY;
    toy.timeout = |own| vec![message(own.round + 1, 0)];
    toy.assert_verdict("does not enter above all others");
}

#[test]
fn a_step_must_keep_no_round_that_its_start_lacks() {
    let mut toy = ANY;
    toy.receive = |own, it| {
        own.old = vec![it.round.min(own.round)];
        vec![]
    };
    toy.assert_verdict("keeps an earlier round");
}

#[test]
fn a_step_must_only_compare_rounds() {
    let mut toy = ANY;
    toy.timeout = |own| vec![message(own.round, u64::from(own.round % 11 == 7))];
    toy.assert_verdict("reacts differently");
    let mut toy = ANY;
    toy.receive = |own, it| {
        own.mark |= u64::from(own.round > 0 && it.round == own.round + 9);
        vec![]
    };
    toy.assert_verdict("reacts differently");
}

#[test]
fn each_interchangeable_actor_must_only_compare_rounds() {
    fn receive<const FIRST: bool>(own: &mut Value, it: Value) -> Vec<Value> {
        own.mark |= u64::from(is_first(own) == FIRST && it.round == 7);
        vec![]
    }
    for receive in [receive::<false>, receive::<true>] {
        let toy = Toy {
            receive,
            is_symmetric: true,
            ..ANY
        };
        toy.assert_verdict("reacts differently");
    }
}

#[test]
fn the_first_rounds_are_searched_with_their_true_numbers() {
    let mut toy = ANY;
    toy.timeout = |own| {
        own.round += 776;
        own.mark = u64::from(own.round == 3 * 777);
        vec![]
    };
    toy.invariant = |it| it.each_actor(|own| own.mark, |mark, _| *mark == 0);
    toy.assert_verdict("violated");
}

#[test]
fn renumbering_must_change_the_rounds_and_nothing_else() {
    let mut toy = ANY;
    toy.renumber = |own, to| Value {
        mark: 1,
        ..renumbered(own, to)
    };
    toy.assert_verdict("changes although");
    toy.renumber = |own, to| Value {
        round: own.round,
        ..renumbered(own, to)
    };
    toy.assert_verdict("does not get the numbers");
}

#[test]
fn the_ranked_values_must_be_finite() {
    let mut toy = ANY;
    toy.timeout = |own| {
        if is_first(own) && own.old.len() < 10 {
            own.old.push(own.round);
        }
        vec![]
    };
    toy.key = |own| own.old.clone();
    toy.assert_verdict("keeps collecting rounds");
    toy.timeout = |own| {
        own.mark = 150.min(own.mark + u64::from(is_first(own)));
        vec![]
    };
    toy.key = |own| vec![own.mark];
    toy.assert_verdict("ever more values");
}

#[test]
fn a_fact_must_be_about_the_round_of_its_step() {
    let mut toy = ANY;
    toy.record = |all, _| all.facts.insert(0, 0);
    toy.assert_verdict("a fact about another round");
}

#[test]
fn a_history_must_mention_no_future_round() {
    let mut toy = ANY;
    toy.receive = |own, it| Vec::from_iter((it.round > own.round).then_some(it));
    toy.record = |all, it| all.latest = all.latest.max(it.round);
    toy.assert_verdict("mentions a future round");
}

#[test]
fn a_record_must_create_no_round() {
    let mut toy = ANY;
    toy.record = |all, it| all.latest = all.latest.max(it.round - 1);
    toy.assert_verdict("has a new round");
}

#[test]
fn a_record_must_only_compare_rounds() {
    let mut toy = ANY;
    toy.record = |all, it| all.flag |= it.round == 7;
    toy.assert_verdict("is recorded differently");
}

#[test]
fn a_record_must_only_compare_rounds_in_the_middle_of_a_step_too() {
    let mut toy = ANY;
    toy.timeout = |own| vec![message(own.round, 0), message(own.round, 1)];
    toy.record = |all, it| {
        all.facts
            .insert(it.round, u8::from(all.flag && it.round == 7));
        all.flag = it.mark == 0;
    };
    toy.assert_verdict("is recorded differently");
}

#[test]
fn a_record_must_not_read_move_or_remove_facts() {
    let records: [fn(&mut History, &Value); 4] = [
        |all, it| {
            all.flag |= all.facts != PerRound::default();
            all.facts.insert(it.round, 0);
        },
        |all, it| {
            all.facts
                .insert(it.round, u8::from(all.facts != PerRound::default()))
        },
        |all, it| {
            all.others = all.facts.clone();
            all.facts.insert(it.round, 0);
        },
        |all, it| {
            all.facts = PerRound::default();
            all.facts.insert(it.round, 0);
        },
    ];
    for record in records {
        Toy { record, ..ANY }.assert_verdict("has facts about a round that a record");
    }
}

#[test]
fn a_record_must_not_count_facts_through_their_text() {
    let mut toy = ANY;
    toy.record = |all, it| {
        all.flag |= format!("{:?}", all.facts).matches('(').count() > 5;
        all.facts.insert(it.round, 0);
    };
    toy.assert_verdict("prints or maps");
}

#[test]
fn a_property_must_read_facts_only_through_each_round() {
    let mut toy = ANY;
    toy.invariant = |it| it.history(|all| all.facts == all.others);
    toy.assert_verdict("reads without `each_round`");
    toy.invariant = |it| it.each_actor(|_| (), |(), all| format!("{all:?}").len() < 999);
    toy.assert_verdict("reads without `each_round`");
}

#[test]
fn each_kind_of_clause_must_only_compare_rounds() {
    let mut toy = ANY;
    toy.record = |all, it| all.latest = all.latest.max(it.round);
    toy.invariant = |it| it.history(|all| all.latest != 7);
    toy.assert_verdict("is judged differently");
    toy.invariant = |it| it.each_actor(|own| own.round, |own, all| own + 7 != all.latest);
    toy.assert_verdict("is judged differently");
    toy.invariant = |it| it.each_pair(|own| own.round, |one, other| one + 7 != *other);
    toy.assert_verdict("is judged differently");
}

const NEVER_9: Toy = Toy {
    invariant: |it| it.each_actor(|own| own.mark, |mark, _| *mark != 9),
    ..ANY
};

#[test]
fn a_record_must_not_compare_or_hash_the_facts_of_other_rounds() {
    fn add_facts(all: &mut History, it: &Value) {
        match it.mark {
            4 => all.facts.insert(it.round, 0),
            5 => all.others.insert(it.round, 0),
            _ => {}
        }
    }
    let mut toy = ANY;
    toy.timeout = |own| {
        if !is_first(own) {
            own.round -= 1;
            return vec![];
        }
        own.mark = 6.min(own.mark + 1);
        vec![message(own.round, own.mark)]
    };
    toy.invariant = |it| it.history(|all| !all.flag);
    let records: [fn(&mut History, &Value); 2] = [
        |all, it| {
            let none = PerRound::default();
            all.flag |= it.mark == 6 && all.facts != none && all.others != none;
            add_facts(all, it);
        },
        |all, it| {
            let hash = |facts: &PerRound<u8>| FixedState::default().hash_one(facts);
            let none = hash(&PerRound::default());
            all.flag |= it.mark == 6 && hash(&all.facts) != none && hash(&all.others) != none;
            add_facts(all, it);
        },
    ];
    for record in records {
        toy.record = record;
        toy.assert_verdict("compares, hashes");
    }
}

#[test]
fn the_renumbering_must_not_omit_a_field_that_only_the_first_round_sets() {
    let mut toy = NEVER_9;
    toy.timeout = |own| {
        own.round -= 1;
        if !is_first(own) {
            return vec![];
        }
        own.round += 100;
        if own.mark == 0 {
            own.old = vec![own.round];
        }
        own.mark = 4.min(own.mark + 1);
        vec![Value {
            me: own.me,
            ..message(own.round, 0)
        }]
    };
    toy.receive = |own, it| {
        if own.mark == 4 && own.old == [it.round] {
            own.mark = 9;
        }
        vec![]
    };
    toy.assert_verdict("violated");
    toy.renumber = |own, to| Value {
        round: to.of(own.round),
        ..own.clone()
    };
    toy.assert_verdict("reacts differently");
}

#[test]
fn the_residue_of_a_created_round_must_not_depend_on_the_round_before() {
    Toy { period: 2, ..ANY }.assert_verdict("residue modulo the period 2");
}

#[test]
fn a_suspect_beyond_the_horizon_is_undecided_and_a_bound_decides_it() {
    let mut toy = NEVER_9;
    toy.key = |own| vec![own.round];
    toy.timeout = |own| {
        own.mark = 9.min(own.mark + 1);
        vec![]
    };
    toy.assert_verdict("found no run. To search further");
    toy.last_round = Some(9);
    toy.assert_verdict("violated");
}

#[test]
fn a_limit_stops_a_step_that_has_very_many_orders() {
    let mut toy = ANY;
    toy.time_max = Some(Duration::from_millis(300));
    toy.timeout = |own| {
        if !is_first(own) || own.old.len() == 8 {
            own.round -= 1;
            return vec![];
        }
        own.old.push(own.round);
        Vec::from_iter((own.old.len() == 8).then(|| own.clone()))
    };
    toy.assert_verdict("stopped");
}
