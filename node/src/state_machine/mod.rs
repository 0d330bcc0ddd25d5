//! Replicates a [`StateMachine`] of your own, with the service that the key-value store uses.
//!
//! A [`Cluster`] describes the nodes. It creates their stores, starts a durable [`Node`], and makes
//! a [`Client`]. Commands are applied at most once, and queries are linearizable. Nodes use the
//! options and timers that `cargo actors` checks, and take snapshots by themselves.
//!
//! ```no_run
//! use quorate::replicated_log::Register;
//! use quorate_node::state_machine::{Cluster, ProcessId};
//!
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! let cluster = Cluster::<Register>::raft("demo", ["127.0.0.1:4200"])?;
//! cluster.create("data")?;
//! let node = cluster.start(ProcessId(0), "data").await?;
//! node.client().execute(&7).await?;
//! println!("{:?}", node.client().query(&()).await?);
//! node.shutdown().await?;
//! # Ok(())
//! # }
//! ```
//!
//! `docs/your-own/state-machine.md` has a complete program. Values must suit the
//! [codec](quorate::codec). Nodes log through `tracing`. They report to the recorder of the crate
//! `metrics`, if it is installed before they start.

mod application;
mod client;
mod cluster;
mod hosted;
mod node;
mod settings;
mod start;

pub use crate::deployment::Error;
pub use crate::log_service::{Overview, Progress, Role, Status};
pub use crate::transport::{CallError, Cause};
pub use application::Leadership;
pub use client::Client;
pub use cluster::Cluster;
pub use node::Node;
pub use quorate::protocol::ProcessId;
pub use quorate::replicated_log::StateMachine;
pub use quorate::roster::{Change, Roster};
