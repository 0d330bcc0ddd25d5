//! Methods and preconditions (RFC 9110, sections 9 and 13), which are the same for every route.

use super::{Request, Response};

/// Returns which of `GET` and `POST` a path allows. The path need not exist.
pub type Methods = fn(&str) -> &'static [&'static str];

/// Responds to a request whose method is allowed for its path. `GET` must have no effects.
pub type Route<'a> = dyn Fn(&Request) -> Response + Sync + 'a;

/// The methods that the server recognises. Any other method gets status 501.
const KNOWN: [&str; 8] = [
    "GET", "HEAD", "POST", "OPTIONS", "PUT", "DELETE", "PATCH", "TRACE",
];

pub fn respond(mut request: Request, methods: Methods, route: &Route<'_>) -> Response {
    if !KNOWN.contains(&request.method.as_str()) {
        let why = format!("the method {} is not implemented", request.method);
        return Response::error(501, &why);
    }
    if request.path == "*" {
        return options(allow(&["GET", "POST"]));
    }
    if request.method == "HEAD" {
        request.method = "GET".to_owned();
    }
    let methods = methods(&request.path);
    let has_representation = methods.contains(&"GET");
    if methods.contains(&request.method.as_str()) {
        return conditionally(&request, has_representation, route);
    }
    let method = std::mem::replace(&mut request.method, "GET".to_owned());
    // Probe the path with `GET`, so that a 403 or 404 takes precedence over the list of allowed
    // methods. Only `route` knows whether the path exists and whether the client may see it.
    let probed = has_representation.then(|| route(&request));
    if let Some(refusal) = probed.filter(|response| matches!(response.status, 403 | 404)) {
        return refusal;
    }
    let allow = allow(methods);
    if method == "OPTIONS" {
        return options(allow);
    }
    let why = format!("{} allows only {allow}", request.path);
    Response::error(405, &why).with_field("Allow", allow)
}

fn allow(methods: &[&str]) -> String {
    format!(
        "{}, OPTIONS",
        methods.join(", ").replace("GET", "GET, HEAD")
    )
}

fn options(allow: String) -> Response {
    Response::new("text/plain", "").with_field("Allow", allow)
}

/// Responds to `request`, subject to its `If-Match` and `If-None-Match` headers. This server sends
/// no entity tags, so only `*` can match. It sends no modification dates either, so conditions on
/// dates are ignored.
fn conditionally(request: &Request, has_representation: bool, route: &Route<'_>) -> Response {
    let matches = |name| Some(request.header(name)? == "*" && has_representation);
    let is_unmatched = matches("If-Match") == Some(false);
    if !is_unmatched && matches("If-None-Match") != Some(true) {
        return route(request);
    }
    let failed = Response::error(412, "the condition in If-Match or If-None-Match is false");
    if request.method != "GET" {
        return failed;
    }
    let mut response = route(request);
    match response.status {
        200 if is_unmatched => response = failed,
        200 => response.status = 304,
        _ => {}
    }
    response
}
