//! Tests that the Explorer behaves as an origin server according to RFC 9110 and RFC 9112.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};

use super::serving::Explorer;

/// Sends `request` with each `|` replaced by CRLF, closes the sending side, and reads the response.
fn exchange(explorer: &Explorer, request: &str) -> String {
    let mut connection = TcpStream::connect(&explorer.host).unwrap();
    connection
        .write_all(request.replace('|', "\r\n").as_bytes())
        .unwrap();
    connection.shutdown(Shutdown::Write).unwrap();
    let mut response = String::new();
    connection.read_to_string(&mut response).unwrap();
    response
}

fn field<'a>(response: &'a str, name: &str) -> Option<&'a str> {
    let mut head = response.lines().take_while(|line| !line.is_empty());
    head.find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}

/// Asserts that the response has `status` and the header fields that every response needs.
#[track_caller]
fn assert_status(explorer: &Explorer, request: &str, status: u16) -> String {
    let response = exchange(explorer, request);
    let context = format!("{request:.200}\n{response:.400}");
    assert!(
        response.starts_with(&format!("HTTP/1.1 {status} ")),
        "{context}"
    );
    assert!(
        field(&response, "Date").is_some_and(|date| date.ends_with(" GMT")),
        "{context}"
    );
    assert_eq!(field(&response, "Connection"), Some("close"), "{context}");
    let sniffing = field(&response, "X-Content-Type-Options");
    assert_eq!(sniffing, Some("nosniff"), "{context}");
    let (_, body) = response.split_once("\r\n\r\n").unwrap();
    if request.starts_with("HEAD") || status == 304 {
        assert_eq!(body, "", "{context}");
    } else {
        let length = body.len().to_string();
        assert_eq!(
            field(&response, "Content-Length"),
            Some(&*length),
            "{context}"
        );
    }
    response
}

/// A request with a valid `Host` header. `rest` has any other headers, the empty line and the body.
fn request(method_and_target: &str, rest: &str) -> String {
    format!("{method_and_target} HTTP/1.1|Host: localhost|{rest}")
}

#[test]
fn head_has_the_status_and_the_fields_of_get_on_both_pages() {
    let ours = "/ /page.js /api/subject /api/itf/0 /stateright/ /stateright/app.js";
    for (flags, paths) in [("2pc", ours), ("2pc --stateright", "/ /app.css /.status")] {
        let explorer = Explorer::start(flags);
        let found = paths.split(' ').map(|path| (path, 200));
        for (path, status) in found.chain([("/missing", 404), ("/stateright", 307)]) {
            let [get, head] = ["GET", "HEAD"].map(|method| {
                assert_status(
                    &explorer,
                    &request(&format!("{method} {path}"), "|"),
                    status,
                )
            });
            for name in ["Content-Type", "Content-Length", "Location"] {
                // The status grows while the page's search runs.
                if (path, name) != ("/.status", "Content-Length") {
                    assert_eq!(field(&get, name), field(&head, name), "{path}");
                }
            }
        }
        assert_status(&explorer, "HEAD / HTTP/1.1||", 400);
    }
}

#[test]
fn a_wrong_method_is_refused_with_the_right_ones_and_has_no_effect() {
    let explorer = Explorer::start("2pc --instance small");
    let (read, write) = (Some("GET, HEAD, OPTIONS"), Some("POST, OPTIONS"));
    let both = Some("GET, HEAD, POST, OPTIONS");
    for (line, status, allow) in [
        ("POST /", 405, read),
        ("PUT /api/search", 405, both),
        ("DELETE /api/run/0", 405, both),
        ("TRACE /.status", 405, read),
        ("GET /api/stop", 405, write),
        ("HEAD /api/stop", 405, write),
        ("OPTIONS /api/search", 200, both),
        ("OPTIONS *", 200, both),
        ("POST /api/run/0", 200, None),
        ("POST /missing", 404, None),
        ("BREW /", 501, None),
        ("get /", 501, None),
        ("CONNECT localhost:1", 501, None),
    ] {
        let response = assert_status(&explorer, &request(line, "|"), status);
        assert_eq!(field(&response, "Allow"), allow, "{line}");
    }
    assert_status(
        &explorer,
        &request("POST /api/search", "If-Match: \"a\"||"),
        412,
    );
    assert_status(
        &explorer,
        &request("POST /api/search", "Content-Length: 5||ab"),
        400,
    );
    let search = explorer.json("GET /api/search");
    assert!(search["running"] == false && search["states"] == 0);
}

#[test]
fn the_request_line_and_the_host_are_validated() {
    let explorer = Explorer::start("2pc");
    for (request, status) in [
        ("||GET / HTTP/1.0||", 200),
        ("GET / HTTP/1.1\nHost: localhost\n\n", 200),
        ("GET / HTTP/1.2|host:\t[::1]:80 ||", 200),
        ("GET / HTTP/2.0|Host: localhost||", 505),
        ("GET / http/1.1|Host: localhost||", 400),
        ("GET /||", 400),
        ("GET /a b HTTP/1.1|Host: localhost||", 400),
        ("GET /a\rb HTTP/1.1|Host: localhost||", 400),
        ("GET page.js HTTP/1.1|Host: localhost||", 400),
        ("GET * HTTP/1.1|Host: localhost||", 400),
        ("GET / HTTP/1.1||", 400),
        ("GET / HTTP/1.1|Host:||", 400),
        ("GET / HTTP/1.1|Host: localhost:x||", 400),
        ("GET / HTTP/1.0|Host: localhost|Host: localhost||", 400),
        (
            "GET HTTP://localhost?model=raft HTTP/1.1|Host: other.example||",
            200,
        ),
        ("GET http://other.example/ HTTP/1.1|Host: localhost||", 403),
        ("GET http://user@localhost/ HTTP/1.1|Host: localhost||", 400),
        ("GET https://localhost/ HTTP/1.1|Host: localhost||", 421),
    ] {
        assert_status(&explorer, request, status);
    }
    let long = format!("GET /{}", "a".repeat(300_000));
    assert_status(&explorer, &request(&long, "|"), 414);
}

#[test]
fn fields_and_bodies_are_validated() {
    let explorer = Explorer::start("2pc");
    let chunked = "Transfer-Encoding: Chunked||";
    for (rest, status) in [
        ("Name : value||", 400),
        ("Name: folded| value||", 400),
        ("Name: a\0b||", 400),
        ("Name: incomplete|", 400),
        (&format!("Name: {}||", "a".repeat(300_000)), 431),
        (&format!("{}|", "Name: value|".repeat(100)), 431),
        ("Content-Length: 2, 2||ab", 200),
        ("Content-Length: 2|Content-Length: 1||ab", 400),
        ("Content-Length: +2||ab", 400),
        ("Content-Length:||", 400),
        ("Content-Length: 99999999999999999999999||", 413),
        (
            &format!("{chunked}A;name=value|0123456789|0|Trailer: 1||"),
            200,
        ),
        (&format!("{chunked}1|ab|0||"), 400),
        (&format!("{chunked}x||"), 400),
        (&format!("{chunked}1|a|"), 400),
        (&format!("{chunked}{}0||", "1|a|".repeat(50_000)), 413),
        (&format!("Content-Length: 5|{chunked}0||"), 400),
        ("Transfer-Encoding: gzip, chunked||0||", 501),
        ("Transfer-Encoding: gzip||", 400),
        ("Expect: a-miracle||", 417),
        ("If-Match: *||", 200),
        ("If-Match: \"a\"||", 412),
        ("If-None-Match: \"a\"||", 200),
        ("If-None-Match: *||", 304),
        ("|GET /pipelined HTTP/1.1|Host: localhost||", 200),
    ] {
        assert_status(&explorer, &request("GET /page.css", rest), status);
    }
    assert_status(&explorer, &format!("GET / HTTP/1.0|{chunked}0||"), 400);
}

#[test]
fn a_client_that_expects_100_continue_gets_it_before_it_sends_the_body() {
    let explorer = Explorer::start("2pc");
    let rest = "Expect: 100-continue|Content-Length: 2||";
    let mut connection = TcpStream::connect(&explorer.host).unwrap();
    let head = request("POST /api/stop", rest).replace('|', "\r\n");
    connection.write_all(head.as_bytes()).unwrap();
    let mut interim = [0; 25];
    connection.read_exact(&mut interim).unwrap();
    assert_eq!(&interim, b"HTTP/1.1 100 Continue\r\n\r\n");
    connection.write_all(b"ab").unwrap();
    let mut response = String::new();
    connection.read_to_string(&mut response).unwrap();
    assert!(response.starts_with("HTTP/1.1 200 "), "{response}");
    assert_status(&explorer, &format!("POST /api/stop HTTP/1.0|{rest}ab"), 200);
}
