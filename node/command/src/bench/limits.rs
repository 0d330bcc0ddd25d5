//! The limits on sizes that depend on several flags. The parser checks each flag by itself.

use procfs_core::{FromRead, Meminfo};
use quorate::replicated_log::Limits;

use super::Arguments;
use super::arguments::CONNECTIONS_MAX;

/// The most bytes of values that all clients together have outstanding.
const OUTSTANDING_BYTES_MAX: u64 = 1 << 30;

/// Returns the reason why the run is too large, with the flags to lower.
pub(super) fn check(arguments: &Arguments) -> Result<(), String> {
    let counts = arguments.client_counts().iter().copied();
    let clients = counts.max().expect("there is a default") as u64;
    let has_log = arguments.protocols().iter().any(|it| it.has_keys());
    let sessions = Limits::default().sessions_max as u64;
    if has_log && clients > sessions {
        return Err(format!(
            "Raft and Multi-Paxos keep {sessions} sessions, and each client needs one: lower \
             --clients"
        ));
    }
    if (arguments.cut || arguments.failover) && clients > CONNECTIONS_MAX {
        return Err(format!(
            "with --cut and --failover, each client has its own connection: lower --clients to \
             {CONNECTIONS_MAX}"
        ));
    }
    if clients * arguments.value_bytes_max() as u64 > OUTSTANDING_BYTES_MAX {
        return Err(format!(
            "{clients} clients would have more than 1 GiB of values outstanding: lower --clients \
             or --value-bytes"
        ));
    }
    check_memory(arguments)
}

/// Each node of a local cluster keeps all values in memory.
fn check_memory(arguments: &Arguments) -> Result<(), String> {
    let workload = arguments.workload();
    let keys = if arguments.snapshots || arguments.replacement {
        arguments.many_keys()
    } else if workload.reads_all() && arguments.config.is_none() {
        let keys = arguments
            .protocols()
            .into_iter()
            .map(|it| workload.keys_of(it));
        keys.max().expect("there is a default")
    } else {
        return Ok(());
    };
    let Ok(memory) = Meminfo::from_file("/proc/meminfo") else {
        return Ok(());
    };
    let nodes = arguments.nodes.iter().max().expect("there is a default");
    let bytes = keys * workload.object_bytes() as u64 * u64::from(*nodes);
    if bytes > memory.mem_total {
        return Err(format!(
            "the nodes would keep {} MiB of data, but this machine has {} MiB of memory: lower \
             --keys or --value-bytes",
            bytes >> 20,
            memory.mem_total >> 20
        ));
    }
    Ok(())
}
