//! The Explorer's server: static files, and an API of JSON.
//!
//! | request | answer |
//! | --- | --- |
//! | `GET /api/models` | all models, with their instances and mutants |
//! | `GET /api/tour?model=raft&tour=log` | a guided tour |
//! | `GET /api/subject` | the model that is open, with its claims |
//! | `GET /api/run/0/3/1?cycle=1` | a run, state by state: see [`ShownRun`](super::ShownRun) |
//! | `GET /api/diagram/0/3/1?width=800&colours=light` | its sequence diagram, as SVG |
//! | `GET /api/search` | the search beside, and the verdicts so far |
//! | `POST /api/search?claim=2` | begins a search: of all states, or until that claim is decided |
//! | `POST /api/stop` | ends it |
//! | `/stateright/` | Stateright's own page and API |
//!
//! `?model=raft&instance=default` or `?model=raft&mutant=figure-8` open another model than the one that was asked for on the
//! command line.
//!
//! Responses give each property and fairness assumption a `title` beside its `name`.

use std::collections::HashMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde::Serialize;
use serde_json::json;
use tiny_http::{Header, Method, Request, Response, ResponseBox};

use super::exhibit::{Found, FoundVerdict};
use super::opened::Opened;
use super::stateright_page::StaterightPage;
use super::titled::Titles;
use crate::address::RunNumbers;
use crate::entry::{Entry, Subject, find, no_flags};
use crate::report::json_line;
use crate::shown::Colours;
use crate::{Options, Progress, panic_message};

/// The number of requests that are answered at a time.
const WORKERS: usize = 4;
/// The width of a diagram for which none is asked, in pixels.
const WIDTH: u16 = 900;

const INDEX: &str = include_str!("page/index.html");
const STYLE: &str = include_str!("page/page.css");
const SCRIPT: &str = include_str!("page/page.js");

/// All that is served.
pub struct Server {
    /// The models that can be opened.
    models: &'static [&'static dyn Entry],
    /// The model that was asked for on the command line.
    first: Arc<Exhibition>,
    /// Those opened since, by the part of the address that names them.
    others: Mutex<HashMap<String, Arc<Exhibition>>>,
    /// The latest search. One runs at a time.
    search: Mutex<Option<Arc<Search>>>,
    /// Whether Stateright's Explorer replaces our page.
    is_stateright_in_front: bool,
}

/// A model that is open.
struct Exhibition {
    opened: Opened,
    /// The latest search.
    search: Mutex<Option<Arc<Search>>>,
    /// The verdict on each claim, once there is one.
    verdicts: Mutex<Vec<Option<FoundVerdict>>>,
    /// Stateright's page of the model, once somebody has asked for it.
    stateright: Mutex<Option<StaterightPage>>,
}

/// A search beside the page.
#[derive(Default)]
struct Search {
    claim: Option<usize>,
    interrupt: AtomicBool,
    progress: Mutex<Progress>,
    /// The result; of a search that failed, why.
    found: Mutex<Option<Result<Found, String>>>,
}

/// The state of a search, and what is known by now.
#[derive(Serialize)]
struct SearchView {
    running: bool,
    claim: Option<usize>,
    states: usize,
    depth: usize,
    seconds: f64,
    exhausted: bool,
    stopped: Option<String>,
    verdicts: Vec<Option<FoundVerdict>>,
}

/// A request that cannot be answered: the status, and a sentence.
struct Refused(u16, String);

impl<E: std::error::Error> From<E> for Refused {
    fn from(error: E) -> Self {
        Self(404, error.to_string())
    }
}

/// Locks. What a panic has left behind is as good as before: each lock is for one assignment.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Exhibition {
    fn new(opened: Opened) -> Arc<Self> {
        let claims = opened.exhibit.claims().len();
        Arc::new(Self {
            opened,
            search: Mutex::default(),
            verdicts: Mutex::new(vec![None; claims]),
            stateright: Mutex::default(),
        })
    }

    fn search_view(&self) -> SearchView {
        let latest = lock(&self.search).clone();
        let has_begun = latest.is_some();
        let search = latest.unwrap_or_default();
        let progress = *lock(&search.progress);
        let found = lock(&search.found);
        let view = SearchView {
            running: has_begun && found.is_none(),
            claim: search.claim,
            states: progress.unique,
            depth: progress.depth,
            seconds: progress.elapsed.as_secs_f64(),
            exhausted: false,
            stopped: None,
            verdicts: lock(&self.verdicts).clone(),
        };
        match &*found {
            None => view,
            Some(Ok(found)) => SearchView {
                states: found.states,
                depth: found.depth,
                seconds: found.seconds,
                exhausted: found.exhausted,
                stopped: found.stopped.clone(),
                ..view
            },
            Some(Err(why)) => SearchView {
                stopped: Some(format!("because of a panic: {why}")),
                ..view
            },
        }
    }

    fn stateright(&self) -> Result<StaterightPage, Refused> {
        let mut page = lock(&self.stateright);
        if let Some(page) = &*page {
            return Ok(page.clone());
        }
        let opened = self.opened.exhibit.open_stateright()?;
        Ok(page.insert(opened).clone())
    }
}

impl Server {
    pub fn new(models: &'static [&'static dyn Entry], first: Opened) -> Self {
        Self {
            models,
            first: Exhibition::new(first),
            others: Mutex::default(),
            search: Mutex::default(),
            is_stateright_in_front: false,
        }
    }

    /// Serves Stateright's Explorer in place of our page.
    pub fn with_stateright_in_front(mut self) -> Self {
        self.is_stateright_in_front = true;
        self
    }

    /// Answers requests for ever.
    pub fn run(self, http: tiny_http::Server) -> ! {
        let (server, http) = (Arc::new(self), Arc::new(http));
        let workers = (0..WORKERS).map(|_| {
            let (server, http) = (Arc::clone(&server), Arc::clone(&http));
            std::thread::spawn(move || {
                loop {
                    // A connection that ends early is not our concern.
                    if let Ok(request) = http.recv() {
                        let response = server.response(&request);
                        let _ = request.respond(response);
                    }
                }
            })
        });
        let workers: Vec<_> = workers.collect();
        for worker in workers {
            let _ = worker.join();
        }
        unreachable!("workers answer for ever")
    }

    fn response(self: &Arc<Self>, request: &Request) -> ResponseBox {
        let answer = catch_unwind(AssertUnwindSafe(|| self.answer(request)));
        let answer = answer.unwrap_or_else(|panic| {
            let message = panic_message(&*panic);
            Err(Refused(500, format!("the model panicked: {message}")))
        });
        answer.unwrap_or_else(|Refused(status, error)| {
            let body = json!({ "error": error }).to_string();
            typed(body, "application/json")
                .with_status_code(status)
                .boxed()
        })
    }

    fn answer(self: &Arc<Self>, request: &Request) -> Result<ResponseBox, Refused> {
        let url = request.url();
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        if self.is_stateright_in_front && !path.starts_with("/api/") {
            return self.stateright(request, stateright_path(path).unwrap_or(path), query);
        }
        let text = |text: &str, of_type| Ok(typed(text, of_type).boxed());
        match (request.method(), path) {
            (Method::Get, "/") => return text(INDEX, "text/html"),
            (Method::Get, "/page.css") => return text(STYLE, "text/css"),
            (Method::Get, "/page.js") => return text(SCRIPT, "text/javascript"),
            (Method::Get, "/api/models") => {
                let models = self.models.iter().map(|model| {
                    let tours = model.tours().into_iter();
                    let tours = tours.map(|tour| json!({ "tour": tour.name, "title": tour.title }));
                    let titles = Titles::of(Some(*model));
                    let mutants = model.mutants().into_iter();
                    let mutants = mutants.map(|mutant| titles.mutant(mutant));
                    json!({
                        "model": model.name(),
                        "summary": model.summary(),
                        "instances": model.instances(),
                        "mutants": mutants.collect::<Vec<_>>(),
                        "tours": tours.collect::<Vec<_>>(),
                    })
                });
                return json_response(&models.collect::<Vec<_>>());
            }
            (Method::Get, "/api/tour") => {
                let model = parameter(query, "model").unwrap_or_default();
                let name = parameter(query, "tour").unwrap_or_default();
                let entry = find(self.models, model)?;
                let mut tours = entry.tours().into_iter();
                let tour = tours.find(|tour| tour.name == name);
                let tour =
                    tour.ok_or_else(|| Refused(404, format!("there is no tour '{name}'")))?;
                let stops = tour.stops(entry)?;
                return json_response(&json!({ "title": tour.title, "stops": stops }));
            }
            _ => {}
        }
        if let Some(path) = stateright_path(path) {
            return self.stateright(request, path, query);
        }
        let exhibition = self.exhibition(query)?;
        let Opened { about, exhibit } = &exhibition.opened;
        let titles = || Titles::of(find(self.models, about.model).ok());
        if let Some(run) = path.strip_prefix("/api/run/") {
            let run = exhibit.run(&numbers(run, query)?)?;
            return json_response(&titles().run(run));
        }
        if let Some(run) = path.strip_prefix("/api/diagram/") {
            let width = parameter(query, "width").and_then(|width| width.parse().ok());
            let colours = match parameter(query, "colours") {
                Some("light") => Colours::Light,
                _ => Colours::Dark,
            };
            let run = numbers(run, query)?;
            let diagram = exhibit.diagram(&run, width.unwrap_or(WIDTH), colours)?;
            let no_diagram = || Refused(404, "this model has no sequence diagram".to_owned());
            return text(&diagram.ok_or_else(no_diagram)?, "image/svg+xml");
        }
        match (request.method(), path) {
            (Method::Get, "/api/subject") => {
                let titles = titles();
                json_response(&json!({
                    "about": titles.about(about.clone()),
                    "claims": titles.properties(exhibit.claims()),
                }))
            }
            (Method::Get, "/api/search") => json_response(&exhibition.search_view()),
            (Method::Post, "/api/search") => {
                let claim = match parameter(query, "claim") {
                    None => None,
                    Some(claim) => Some(
                        (claim.parse().ok())
                            .filter(|claim| *claim < exhibit.claims().len())
                            .ok_or_else(|| Refused(400, format!("there is no property {claim}")))?,
                    ),
                };
                self.search(&exhibition, claim);
                json_response(&exhibition.search_view())
            }
            (Method::Post, "/api/stop") => {
                if let Some(search) = &*lock(&exhibition.search) {
                    search.interrupt.store(true, Ordering::Relaxed);
                }
                json_response(&exhibition.search_view())
            }
            _ => Err(Refused(404, format!("not found: {path}"))),
        }
    }

    /// The model that the address names; without a name the first.
    fn exhibition(&self, query: &str) -> Result<Arc<Exhibition>, Refused> {
        let Some(model) = parameter(query, "model") else {
            return Ok(Arc::clone(&self.first));
        };
        let instance = parameter(query, "instance");
        let mutant = parameter(query, "mutant");
        let key = format!("{model} {instance:?} {mutant:?}");
        if let Some(open) = lock(&self.others).get(&key) {
            return Ok(Arc::clone(open));
        }
        let entry = find(self.models, model)?;
        let subject = Subject::named(instance, mutant);
        let opened = Exhibition::new(entry.open(subject, &no_flags(entry))?);
        let mut others = lock(&self.others);
        Ok(Arc::clone(others.entry(key).or_insert(opened)))
    }

    /// Begins a search, and ends the one before it.
    fn search(self: &Arc<Self>, exhibition: &Arc<Exhibition>, claim: Option<usize>) {
        let search = Arc::new(Search {
            claim,
            ..Search::default()
        });
        {
            // Together, so that of two searches that begin at once the same one is the latest in both places.
            let mut latest = lock(&self.search);
            if let Some(before) = latest.replace(Arc::clone(&search)) {
                before.interrupt.store(true, Ordering::Relaxed);
            }
            *lock(&exhibition.search) = Some(Arc::clone(&search));
        }
        let exhibition = Arc::clone(exhibition);
        std::thread::spawn(move || {
            let options = Options {
                interrupt: Some(&search.interrupt),
                progress: Some(&|progress| *lock(&search.progress) = *progress),
                ..Options::default()
            };
            let exhibit = &exhibition.opened.exhibit;
            let found = catch_unwind(AssertUnwindSafe(|| exhibit.search(claim, &options)));
            if let Ok(found) = &found {
                let mut known = lock(&exhibition.verdicts);
                for (known, found) in known.iter_mut().zip(&found.verdicts) {
                    if found.is_some() {
                        known.clone_from(found);
                    }
                }
            }
            *lock(&search.found) = Some(found.map_err(|panic| panic_message(&*panic)));
        });
    }

    /// Passes a request on to Stateright's Explorer. Its page asks for absolute paths, so the page that asks says of which model.
    fn stateright(
        &self,
        request: &Request,
        path: &str,
        query: &str,
    ) -> Result<ResponseBox, Refused> {
        let mut headers = request.headers().iter();
        let referrer = headers.find(|header| header.field.equiv("Referer"));
        let referrer = referrer.and_then(|referrer| referrer.value.as_str().split_once('?'));
        let query = match (query, referrer) {
            ("", Some((_, query))) => query,
            _ => query,
        };
        let exhibition = self.exhibition(query)?;
        let page = exhibition.stateright()?;
        let mut answered = match request.method() {
            Method::Post => page.post(path),
            _ => page.get(path),
        }?;
        if path.starts_with("/.") {
            let about = &exhibition.opened.about;
            let mutant = about
                .mutant
                .as_ref()
                .map(|m| format!(", mutant {}", m.mutant));
            let mutant = mutant.unwrap_or_default();
            // Under `/stateright/`, programs may match on the names of properties.
            let entry = find(self.models, about.model).ok();
            let titles = Titles::of(entry.filter(|_| self.is_stateright_in_front));
            let model = format!("{} ({}{mutant})", about.model, about.instance);
            answered.rename(&model, &|name| titles.title(name).to_owned());
        }
        let of_type = match path.rsplit('.').next() {
            Some("css") => "text/css",
            Some("js") => "text/javascript",
            Some("/") => "text/html",
            _ => "application/json",
        };
        let response = typed(answered.body, of_type);
        Ok(response.with_status_code(answered.status).boxed())
    }
}

/// The path that Stateright knows, if a request is for its page.
fn stateright_path(path: &str) -> Option<&str> {
    let is_of_its_api = path.starts_with("/.");
    let below = path.strip_prefix("/stateright");
    let below = below.filter(|path| path.starts_with('/'));
    below.or(is_of_its_api.then_some(path))
}

fn numbers(run: &str, query: &str) -> Result<RunNumbers, Refused> {
    let run = match parameter(query, "cycle") {
        Some(cycle) => format!("{run}?cycle={cycle}"),
        None => run.to_owned(),
    };
    Ok(run.parse()?)
}

/// A parameter of an address. Names and numbers need no decoding.
fn parameter<'a>(query: &'a str, name: &str) -> Option<&'a str> {
    let mut parameters = query.split('&').filter_map(|pair| pair.split_once('='));
    parameters.find_map(|(other, value)| (other == name).then_some(value))
}

fn json_response(value: &impl Serialize) -> Result<ResponseBox, Refused> {
    Ok(typed(json_line(value), "application/json").boxed())
}

fn typed(body: impl Into<Vec<u8>>, of_type: &str) -> Response<std::io::Cursor<Vec<u8>>> {
    let of_type = format!("{of_type}; charset=utf-8");
    let header = Header::from_bytes("Content-Type", of_type).expect("it is ASCII");
    Response::from_data(body).with_header(header)
}
