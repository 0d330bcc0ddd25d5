//! The files of Stateright's page, which `build.rs` takes from Stateright's server.

use crate::explorer::assets;
use crate::explorer::http::Response;

const INDEX: &str = include_str!(concat!(env!("OUT_DIR"), "/index.html"));
const STYLE: &str = include_str!(concat!(env!("OUT_DIR"), "/app.css"));
const SCRIPT: &str = include_str!(concat!(env!("OUT_DIR"), "/app.js"));
const KNOCKOUT: &str = include_str!(concat!(env!("OUT_DIR"), "/knockout.js"));

/// Says why this build lacks the page, if it does.
pub fn why_missing() -> Option<String> {
    let error = option_env!("STATERIGHT_PAGE_ERROR")?;
    Some(format!(
        "Stateright's page is missing, because {error}. To add the page, run `cargo clean -p \
         quorate-checker`, and build again with a loopback interface."
    ))
}

/// The file at `path`, with Quorate's additions to the script and the style.
pub fn file(path: &str) -> Option<Response> {
    Some(match path {
        "/" => Response::new("text/html", INDEX),
        "/app.css" => Response::new("text/css", STYLE.to_owned() + assets::STYLE_FOR_STATERIGHT),
        "/app.js" => Response::new("text/javascript", assets::script_for_stateright() + SCRIPT),
        "/knockout-3.5.0.js" => Response::new("text/javascript", KNOCKOUT),
        _ => return None,
    })
}
