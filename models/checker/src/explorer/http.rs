//! A small HTTP/1.1 server with one request per connection.
//!
//! It holds a bounded number of connections, and retries a failed `accept`. Idle clients and a
//! shortage of file descriptors therefore delay it, but cannot stop it.

use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

use serde_json::json;
use ureq::http::StatusCode;

/// Further connections wait in the operating system's queue.
const CONNECTIONS_MAX: usize = 32;
/// The time in which a client must send its request, and accept each part of the response.
const PATIENCE: Duration = Duration::from_secs(10);
const ACCEPT_RETRY: Duration = Duration::from_millis(50);
/// The limit on a request's head, and on its body, in bytes.
const REQUEST_MAX: usize = 256 << 10;
const HEADERS_MAX: usize = 100;

/// A request. No route reads a body.
#[derive(Debug, Default)]
pub struct Request {
    pub method: String,
    pub path: String,
    /// Without the question mark.
    pub query: String,
    pub headers: Vec<(String, String)>,
}

impl Request {
    pub fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.headers.iter();
        headers.find_map(|(other, value)| other.eq_ignore_ascii_case(name).then_some(&**value))
    }

    fn of(head: &httparse::Request<'_, '_>) -> Self {
        let target = head.path.unwrap_or_default();
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let headers = head.headers.iter().map(|header| {
            let value = String::from_utf8_lossy(header.value);
            (header.name.to_owned(), value.into_owned())
        });
        Self {
            method: head.method.unwrap_or_default().to_owned(),
            path: path.to_owned(),
            query: query.to_owned(),
            headers: headers.collect(),
        }
    }
}

#[derive(Debug)]
pub struct Response {
    pub status: u16,
    content_type: &'static str,
    location: Option<String>,
    body: Vec<u8>,
}

impl Response {
    /// Status 200, with a body in UTF-8.
    pub fn new(content_type: &'static str, body: impl Into<Vec<u8>>) -> Self {
        Self {
            status: 200,
            content_type,
            location: None,
            body: body.into(),
        }
    }

    pub fn error(status: u16, why: &str) -> Self {
        Self {
            status,
            ..Self::new("application/json", json!({ "error": why }).to_string())
        }
    }

    pub fn redirect(location: String) -> Self {
        Self {
            status: 307,
            location: Some(location),
            ..Self::new("text/plain", "")
        }
    }

    fn write(&self, stream: &mut TcpStream, has_body: bool) -> io::Result<()> {
        let status = StatusCode::from_u16(self.status).map_err(io::Error::other)?;
        let location = self.location.as_ref();
        let mut bytes = format!(
            "HTTP/1.1 {status}\r\nContent-Type: {}; charset=utf-8\r\nContent-Length: {}\r\n\
             X-Content-Type-Options: nosniff\r\nConnection: close\r\n{}\r\n",
            self.content_type,
            self.body.len(),
            location.map_or_else(String::new, |to| format!("Location: {to}\r\n")),
        )
        .into_bytes();
        if has_body {
            bytes.extend(&self.body);
        }
        stream.set_write_timeout(Some(PATIENCE))?;
        stream.write_all(&bytes)
    }
}

/// Responds to requests until the process ends.
pub fn serve(listener: &TcpListener, respond: &(dyn Fn(&Request) -> Response + Sync)) -> ! {
    let (sender, receiver) = mpsc::sync_channel::<TcpStream>(0);
    let receiver = Mutex::new(receiver);
    let next = || (receiver.lock().unwrap_or_else(PoisonError::into_inner)).recv();
    std::thread::scope(|scope| {
        for _ in 0..CONNECTIONS_MAX {
            scope.spawn(|| {
                while let Ok(mut stream) = next() {
                    // An error means that the client is gone or too slow.
                    let _ = exchange(&mut stream, respond);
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

fn exchange(stream: &mut TcpStream, respond: &dyn Fn(&Request) -> Response) -> io::Result<()> {
    match read_request(stream)? {
        Ok(request) => respond(&request).write(stream, request.method != "HEAD"),
        Err(refusal) => refusal.write(stream, true),
    }
}

/// Also reads the body, because closing a socket with unread data would reset the connection.
fn read_request(stream: &mut TcpStream) -> io::Result<Result<Request, Response>> {
    let too_large = || Response::error(413, &format!("a request has at most {REQUEST_MAX} bytes"));
    let (deadline, mut bytes) = (Instant::now() + PATIENCE, Vec::new());
    let mut read_more = |bytes: &mut Vec<u8>| {
        let mut chunk = [0; 4096];
        // A timeout of zero is an error.
        stream.set_read_timeout(Some(deadline.saturating_duration_since(Instant::now())))?;
        match stream.read(&mut chunk)? {
            0 => Err(io::Error::from(io::ErrorKind::UnexpectedEof)),
            count => bytes.write_all(&chunk[..count]),
        }
    };
    let (request, head_bytes) = loop {
        read_more(&mut bytes)?;
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Request::new(&mut headers);
        match head.parse(&bytes) {
            Ok(httparse::Status::Complete(length)) => break (Request::of(&head), length),
            Ok(httparse::Status::Partial) if bytes.len() <= REQUEST_MAX => {}
            Ok(httparse::Status::Partial) => return Ok(Err(too_large())),
            Err(why) => return Ok(Err(Response::error(400, &format!("bad request: {why}")))),
        }
    };
    let body_bytes = request.header("Content-Length");
    let body_bytes: usize = body_bytes.and_then(|it| it.parse().ok()).unwrap_or(0);
    if body_bytes > REQUEST_MAX {
        return Ok(Err(too_large()));
    }
    while bytes.len() < head_bytes + body_bytes {
        read_more(&mut bytes)?;
    }
    Ok(Ok(request))
}
