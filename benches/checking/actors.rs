//! The searches of a user's `ActorModel`. `memory.rs` measures the same ones.

use quorate_checker::{ModelCheck, actors};
use stateright::{Checker, Model};

use crate::paxos_register::{RegisterModel, model};

const THREADS: usize = 2;

/// Checks the model, and returns the number of its states.
type Search = fn() -> usize;

pub const SEARCHES: [(&str, Search); 5] = [
    ("actors", || ours(actors(model(false)))),
    ("actors, with liveness", || ours(actors(model(true)))),
    ("ModelCheck::new", || ours(ModelCheck::new(model(false)))),
    ("stateright-bfs", || {
        theirs(model(false).checker().threads(THREADS).spawn_bfs())
    }),
    ("stateright-dfs", || {
        theirs(model(false).checker().threads(THREADS).spawn_dfs())
    }),
];

fn ours(check: ModelCheck<RegisterModel>) -> usize {
    check
        .thread_limit(THREADS)
        .assert_properties()
        .states
        .unique
}

fn theirs(checker: impl Checker<RegisterModel>) -> usize {
    let checker = checker.join();
    checker.assert_properties();
    checker.unique_state_count()
}
