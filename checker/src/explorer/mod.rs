//! The Explorer shows a model in the browser, one state at a time.
//!
//! Its page draws the cluster, and shows each process's state, each property and the enabled
//! actions. The page works offline. Stateright's own Explorer is at `/stateright/`.
//!
//! A [`Site`] is a listening socket that serves [`Opened`] models. [`address_of_run`] gives the URL
//! of a run.

mod assets;
mod bounds;
mod error;
pub(crate) mod hosts;
mod http;
pub(crate) mod itf;
mod listing;
mod parameters;
mod scheduler;
mod searches;
mod served_model;
pub(crate) mod server;
mod site;
mod state_graph;
mod stateright_page;
mod stops;
#[cfg(test)]
mod tests;
mod trail;

pub use crate::reports::address::{DEFAULT_ADDRESS, NoSuchRun, RunNumbers, address_of_run};
pub use crate::reports::claims::{Here, Kept, Standing};
pub use crate::reports::model_view::{
    Found, FoundVerdict, ModelView, Notes, Qualifications, ShownClaim,
};
pub use crate::reports::open_model::Opened;
pub use crate::reports::run_view::{Next, ShownRun, ShownState, Violation};
pub use crate::reports::summaries::About;
pub use error::ServeError;
pub use server::Front;
pub use site::Site;
