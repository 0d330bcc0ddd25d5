//! The files of Stateright's page. Stateright offers them only through its own server.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

use stateright::Model;

use crate::explorer::assets;
use crate::explorer::error::ServeError;

/// The path and the content type of each file.
const FILES: [(&str, &str); 4] = [
    ("/", "text/html"),
    ("/app.css", "text/css"),
    ("/app.js", "text/javascript"),
    ("/knockout-3.5.0.js", "text/javascript"),
];

/// The maximum number of ports to try. Another program may take a port before Stateright binds it.
const TRIES_MAX: usize = 8;
/// The polling interval while Stateright's server starts.
const PAUSE: Duration = Duration::from_millis(5);

/// One file of the page.
#[derive(Clone)]
pub struct File {
    pub content_type: &'static str,
    pub text: String,
}

/// Whether `path` is that of a file.
pub fn is_file(path: &str) -> bool {
    FILES.iter().any(|(own, _)| *own == path)
}

/// Fetches each file, and adds Quorate's script and style.
pub fn fetch() -> Result<BTreeMap<&'static str, File>, ServeError> {
    let address = start_server()?;
    // The address is local, so ignore any proxy set in the environment.
    let client: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
    let mut files = BTreeMap::new();
    for (path, content_type) in FILES {
        let response = client.get(format!("http://{address}{path}")).call();
        let text = response.and_then(|mut it| it.body_mut().read_to_string());
        let text = text.map_err(|error| ServeError::Stateright(error.into_io()))?;
        let text = match path {
            "/app.css" => text + assets::STYLE_FOR_STATERIGHT,
            "/app.js" => assets::script_for_stateright() + &text,
            _ => text,
        };
        files.insert(path, File { content_type, text });
    }
    Ok(files)
}

/// Stateright takes an address rather than a socket, so this function finds a free port and releases
/// it for Stateright to bind. If another program takes the port in between, it tries a new port.
fn start_server() -> Result<SocketAddr, ServeError> {
    for _ in 0..TRIES_MAX {
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|free| free.local_addr());
        let address = free.map_err(ServeError::Stateright)?;
        let server = std::thread::spawn(move || {
            ().checker().serve(address);
        });
        while !server.is_finished() {
            if TcpStream::connect(address).is_ok() {
                return Ok(address);
            }
            std::thread::sleep(PAUSE);
        }
    }
    Err(ServeError::Stateright(io::ErrorKind::AddrInUse.into()))
}
