//! The Explorer: a model in the browser, state by state.
//!
//! Its page shows what each process believes, every claim at each state, runs that go on for ever as loops, and what may happen next.
//! It is served with all that it needs, and works without a network. Stateright's own Explorer is at `/stateright/`.
//!
//! A [`Site`] is an address that can be had; it serves [`Opened`] models. [`address_of_run`] is where a run opens.

mod claims;
mod error;
pub(crate) mod exhibit;
pub(crate) mod opened;
mod server;
mod site;
mod stateright_page;
mod stops;
#[cfg(test)]
mod tests;
mod titled;

pub use crate::address::{DEFAULT_ADDRESS, NoSuchRun, RunNumbers, address_of_run};
pub use claims::{Here, Kept, Standing};
pub use error::ServeError;
pub use exhibit::{Exhibit, Found, FoundVerdict, Next, ShownClaim, ShownRun, ShownState};
pub use opened::{About, Opened};
pub use site::Site;
pub use stateright_page::StaterightPage;
