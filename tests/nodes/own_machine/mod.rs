//! A user's state machine on real disks and sockets, in a `Deployment` and in the service.

mod bench;
mod bench_honesty;
mod causes;
pub mod deployed;
mod deployment_faults;
pub mod jobs;
mod leases;
mod long_frames;
pub mod own_process;
mod resets;
mod rollbacks;
pub mod served;
mod service;
mod service_faults;
mod single_requests;
mod stalls;
mod tls;
mod versions;
