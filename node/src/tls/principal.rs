//! The identities that certificates name.

use std::fmt::{self, Display};
use std::str::FromStr;

use quorate::protocol::ProcessId;

pub(super) const SCHEME: &str = "quorate://";
/// The maximum size of a client's name, in bytes.
const NAME_MAX: usize = 64;

/// The permissions of a client. Each role includes those before it.
#[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum ClientRole {
    /// Reads data, the nodes' status and the list of members.
    Read,
    /// Has the permissions of `Read`, and changes data.
    Write,
    /// Has the permissions of `Write`. Also changes the members, transfers leadership and takes
    /// backups.
    Admin,
}

impl Display for ClientRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Admin => "admin",
        })
    }
}

impl FromStr for ClientRole {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "read" => Ok(Self::Read),
            "write" => Ok(Self::Write),
            "admin" => Ok(Self::Admin),
            _ => Err("expected read, write or admin"),
        }
    }
}

/// The holder of a certificate.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
#[non_exhaustive]
pub enum Principal {
    /// `quorate://CLUSTER/node/ID`
    Node(ProcessId),
    /// `quorate://CLUSTER/client/NAME/ROLE`
    Client {
        /// The client's name. Certificates with the same name share the limits on connections and
        /// sessions.
        name: String,
        /// The requests that the client may make.
        role: ClientRole,
    },
}

impl Principal {
    /// Validates a client name, which will appear in URIs, file names and logs.
    ///
    /// # Errors
    ///
    /// If the name is invalid. The message describes the valid names.
    pub fn check_name(name: &str) -> Result<(), String> {
        match (1..=NAME_MAX).contains(&name.len()) && name.bytes().all(is_unreserved) {
            true => Ok(()),
            false => Err(format!(
                "a client's name has 1 to {NAME_MAX} letters, digits or characters of -._~"
            )),
        }
    }

    /// The URI by which a certificate names this principal. The cluster's name is percent-encoded.
    pub fn uri(&self, cluster: &str) -> String {
        let prefix = prefix(cluster);
        match self {
            Self::Node(node) => format!("{prefix}node/{}", node.0),
            Self::Client { name, role } => format!("{prefix}client/{name}/{role}"),
        }
    }

    /// Finds the one URI that belongs to `cluster`, and parses it. Fails if there are none or
    /// several. The error string completes the sentence "The certificate …".
    pub(super) fn among(uris: &[&str], cluster: &str) -> Result<Self, String> {
        let prefix = prefix(cluster);
        let mut paths = uris.iter().filter_map(|uri| uri.strip_prefix(&prefix));
        let principal = paths.next().and_then(Self::parse);
        principal.filter(|_| paths.next().is_none()).ok_or_else(|| {
            let found = Vec::from_iter(uris.iter().take(3).map(|uri| format!("{uri:.150}")));
            format!(
                "has the wrong name: expected one URI {prefix}node/ID or {prefix}client/NAME/ROLE, \
                 found {found:?}"
            )
        })
    }

    fn parse(path: &str) -> Option<Self> {
        match Vec::from_iter(path.split('/'))[..] {
            ["node", id] => Some(Self::Node(ProcessId(id.parse().ok()?))),
            ["client", name, role] if Self::check_name(name).is_ok() => Some(Self::Client {
                name: name.to_owned(),
                role: role.parse().ok()?,
            }),
            _ => None,
        }
    }
}

/// Omits a client's role, so that all certificates with the same client name display alike.
impl Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => write!(f, "node {}", node.0),
            Self::Client { name, .. } => write!(f, "client {name}"),
        }
    }
}

/// Whether a byte is an unreserved URI character (RFC 3986, section 2.3).
fn is_unreserved(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-._~".contains(&byte)
}

fn prefix(cluster: &str) -> String {
    let encode = |byte| match is_unreserved(byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    format!(
        "{SCHEME}{}/",
        String::from_iter(cluster.bytes().map(encode))
    )
}
