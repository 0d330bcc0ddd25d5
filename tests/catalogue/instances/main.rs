//! Quick tests of the models. They use only the catalogue, so they compile no model again.

mod actor_models;
mod expectations;
mod flags;
mod main_protocols;
mod museum;
mod recorded_histories;
mod titles;
