//! The machine: what its disk does, and how long its processors have worked.

use std::fmt::{self, Display};
use std::fs::{self, File};
use std::io::{self, Seek, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::time::{Duration, Instant};

use procfs_core::process::{Schedstat, Status};
use procfs_core::{FromRead, MountEntry};
use quorate_node::deployment::is_in_memory;
use quorate_node::links::DelayedNetwork;

/// How often the disk is tried.
const SYNCS: u32 = 200;
/// Bytes that are written each time.
const BYTES: usize = 4096;

/// A disk, as it is now: what else is measured durable is to be compared with that.
#[derive(Clone, Debug)]
pub struct Disk {
    /// The kind of file system, as the system names it.
    pub file_system: String,
    /// How often 4 KiB of preallocated space can be written and synced, one after the other.
    pub syncs_per_second: f64,
}

impl Disk {
    /// Measures the disk that a directory is on.
    ///
    /// # Errors
    ///
    /// If it cannot be written to, what is mounted is not known, or it is in memory, where nothing is synced.
    pub fn measure(directory: &Path) -> io::Result<Self> {
        let file_system = file_system(directory)?;
        if is_in_memory(directory)? {
            return Err(io::Error::other(format!(
                "{} is on an in-memory file system ({file_system}), where nothing is synced: use \
                 a --directory on a disk",
                directory.display()
            )));
        }
        let path = directory.join("sync");
        let mut file = File::create(&path)?;
        // Like a node's log file. Appending is slower, so it would be no limit.
        (0..SYNCS).try_for_each(|_| file.write_all(&[0; BYTES]))?;
        file.sync_all()?;
        file.rewind()?;
        let begin = Instant::now();
        for _ in 0..SYNCS {
            file.write_all(&[0; BYTES])?;
            file.sync_data()?;
        }
        let syncs_per_second = f64::from(SYNCS) / begin.elapsed().as_secs_f64();
        fs::remove_file(path)?;
        Ok(Self {
            file_system,
            syncs_per_second,
        })
    }
}

impl Display for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{}: {:.0} sequential 4 KiB syncs per second",
            self.file_system, self.syncs_per_second
        )
    }
}

/// Whether Linux's `/proc` is there. Processor times, [`memory`] and [`Disk::file_system`] need it.
pub fn has_proc() -> bool {
    cfg!(target_os = "linux") && Path::new("/proc/self").exists()
}

fn require_proc() -> io::Result<()> {
    let unsupported = || io::Error::new(io::ErrorKind::Unsupported, "this needs Linux's /proc");
    has_proc().then_some(()).ok_or_else(unsupported)
}

/// The kind of file system that a directory is on, as the system names it.
fn file_system(directory: &Path) -> io::Result<String> {
    if !has_proc() {
        return Ok("unknown file system".to_owned());
    }
    let directory = directory.canonicalize()?;
    let mounts = Vec::<MountEntry>::from_file("/proc/mounts").map_err(io::Error::other)?;
    let around = mounts
        .into_iter()
        // The parser decodes every escape except that of a space.
        .filter(|it| directory.starts_with(it.fs_file.replace(r"\040", " ")));
    match around.max_by_key(|it| it.fs_file.len()) {
        Some(nearest) => Ok(nearest.fs_vfstype),
        None => Err(io::Error::other("cannot determine the file system")),
    }
}

/// The time that these processes have had on processors, apart from their delay proxies.
///
/// # Errors
///
/// If one of them is not there, or the system has no `/proc`.
pub(super) fn cpu_time(processes: &[u32]) -> io::Result<Duration> {
    require_proc()?;
    let mut nanoseconds = 0;
    for process in processes {
        for thread in fs::read_dir(format!("/proc/{process}/task"))? {
            let thread = thread?.path();
            // A thread may have ended meanwhile.
            if let Ok(name) = fs::read_to_string(thread.join("comm"))
                && name.trim_end() != DelayedNetwork::THREAD_NAME
                && let Ok(times) = Schedstat::from_file(thread.join("schedstat"))
            {
                nanoseconds += times.sum_exec_runtime;
            }
        }
    }
    Ok(Duration::from_nanos(nanoseconds))
}

/// The most memory that one of these processes has, in bytes.
///
/// # Errors
///
/// If one of them is not there, or the system has no `/proc`.
pub fn memory(processes: &[u32]) -> io::Result<u64> {
    require_proc()?;
    let mut most = 0;
    for process in processes {
        let status =
            Status::from_file(format!("/proc/{process}/status")).map_err(io::Error::other)?;
        let kibibytes = status.vmrss.ok_or_else(|| io::Error::other("no VmRSS"))?;
        most = most.max(kibibytes << 10);
    }
    Ok(most)
}

/// The first of so many ports in a row: free now, and below those that a system gives to whoever dials, so that none is taken
/// while its server is down.
///
/// # Panics
///
/// If there are never so many.
pub fn free_ports(count: u16) -> u16 {
    let firsts = std::iter::repeat_with(|| fastrand::u16(10_000..32_000)).take(1000);
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let mut free = firsts.filter(|first| (*first..first.saturating_add(count)).all(is_free));
    free.next().expect("ports that are free")
}
