//! A node's network address: a host name or IP address, and a port.

use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use core::fmt::{self, Display};
use core::net::SocketAddr;
use core::str::FromStr;

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// An address: `127.0.0.1:4100`, `[::1]:4100` or `node-1.example:4100`. A host name is resolved on
/// each use, because its IP address may change.
#[derive(Clone, Debug, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Address {
    host: String,
    port: u16,
}

/// The error for a string that cannot be parsed as an [`Address`].
#[derive(Clone, Debug, Error)]
#[error(
    "{0:?} is not an address: expected a host and a port, such as 127.0.0.1:4100, [::1]:4100 or \
     node-1.example:4100"
)]
pub struct NotAnAddress(String);

impl Address {
    /// The host name or the IP address, without brackets.
    pub fn host(&self) -> &str {
        self.host.trim_matches(['[', ']'])
    }

    /// The port.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Whether this is a loopback address. Every host name except `localhost` counts as remote.
    pub fn is_local(&self) -> bool {
        let address = self.to_string().parse::<SocketAddr>();
        address.map_or(self.host == "localhost", |address| {
            address.ip().is_loopback()
        })
    }

    /// Whether two listeners on these addresses would conflict. `localhost` matches any loopback
    /// address.
    pub(crate) fn collides_with(&self, other: &Self) -> bool {
        let is_alias = |one: &Self, other: &Self| one.host == "localhost" && other.is_local();
        self.port == other.port
            && (self.host == other.host || is_alias(self, other) || is_alias(other, self))
    }
}

impl From<SocketAddr> for Address {
    fn from(address: SocketAddr) -> Self {
        let text = address.to_string();
        let (host, _) = text.rsplit_once(':').expect("a port is last");
        Self {
            host: host.to_owned(),
            port: address.port(),
        }
    }
}

impl FromStr for Address {
    type Err = NotAnAddress;

    fn from_str(text: &str) -> Result<Self, NotAnAddress> {
        if let Ok(address) = text.parse::<SocketAddr>() {
            return Ok(address.into());
        }
        let is_name = |host: &str| {
            let is_in_name = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
            // Require a letter, so that a mistyped IP address is not accepted as a host name.
            host.bytes().all(is_in_name) && host.bytes().any(|byte| byte.is_ascii_alphabetic())
        };
        let parts = text.rsplit_once(':').filter(|(host, _)| is_name(host));
        let address = parts.and_then(|(host, port)| {
            let (host, port) = (host.to_owned(), port.parse().ok()?);
            Some(Self { host, port })
        });
        address.ok_or_else(|| NotAnAddress(text.to_owned()))
    }
}

impl TryFrom<String> for Address {
    type Error = NotAnAddress;

    fn try_from(text: String) -> Result<Self, NotAnAddress> {
        text.parse()
    }
}

impl From<Address> for String {
    fn from(address: Address) -> Self {
        address.to_string()
    }
}

impl Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}
