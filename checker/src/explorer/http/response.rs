//! Builds an HTTP response and writes it to the connection.

use std::io::{self, Write};
use std::time::SystemTime;

use http::StatusCode;
use serde_json::json;

#[derive(Debug)]
pub struct Response {
    pub status: u16,
    content_type: &'static str,
    /// An extra HTTP header, as `(name, value)`.
    field: Option<(&'static str, String)>,
    body: Vec<u8>,
}

impl Response {
    /// Creates a `200 OK` response. `body` must be UTF-8.
    pub fn new(content_type: &'static str, body: impl Into<Vec<u8>>) -> Self {
        Self {
            status: 200,
            content_type,
            field: None,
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
            ..Self::new("text/plain", "").with_field("Location", location)
        }
    }

    pub(super) fn with_field(self, name: &'static str, value: String) -> Self {
        let field = Some((name, value));
        Self { field, ..self }
    }

    pub(super) fn write(&self, output: &mut dyn Write, has_content: bool) -> io::Result<()> {
        let status = StatusCode::from_u16(self.status).map_err(io::Error::other)?;
        let field = self.field.as_ref();
        let mut bytes = format!(
            "HTTP/1.1 {status}\r\nDate: {}\r\nContent-Type: {}; charset=utf-8\r\n\
             Content-Length: {}\r\nX-Content-Type-Options: nosniff\r\nConnection: close\r\n{}\r\n",
            httpdate::fmt_http_date(SystemTime::now()),
            self.content_type,
            self.body.len(),
            field.map_or_else(String::new, |(name, value)| format!("{name}: {value}\r\n")),
        )
        .into_bytes();
        if has_content && status != StatusCode::NOT_MODIFIED {
            bytes.extend(&self.body);
        }
        output.write_all(&bytes)
    }
}
