//! A quotient makes a model with growing numbers finite, and checks that it has the same steps.

use quorate_checker::quotient::Quotient;
use quorate_checker::{Condition, Fairness, Property, Settings, explore};
use stateright::Model;

/// Two proposers outbid each other forever, unless the higher ballot has reached `limit`.
struct Duel {
    limit: Option<u32>,
}

type Ballots = [u32; 2];

impl Model for Duel {
    type State = Ballots;
    type Action = usize;

    fn init_states(&self) -> Vec<Ballots> {
        vec![[1, 0]]
    }

    fn actions(&self, ballots: &Ballots, proposers: &mut Vec<usize>) {
        proposers.push(usize::from(ballots[0] > ballots[1]));
    }

    fn next_state(&self, ballots: &Ballots, proposer: usize) -> Option<Ballots> {
        let mut next = *ballots;
        next[proposer] = ballots[1 - proposer] + 1;
        (self.limit.is_none_or(|limit| next[proposer] <= limit)).then_some(next)
    }
}

/// The quotient in which the lower ballot is always 0.
fn renumbered(limit: Option<u32>) -> Quotient<Duel> {
    Quotient::new(Duel { limit }, |_, ballots| {
        ballots.map(|ballot| ballot - ballots[0].min(ballots[1]))
    })
}

fn shifted(_: &Duel, ballots: &Ballots) -> Ballots {
    ballots.map(|ballot| ballot + 100)
}

fn fairness() -> [Fairness<Quotient<Duel>>; 1] {
    [Fairness::weak("outbid", |_, proposer| {
        Some(*proposer as u64)
    })]
}

#[test]
fn the_cycle_of_a_quotient_unrolls_to_a_run_of_the_model_with_growing_numbers() {
    let tie = Condition::eventually(|_: &Duel, ballots| ballots[0] == ballots[1]);
    let grows = Condition::every_step(|_: &Duel, from, who, to| to[*who] > from[*who]);
    let properties = [("tie", tie), ("grows", grows)]
        .map(|(name, condition)| Quotient::claim(Property::holds(name, condition)));
    let quotient = renumbered(None);
    let found = explore(&quotient, &properties, &fairness(), &Settings::default());
    assert!(found.exhausted() && found.verdicts[1].holds());
    let run = quotient.unroll(found.verdicts[0].counterexample().unwrap(), 2);
    let states = Vec::from_iter(run.states().copied());
    assert_eq!(states, [[1, 0], [1, 2], [3, 2], [3, 4], [5, 4]]);
}

#[test]
fn a_rule_that_depends_on_the_numbers_does_not_commute_with_renumbering() {
    for (limit, commutes) in [(None, true), (Some(5), false)] {
        let quotient = renumbered(limit);
        assert!(quotient.commutes(&[3, 2], &fairness(), &[]));
        assert_eq!(quotient.commutes(&[5, 4], &fairness(), &[]), commutes);
    }
}

#[test]
fn the_invariant_of_same_steps_finds_such_a_rule_in_a_sample_of_the_classes() {
    for (limit, is_sound) in [(None, true), (Some(100), false)] {
        let quotient = renumbered(limit);
        let Condition::Always(holds) = Quotient::same_steps(&fairness(), shifted).condition else {
            panic!("it is an invariant")
        };
        let mut classes = (1..100).map(|lead| quotient.representative([lead, 0]));
        assert_eq!(classes.all(|class| holds(&quotient, &class)), is_sound);
    }
}

#[test]
fn a_property_that_depends_on_the_numbers_differs_within_a_class() {
    let quotient = renumbered(None);
    let agrees = |holds: fn(&Duel, &Ballots) -> bool| {
        let properties = [Quotient::claim(Property::holds(
            "it",
            Condition::always(holds),
        ))];
        let class = quotient.representative([1, 0]);
        quotient.has_same_steps(&class, &fairness(), &properties, shifted)
    };
    assert!(agrees(|_, ballots| ballots[0] != ballots[1]));
    assert!(!agrees(|_, ballots| ballots[0] < 100));
}
