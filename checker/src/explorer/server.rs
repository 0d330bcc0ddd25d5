//! The Explorer's HTTP routes.
//!
//! `page/api.d.ts` declares the JSON responses. `RUN` stands for the numbers of a run's steps, such
//! as `0/0/0`.
//!
//! * `GET /api/models` lists the models.
//! * `GET /api/front` returns the front page's cards.
//! * `GET /api/tour?model=raft&tour=log` returns a tour.
//! * `GET /api/subject` and `/api/parameters` describe the selected model, and `/api/guide`
//!   returns its page of the guide.
//! * `GET /api/run/RUN` returns each state, with its enabled actions and the status of each
//!   property. With `from=N`, it omits the first N states.
//! * `GET /api/scenes/RUN` returns each state's messages, blocked links and timers, and also
//!   accepts `from`.
//! * `GET /api/plain/RUN` returns the last state as Stateright's own server would show it.
//! * `GET /api/bounds/RUN` returns the bounds that disable an action in the last state.
//! * `GET /api/diagram/RUN?width=800&colours=light` returns SVG. With `missing=empty`, the response
//!   is empty if the model has no diagrams.
//! * `GET /api/itf/RUN` returns the trace, and `/api/graph/RUN` returns the state graph.
//! * `GET /api/play/RUN?steps=10&faults=true&seed=1` returns up to 1,000 further random steps.
//! * `POST /api/search` starts a search. With `claim=2`, the search ends when property 2 is
//!   decided.
//! * `GET /api/search` reports the search's progress, and `POST /api/stop` stops it.
//! * `GET /.status` has the form of Stateright's own status, with further fields. Its `verdicts` can
//!   mark a property as *undecided*.
//!
//! By default, a request refers to the model on the command line. The query can select:
//!
//! * another model, as in `model=raft&instance=split-votes` or `model=raft&mutant=figure-8&--terms=5`;
//! * an infinite run, with `cycle=N`: all steps after the first N repeat forever.
//!
//! A query with `variant=…` names the program whose own rules have made the link. An Explorer with
//! other rules refuses it with status 409.
//!
//! The server closes the connection after each response. A request must arrive within 10 seconds
//! and have at most 100 header fields. Its request line, headers and body are each limited to 256
//! KiB. A run may have 5,000 steps, or fewer under a low `--memory`. A longer one gets status 414.

use std::collections::HashMap;
use std::fs;
use std::net::TcpListener;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::str::FromStr;
use std::sync::{Arc, Mutex, OnceLock};

use fastrand::Rng;
use itertools::Itertools;
use serde::Serialize;
use serde_json::json;

use super::assets;
use super::hosts::Hosts;
use super::http::{self, Request, Response};
use super::listing::{card, listed};
use super::scheduler::Scheduler;
use super::searches::BackgroundSearch;
use super::served_model::Exhibition;
use super::stateright_page::{Plain, Verdicts, files};
use crate::families::entry::{Entry, find};
use crate::families::selection::{Selection, query_value};
use crate::reports::address::{RUN_STEPS_MAX, RunNumbers};
use crate::reports::open_model::Opened;
use crate::reports::report::json_line;
use crate::reports::shown::Colours;
use crate::search::Settings;
use crate::search::distinct::lock;
use crate::search::panics::{self, describe_panic};

/// The default width of a diagram, in pixels.
const WIDTH: u16 = 900;
/// Once the server has cached this many models, it evicts those that are not in use.
const OPEN_MAX: usize = 64;
/// The maximum number of steps for `/api/play`.
const STEPS_MAX: usize = 1000;
/// A run of this length is admitted under any memory limit, so that counterexamples open.
const RUN_STEPS_ALWAYS: usize = 1000;
/// Roughly the memory that a response needs for each step of a run of Raft.
const BYTES_PER_STEP: usize = 64 << 10;

/// The page that the server shows at `/`.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub enum Front {
    /// The page of the default model.
    #[default]
    Model,
    /// An overview with a card for each guided tour and each model.
    Cards,
    /// Stateright's Explorer, showing the default model.
    Stateright,
}

/// The command line's settings for the server.
#[derive(Debug, Default)]
pub struct ServerSettings {
    pub front: Front,
    pub limits: Settings<'static>,
    pub allowed_hosts: Vec<String>,
    /// Selects the default model, which serves the HTTP requests that name no model.
    pub first: Option<Selection>,
}

pub struct Server {
    models: &'static [&'static dyn Entry],
    /// The default model, for requests that do not name one.
    first: Arc<Exhibition>,
    /// Caches the other models that requests have named.
    others: Mutex<HashMap<Selection, Arc<Exhibition>>>,
    /// Caches each model's JSON entry in the response of `/api/models`.
    listed: Vec<OnceLock<String>>,
    /// The latest search. Only one search runs at a time.
    search: Mutex<Option<Arc<BackgroundSearch>>>,
    front: Front,
    limits: Settings<'static>,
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
            listed: models.iter().map(|_| OnceLock::new()).collect(),
            others: Mutex::default(),
            search: Mutex::default(),
            front: settings.front,
            limits: settings.limits,
            hosts,
        }
    }

    pub fn run(self, listener: &TcpListener) -> ! {
        panics::watch();
        http::serve(listener, methods, &|request| {
            let response = catch_unwind(AssertUnwindSafe(|| self.route(request)));
            let response =
                response.unwrap_or_else(|panic| Err(Refused(500, describe_panic(&*panic))));
            response.unwrap_or_else(|Refused(status, why)| Response::error(status, &why))
        })
    }

    fn route(&self, request: &Request) -> Result<Response, Refused> {
        self.hosts.admit(request).map_err(|why| Refused(403, why))?;
        let (path, query) = (request.path.as_str(), request.query.as_str());
        if path == "/stateright" {
            // Redirect to add the trailing slash, which the relative links on Stateright's page
            // need.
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
            ("GET", "/api/models") => self.listed(query_value(query, "model")),
            ("GET", "/api/front") => json_response(&json!({
                "shows_cards": self.front == Front::Cards,
                "query": self.first_query(),
                "cards": Vec::from_iter(self.models.iter().map(|model| card(*model))),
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

    /// The query that names the default model, if one does.
    fn first_query(&self) -> Option<String> {
        let (_, selection) = self.first.origin.as_ref()?;
        Some(selection.query())
    }

    /// Lists all models, or only the model called `name`.
    fn listed(&self, name: Option<String>) -> Result<Response, Refused> {
        let only = name.map(|name| find(self.models, &name)).transpose()?;
        let models = self.models.iter().zip(&self.listed);
        let wanted = models.filter(|(model, _)| only.is_none_or(|it| it.name() == model.name()));
        let mut items = wanted.map(|(model, item)| item.get_or_init(|| json_line(&listed(*model))));
        Ok(Response::new(
            "application/json",
            format!("[{}]", items.join(",")),
        ))
    }

    fn route_of_model(
        &self,
        request: &Request,
        exhibition: &Arc<Exhibition>,
    ) -> Result<Response, Refused> {
        let (opened, query) = (&exhibition.opened, &request.query);
        let not_found = || Refused(404, format!("not found: {}", request.path));
        let route = request.path.strip_prefix("/api/").ok_or_else(not_found)?;
        let (route, run) = route.split_once('/').unwrap_or((route, ""));
        self.admit_run(run)?;
        let numbers = || match query_value(query, "cycle") {
            Some(cycle) => format!("{run}?cycle={cycle}").parse::<RunNumbers>(),
            None => run.parse(),
        };
        let replayed = || exhibition.replay(&numbers()?);
        let from = || parsed(query, "from", "a number of states").map(Option::unwrap_or_default);
        match (request.method.as_str(), route, run) {
            (_, "run", _) => json_response(&opened.exhibit.describe(&replayed()?, from()?)),
            ("GET", "plain", _) => json_response(&Plain::of(&opened.exhibit, &replayed()?)),
            (_, "diagram", _) => diagram(exhibition, &numbers()?, query),
            ("GET", "play", _) => play(exhibition, &numbers()?, query),
            ("GET", "scenes", _) => json_response(&opened.exhibit.scenes(&replayed()?, from()?)),
            ("GET", "bounds", _) => json_response(&exhibition.bounds(&numbers()?)?),
            ("GET", "itf", _) => json_response(&opened.itf(&numbers()?)?),
            ("GET", "graph", _) => json_response(&exhibition.graph(&numbers()?)?),
            ("GET", "subject", "") => json_response(&opened.subject()),
            ("GET", "guide", "") => {
                let page = opened.guide().ok_or_else(not_found)?;
                Ok(Response::new("text/plain", fs::read(page)?))
            }
            ("GET", "parameters", "") => json_response(&exhibition.parameters()),
            ("GET", "search", "") => json_response(&exhibition.searches.view()),
            ("POST", "search", "") => {
                self.search(exhibition, claim_of(exhibition, query)?);
                json_response(&exhibition.searches.view())
            }
            ("POST", "stop", "") => {
                exhibition.searches.stop();
                json_response(&exhibition.searches.view())
            }
            _ => Err(not_found()),
        }
    }

    /// Refuses a run that is too long before any work, because a response cannot be interrupted.
    fn admit_run(&self, run: &str) -> Result<(), Refused> {
        let steps = run.matches('/').count();
        let affordable = self.limits.memory_max / BYTES_PER_STEP;
        let allowed = affordable.clamp(RUN_STEPS_ALWAYS, RUN_STEPS_MAX);
        if steps <= allowed {
            return Ok(());
        }
        let mut why = format!("the run has {steps} steps, but may have at most {allowed}");
        if steps <= RUN_STEPS_MAX {
            why += ": raise --memory";
        }
        Err(Refused(414, why))
    }

    /// Returns the model that `query` names, or the default model if `query` names none.
    fn exhibition(&self, query: &str) -> Result<Arc<Exhibition>, Refused> {
        let Some(selection) = Selection::of_query(query) else {
            return Ok(Arc::clone(&self.first));
        };
        if let Some((_, first)) = &self.first.origin
            && *first == selection
        {
            return Ok(Arc::clone(&self.first));
        }
        if let Some(open) = lock(&self.others).get(&selection) {
            return Ok(Arc::clone(open));
        }
        let entry = find(self.models, &selection.model)?;
        if selection.variant != entry.selection().variant {
            let program = selection.variant.as_deref().unwrap_or("cargo actors");
            let why = format!(
                "This link belongs to other rules than this Explorer shows. To open it, stop the \
                 Explorer, and run the command explore of the program “{program}”."
            );
            return Err(Refused(409, why));
        }
        let opened = Exhibition::new(entry.open(&selection)?, Some((entry, selection.clone())));
        let mut others = lock(&self.others);
        if others.len() >= OPEN_MAX {
            others.retain(|_, open| Arc::strong_count(open) > 1);
        }
        Ok(Arc::clone(others.entry(selection).or_insert(opened)))
    }

    /// Starts a search, and stops the previous one.
    fn search(&self, exhibition: &Exhibition, claim: Option<usize>) {
        // Take the lock before starting the search. Otherwise two concurrent requests could store
        // their searches in the wrong order, and the older search would replace the newer one.
        let mut latest = lock(&self.search);
        let started = exhibition.searches.start(claim, &self.limits);
        if let Some(previous) = latest.replace(started) {
            previous.stop();
        }
    }

    /// Serves a file of Stateright's page, or the status of the model that the query selects.
    fn stateright(&self, request: &Request, path: &str) -> Result<Response, Refused> {
        if let Some(file) = files::file(path) {
            return match files::why_missing() {
                Some(why) => Err(Refused(404, why)),
                None => Ok(file),
            };
        }
        if path != "/.status" {
            return Err(Refused(404, format!("not found: {}", request.path)));
        }
        let exhibition = self.exhibition(&request.query)?;
        let Opened { about, exhibit } = &exhibition.opened;
        let mutant = about.mutant.as_ref();
        let is_front = self.front == Front::Stateright;
        if is_front && !exhibition.searches.has_begun() {
            let target = mutant.map(|it| it.breaks);
            let claim = (exhibit.claims().iter()).position(|it| Some(it.name) == target);
            self.search(&exhibition, claim);
        }
        let verdicts = Verdicts {
            exhibit,
            search: exhibition.searches.view(),
            // Programs that read `/stateright/` may look properties up by name.
            shows_titles: is_front,
        };
        let mutant = mutant.map_or_else(String::new, |it| format!(", mutant {}", it.mutant));
        json_response(&verdicts.status(&format!("{} ({}{mutant})", about.model, about.instance)))
    }
}

/// The index of the property that a query's `claim` names.
fn claim_of(exhibition: &Exhibition, query: &str) -> Result<Option<usize>, Refused> {
    let count = exhibition.opened.exhibit.claims().len();
    let claim = query_value(query, "claim").map(|claim| {
        let position = claim.parse().ok().filter(|position| *position < count);
        position.ok_or_else(|| Refused(400, format!("there is no property {claim}")))
    });
    claim.transpose()
}

fn parsed<T: FromStr>(query: &str, key: &str, expected: &str) -> Result<Option<T>, Refused> {
    let invalid = |text| Refused(400, format!("invalid {key} “{text}”: expected {expected}"));
    let value = query_value(query, key).map(|text| text.parse().map_err(|_| invalid(text)));
    value.transpose()
}

/// Continues a run with random steps.
fn play(exhibition: &Exhibition, numbers: &RunNumbers, query: &str) -> Result<Response, Refused> {
    let steps = parsed(query, "steps", "a number")?.unwrap_or(1);
    if steps > STEPS_MAX {
        let why = format!("invalid steps “{steps}”: expected at most {STEPS_MAX}");
        return Err(Refused(400, why));
    }
    let mut scheduler = Scheduler {
        exhibit: &exhibition.opened.exhibit,
        injects_faults: parsed(query, "faults", "true or false")?.unwrap_or(false),
        random: parsed(query, "seed", "a number")?.map_or_else(Rng::new, Rng::with_seed),
    };
    let end = exhibition.follow(numbers, usize::MAX)?;
    json_response(&scheduler.play(end.initial, steps))
}

fn diagram(
    exhibition: &Exhibition,
    numbers: &RunNumbers,
    query: &str,
) -> Result<Response, Refused> {
    let width = query_value(query, "width").and_then(|width| width.parse().ok());
    let colours = match query_value(query, "colours").as_deref() {
        Some("light") => Colours::Light,
        _ => Colours::Dark,
    };
    let (exhibit, width) = (&exhibition.opened.exhibit, width.unwrap_or(WIDTH));
    match exhibit.diagram(numbers, width, colours)? {
        Some(svg) => Ok(Response::new("image/svg+xml", svg)),
        // A browser logs every 404 as an error. To avoid that, the web page can pass
        // `missing=empty` and get an empty image instead.
        None if query_value(query, "missing").as_deref() == Some("empty") => {
            Ok(Response::new("image/svg+xml", ""))
        }
        None => Err(Refused(404, "this model has no sequence diagram".into())),
    }
}

/// Returns the HTTP methods that [`Server::route`] handles for `path`. `HEAD` is not listed,
/// because it is converted to `GET` first.
fn methods(path: &str) -> &'static [&'static str] {
    match stateright_path(path).unwrap_or(path) {
        "/api/stop" => &["POST"],
        "/api/search" => &["GET", "POST"],
        path if path.starts_with("/api/run/") || path.starts_with("/api/diagram/") => {
            &["GET", "POST"]
        }
        _ => &["GET"],
    }
}

/// The path below Stateright's page, if the request is for that page.
fn stateright_path(path: &str) -> Option<&str> {
    let below = path.strip_prefix("/stateright");
    let below = below.filter(|path| path.starts_with('/'));
    below.or(path.starts_with("/.").then_some(path))
}

fn json_response(value: &impl Serialize) -> Result<Response, Refused> {
    Ok(Response::new("application/json", json_line(value)))
}
