//! A small HTTP/1.1 origin server with one request per connection.
//!
//! Each connection has a thread. Their number is bounded, and the oldest idle connection makes way
//! for a new one, so idle clients delay nobody. A failed `accept` is retried, so a shortage of file
//! descriptors cannot stop the server. (`tiny_http` stops accepting after its first error.)
//!
//! [`request`] implements the message syntax of RFC 9112, and [`semantics`] the methods and
//! preconditions of RFC 9110.

mod request;
mod response;
mod semantics;

use std::io::{self, BufRead, BufReader, Read};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

pub use request::Request;
pub use response::Response;
use semantics::{Methods, Route};

/// If this many connections are being answered, further ones wait in the operating system's queue.
const CONNECTIONS_MAX: usize = 128;
/// The timeout for reading a whole request, and for each write of the response.
const PATIENCE: Duration = Duration::from_secs(10);
/// After responding, the server keeps reading and discarding input for at most this long.
const LINGER: Duration = Duration::from_secs(1);
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

struct Connection {
    stream: TcpStream,
    /// A connection is idle until its whole request has arrived.
    is_idle: AtomicBool,
}

/// Responds to requests until the process ends.
pub fn serve(listener: &TcpListener, methods: Methods, route: &Route<'_>) -> ! {
    let mut open = Vec::new();
    thread::scope(|scope| {
        loop {
            let Ok((stream, _)) = listener.accept() else {
                thread::sleep(ACCEPT_RETRY);
                continue;
            };
            while !make_way(&mut open) {
                thread::sleep(ACCEPT_RETRY);
            }
            let is_idle = AtomicBool::new(true);
            let connection = Arc::new(Connection { stream, is_idle });
            open.push(Arc::downgrade(&connection));
            // An exchange fails if the client is gone or too slow. If the thread cannot start, the
            // connection closes.
            let respond = move || exchange(&connection, methods, route);
            let _ = thread::Builder::new().spawn_scoped(scope, respond);
        }
    })
}

/// Returns whether another connection may open, and closes the oldest idle one if that is needed.
fn make_way(open: &mut Vec<Weak<Connection>>) -> bool {
    open.retain(|connection| connection.strong_count() > 0);
    if open.len() < CONNECTIONS_MAX {
        return true;
    }
    for index in 0..open.len() {
        if let Some(connection) = open[index].upgrade()
            && connection.is_idle.load(Ordering::Relaxed)
        {
            // This ends the thread's read. It fails only if the client has already left.
            let _ = connection.stream.shutdown(Shutdown::Both);
            open.remove(index);
            return true;
        }
    }
    false
}

fn exchange(connection: &Connection, methods: Methods, route: &Route<'_>) -> io::Result<()> {
    let mut stream = &connection.stream;
    stream.set_write_timeout(Some(PATIENCE))?;
    let mut input = BufReader::new(Timed(stream, Instant::now() + PATIENCE));
    // Browsers open spare connections and may never use them, so send no error if no bytes arrive.
    if input.fill_buf()?.is_empty() {
        return Ok(());
    }
    let mut request = Request::default();
    let read = request.read(&mut input, &mut stream);
    connection.is_idle.store(false, Ordering::Relaxed);
    let has_content = request.method != "HEAD";
    let response = match read {
        Ok(()) => semantics::respond(request, methods, route),
        Err(refusal) => refusal,
    };
    response.write(&mut stream, has_content)?;
    // Drain the input before closing. Closing a socket with unread input resets the connection, and
    // the client may then lose the response (RFC 9112, section 9.6).
    stream.shutdown(Shutdown::Write)?;
    io::copy(&mut Timed(stream, Instant::now() + LINGER), &mut io::sink()).map(drop)
}

/// A stream whose reads fail after a deadline.
struct Timed<'a>(&'a TcpStream, Instant);

impl Read for Timed<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = self.1.saturating_duration_since(Instant::now());
        if left.is_zero() {
            return Err(io::ErrorKind::TimedOut.into());
        }
        self.0.set_read_timeout(Some(left))?;
        self.0.read(buffer)
    }
}
