//! The service and the client of a [`Ledger`](quorate::ledger::Ledger).

mod client;
mod service;

pub use client::{Aborted, Client};
pub use service::{
    ACCOUNT_MAX, Accounts, Answer, CHANGES_MAX, LedgerSettings, Operation, Status, Timed,
};
