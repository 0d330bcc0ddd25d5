//! Runs model checks of a `System`, and connects them to the command line.

mod actor_checks;
pub mod entry;
mod facts;
mod outlines;
pub(crate) mod protocol_check;
mod settled;
pub(crate) mod subject;
mod subsumed;
mod system_model;

/// Titles of the properties and fairness assumptions that this crate defines, in the format of
/// [`Presentation::titles`](quorate_checker::presentation::Presentation::titles).
pub const TITLES: &str = include_str!("titles.txt");
