//! The limit on a cluster's name.

/// Every hello contains the name. This length leaves room in it for the store ids of 64 nodes.
const BYTES_MAX: usize = 2048;

/// Refuses a name that is too long for the handshake of a connection.
///
/// # Errors
///
/// If the name is too long. The message states the limit.
pub fn check(name: &str) -> Result<(), String> {
    if name.len() > BYTES_MAX {
        return Err(format!(
            "the cluster's name has {} bytes, but the maximum is {BYTES_MAX}",
            name.len()
        ));
    }
    Ok(())
}
