//! Recognises the file systems on which a benchmark would measure no disk.

use std::io;
use std::path::Path;

/// Whether a directory is on Linux's tmpfs or ramfs, where a sync does nothing.
///
/// # Errors
///
/// If the directory cannot be examined.
pub fn is_in_memory(directory: &Path) -> io::Result<bool> {
    // The numbers are those of statfs(2).
    const TMPFS: u32 = 0x0102_1994;
    const RAMFS: u32 = 0x8584_58f6;
    let kind = rustix::fs::statfs(directory)?.f_type as u32;
    Ok(cfg!(target_os = "linux") && matches!(kind, TMPFS | RAMFS))
}
