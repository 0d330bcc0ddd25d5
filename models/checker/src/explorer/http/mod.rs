//! A small HTTP/1.1 origin server with one request per connection.
//!
//! It holds a bounded number of connections, and retries a failed `accept`. Idle clients and a
//! shortage of file descriptors therefore delay it, but cannot stop it. (`tiny_http` stops
//! accepting connections after its first error.)
//!
//! [`request`] implements the message syntax of RFC 9112, and [`semantics`] the methods and
//! preconditions of RFC 9110.

mod request;
mod response;
mod semantics;

use std::io::{self, BufRead, BufReader, Read};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

pub use request::Request;
pub use response::Response;
use semantics::{Methods, Route};

/// Connections beyond this limit wait in the operating system's queue.
const CONNECTIONS_MAX: usize = 32;
/// The timeout for reading a whole request, and for each write of the response.
const PATIENCE: Duration = Duration::from_secs(10);
/// After responding, the server keeps reading and discarding input for at most this long.
const LINGER: Duration = Duration::from_secs(1);
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

/// Responds to requests until the process ends.
pub fn serve(listener: &TcpListener, methods: Methods, route: &Route<'_>) -> ! {
    let (sender, receiver) = mpsc::sync_channel::<TcpStream>(0);
    let receiver = Mutex::new(receiver);
    let next = || (receiver.lock().unwrap_or_else(PoisonError::into_inner)).recv();
    std::thread::scope(|scope| {
        for _ in 0..CONNECTIONS_MAX {
            scope.spawn(|| {
                while let Ok(stream) = next() {
                    // An error means that the client is gone or too slow.
                    let _ = exchange(&stream, methods, route);
                }
            });
        }
        loop {
            match listener.accept() {
                Ok((stream, _)) => sender.send(stream).expect("the receiver is still here"),
                Err(_) => std::thread::sleep(ACCEPT_RETRY),
            }
        }
    })
}

fn exchange(mut stream: &TcpStream, methods: Methods, route: &Route<'_>) -> io::Result<()> {
    stream.set_write_timeout(Some(PATIENCE))?;
    let mut input = BufReader::new(Timed(stream, Instant::now() + PATIENCE));
    // Browsers open spare connections and may never use them, so send no error if no bytes arrive.
    if input.fill_buf()?.is_empty() {
        return Ok(());
    }
    let mut request = Request::default();
    let read = request.read(&mut input, &mut stream);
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
