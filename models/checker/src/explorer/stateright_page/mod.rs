//! Stateright's own Explorer, proxied through Quorate's server.
//!
//! Stateright serves the page and steps the model, but Quorate's search supplies the verdicts.
//! Stateright is given no properties, for three reasons. It cannot decide liveness, does not find
//! the shortest counterexamples, and rebuilds each counterexample for every request.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Once};
use std::time::Duration;

use serde_json::Value;
use stateright::Model;

use super::error::ServeError;
use super::searches::Searches;
use crate::reports::exhibit::Exhibit;
use crate::search::Settings;

mod narrated;
mod verdicts;

use narrated::{Focus, Narrated};
use verdicts::Verdicts;

/// The code that is appended to Stateright's script.
const SCRIPT: &str = include_str!("../page/stateright.js");
/// The maximum number of ports to try. Another program may take a port before Stateright binds it.
const TRIES_MAX: usize = 8;
/// The polling interval while Stateright's server starts.
const PAUSE: Duration = Duration::from_millis(5);
/// The size limit of a response from Stateright, in bytes. The limit is high because a response
/// includes a diagram for every enabled step.
const ANSWER_MAX: u64 = 256 << 20;

/// Stateright's Explorer for one model, served on a loopback port.
#[derive(Clone)]
pub struct StaterightPage {
    address: SocketAddr,
    client: ureq::Agent,
    focus: Arc<Focus>,
    searches: Arc<Searches>,
    limits: Settings<'static>,
    /// Ensures that the search of all properties starts only once.
    started: Arc<Once>,
    has_begun: Arc<Once>,
}

/// An HTTP response from Stateright's Explorer.
#[derive(Debug)]
pub struct Answered {
    pub status: u16,
    pub body: Vec<u8>,
}

impl StaterightPage {
    /// Starts the server. Stateright takes an address rather than a socket, so this function finds
    /// a free port and releases it for Stateright to bind. If another program takes the port in
    /// between, the function tries a new port.
    pub(super) fn serve(exhibit: &Exhibit, limits: &Settings<'static>) -> Result<Self, ServeError> {
        for _ in 0..TRIES_MAX {
            let free =
                TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|free| free.local_addr());
            let address = free.map_err(ServeError::Stateright)?;
            let focus = Arc::new(Focus::default());
            let model = Narrated {
                exhibit: exhibit.shared(),
                focus: Arc::clone(&focus),
            };
            let server = std::thread::spawn(move || {
                model.checker().serve(address);
            });
            while !server.is_finished() {
                if TcpStream::connect(address).is_ok() {
                    let client = ureq::Agent::config_builder().http_status_as_error(false);
                    // The address is local, so ignore any proxy set in the environment.
                    let client = client.proxy(None).build().into();
                    return Ok(StaterightPage {
                        address,
                        client,
                        focus,
                        searches: Searches::of(exhibit),
                        limits: limits.clone(),
                        started: Arc::new(Once::new()),
                        has_begun: Arc::new(Once::new()),
                    });
                }
                std::thread::sleep(PAUSE);
            }
        }
        Err(ServeError::Stateright(std::io::ErrorKind::AddrInUse.into()))
    }

    /// Starts the search. Later calls do nothing. If `target` names a property, the search ends
    /// once that property is decided.
    pub(super) fn begin(&self, target: Option<&str>) {
        self.has_begun.call_once(|| {
            let claims = self.searches.exhibit.claims();
            match claims.iter().position(|claim| Some(claim.name) == target) {
                Some(claim) => drop(self.searches.start(Some(claim), &self.limits)),
                None => self.complete(),
            }
        });
    }

    fn complete(&self) {
        self.started.call_once(|| {
            self.searches.stop();
            self.searches.start(None, &self.limits);
        });
    }

    /// Sends a `GET` request to Stateright's Explorer.
    pub fn get(
        &self,
        path: &str,
        model: &str,
        shows_titles: bool,
    ) -> Result<Answered, ureq::Error> {
        let verdicts = Verdicts {
            exhibit: &self.searches.exhibit,
            search: self.searches.view(),
            shows_titles,
        };
        // Stateright's `/.states/RUN` returns every step that can follow RUN, each with a diagram.
        // This proxy adds the path `/.step/RUN/N`, which returns only step N of that list.
        let single = path
            .strip_prefix("/.step/")
            .and_then(|it| it.rsplit_once('/'));
        let path = &single.map_or(path.to_owned(), |(run, _)| format!("/.states/{run}"));
        let step = single.and_then(|(_, index)| index.parse().ok());
        let response = self
            .focus
            .on(step, || self.client.get(self.at(path)).call())?;
        let mut answered = Self::answered(response)?;
        if path == "/app.js" {
            answered.body.extend(SCRIPT.as_bytes());
        } else if path == "/.status" {
            answered.body = verdicts.status(model).to_string().into_bytes();
        } else if let Some(run) = path.strip_prefix("/.states")
            && let Ok(mut steps) = serde_json::from_slice::<Vec<Value>>(&answered.body)
        {
            verdicts.add_to(run, &mut steps);
            steps.retain(|step| {
                single.is_none_or(|(_, index)| step["actionIndex"].as_u64() == index.parse().ok())
            });
            answered.body = Value::from(steps).to_string().into_bytes();
        }
        Ok(answered)
    }

    /// Sends a `POST` request with an empty body to Stateright's Explorer. The exception is
    /// `/.runtocompletion`, which starts Quorate's own search instead.
    pub fn post(&self, path: &str) -> Result<Answered, ureq::Error> {
        if path == "/.runtocompletion" {
            self.complete();
            return Ok(Answered {
                status: 200,
                body: Vec::new(),
            });
        }
        Self::answered(self.client.post(self.at(path)).send_empty()?)
    }

    pub(super) fn has_ended(&self) -> bool {
        let connected = TcpStream::connect(self.address);
        connected.is_err_and(|error| error.kind() == std::io::ErrorKind::ConnectionRefused)
    }

    fn at(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    fn answered(mut response: ureq::http::Response<ureq::Body>) -> Result<Answered, ureq::Error> {
        Ok(Answered {
            status: response.status().as_u16(),
            body: (response.body_mut().with_config())
                .limit(ANSWER_MAX)
                .read_to_vec()?,
        })
    }
}
