//! Two network namespaces of Linux, joined by a bridge: a network that can be cut like a real one. It needs `ip` and the rights of root.

use std::fs::File;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, bail};

/// A side of the network, by its place in arrays.
pub type Side = usize;

/// The way to a side: the file of its namespace.
#[derive(Debug)]
pub struct Entrance(PathBuf);

impl Entrance {
    /// Moves this thread to the side. The threads and processes that it starts from then on are there as well.
    ///
    /// # Errors
    ///
    /// If the system does not allow it.
    pub fn enter(&self) -> Result<()> {
        let path = &self.0;
        let file = File::open(path).with_context(|| format!("{}", path.display()))?;
        move_into(&file)
            .with_context(|| format!("cannot enter the network namespace {}", path.display()))
    }
}

#[cfg(target_os = "linux")]
fn move_into(namespace: &File) -> Result<()> {
    use std::os::fd::AsFd;

    use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

    let kind = LinkNameSpaceType::Network;
    Ok(move_into_link_name_space(namespace.as_fd(), Some(kind))?)
}

#[cfg(not(target_os = "linux"))]
fn move_into(_: &File) -> Result<()> {
    bail!("only Linux has network namespaces")
}

/// A namespace for each side, and one for the bridge between them. They are removed when this is dropped.
#[derive(Debug)]
pub struct Namespaces {
    /// Their names begin with it.
    name: String,
}

impl Namespaces {
    /// The address of each side. They exist only in the namespaces.
    pub const ADDRESSES: [Ipv4Addr; 2] = [Ipv4Addr::new(10, 0, 0, 1), Ipv4Addr::new(10, 0, 0, 2)];

    /// Two new namespaces.
    ///
    /// # Errors
    ///
    /// If the system does not allow it, or lacks `ip`.
    pub fn new() -> Result<Self> {
        let name = format!("quorate-{}", std::process::id());
        let bridge = format!("{name}-bridge");
        ip(&format!("netns add {bridge}"))?;
        // Dropped if anything fails.
        let namespaces = Self { name };
        ip(&format!("-n {bridge} link add bridge up type bridge"))?;
        for (side, address) in Self::ADDRESSES.iter().enumerate() {
            let namespace = namespaces.namespace(side);
            ip(&format!("netns add {namespace}"))?;
            ip(&format!(
                "-n {bridge} link add side-{side} type veth peer name wire netns {namespace}"
            ))?;
            ip(&format!(
                "-n {bridge} link set side-{side} master bridge up"
            ))?;
            ip(&format!("-n {namespace} address add {address}/24 dev wire"))?;
            ip(&format!("-n {namespace} link set wire up"))?;
            ip(&format!("-n {namespace} link set lo up"))?;
        }
        Ok(namespaces)
    }

    fn namespace(&self, side: Side) -> String {
        format!("{}-{side}", self.name)
    }

    /// The way to a side.
    pub fn entrance(&self, side: Side) -> Entrance {
        Entrance(PathBuf::from("/run/netns").join(self.namespace(side)))
    }

    /// Takes one side off the bridge, or joins it again. Packets between the sides are lost, and neither side is told.
    ///
    /// # Errors
    ///
    /// If `ip` fails.
    pub fn cut(&self, is_cut: bool) -> Result<()> {
        let change = match is_cut {
            true => "nomaster",
            false => "master bridge",
        };
        ip(&format!("-n {}-bridge link set side-1 {change}", self.name))
    }

    /// Loses the packets that one side sends to the other, or no longer. Those of the other direction arrive.
    ///
    /// # Errors
    ///
    /// If `ip` fails.
    pub fn cut_from(&self, side: Side, is_cut: bool) -> Result<()> {
        let (namespace, other) = (self.namespace(side), Self::ADDRESSES[1 - side]);
        // No interface has this hardware address.
        ip(&match is_cut {
            true => format!(
                "-n {namespace} neighbour replace {other} lladdr 02:00:00:00:00:01 dev wire nud permanent"
            ),
            false => format!("-n {namespace} neighbour delete {other} dev wire"),
        })
    }
}

impl Drop for Namespaces {
    fn drop(&mut self) {
        let names = [
            self.namespace(0),
            self.namespace(1),
            format!("{}-bridge", self.name),
        ];
        for name in names {
            // One that was not made cannot be removed.
            let _ = ip(&format!("netns delete {name}"));
        }
    }
}

/// Runs `ip` with arguments that have no spaces.
fn ip(arguments: &str) -> Result<()> {
    let what = || format!("ip {arguments}");
    let run = Command::new("ip").args(arguments.split(' ')).output();
    let output = run.with_context(what)?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        bail!("{}: {}", what(), said.trim());
    }
    Ok(())
}
