//! Seeded random tests of the protocols and the consistency checkers. They need optimised code.

mod consistency;
mod forged_numbers;
mod replication;
mod strange_messages;
