//! Finds the histories in the files and directories that the user names.

use std::collections::{BTreeSet, VecDeque};
use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::files::{Parser, mentions_invocation};

/// The file extensions that a directory scan accepts. Each may be followed by `.gz`.
const EXTENSIONS: [&str; 6] = ["edn", "json", "jsonl", "log", "ndjson", "txt"];

/// The files in which a Jepsen run stores its history, in order of preference.
///
/// `test.jepsen` and `test.fressian` cannot be parsed. They are listed so that a run with no other
/// history causes an error instead of being skipped.
const HISTORIES: [&str; 7] = [
    "history.edn",
    "history.json",
    "history.jsonl",
    "history.txt",
    "jepsen.log",
    "test.jepsen",
    "test.fressian",
];

/// The output of Jepsen's checkers.
const RESULTS: &str = "results.edn";

/// The subdirectory in which Jepsen stores a second copy of the history, split by key.
const INDEPENDENT: &str = "independent";

#[derive(Default)]
pub(super) struct Inputs {
    pub files: Vec<PathBuf>,
    /// A message for each directory that could not be read or has no history.
    pub errors: Vec<String>,
    /// A message for each skipped file.
    pub skipped: Vec<String>,
    /// The files in a run's directory that begin with no valid event, but may be histories.
    pub suspects: Vec<String>,
    /// The canonical paths of `files`.
    found: BTreeSet<PathBuf>,
    /// The canonical paths of the directories that were read.
    visited: BTreeSet<PathBuf>,
    /// The symbolic links still to follow, as `(link, whether it is in a Jepsen run's directory)`.
    ///
    /// Jepsen creates a link named `latest` to its newest run. Links are followed last, so that
    /// this run is reported under the name of its real directory.
    links: VecDeque<(PathBuf, bool)>,
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// The file's name in lower case, without `.gz`.
fn plain_name(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default();
    let name = name.to_string_lossy().to_lowercase();
    name.strip_suffix(".gz").unwrap_or(&name).to_owned()
}

impl Inputs {
    pub fn find(paths: &[PathBuf]) -> Self {
        let mut inputs = Self::default();
        for path in paths {
            if !path.is_dir() {
                inputs.found.extend(path.canonicalize());
                inputs.files.push(path.clone());
                continue;
            }
            let (files, errors) = (inputs.files.len(), inputs.errors.len());
            // An earlier argument may already have covered this directory. The visit below then
            // finds no new history, which must not be reported as an error.
            let is_repeat = {
                let directory = canonical(path);
                let next = inputs.found.range(directory.clone()..).next();
                next.is_some_and(|file| file.starts_with(directory))
            };
            inputs.visit(path, false);
            while let Some((link, is_in_run)) = inputs.links.pop_front() {
                inputs.visit(&link, is_in_run);
            }
            if (files, errors) == (inputs.files.len(), inputs.errors.len()) && !is_repeat {
                let message = format!("{}: the directory contains no history", path.display());
                inputs.errors.push(message);
            }
        }
        inputs
    }

    fn visit(&mut self, path: &Path, is_in_run: bool) {
        let name = plain_name(path);
        let extension = name.rsplit_once('.').map(|(_, extension)| extension);
        let reason = if path.is_dir() {
            if self.visited.insert(canonical(path))
                && let Err(error) = self.directory(path, is_in_run)
            {
                self.errors.push(format!("{}: {error}", path.display()));
            }
            return;
        } else if !path.is_file() {
            "not a regular file"
        } else if name == RESULTS {
            "the results of a test"
        } else if is_in_run && extension.is_none_or(|it| EXTENSIONS.contains(&it)) {
            if begins_with_event(path) {
                return self.add(path);
            }
            if may_be_damaged_history(path) {
                return self.suspects.push(path.display().to_string());
            }
            "it has no events"
        } else if name.starts_with('.') {
            "hidden file"
        } else if !extension.is_some_and(|extension| EXTENSIONS.contains(&extension)) {
            "unknown file extension"
        } else {
            return self.add(path);
        };
        self.skip(path, reason);
    }

    fn skip(&mut self, path: &Path, reason: &str) {
        let message = format!("{}: skipped ({reason})", path.display());
        self.skipped.push(message);
    }

    fn add(&mut self, file: &Path) {
        if self.found.insert(canonical(file)) {
            self.files.push(file.to_owned());
        }
    }

    fn directory(&mut self, directory: &Path, is_in_run: bool) -> io::Result<()> {
        let entries = fs::read_dir(directory)?.map(|entry| Ok(entry?.path()));
        let mut paths = entries.collect::<io::Result<Vec<PathBuf>>>()?;
        paths.sort();
        let history = history_of_run(&paths);
        if let Some(history) = history {
            self.add(history);
        }
        let is_in_run = is_in_run || history.is_some();
        for path in &paths {
            let name = plain_name(path);
            let repeats_history = name == INDEPENDENT || HISTORIES.contains(&&*name);
            if Some(path) == history {
                continue;
            } else if history.is_some() && repeats_history {
                self.skip(path, "another copy of the run's history");
            } else if path.is_symlink() {
                self.links.push_back((path.clone(), is_in_run));
            } else {
                self.visit(path, is_in_run);
            }
        }
        Ok(())
    }
}

/// Whether the file begins with a valid event. Also true if the file cannot be opened, so that the
/// error is reported later.
fn begins_with_event(path: &Path) -> bool {
    let Ok(file) = fs::File::open(path) else {
        return true;
    };
    let parser = Parser::new(Box::new(io::BufReader::new(file)), true);
    parser.is_ok_and(|mut parser| matches!(parser.next(), Some(Ok(_))))
}

/// Tells a damaged history from a node's log or configuration. Also true if the file cannot be read
/// to its end.
fn may_be_damaged_history(path: &Path) -> bool {
    let file = fs::File::open(path).map(io::BufReader::new);
    file.and_then(mentions_invocation).unwrap_or(true)
}

/// If `paths` are the files of a Jepsen or Maelstrom run, picks the one to read the history from.
fn history_of_run(paths: &[PathBuf]) -> Option<&PathBuf> {
    let rank = |path: &PathBuf| HISTORIES.iter().position(|name| *name == plain_name(path));
    let histories = paths
        .iter()
        .filter(|path| rank(path).is_some() && path.is_file());
    let has = |name: &str| paths.iter().any(|path| plain_name(path) == name);
    let marks = [RESULTS, "jepsen.log", "test.jepsen", "test.fressian"];
    let is_run = marks.into_iter().any(has) || (has("history.edn") && has("history.txt"));
    // Prefer a non-empty file, because an interrupted run can leave an empty one.
    let is_empty = |path: &PathBuf| path.metadata().is_ok_and(|file| file.len() == 0);
    let best = histories.min_by_key(|path| (is_empty(path), rank(path)));
    best.filter(|_| is_run)
}
