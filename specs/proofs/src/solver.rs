//! Runs an SMT solver. Each query has a process of its own, so queries cannot affect each other.

use std::io::{self, Write};
use std::process::{Command, Stdio};
use std::time::Duration;

use thiserror::Error;

/// An SMT solver on the `PATH`.
#[derive(Clone, Debug)]
pub struct Solver {
    program: &'static str,
    /// The time limit for each query.
    limit: Duration,
    /// Builds the solver's arguments from the time limit.
    arguments: fn(Duration) -> Vec<String>,
    /// Extra arguments for scripts that have quantifiers. They would slow down other scripts.
    for_quantifiers: &'static [&'static str],
}

/// Why a solver gave no verdict.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum SolverError {
    /// The program could not be run.
    #[error("cannot run {0} ({1}): install it with tools/install, or put it on the PATH")]
    Missing(&'static str, io::Error),
    /// The solver timed out, answered `unknown`, or failed. Holds the solver's name and output.
    #[error("{0} gave no verdict: {1}")]
    Undecided(&'static str, String),
}

impl Solver {
    /// z3, with a time limit for each query.
    pub fn z3(limit: Duration) -> Self {
        let arguments = |limit: Duration| {
            // z3 can overrun its soft limit `-t`, which it only polls. The hard limit `-T` kills it
            // about two seconds later.
            let hard_limit = format!("-T:{}", limit.as_secs() + 2);
            let limit = format!("-t:{}", limit.as_millis().max(1));
            vec!["-in".into(), limit, hard_limit]
        };
        Self {
            program: "z3",
            limit,
            arguments,
            for_quantifiers: &[],
        }
    }

    /// cvc5, with a time limit for each query.
    pub fn cvc5(limit: Duration) -> Self {
        let arguments = |limit: Duration| {
            let limit = format!("--tlimit-per={}", limit.as_millis().max(1));
            vec!["--lang=smt2".into(), limit]
        };
        Self {
            program: "cvc5",
            limit,
            arguments,
            for_quantifiers: &["--finite-model-find", "--uf-ss=no-minimal"],
        }
    }

    /// Returns a copy of the solver whose time limit for each query is at most `limit`.
    pub(crate) fn within(&self, limit: Duration) -> Self {
        let limit = self.limit.min(limit);
        Self { limit, ..*self }
    }

    /// The solver's name and version.
    ///
    /// # Errors
    ///
    /// If the solver is not installed.
    pub fn version(&self) -> Result<String, SolverError> {
        let answer = self.run("(get-info :version)\n")?;
        let version = answer.split('"').nth(1).unwrap_or("of unknown version");
        Ok(format!("{} {version}", self.program))
    }

    pub(crate) fn is_satisfiable(&self, script: &str) -> Result<bool, SolverError> {
        // Accept only a bare `sat` or `unsat`. If a solver rejects a command, it prints an error
        // and continues, so its verdict would be about a different script.
        match self.run(&format!("{script}(check-sat)\n"))?.as_str() {
            "sat" => Ok(true),
            "unsat" => Ok(false),
            other => Err(SolverError::Undecided(self.program, other.to_owned())),
        }
    }

    /// Finds a model of `script`, which must be satisfiable, and returns the truth value of each of
    /// `atoms` in that model. The atoms must be quantifier-free.
    pub(crate) fn values(&self, script: &str, atoms: &[String]) -> Result<Vec<bool>, SolverError> {
        if atoms.is_empty() {
            return Ok(Vec::new());
        }
        let (mut script, mut names) = (script.to_owned(), String::new());
        for (number, atom) in atoms.iter().enumerate() {
            script += &format!("(declare-const a{number} Bool)(assert (= a{number} {atom}))\n");
            names += &format!(" a{number}");
        }
        let answer = self.run(&format!("{script}(check-sat)\n(get-value ({names}))\n"))?;
        let words = answer.split(|it: char| !it.is_alphanumeric());
        let values: Vec<bool> = words.filter_map(|word| word.parse().ok()).collect();
        match answer.starts_with("sat") && values.len() == atoms.len() {
            true => Ok(values),
            false => Err(SolverError::Undecided(self.program, answer)),
        }
    }

    fn run(&self, script: &str) -> Result<String, SolverError> {
        let missing = |error| SolverError::Missing(self.program, error);
        let mut command = Command::new(self.program);
        command.args((self.arguments)(self.limit));
        command.stdin(Stdio::piped());
        if !script.contains("(set-logic QF_") {
            command.args(self.for_quantifiers);
        }
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().map_err(missing)?;
        let mut input = child.stdin.take().expect("the input is a pipe");
        let output = std::thread::scope(|scope| {
            // Ignore write errors. If the solver stops reading, its output and status say why.
            scope.spawn(move || input.write_all(script.as_bytes()));
            child.wait_with_output().map_err(missing)
        })?;
        let [answer, errors] =
            [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        if !output.status.success() {
            let text = format!("{}\n{answer}{errors}", output.status);
            return Err(SolverError::Undecided(self.program, text));
        }
        Ok(answer.trim().to_owned())
    }
}
