//! Disables Nagle's algorithm on sockets that a library does not expose.
//!
//! The clients of Quorate and etcd set `TCP_NODELAY`, but `zookeeper-client` does not. Without it,
//! a request can be held back until an earlier request on the same connection is acknowledged.

use std::io;
use std::net::SocketAddr;

/// Sets `TCP_NODELAY` on all connections of this process to the server.
#[cfg(target_os = "linux")]
pub fn disable(server: SocketAddr) -> io::Result<()> {
    use rustix::io::Errno;
    use rustix::process::{PidfdFlags, PidfdGetfdFlags, getpid, pidfd_getfd, pidfd_open};

    let process = pidfd_open(getpid(), PidfdFlags::empty())?;
    for entry in std::fs::read_dir("/proc/self/fd")? {
        let number = entry?.file_name().to_string_lossy().parse();
        let number = number.map_err(io::Error::other)?;
        // This duplicates a descriptor by its number without unsafe code.
        let socket = match pidfd_getfd(&process, number, PidfdGetfdFlags::empty()) {
            // The descriptor was closed after it was listed.
            Err(Errno::BADF) => continue,
            duplicate => std::net::TcpStream::from(duplicate?),
        };
        if socket.peer_addr().is_ok_and(|peer| peer == server) {
            socket.set_nodelay(true)?;
        }
    }
    Ok(())
}

#[cfg(not(target_os = "linux"))]
pub fn disable(_server: SocketAddr) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
