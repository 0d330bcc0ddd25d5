//! The four models as a library: the checker's searches on them, and the parts that a user's own
//! model reuses.

mod any_rounds;
mod clients;
mod command_line;
mod protocol_model;
#[path = "../../checker/reports.rs"]
mod reports;
mod rounds;
mod service;
mod stateright_checker;
mod symmetry;
