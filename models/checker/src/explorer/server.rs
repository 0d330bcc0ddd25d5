//! The Explorer's routes. "HTTP API" in `docs/exploring.md` lists them.

use std::collections::HashMap;
use std::net::TcpListener;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex};

use serde::Serialize;
use serde_json::{Value, json};

use super::assets;
use super::exhibition::Exhibition;
use super::hosts::Hosts;
use super::http::{self, Request, Response};
use super::parameters::parameters;
use super::searches::Search;
use super::titled::Titles;
use crate::families::entry::{Entry, find};
use crate::families::selection::{Selection, query_value};
use crate::reports::address::RunNumbers;
use crate::reports::opened::Opened;
use crate::reports::report::json_line;
use crate::reports::shown::Colours;
use crate::search::distinct::lock;
use crate::search::explore::panic_message;
use crate::search::limits::Limits;

/// The default width of a diagram, in pixels.
const WIDTH: u16 = 900;
/// Beyond this many open models, the server closes those that are not in use.
const OPEN_MAX: usize = 64;

/// What the server shows at `/`.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Front {
    /// The first model.
    #[default]
    Model,
    /// The cards of the tours and the models.
    Cards,
    /// Stateright's Explorer of the first model.
    Stateright,
}

/// The command line's settings for the server.
#[derive(Debug, Default)]
pub struct ServerSettings {
    pub front: Front,
    pub limits: Limits,
    pub allowed_hosts: Vec<String>,
    /// The selection that opened the first model.
    pub first: Option<Selection>,
}

pub struct Server {
    models: &'static [&'static dyn Entry],
    /// The model of the requests that name none.
    first: Arc<Exhibition>,
    others: Mutex<HashMap<Selection, Arc<Exhibition>>>,
    /// The latest search. One runs at a time.
    search: Mutex<Option<Arc<Search>>>,
    front: Front,
    limits: Limits,
    hosts: Hosts,
}

/// The status and the message of an error response.
struct Refused(u16, String);

impl<E: std::error::Error> From<E> for Refused {
    fn from(error: E) -> Self {
        Self(404, error.to_string())
    }
}

impl Server {
    pub fn new(
        models: &'static [&'static dyn Entry],
        first: Opened,
        settings: ServerSettings,
        hosts: Hosts,
    ) -> Self {
        let origin = (settings.first).and_then(|it| Some((find(models, &it.model).ok()?, it)));
        Self {
            models,
            first: Exhibition::new(first, origin),
            others: Mutex::default(),
            search: Mutex::default(),
            front: settings.front,
            limits: settings.limits,
            hosts,
        }
    }

    pub fn run(self, listener: &TcpListener) -> ! {
        http::serve(listener, methods, &|request| {
            let response = catch_unwind(AssertUnwindSafe(|| self.route(request)));
            let response = response.unwrap_or_else(|panic| {
                let message = panic_message(&*panic);
                Err(Refused(500, format!("the model panicked: {message}")))
            });
            response.unwrap_or_else(|Refused(status, why)| Response::error(status, &why))
        })
    }

    fn route(&self, request: &Request) -> Result<Response, Refused> {
        self.hosts.admit(request).map_err(|why| Refused(403, why))?;
        let (path, query) = (request.path.as_str(), request.query.as_str());
        if path == "/stateright" {
            // Stateright's page has relative links, which need the slash.
            let mark = if query.is_empty() { "" } else { "?" };
            return Ok(Response::redirect(format!("/stateright/{mark}{query}")));
        }
        if self.front == Front::Stateright && !path.starts_with("/api/") {
            return self.stateright(request, stateright_path(path).unwrap_or(path));
        }
        match (request.method.as_str(), path) {
            ("GET", "/") => Ok(Response::new("text/html", assets::INDEX)),
            ("GET", "/page.css") => Ok(Response::new("text/css", assets::STYLE)),
            ("GET", "/page.js") => Ok(Response::new("text/javascript", assets::script())),
            ("GET", "/api/models") => json_response(&self.each_model(listed)),
            ("GET", "/api/front") => json_response(&json!({
                "shows_cards": self.front == Front::Cards,
                "cards": self.each_model(card),
            })),
            ("GET", "/api/tour") => {
                let [model, name] =
                    ["model", "tour"].map(|key| query_value(query, key).unwrap_or_default());
                let entry = find(self.models, &model)?;
                let tour = entry.tours().into_iter().find(|tour| tour.name == name);
                let tour =
                    tour.ok_or_else(|| Refused(404, format!("there is no tour '{name}'")))?;
                json_response(&json!({ "title": tour.title, "stops": tour.stops(entry)? }))
            }
            _ => match stateright_path(path) {
                Some(path) => self.stateright(request, path),
                None => self.route_of_model(request, &self.exhibition(query)?),
            },
        }
    }

    fn each_model(&self, describe: fn(&dyn Entry) -> Value) -> Vec<Value> {
        self.models.iter().map(|model| describe(*model)).collect()
    }

    fn route_of_model(
        &self,
        request: &Request,
        exhibition: &Arc<Exhibition>,
    ) -> Result<Response, Refused> {
        let (opened, query) = (&exhibition.opened, &request.query);
        let titles = Titles::of(find(self.models, opened.about.model).ok());
        let not_found = || Refused(404, format!("not found: {}", request.path));
        let route = request.path.strip_prefix("/api/").ok_or_else(not_found)?;
        let (route, run) = route.split_once('/').unwrap_or((route, ""));
        let numbers = || match query_value(query, "cycle") {
            Some(cycle) => format!("{run}?cycle={cycle}").parse::<RunNumbers>(),
            None => run.parse(),
        };
        match (request.method.as_str(), route, run) {
            (_, "run", _) => json_response(&titles.run(opened.exhibit.run(&numbers()?)?)),
            (_, "diagram", _) => diagram(opened, &numbers()?, query),
            ("GET", "scenes", _) => json_response(&opened.exhibit.scenes(&numbers()?)?),
            ("GET", "bounds", _) => json_response(&exhibition.bounds(&numbers()?)?),
            ("GET", "itf", _) => json_response(&opened.itf(&numbers()?)?),
            ("GET", "graph", _) => {
                let (numbers, graph) = (numbers()?, exhibition.graph());
                let current = graph.node_of(&opened.exhibit, &numbers);
                json_response(&json!({ "graph": graph, "current": current }))
            }
            ("GET", "subject", "") => json_response(&titles.subject(opened)),
            ("GET", "parameters", "") => {
                let origin = exhibition.origin.as_ref();
                json_response(&origin.map(|(entry, selection)| {
                    json!({ "query": selection.query(), "all": parameters(*entry, selection) })
                }))
            }
            ("GET", "search", "") => json_response(&exhibition.searches.view()),
            ("POST", "search", "") => {
                self.search(exhibition, query_value(query, "claim"))?;
                json_response(&exhibition.searches.view())
            }
            ("POST", "stop", "") => {
                exhibition.searches.stop();
                json_response(&exhibition.searches.view())
            }
            _ => Err(not_found()),
        }
    }

    /// The model that a query selects, or else the first.
    fn exhibition(&self, query: &str) -> Result<Arc<Exhibition>, Refused> {
        let Some(selection) = Selection::of_query(query) else {
            return Ok(Arc::clone(&self.first));
        };
        if let Some(open) = lock(&self.others).get(&selection) {
            return Ok(Arc::clone(open));
        }
        let entry = find(self.models, &selection.model)?;
        let opened = Exhibition::new(selection.open(entry)?, Some((entry, selection.clone())));
        let mut others = lock(&self.others);
        if others.len() >= OPEN_MAX {
            others.retain(|_, open| Arc::strong_count(open) > 1);
        }
        Ok(Arc::clone(others.entry(selection).or_insert(opened)))
    }

    /// Starts a search, and stops the previous one.
    fn search(&self, exhibition: &Arc<Exhibition>, claim: Option<String>) -> Result<(), Refused> {
        let count = exhibition.opened.exhibit.claims().len();
        let claim = claim.map(|claim| {
            let position = claim.parse().ok().filter(|position| *position < count);
            position.ok_or_else(|| Refused(400, format!("there is no property {claim}")))
        });
        // The lock is held throughout, so that concurrent requests agree on the latest search.
        let mut latest = lock(&self.search);
        let started = exhibition.searches.start(claim.transpose()?, self.limits);
        if let Some(previous) = latest.replace(started) {
            previous.stop();
        }
        Ok(())
    }

    /// Forwards a request to Stateright's Explorer. Its page requests absolute paths without a
    /// query, so the referrer selects the model.
    fn stateright(&self, request: &Request, path: &str) -> Result<Response, Refused> {
        let referrer = request
            .header("Referer")
            .and_then(|url| url.split_once('?'));
        let exhibition = self.exhibition(match (request.query.as_str(), referrer) {
            ("", Some((_, query))) | (query, _) => query,
        })?;
        let page = exhibition.stateright(self.limits)?;
        let about = &exhibition.opened.about;
        let mutant = about.mutant.as_ref();
        let mutant = mutant.map_or_else(String::new, |it| format!(", mutant {}", it.mutant));
        // Under `/stateright/`, programs may match on the names of properties.
        let entry = find(self.models, about.model).ok();
        let titles = Titles::of(entry.filter(|_| self.front == Front::Stateright));
        let model = format!("{} ({}{mutant})", about.model, about.instance);
        let answered = match request.method.as_str() {
            "POST" => page.post(path),
            _ => page.get_titled(path, &model, &titles),
        }?;
        let content_type = match path.rsplit('.').next() {
            _ if answered.status >= 400 => "text/plain",
            Some("css") => "text/css",
            Some("js") => "text/javascript",
            Some("/") => "text/html",
            _ => "application/json",
        };
        let mut response = Response::new(content_type, answered.body);
        response.status = answered.status;
        Ok(response)
    }
}

/// A model in `/api/models`.
fn listed(model: &dyn Entry) -> Value {
    let tours = model.tours().into_iter();
    let tours = tours.map(|tour| json!({ "tour": tour.name, "title": tour.title }));
    let titles = Titles::of(Some(model));
    let mutants = model.mutants().into_iter();
    json!({
        "model": model.name(),
        "summary": model.summary(),
        "instances": model.instances(),
        "mutants": mutants.map(|it| titles.mutant(it)).collect::<Vec<_>>(),
        "tours": tours.collect::<Vec<_>>(),
    })
}

/// A model on the front page.
fn card(model: &dyn Entry) -> Value {
    let tours = model.tours().into_iter().map(|tour| {
        let texts = tour.runs.iter().flat_map(|run| &run.texts);
        json!({ "tour": tour.name, "title": tour.title, "stops": texts.count() })
    });
    json!({
        "model": model.name(),
        "heading": model.presentation().heading.unwrap_or(model.name()),
        "summary": model.summary(),
        "tours": tours.collect::<Vec<_>>(),
    })
}

fn diagram(opened: &Opened, numbers: &RunNumbers, query: &str) -> Result<Response, Refused> {
    let width = query_value(query, "width").and_then(|width| width.parse().ok());
    let colours = match query_value(query, "colours").as_deref() {
        Some("light") => Colours::Light,
        _ => Colours::Dark,
    };
    match (opened.exhibit).diagram(numbers, width.unwrap_or(WIDTH), colours)? {
        Some(svg) => Ok(Response::new("image/svg+xml", svg)),
        // A browser logs a 404 as an error.
        None if query_value(query, "missing").as_deref() == Some("empty") => {
            Ok(Response::new("image/svg+xml", ""))
        }
        None => Err(Refused(404, "this model has no sequence diagram".into())),
    }
}

/// The methods that reach [`Server::route`] for a path. `HEAD` reaches it as `GET`.
fn methods(path: &str) -> &'static [&'static str] {
    match stateright_path(path).unwrap_or(path) {
        "/api/stop" | "/.runtocompletion" => &["POST"],
        "/api/search" => &["GET", "POST"],
        path if path.starts_with("/api/run/") || path.starts_with("/api/diagram/") => {
            &["GET", "POST"]
        }
        _ => &["GET"],
    }
}

/// The path in Stateright's Explorer, if the request is for it.
fn stateright_path(path: &str) -> Option<&str> {
    let below = path.strip_prefix("/stateright");
    let below = below.filter(|path| path.starts_with('/'));
    below.or(path.starts_with("/.").then_some(path))
}

fn json_response(value: &impl Serialize) -> Result<Response, Refused> {
    Ok(Response::new("application/json", json_line(value)))
}
