//! Reports faults of a user's own code or values, which the user must not miss.

use std::fmt::Display;

use tracing::subscriber::NoSubscriber;

use crate::environment::simulator;

/// Logs an error. If the program has not set up `tracing`, it goes to standard error.
pub(crate) fn alert(text: impl Display) {
    tracing::error!("{text}");
    let is_unheard = tracing::dispatcher::get_default(|it| it.is::<NoSubscriber>());
    if is_unheard && simulator().is_none() {
        eprintln!("quorate: {text}");
    }
}
