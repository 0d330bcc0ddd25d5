//! Refuses the requests that another website makes through the user's browser.
//!
//! An unexpected `Origin` header indicates a cross-site request. An unexpected `Host` header
//! indicates DNS rebinding, in which another site's name resolves to this machine.

use std::net::IpAddr;

use super::http::Request;

/// The host names that the Explorer accepts. Ports are ignored, because a tunnel may change them.
#[derive(Debug)]
pub struct Hosts {
    listening: IpAddr,
    /// The host in `--address`.
    own: String,
    allowed: Vec<String>,
}

/// The host of `host:port` or `[host]:port`, in lower case.
fn host_of(authority: &str) -> String {
    let host = match authority.strip_prefix('[') {
        Some(bracketed) => bracketed.split(']').next(),
        None => authority.split(':').next(),
    };
    host.unwrap_or_default().to_ascii_lowercase()
}

/// Parses a value of `--allow-host`.
pub fn host_name(text: &str) -> Result<String, String> {
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "-._:[]".contains(c);
    match text.chars().all(is_valid) && !host_of(text).is_empty() {
        true => Ok(host_of(text)),
        false => Err("expected a host name such as lab.example.org, without http://".to_owned()),
    }
}

impl Hosts {
    /// `address` is the `HOST:PORT` that the user gave, and `listening` is the IP it resolved to.
    pub fn new(address: &str, listening: IpAddr, allowed: Vec<String>) -> Self {
        Self {
            listening,
            own: host_of(address),
            allowed,
        }
    }

    /// Checks the request's host and origin. The error says why the request is refused.
    pub fn admit(&self, request: &Request) -> Result<(), String> {
        let authority = request.header("Host");
        if let Some(host) = authority.map(host_of).filter(|host| !self.is_ours(host)) {
            return Err(format!(
                "the host '{host}' is not allowed: start the Explorer with --allow-host {host}"
            ));
        }
        if let Some(origin) = request.header("Origin") {
            let sender = origin.split_once("://").map_or("", |(_, sender)| sender);
            let is_same = authority.is_some_and(|host| host.eq_ignore_ascii_case(sender));
            return match is_same || self.allowed.contains(&host_of(sender)) {
                true => Ok(()),
                false => Err(format!(
                    "requests from the origin '{origin}' are not allowed: see --allow-host"
                )),
            };
        }
        // Requests for images and frames have no `Origin`, so check the `Sec-Fetch-*` headers too.
        // Top-level navigation is allowed, so that links from other sites work.
        let site = request.header("Sec-Fetch-Site");
        let is_foreign = matches!(site, Some("cross-site" | "same-site"));
        match is_foreign && request.header("Sec-Fetch-Dest") != Some("document") {
            true => Err("another site may link to the Explorer, but not embed it".to_owned()),
            false => Ok(()),
        }
    }

    fn is_ours(&self, host: &str) -> bool {
        // DNS rebinding needs a host name, so a literal IP address is safe.
        let is_our_address = host.parse::<IpAddr>().is_ok_and(|address| {
            address.is_loopback() || address == self.listening || self.listening.is_unspecified()
        });
        is_our_address
            || ["localhost", &self.own].contains(&host)
            || self.allowed.iter().any(|allowed| allowed == host)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admits(listening: &str, headers: &str) -> bool {
        let allowed = vec![host_name("Lab.example:8080").unwrap()];
        let hosts = Hosts::new("own.example:3000", listening.parse().unwrap(), allowed);
        let headers = headers.split(", ").filter_map(|it| it.split_once(": "));
        let request = Request {
            headers: headers.map(|(a, b)| (a.into(), b.into())).collect(),
            ..Request::default()
        };
        hosts.admit(&request).is_ok()
    }

    #[test]
    fn only_this_machine_and_the_allowed_names_are_admitted_as_host_and_origin() {
        for (headers, is_admitted) in [
            ("", true),
            ("Host: 127.0.0.1:3000", true),
            ("Host: LOCALHOST:9", true),
            ("Host: [::1]:3000", true),
            ("Host: own.example:3000", true),
            ("Host: lab.example", true),
            ("Host: other.example:3000", false),
            ("Host: localhost.other.example", false),
            ("Host: 192.0.2.1:3000", false),
            ("Host: localhost:9, Origin: http://localhost:9", true),
            ("Host: localhost:9, Origin: https://lab.example", true),
            ("Host: localhost:9, Origin: http://localhost:10", false),
            ("Host: localhost:9, origin: http://other.example", false),
            ("Host: localhost:9, Origin: null", false),
            ("Sec-Fetch-Site: cross-site, Sec-Fetch-Dest: document", true),
            ("Sec-Fetch-Site: cross-site, Sec-Fetch-Dest: iframe", false),
            ("Sec-Fetch-Site: same-site, Sec-Fetch-Dest: image", false),
        ] {
            assert_eq!(admits("127.0.0.1", headers), is_admitted, "{headers}");
        }
        assert!(admits("0.0.0.0", "Host: 192.0.2.1:3000"));
        assert!(!admits("0.0.0.0", "Host: other.example:3000"));
        assert!(host_name("http://lab.example").is_err());
    }
}
