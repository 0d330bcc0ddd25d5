//! Quick tests of the models. They use only the catalogue, so they compile no model again.

mod features;
mod flags;
mod main_protocols;
mod titles;
