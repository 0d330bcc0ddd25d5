//! A network with two sides, between which it can be cut.

use std::fmt::{self, Display};
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;

use anyhow::Result;
use clap::ValueEnum;
use quorate_command::load::free_ports;
use quorate_command::namespaces::{Entrance, Namespaces, Side};
use quorate_node::links::{Condition, Link};
use quorate_node::transport::Address;
use serde::Serialize;

/// The way in which the network is made.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Way {
    /// Bridged Linux network namespaces (needs root and `ip`).
    Namespaces,
    /// TCP proxies on the loopback interface.
    Proxies,
}

impl Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Namespaces => "network namespaces",
            Self::Proxies => "proxies",
        })
    }
}

impl Way {
    /// Namespaces, where they are allowed.
    pub(super) fn best() -> Self {
        match Namespaces::new() {
            Ok(_) => Self::Namespaces,
            Err(_) => Self::Proxies,
        }
    }
}

/// The nodes of a side, of so many: the first side has a majority.
pub(super) fn nodes_of(side: Side, nodes: u16) -> Range<u16> {
    let majority = nodes / 2 + 1;
    [0..majority, majority..nodes][side].clone()
}

/// A network between nodes.
#[derive(Debug)]
pub(super) struct Network {
    /// The addresses of all nodes, as each side dials them.
    pub(super) addresses: [Vec<Address>; 2],
    between: Between,
}

#[derive(Debug)]
enum Between {
    Namespaces(Namespaces),
    Proxies(Vec<Link>),
}

impl Network {
    /// A network of so many nodes. Proxies run on the runtime from which it is made.
    pub(super) async fn new(way: Way, nodes: u16) -> Result<Self> {
        let port = free_ports(nodes);
        let ports = (port..).take(nodes.into());
        if way == Way::Namespaces {
            let sides = ports.zip(0..nodes).map(|(port, node)| {
                let side = usize::from(!nodes_of(0, nodes).contains(&node));
                SocketAddr::from((Namespaces::ADDRESSES[side], port)).into()
            });
            let addresses: Vec<Address> = sides.collect();
            return Ok(Self {
                addresses: [addresses.clone(), addresses],
                between: Between::Namespaces(Namespaces::new()?),
            });
        }
        let addresses: Vec<_> = ports
            .map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port)))
            .collect();
        let mut links = Vec::new();
        let mut seen = [addresses.clone(), addresses.clone()];
        for (node, &address) in (0..).zip(&addresses) {
            let link = Link::to(address).await?;
            let other = usize::from(nodes_of(0, nodes).contains(&node));
            seen[other][usize::from(node)] = link.address;
            links.push(link);
        }
        Ok(Self {
            addresses: seen.map(|nodes| nodes.into_iter().map(Address::from).collect()),
            between: Between::Proxies(links),
        })
    }

    /// Cuts it, or heals it. From then on nothing arrives at the other side, or everything does.
    pub(super) fn cut(&self, is_cut: bool) -> Result<()> {
        match &self.between {
            Between::Namespaces(namespaces) => namespaces.cut(is_cut),
            Between::Proxies(links) => {
                let condition = match is_cut {
                    true => Condition::Cut,
                    false => Condition::Good,
                };
                links.iter().for_each(|link| link.set(condition));
                Ok(())
            }
        }
    }

    /// The way to a side, for a thread.
    pub(super) fn entrance(&self, side: Side) -> Option<Entrance> {
        match &self.between {
            Between::Namespaces(namespaces) => Some(namespaces.entrance(side)),
            Between::Proxies(_) => None,
        }
    }
}
