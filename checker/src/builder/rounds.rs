//! Configures the search that explores one round (term, ballot or view) at a time.

use std::fmt::Debug;
use std::hash::Hash;

use super::ModelCheck;
use super::runner::NEEDS_HINTS;
use crate::search::actors::{
    AnyRounds, CheckableActor, PartialSynchrony, Renaming, Renumbering, RoundHints, RoundMap,
    reader,
};
use crate::search::erased::ErasedState;

impl<A, C, H> ModelCheck<PartialSynchrony<A, C, H>>
where
    A: CheckableActor,
    C: Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    /// Describes the protocol's rounds, so that [`by_rounds`](Self::by_rounds) and `--rounds` can
    /// search one round at a time. Both arguments are only hints. A bad hint costs time or leaves a
    /// property undecided, but never causes a wrong verdict.
    ///
    /// * `round` is an actor's term, ballot or view. No step or restart may lower it.
    /// * `key` is the part of an actor's state that later rounds can observe, such as its log.
    pub fn rounds<K: Debug + Hash + PartialEq + Send + Sync + 'static>(
        mut self,
        round: impl Fn(&A::State) -> u64 + Send + Sync + 'static,
        key: impl Fn(&A::State) -> K + Send + Sync + 'static,
    ) -> Self {
        let earlier = self.check.scopes.rounds.take();
        let (history_key, renumbering) = earlier.map(|it| (it.history_key, it.renumbering)).unzip();
        self.check.scopes.rounds = Some(RoundHints {
            renumbering: renumbering.flatten(),
            round: reader(round),
            key: reader(move |state| ErasedState::new(key(state))),
            history_key: history_key
                .unwrap_or_else(|| reader(|history: &H| ErasedState::new(history.clone()))),
        });
        self
    }

    /// Tells `by_rounds` which part of the actor model's history `H` can affect later rounds
    /// (terms, ballots or views). `key` extracts that part, such as the committed log entries. The
    /// default is the whole history.
    ///
    /// A badly chosen `key` costs time or leaves a property undecided, but never causes a wrong
    /// verdict.
    ///
    /// # Panics
    ///
    /// If [`rounds`](Self::rounds) has not been called.
    #[track_caller]
    pub fn history_key<K: Debug + Hash + PartialEq + Send + Sync + 'static>(
        mut self,
        key: impl Fn(&H) -> K + Send + Sync + 'static,
    ) -> Self {
        self.check
            .scopes
            .rounds
            .as_mut()
            .expect(NEEDS_HINTS)
            .history_key = reader(move |history| ErasedState::new(key(history)));
        self
    }

    /// Searches one round (term, ballot or view) at a time, like `--rounds`. This scales to far
    /// more rounds and actors. It checks only safety and reachability, in a fully asynchronous
    /// model. Each property must declare [which state it reads](ModelCheck::invariant). An
    /// assertion fails unless you [skip](Self::skip) the liveness properties.
    ///
    /// The number of rounds must be [bounded](Self::bound). The search reorders steps of different
    /// rounds, so swapping two such steps must not change the history `H` that the model records.
    /// If a precondition fails, the checker reports which one, and falls back to the subsumption
    /// search, which explores all rounds together.
    ///
    /// # Panics
    ///
    /// If [`rounds`](Self::rounds) has not been called.
    #[track_caller]
    pub fn by_rounds(mut self) -> Self {
        assert!(self.check.scopes.rounds.is_some(), "{NEEDS_HINTS}");
        self.choices.flags.rounds = Some(true);
        self
    }

    /// Like [`by_rounds`](Self::by_rounds), but covers any number of rounds. The model must not bound
    /// its rounds. It must bound everything else, such as the length of its logs, and begin in round
    /// 0. Its rounds must have 64 bits.
    ///
    /// `renumber` says how to replace every round in the model's values, for example
    /// `|it| it.state(|own, to| State { term: to.of(own.term), ..*own })`. Use a
    /// [`PerRound`](crate::PerRound) for the part of the history that grows with each round.
    ///
    /// The verdict assumes that the code only compares rounds, and that it creates a round only to
    /// enter it, above every round that the step has seen. The search tests this by repeating each
    /// step with other numbers, and by searching the first three rounds with their true numbers. The
    /// other numbers include every gap and every modulus up to 12. A rule about a larger gap, a
    /// larger modulus or one particular number may go unnoticed.
    ///
    /// No other search replaces this one. The properties are undecided if a test fails, if
    /// `renumber` omits a round that matters, if the network does not duplicate, if a property may
    /// read the network, or if the model panics. The search also steps unreachable states, so even
    /// a true `assert!` may panic.
    ///
    /// # Panics
    ///
    /// If [`rounds`](Self::rounds) has not been called, if the period is not from 1 to 64, or if
    /// `jump_max` is below 2²⁴.
    #[track_caller]
    pub fn any_rounds(
        mut self,
        settings: AnyRounds,
        renumber: impl FnOnce(Renaming<A, H, RoundMap>) -> Renaming<A, H, RoundMap>,
    ) -> Self {
        assert!(
            (1..=64).contains(&settings.period),
            "the period must be from 1 to 64"
        );
        assert!(settings.jump_max >= 1 << 24, "the tests need larger jumps");
        let hints = self.check.scopes.rounds.as_mut().expect(NEEDS_HINTS);
        hints.renumbering = Some(Renumbering::new(settings, renumber));
        self.by_rounds()
    }
}
