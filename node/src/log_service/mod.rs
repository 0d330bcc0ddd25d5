//! The service of a replicated log, for any state machine. [`key_value`](crate::key_value) and
//! [`state_machine`](crate::state_machine) are its two users.
//!
//! [`LogService`] batches the requests of each iteration of the event loop into one proposal and one
//! round of reads, and takes snapshots. [`MemberService`] adds Raft's membership changes. [`Client`]
//! finds the leader, keeps sessions, and retries. The traits in `machine` say what differs between
//! state machines, and [`Log`] hides the difference between Raft and Multi-Paxos.

mod access;
mod assembly;
mod client;
mod compaction;
mod extension;
mod forwarding;
mod logs;
mod machine;
mod member_service;
mod metrics;
mod operations;
mod reads;
mod reclaim;
mod routing;
mod service;
mod settings;
mod snapshot_check;
mod space;
mod start;
mod status;
mod transfers;
mod versioned;
mod view;
mod view_requests;
mod waiting;
mod wire;

pub use assembly::MemberSettings;
pub(crate) use assembly::{assemble_multi_paxos, assemble_raft};
pub(crate) use client::{Client, Session};
pub(crate) use extension::Response;
pub use extension::{Overview, Progress};
pub(crate) use logs::Log;
pub(crate) use machine::{Extras, Machine};
pub(crate) use member_service::MemberService;
pub(crate) use operations::{Answer, Encoded, Operation, OperationOf, Values};
pub use operations::{Refusal, Role, Status, ViewId};
pub(crate) use service::LogService;
pub use settings::KeyValueSettings;
pub use start::{Located, StartError, Startup};
pub(crate) use view::View;
pub(crate) use view_requests::{NewView, PageRequest};
pub(crate) use waiting::WaitingClient;
