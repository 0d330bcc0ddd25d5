//! Saves the files of Stateright's page in `OUT_DIR`, so that the Explorer can include them.
//!
//! Stateright offers them only through its own server, which cannot be stopped, and which prefers the
//! files in `./ui/`. That server therefore runs here, in a short-lived process whose working
//! directory is `OUT_DIR`, and never in the user's program.
//!
//! Without a loopback interface, the files stay empty, and `STATERIGHT_PAGE_ERROR` says why.

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use stateright::Model;

/// The path of each file on the server, and its name in `OUT_DIR`.
const FILES: [(&str, &str); 4] = [
    ("/", "index.html"),
    ("/app.css", "app.css"),
    ("/app.js", "app.js"),
    ("/knockout-3.5.0.js", "knockout.js"),
];

/// The maximum number of ports to try. Another program may take a port before Stateright binds it.
const TRIES_MAX: usize = 8;
/// The polling interval while Stateright's server starts.
const PAUSE: Duration = Duration::from_millis(5);
/// The kernel accepts a connection by itself, so even a busy machine needs no more time.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long Stateright's server may take to start, or to respond.
const SERVER_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    env::set_current_dir(env::var_os("OUT_DIR").expect("Cargo sets it"))?;
    if let Err(error) = save_files() {
        let why = format!("the build could not reach Stateright's server on 127.0.0.1: {error}");
        println!("cargo::warning=the Explorer will lack Stateright's page, because {why}");
        println!("cargo::rustc-env=STATERIGHT_PAGE_ERROR={why}");
        for (_, name) in FILES {
            fs::write(name, "")?;
        }
    }
    Ok(())
}

fn save_files() -> io::Result<()> {
    let address = start_server()?;
    for (path, name) in FILES {
        fs::write(name, get(address, path)?)?;
    }
    Ok(())
}

/// A port can be bound while the loopback interface is down, so this function also connects to it.
fn free_address() -> io::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let address = listener.local_addr()?;
    TcpStream::connect_timeout(&address, CONNECT_TIMEOUT)?;
    Ok(address)
}

/// Stateright takes an address rather than a socket, so this function finds a free port and releases
/// it for Stateright to bind. If another program takes the port in between, it tries a new port.
fn start_server() -> io::Result<SocketAddr> {
    let deadline = Instant::now() + SERVER_TIMEOUT;
    for _ in 0..TRIES_MAX {
        let address = free_address()?;
        let server = thread::spawn(move || {
            ().checker().serve(address);
        });
        while !server.is_finished() {
            // The status names the model's type, which shows that the server is ours.
            if get(address, "/.status").is_ok_and(|status| status.contains(r#""model":"()""#)) {
                return Ok(address);
            }
            if Instant::now() > deadline {
                return Err(io::ErrorKind::TimedOut.into());
            }
            thread::sleep(PAUSE);
        }
    }
    Err(io::ErrorKind::AddrInUse.into())
}

/// Returns the body of the response. In HTTP/1.0, it is not split into chunks.
fn get(address: SocketAddr, path: &str) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, CONNECT_TIMEOUT)?;
    stream.set_read_timeout(Some(SERVER_TIMEOUT))?;
    stream.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes())?;
    let response = io::read_to_string(stream)?;
    match response.split_once("\r\n\r\n") {
        Some((head, body)) if head.split(' ').nth(1) == Some("200") => Ok(body.to_owned()),
        _ => Err(io::Error::other(format!("{path}: {response:?}"))),
    }
}
