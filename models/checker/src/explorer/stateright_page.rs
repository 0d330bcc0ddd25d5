//! Stateright's own Explorer: its page and its API, as they are, behind this one's address.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use stateright::Model;

use super::error::ServeError;
use crate::properties::Claimed;
use crate::reports::exhibit::Exhibit;
use crate::search::as_stateright::AsStateright;
use crate::search::erased::ErasedModel;
use crate::search::limits::{Limiter, Limits};

/// The number of ports that are tried, if other programs take them before Stateright does.
const TRIES_MAX: usize = 8;
/// Between two looks whether Stateright answers.
const PAUSE: Duration = Duration::from_millis(5);
/// The longest answer that is passed on, in bytes: one has a diagram for each possible step.
const ANSWER_MAX: u64 = 256 << 20;

/// Stateright's Explorer of a model, on a port that only this machine reaches.
#[derive(Clone, Debug)]
pub struct StaterightPage {
    address: SocketAddr,
    client: ureq::Agent,
    limiter: Arc<Limiter>,
}

/// An answer of Stateright's.
#[derive(Debug)]
pub struct Answered {
    pub status: u16,
    pub body: Vec<u8>,
}

/// Begins to serve a model in Stateright's Explorer.
///
/// Stateright opens its socket itself, so another program may take the port first: then another port is tried.
pub fn serve_stateright(
    claimed: &Claimed<ErasedModel>,
    limits: Limits,
) -> Result<StaterightPage, ServeError> {
    for _ in 0..TRIES_MAX {
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|free| free.local_addr());
        let address = free.map_err(ServeError::Stateright)?;
        let model = AsStateright::to_explore(claimed.model.clone(), &claimed.properties);
        let limiter = Arc::new(Limiter::new(limits));
        let model = model.limited_by(Arc::clone(&limiter));
        let server = std::thread::spawn(move || {
            model.checker().serve(address);
        });
        while !server.is_finished() {
            if TcpStream::connect(address).is_ok() {
                let client = ureq::Agent::config_builder().http_status_as_error(false);
                // The address is on this machine, so a proxy from the environment must not apply.
                let client = client.proxy(None).build().into();
                return Ok(StaterightPage {
                    address,
                    client,
                    limiter,
                });
            }
            std::thread::sleep(PAUSE);
        }
    }
    Err(ServeError::Stateright(std::io::ErrorKind::AddrInUse.into()))
}

impl Answered {
    /// Corrects the status of a search that a limit has stopped. Stateright takes it for complete,
    /// and its page would say that safety holds.
    fn mark_stopped(&mut self, why: &str) {
        if let Ok(Value::Object(mut status)) = serde_json::from_slice(&self.body) {
            status.insert("done".to_owned(), false.into());
            // Stateright's page shows this field as the progress.
            let progress = format!("The search stopped {why}.");
            status.insert("recent_path".to_owned(), progress.into());
            self.body = Value::Object(status).to_string().into_bytes();
        }
    }

    /// Replaces the model's type name in Stateright's JSON by `model`, and the name of each property
    /// by its `title`. Any other answer stays as it is.
    pub(super) fn rename(&mut self, model: &str, title: &dyn Fn(&str) -> String) {
        let Ok(mut json) = serde_json::from_slice::<Value>(&self.body) else {
            return;
        };
        let views = match &mut json {
            Value::Array(states) => &mut states[..],
            status => std::slice::from_mut(status),
        };
        for view in views {
            if let Some(name) = view.get_mut("model") {
                *name = model.into();
            }
            let properties = view.get_mut("properties").and_then(Value::as_array_mut);
            for property in properties.into_iter().flatten() {
                if let Some(Value::String(name)) = property.get_mut(1) {
                    *name = title(name);
                }
            }
        }
        self.body = json.to_string().into_bytes();
    }
}

impl StaterightPage {
    /// Asks Stateright for what is at this path.
    pub fn get(&self, path: &str) -> Result<Answered, ureq::Error> {
        let mut answered = Self::answered(self.client.get(self.at(path)).call()?)?;
        if let ("/.status", Some(why)) = (path, self.limiter.stopped()) {
            answered.mark_stopped(&why);
        }
        Ok(answered)
    }

    /// Sends a command without contents to this path.
    pub fn post(&self, path: &str) -> Result<Answered, ureq::Error> {
        if path == "/.runtocompletion" {
            self.limiter.start();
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

impl Exhibit {
    /// Begins to serve the model in Stateright's own Explorer, on a free port of this machine.
    ///
    /// # Errors
    ///
    /// If no port can be had.
    pub fn open_stateright(&self) -> Result<StaterightPage, ServeError> {
        serve_stateright(&self.claimed, Limits::default())
    }
}
