//! Guided tours: runs of a model with commentary.
//!
//! [`read_tours`] describes the text format.

use std::fmt::Write;

use serde::Serialize;

/// A sequence of runs with commentary.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Tour {
    /// The tour's name in URLs.
    pub name: &'static str,
    /// The tour's title.
    pub title: &'static str,
    /// The runs.
    pub runs: Vec<GuidedRun>,
}

/// One run of a tour, with its commentary.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct GuidedRun {
    /// The instance (a named set of parameters) that the run uses. In a run of a mutant, `None`
    /// selects the instance that exposes the mutant's bug.
    pub instance: Option<&'static str>,
    /// The mutant's name, if this is a run of a mutant.
    pub mutant: Option<&'static str>,
    /// The run's first state, as an index into the model's initial states.
    pub initial: usize,
    /// The text of each action, as the Explorer shows it.
    pub actions: Vec<&'static str>,
    /// For an infinite run, the number of steps before its cycle.
    pub cycle: Option<usize>,
    /// The commentary. Each entry is a step count and the text to show after that many steps.
    pub texts: Vec<(usize, String)>,
}

/// A state at which a tour shows commentary.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct TourStop {
    /// The part of the URL that selects the model.
    pub subject: String,
    /// The run, in the text form of [`RunNumbers`](crate::explorer::RunNumbers).
    pub run: String,
    /// The commentary appears after this many steps of the run.
    pub at: usize,
    /// The text.
    pub text: String,
}

/// Parses tours. A line that begins with `>` is an action, as the Explorer shows it. A line of
/// plain text is commentary on the state reached so far.
///
/// ```text
/// tour blocking: Why two-phase commit blocks
/// instance gone-for-good
/// Nothing has happened yet.
/// > the application asks coordinator to Begin
/// The coordinator has named a transaction.
/// ```
///
/// `mutant figure-8` in place of `instance` selects a mutant, and `mutant figure-8 in small` also
/// selects its instance. `initial 3` starts from the initial state with index 3. `again after 3`
/// says that the steps after the third repeat forever.
///
/// # Panics
///
/// If a line is malformed.
pub fn read_tours(text: &'static str) -> Vec<Tour> {
    let mut tours: Vec<Tour> = Vec::new();
    for line in text.lines().filter(|line| !line.is_empty()) {
        if let Some(tour) = line.strip_prefix("tour ") {
            let (name, title) = tour.split_once(": ").expect("a name, a colon, a title");
            tours.push(Tour {
                name,
                title,
                runs: Vec::new(),
            });
            continue;
        }
        let runs = &mut tours.last_mut().expect("a tour begins with its name").runs;
        let mut instance = line.strip_prefix("instance ");
        let mut mutant = line.strip_prefix("mutant ");
        if let Some((name, its_instance)) = mutant.and_then(|it| it.split_once(" in ")) {
            (mutant, instance) = (Some(name), Some(its_instance));
        }
        if instance.or(mutant).is_some() {
            runs.push(GuidedRun {
                instance,
                mutant,
                ..GuidedRun::default()
            });
            continue;
        }
        let run = runs.last_mut().expect("a run begins with its instance");
        if let Some(action) = line.strip_prefix("> ") {
            run.actions.push(action);
        } else if let Some(initial) = line.strip_prefix("initial ") {
            run.initial = initial.parse().expect("the number of an initial state");
        } else if let Some(steps) = line.strip_prefix("again after ") {
            run.cycle = Some(steps.parse().expect("a number of steps"));
        } else {
            let at = run.actions.len();
            match run.texts.last_mut() {
                Some((before, text)) if *before == at => {
                    write!(text, " {line}").expect("a string takes everything");
                }
                _ => run.texts.push((at, line.to_owned())),
            }
        }
    }
    tours
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tour_has_texts_at_the_states_between_its_actions() {
        let text = "tour a-name: A title\ninstance small\ninitial 2\nFirst,\nthis.\n> it goes\n> it stops\nThen that.\nagain after 1\n\nmutant wrong\nAnd here.\n";
        let [tour] = &read_tours(text)[..] else {
            panic!("there is one");
        };
        assert_eq!(
            (tour.name, tour.title, tour.runs.len()),
            ("a-name", "A title", 2)
        );
        let first = &tour.runs[0];
        assert_eq!(first.actions, ["it goes", "it stops"]);
        assert_eq!(
            (first.instance, first.initial, first.cycle),
            (Some("small"), 2, Some(1))
        );
        let texts = [(0, "First, this.".to_owned()), (2, "Then that.".to_owned())];
        assert_eq!(first.texts, texts);
        assert_eq!(tour.runs[1].mutant, Some("wrong"));
    }

    #[test]
    fn a_run_of_a_mutant_can_name_its_instance() {
        let tours = read_tours("tour a-name: A title\nmutant wrong in small\nA text.\n");
        let run = &tours[0].runs[0];
        assert_eq!((run.mutant, run.instance), (Some("wrong"), Some("small")));
    }
}
