//! Processes, messages and steps. These types depend on the protocol, but not on its clients.

mod action;
mod event;
pub mod mutant;
pub(crate) mod network;
pub mod other_words;
pub(crate) mod process;
pub(crate) mod text;
mod timers;

pub use action::Action;
pub use event::Event;
pub use network::{Envelope, Envelopes, Network, Outbox};
pub use process::{InternedProcess, Knowledge, Process};
