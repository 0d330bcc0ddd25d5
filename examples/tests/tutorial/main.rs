//! The tutorial's page and programs, and the library parts that it introduces.

mod cluster;
mod deployment;
mod page;
