//! The tutorial's page and programs, and the library parts that it introduces.

mod cluster;
mod deployment;
mod model;
mod page;
mod protocol_check;
