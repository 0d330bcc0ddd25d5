//! Raw HTTP, for servers that close the connection after one response.

use std::io::{Write, read_to_string};
use std::net::{TcpStream, ToSocketAddrs};

use crate::waiting::PATIENCE;

/// Sends a request line and its header fields, and returns the whole response.
pub fn send(address: impl ToSocketAddrs, head: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    let request = format!("{head}\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    read_to_string(stream).unwrap()
}

/// The body of the response to a GET request, which must have the status 200.
#[track_caller]
pub fn get(address: impl ToSocketAddrs, path: &str) -> String {
    let response = send(address, &format!("GET {path} HTTP/1.0"));
    assert_eq!(response.split(' ').nth(1), Some("200"), "{response}");
    response.split_once("\r\n\r\n").unwrap().1.to_owned()
}
