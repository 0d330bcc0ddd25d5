//! The checker's searches on the four models, called as a library.

use quorate::protocol::Protocol;
use quorate_actors::mutants::Mutant;

mod any_rounds;
#[path = "../../checker/reports.rs"]
mod reports;
mod rounds;
mod stateright_checker;
mod symmetry;

fn mutant_named<P: Protocol, R: ?Sized>(all: Vec<Mutant<P, R>>, name: &str) -> Mutant<P, R> {
    all.into_iter().find(|it| it.name == name).unwrap()
}
