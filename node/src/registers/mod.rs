//! The service and the client of write-once [`Registers`](quorate::registers::Registers).

mod client;
mod resend;
mod service;

pub use client::Client;
pub use service::{
    Answer, NAME_MAX, Operation, PROTOCOL, RegisterSettings, Service, Status, VALUE_MAX,
};

/// The name of a register.
type Name = String;
