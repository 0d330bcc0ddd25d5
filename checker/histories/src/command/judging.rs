//! Reads each history file, and runs the requested check on it.

use std::fs::File;
use std::io::{BufReader, stdin};
use std::path::{Path, PathBuf};

use quorate::consistency::{Budget, Consistency, Least};
use quorate_checker::cli::Format;
use quorate_checker::cli::write_file;

use super::inputs::Inputs;
use super::question::Question;
use super::report::{Models, NO_EFFECT, Report};
use super::watch::{Message, Output};
use super::{DELTA_ATOMIC, K_ATOMIC};
use crate::files::FileError;
use crate::history::{
    FileHistory, Finding, Hints, Judgement, Reading, ToldOperation, read, read_live,
};
use crate::picture;

/// The name that stands for standard input.
const STANDARD_INPUT: &str = "-";

pub(super) struct Judging {
    pub reading: Reading,
    pub question: Question,
    pub budget: Budget,
    pub format: Format,
    pub svg: Option<PathBuf>,
}

/// The violations to draw. Each has a title and a list of the operations involved.
type Pictures = Vec<(String, Vec<ToldOperation>)>;

impl Judging {
    pub fn all(&self, paths: &[PathBuf], output: &Output) {
        let inputs = Inputs::find(paths);
        let skipped = inputs.skipped.into_iter().map(Message::Aside);
        let errors = inputs.errors.into_iter().map(Message::Error);
        let suspects = inputs.suspects.into_iter().map(Message::Suspect);
        for message in skipped.chain(suspects).chain(errors) {
            output.send(message);
        }
        output.send(Message::Files(inputs.files.len()));
        let mut pictures = Pictures::new();
        for path in &inputs.files {
            let file = path.to_string_lossy();
            if !output.send(Message::File(file.to_string())) {
                return;
            }
            if let Err(FileError { line, message }) = self.file(path, output, &mut pictures) {
                let line = line.map(|line| format!(":{line}")).unwrap_or_default();
                output.send(Message::Error(format!("{file}{line}: {message}")));
            }
        }
        if let Some(path) = &self.svg
            && output.send(Message::Stage("drawing the SVG".into()))
            && let Err(error) = write_file(path, &picture::svg(&pictures))
        {
            output.send(Message::Error(error.to_string()));
        }
    }

    fn read(&self, path: &Path) -> Result<Box<dyn FileHistory>, FileError> {
        let mut history = if path.as_os_str() == STANDARD_INPUT {
            read_live(stdin().lock(), &self.reading)?
        } else {
            let file = File::open(path).map_err(FileError::of_file)?;
            read(BufReader::with_capacity(1 << 16, file), &self.reading)?
        };
        let needs_times = matches!(
            self.question,
            Question::LeastDelta | Question::Is(Consistency::DeltaAtomic(_))
        );
        if !history.has_results() {
            let assumptions = history.assumptions_mut();
            if !assumptions.has_events {
                return Err(FileError::of_file("the history has no operations to check"));
            }
            let note = "No operation is known to have taken effect, so there is nothing to check.";
            assumptions.notes.push(note.into());
        }
        if needs_times && !history.has_times() {
            Err(FileError::of_file(
                "delta-atomic requires a time field in every event, in whole nanoseconds, and \
                 does not support drain",
            ))
        } else {
            Ok(history)
        }
    }

    /// Checks one file and reports its verdicts.
    fn file(&self, path: &Path, output: &Output, pictures: &mut Pictures) -> Result<(), FileError> {
        output.send(Message::Stage("reading".into()));
        let history = &*self.read(path)?;
        let file = path.to_string_lossy();
        let budget = self.budget;
        let report = Report::begin(&file, history, self.question, budget, self.format, output);
        let hints = |least: Least<u64>| match least {
            Least::None => history.hints(Consistency::Linearizable, budget),
            Least::Is(_) | Least::Undecided => Hints::default(),
        };
        let unless_vacuous = |least| match history.has_results() {
            true => least,
            false => Least::Undecided,
        };
        match self.question {
            // Without a result, every model would hold vacuously.
            Question::Is(consistency) if !history.has_results() => {
                let judgement = Judgement {
                    object: None,
                    operations: history.operations(),
                    finding: Finding::Undecided,
                };
                report.judgement(consistency, &judgement, &Hints::default());
            }
            Question::Is(consistency) => {
                report.stage(consistency);
                let judged = history.judge_each(consistency, budget, &mut |judgement, hints| {
                    let title = report.judgement(consistency, &judgement, &hints);
                    if let (Finding::Violated(operations), Some(_)) = (judgement.finding, &self.svg)
                    {
                        pictures.push((title, operations));
                    }
                });
                judged.map_err(FileError::of_file)?;
            }
            Question::Strongest => {
                let models = self.all_models(history, &report);
                let linearizable = Consistency::Linearizable;
                let is_violated = models.violated.contains(&linearizable);
                let hints = is_violated.then(|| history.hints(linearizable, budget));
                report.strongest(&models, &hints.unwrap_or_default());
            }
            Question::LeastDelta => {
                report.stage(DELTA_ATOMIC);
                let least = history.least_delta(budget).map_err(FileError::of_file)?;
                let least = unless_vacuous(least);
                report.least(DELTA_ATOMIC, "delta", least, &hints(least));
            }
            Question::LeastK => {
                report.stage(K_ATOMIC);
                let least = history.least_k(budget).map_err(FileError::of_file)?;
                let least = unless_vacuous(least);
                report.least(K_ATOMIC, "k", least, &hints(least));
            }
            Question::Workload(workload) => {
                report.stage(workload.name());
                let summaries = history.check_workload(workload);
                for mut summary in summaries.map_err(FileError::of_file)? {
                    if !history.has_results() {
                        summary.undecided.get_or_insert(NO_EFFECT);
                    }
                    report.workload(workload, &summary);
                }
            }
        }
        Ok(())
    }

    /// Checks every applicable consistency model, and reports each verdict as soon as it is known.
    fn all_models(&self, history: &dyn FileHistory, report: &Report<'_>) -> Models {
        let mut models = Models::default();
        for model in Consistency::ALL {
            report.stage(model);
            // One consistency model can imply another, so earlier verdicts may already decide
            // `model`. If `model` is defined only for registers, call `satisfies` anyway, but
            // without steps, to find out whether `model` applies to this history at all.
            let implied = models.implied(model);
            let budget = implied.map_or(self.budget, |_| Budget::new(0));
            let holds = match implied {
                Some(holds) if !model.is_of_registers() => Some(holds),
                _ => match history.satisfies(model, budget) {
                    Ok(_) if !history.has_results() => None,
                    Ok(holds) => holds.or(implied),
                    Err(_) => continue,
                },
            };
            report.model(model, holds);
            models.insert(model, holds);
        }
        // One consistency model can imply another, so later verdicts may have decided a model whose
        // own search was inconclusive.
        for model in std::mem::take(&mut models.undecided) {
            let holds = models.implied(model);
            if holds.is_some() {
                report.model(model, holds);
            }
            models.insert(model, holds);
        }
        models
    }
}
