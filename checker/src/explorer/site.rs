//! The socket on which the Explorer listens.

use std::fmt::{self, Debug};
use std::io::{self, Write};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, ToSocketAddrs};

use super::error::ServeError;
use super::hosts::Hosts;
use super::server::{Front, Server, ServerSettings};
use super::stateright_page::files;
use crate::families::entry::Entry;
use crate::reports::open_model::Opened;
use crate::search::Settings;
use crate::tell;

/// The Explorer's listening socket, which is bound on construction.
pub struct Site {
    listener: TcpListener,
    /// The address as the user wrote it.
    name: String,
    address: SocketAddr,
}

impl Debug for Site {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Site").field(&self.address).finish()
    }
}

impl Site {
    /// Binds `address`, given as `HOST:PORT`. Port 0 selects a free port.
    ///
    /// # Errors
    ///
    /// If the address cannot be resolved or bound.
    pub fn claim(address: &str) -> Result<Self, ServeError> {
        let no_address = |cause| ServeError::Address(address.to_owned(), cause);
        let mut resolved = address.to_socket_addrs().map_err(no_address)?;
        let no_host = || no_address(io::ErrorKind::NotFound.into());
        let refused = |cause| ServeError::refused(address, cause);
        let listener = TcpListener::bind(resolved.next().ok_or_else(no_host)?).map_err(refused)?;
        let taken = listener.local_addr().map_err(refused)?;
        Ok(Self {
            listener,
            name: address.to_owned(),
            address: taken,
        })
    }

    /// The URL at which a local browser can reach the Explorer.
    pub fn url(&self) -> String {
        format!("http://{}/", self.host_and_port())
    }

    /// The host and port at which a local browser can reach the Explorer.
    pub fn host_and_port(&self) -> String {
        host_and_port(self.address)
    }

    /// Prints the address on standard output.
    ///
    /// # Errors
    ///
    /// If the address cannot be printed.
    pub fn announce(&self) -> Result<(), ServeError> {
        let mut output = io::stdout();
        let printed = writeln!(output, "{}", self.url()).and_then(|()| output.flush());
        printed.map_err(ServeError::Output)
    }

    /// Serves `first` until the process ends. The user can also open any model in `models`.
    ///
    /// Checks the `Host` and `Origin` headers, to block DNS rebinding and cross-site requests.
    pub fn serve(self, first: Opened, models: &'static [&'static dyn Entry]) -> ! {
        self.serve_with(first, models, ServerSettings::default())
    }

    /// Serves `model` in Stateright's web UI until the process ends. The verdicts come from
    /// Quorate's search, which starts on the first HTTP request, and stays within `limits`.
    pub fn serve_stateright(self, model: Opened, limits: Settings<'static>) -> ! {
        let settings = ServerSettings {
            front: Front::Stateright,
            limits,
            ..ServerSettings::default()
        };
        self.serve_with(model, &[], settings)
    }

    pub(crate) fn serve_with(
        self,
        first: Opened,
        models: &'static [&'static dyn Entry],
        mut settings: ServerSettings,
    ) -> ! {
        if settings.front == Front::Stateright
            && let Some(why) = files::why_missing()
        {
            tell!("note: the Explorer shows Quorate's page. {why}");
            settings.front = Front::Model;
        }
        let hosts = Hosts::new(
            &self.name,
            self.address.ip(),
            settings.allowed_hosts.clone(),
        );
        Server::new(models, first, settings, hosts).run(&self.listener)
    }
}

pub(super) fn host_and_port(address: SocketAddr) -> String {
    let host = match address.ip() {
        IpAddr::V4(all) if all.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(all) if all.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        host => host,
    };
    SocketAddr::new(host, address.port()).to_string()
}
