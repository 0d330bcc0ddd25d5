//! Reads and validates a request, whose syntax `httparse` checks. Section numbers refer to RFC 9112.

use std::io::{self, BufRead, Read, Write};
use std::net::Ipv6Addr;

use httparse::{EMPTY_HEADER, Status};

use super::Response;

/// The maximum size in bytes of each part of a request: the request line, the headers, the body and
/// the trailers.
const PART_MAX: u64 = 256 << 10;
const FIELDS_MAX: usize = 100;

/// An HTTP request. The body is not kept, because no route reads it.
#[derive(Debug, Default)]
pub struct Request {
    pub method: String,
    /// The path. It begins with a slash, except that the request `OPTIONS *` has the path `*`.
    pub path: String,
    /// The query, without the question mark.
    pub query: String,
    /// The header fields. If the request target is an absolute URI, its authority replaces `Host`.
    pub headers: Vec<(String, String)>,
}

/// A value, or the response that refuses the request.
type Parsed<T> = Result<T, Response>;

fn bad<T>(why: &str) -> Parsed<T> {
    Err(Response::error(400, &format!("bad request: {why}")))
}

impl From<io::Error> for Response {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock => {
                Self::error(408, "the request did not arrive in time")
            }
            _ => Self::error(400, "bad request: it is incomplete"),
        }
    }
}

impl Request {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.values(name).next()
    }

    fn values<'a>(&'a self, name: &str) -> impl Iterator<Item = &'a str> {
        let headers = self.headers.iter();
        headers
            .filter_map(move |(other, value)| other.eq_ignore_ascii_case(name).then_some(&**value))
    }

    /// Splits the comma-separated header `name` into its elements, in lower case.
    fn list(&self, name: &str) -> Vec<String> {
        let elements = self.values(name).flat_map(|value| value.split(','));
        let elements = elements.map(|element| element.trim_ascii().to_ascii_lowercase());
        elements.filter(|element| !element.is_empty()).collect()
    }

    /// Reads a request and discards its body. Writes `100 Continue` to `output` if the client
    /// expects that response.
    ///
    /// `self.method` is set as soon as the request line is read. The caller needs the method even
    /// if the request is then refused, because a response to `HEAD` must have no body.
    pub(super) fn read(&mut self, input: &mut dyn BufRead, output: &mut dyn Write) -> Parsed<()> {
        let (target, is_legacy) = self.read_request_line(input)?;
        self.headers = read_fields(input)?;
        // HTTP/1.1 requires exactly one valid `Host` header (RFC 9112, section 3.2).
        match self.values("Host").collect::<Vec<_>>()[..] {
            [] if is_legacy => {}
            [host] if is_authority(host) => {}
            [_] => return bad("Host must be a host with an optional port"),
            _ => return bad("expected exactly one Host field"),
        }
        self.set_target(&target)?;
        self.discard_body(is_legacy, input, output)
    }

    /// Sets the method. Returns the target, and whether the version is HTTP/1.0.
    fn read_request_line(&mut self, input: &mut dyn BufRead) -> Parsed<(String, bool)> {
        let (mut input, mut line) = (input.take(PART_MAX), Vec::new());
        let mut is_whole = true;
        // Empty lines may precede the request line (RFC 9112, section 2.2).
        while is_whole && line.is_empty() {
            is_whole = read_line(&mut input, &mut line)?;
        }
        // `httparse` refuses other versions than 1.0 and 1.1, but later ones are compatible.
        if let [.., b'/', b'1', b'.', minor @ b'2'..=b'9'] = &mut line[..] {
            *minor = b'1';
        }
        let is_other_major = matches!(line[..], [.., b'/', b'0' | b'2'..=b'9', b'.', b'0'..=b'9']);
        line.extend(b"\r\n\r\n");
        let mut parsed = httparse::Request::new(&mut []);
        let result = parsed.parse(&line);
        self.method = parsed.method.unwrap_or_default().to_owned();
        match (result, parsed.path) {
            _ if !is_whole => Err(too_large(414, "the request line")),
            (Ok(Status::Complete(_)), Some(path)) => Ok((path.into(), parsed.version == Some(0))),
            _ if is_other_major => Err(Response::error(505, "use HTTP/1.1 or HTTP/1.0")),
            _ => bad("expected a request line such as GET / HTTP/1.1"),
        }
    }

    /// Parses the request target, in any of the four forms that RFC 9112 defines in section 3.2.
    fn set_target(&mut self, mut target: &str) -> Parsed<()> {
        if target.contains('#') {
            return bad("the target must have no fragment");
        }
        let is_pathless = match self.method.as_str() {
            "OPTIONS" => target == "*",
            "CONNECT" => is_authority(target),
            _ => false,
        };
        if !target.starts_with('/') && !is_pathless {
            let Some((scheme, rest)) = target.split_once("://") else {
                return bad("the target must be a path or an http URI");
            };
            if !scheme.eq_ignore_ascii_case("http") {
                return Err(Response::error(421, "this server has only http URIs"));
            }
            let authority;
            (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
            if !is_authority(authority) {
                return bad("the URI must have a host with an optional port");
            }
            (self.headers).retain(|(name, _)| !name.eq_ignore_ascii_case("Host"));
            self.headers.push(("Host".to_owned(), authority.to_owned()));
        }
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        self.path = if path.is_empty() { "/" } else { path }.to_owned();
        self.query = query.to_owned();
        Ok(())
    }

    fn discard_body(
        &self,
        is_legacy: bool,
        input: &mut dyn BufRead,
        output: &mut dyn Write,
    ) -> Parsed<()> {
        let length = self.body_length(is_legacy)?;
        let expectations = self.list("Expect");
        if expectations.iter().any(|it| it != "100-continue") {
            return Err(Response::error(417, "Expect may only be 100-continue"));
        }
        if !expectations.is_empty() && !is_legacy && length != Some(0) {
            output.write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
        }
        match length {
            Some(length) => discard(input, length),
            None => discard_chunks(input),
        }
    }

    /// The body's length in bytes, or `None` if the body is chunked (RFC 9112, section 6.3).
    fn body_length(&self, is_legacy: bool) -> Parsed<Option<u64>> {
        let has_length = self.header("Content-Length").is_some();
        if self.header("Transfer-Encoding").is_some() {
            if has_length || is_legacy {
                return bad("Transfer-Encoding requires HTTP/1.1 and excludes Content-Length");
            }
            let codings = self.list("Transfer-Encoding");
            return match codings.iter().position(|coding| coding == "chunked") {
                Some(0) if codings.len() == 1 => Ok(None),
                Some(at) if at + 1 == codings.len() => {
                    Err(Response::error(501, "the only transfer coding is chunked"))
                }
                _ => bad("Transfer-Encoding must end with a single chunked"),
            };
        }
        let mut lengths = self.list("Content-Length");
        lengths.dedup();
        match &lengths[..] {
            [] if !has_length => Ok(Some(0)),
            [length] if length.bytes().all(|digit| digit.is_ascii_digit()) => {
                match length.parse() {
                    Ok(length @ ..=PART_MAX) => Ok(Some(length)),
                    _ => Err(too_large(413, "the body")),
                }
            }
            _ => bad("Content-Length must be one number"),
        }
    }
}

fn too_large(status: u16, part: &str) -> Response {
    Response::error(status, &format!("{part} may have at most {PART_MAX} bytes"))
}

/// Whether the text is `host` or `host:port` (RFC 3986, section 3.2), with a non-empty host.
fn is_authority(text: &str) -> bool {
    let host = match text.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|digit| digit.is_ascii_digit()) => host,
        _ => text,
    };
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "-._~%!$&'()*+,;=".contains(c);
    match host.strip_prefix('[').and_then(|it| it.strip_suffix(']')) {
        Some(address) => address.parse::<Ipv6Addr>().is_ok(),
        None => !host.is_empty() && host.chars().all(is_valid),
    }
}

/// Reads the next line into `line`, without its terminator. Returns `false` if `input` reaches its
/// size limit before the line ends.
fn read_line(input: &mut io::Take<&mut dyn BufRead>, line: &mut Vec<u8>) -> io::Result<bool> {
    line.clear();
    input.read_until(b'\n', line)?;
    match line.pop_if(|last| *last == b'\n') {
        Some(_) => {
            line.pop_if(|last| *last == b'\r');
            Ok(true)
        }
        None if input.limit() == 0 => Ok(false),
        None => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

/// Reads header or trailer fields, and the empty line after them (RFC 9112, section 5).
fn read_fields(input: &mut dyn BufRead) -> Parsed<Vec<(String, String)>> {
    let (mut input, mut line, mut text) = (input.take(PART_MAX), Vec::new(), Vec::new());
    while read_line(&mut input, &mut line)? {
        text.extend(line.iter().chain(b"\r\n"));
        if line.is_empty() {
            return parse_fields(&text);
        }
    }
    Err(too_large(431, "the fields"))
}

fn parse_fields(text: &[u8]) -> Parsed<Vec<(String, String)>> {
    let owned = |field: &httparse::Header| {
        (
            field.name.into(),
            String::from_utf8_lossy(field.value).into(),
        )
    };
    match httparse::parse_headers(text, &mut [EMPTY_HEADER; FIELDS_MAX]) {
        Ok(Status::Complete((_, fields))) => Ok(fields.iter().map(owned).collect()),
        Err(httparse::Error::TooManyHeaders) => {
            let why = format!("a request may have at most {FIELDS_MAX} fields");
            Err(Response::error(431, &why))
        }
        _ => bad("expected a field such as Name: value"),
    }
}

fn discard(input: &mut dyn BufRead, bytes: u64) -> Parsed<()> {
    match io::copy(&mut input.take(bytes), &mut io::sink())? == bytes {
        true => Ok(()),
        false => bad("the body is incomplete"),
    }
}

/// Reads and discards a chunked body (RFC 9112, section 7.1). The chunk headers count towards the
/// body's size limit.
fn discard_chunks(input: &mut dyn BufRead) -> Parsed<()> {
    let (mut body, mut line) = (Read::take(input, PART_MAX), Vec::new());
    while read_line(&mut body, &mut line)? {
        line.extend(b"\r\n");
        let Ok(Status::Complete((_, size))) = httparse::parse_chunk_size(&line) else {
            return bad("a chunk's size must be a number");
        };
        match size {
            0 => return read_fields(body.into_inner()).map(drop),
            size if size > body.limit() => break,
            size => discard(&mut body, size)?,
        }
        if read_line(&mut body, &mut line)? && !line.is_empty() {
            return bad("a chunk is longer than its size");
        }
    }
    Err(too_large(413, "the body"))
}
