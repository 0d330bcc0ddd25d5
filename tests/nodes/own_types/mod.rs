//! A user's values never change silently, whatever attributes their types have or get.

mod bank;
mod edits;
mod layouts;
mod read_back;
mod relay;
mod replies;
mod samples;
mod unreadable;
mod wrapped;
