//! The instances and properties that a `check` command selects.

use clap::ArgMatches;
use itertools::Itertools;

use super::arguments;
use super::line::CommandLine;
use crate::families::assumptions::{Assumed, FlagList, for_liveness};
use crate::families::entry::{Entry, Subject, find, no_flags};
use crate::families::instances::DEFAULT;
use crate::reports::listed::UsageError;
use crate::reports::report::Report;
use crate::search::{Engine, Settings};

/// An instance to check.
pub struct Planned<'a> {
    pub entry: &'a dyn Entry,
    pub instance: String,
    pub flags: ArgMatches,
    /// The names of the properties to check; `None` for all.
    pub properties: Option<Vec<&'static str>>,
}

/// The instances to check, in order.
pub struct Plan<'a> {
    pub instances: Vec<Planned<'a>>,
    /// True if the plan checks every default instance of the selected models, and every property.
    pub is_whole: bool,
    /// Some models have a liveness property only if certain flags are set, such as `--stabilises`.
    /// `--liveness` sets those flags for the user, and this field records them.
    pub assumed: Option<Assumed>,
}

impl<'a> Plan<'a> {
    /// Plans the default instances of `models`. If `name` is given, plans only the instances with
    /// that name.
    fn of_models(models: &[&'a dyn Entry], name: Option<&str>) -> Result<Self, UsageError> {
        let (mut instances, mut others) = (Vec::new(), Vec::new());
        for &entry in models {
            let flags = no_flags(entry);
            for listed in entry.instances() {
                if !name.map_or(listed.by_default, |name| name == listed.instance) {
                    others.push(listed.instance);
                    continue;
                }
                instances.push(Planned {
                    entry,
                    instance: listed.instance.to_owned(),
                    flags: flags.clone(),
                    properties: None,
                });
            }
        }
        match name {
            Some(name) if instances.is_empty() => {
                Err(UsageError::unknown("instance", name, others))
            }
            _ => Ok(Self {
                instances,
                is_whole: name.is_none(),
                assumed: None,
            }),
        }
    }

    /// Plans `check`, or the default run if `check` is `None`.
    pub fn of_check(
        line: &CommandLine,
        check: Option<&ArgMatches>,
        settings: &Settings<'_>,
    ) -> Result<Self, UsageError> {
        let Some(check) = check else {
            return Self::of_models(line.models, None);
        };
        let only_safety = arguments::wants_only_safety(check);
        if arguments::wants_liveness(check) && settings.engine != Engine::Quorate {
            let why = "--liveness needs the default engine: omit --engine";
            return Err(UsageError(why.to_owned()));
        }
        if arguments::wants_liveness(check) && only_safety {
            return Err(UsageError("--safety excludes --liveness".to_owned()));
        }
        let wanted = arguments::properties(check);
        Self::of_command(line, check)?.with_properties(&wanted, only_safety, settings)
    }

    /// Adds each model's larger instances, for `--deep`.
    pub fn deepen(&mut self) -> Result<(), UsageError> {
        if !self.is_whole {
            let why = "--deep chooses the instances and checks all properties: omit --instance, \
                       --liveness, --safety, --property and all parameters";
            return Err(UsageError(why.to_owned()));
        }
        let by_default = std::mem::take(&mut self.instances).into_iter();
        for (_, own) in &by_default.chunk_by(|planned| planned.entry.name()) {
            self.instances.extend(own);
            let entry = self.instances.last().expect("a chunk has an item").entry;
            for listed in entry.instances() {
                if listed.is_deep && !listed.by_default {
                    self.instances.push(Planned {
                        entry,
                        instance: listed.instance.to_owned(),
                        flags: no_flags(entry),
                        properties: None,
                    });
                }
            }
        }
        Ok(())
    }

    /// Plans the instances that a command names. Its flags may come before or after the model's name.
    pub fn of_command(line: &CommandLine, check: &ArgMatches) -> Result<Self, UsageError> {
        let name = arguments::last_given::<String>(check, "instance").map(String::as_str);
        let wants_liveness = arguments::wants_liveness(check);
        Ok(match check.subcommand() {
            None if wants_liveness => {
                let why = "--liveness needs a model; without it, `check` covers liveness in the \
                           default instances";
                return Err(UsageError(why.to_owned()));
            }
            None => {
                let mut models = line.models.to_vec();
                for name in check.get_many::<String>("except").into_iter().flatten() {
                    let except = find(line.models, name)?.name();
                    models.retain(|model| model.name() != except);
                }
                Self::of_models(&models, name)?
            }
            Some((model, flags)) => {
                let entry = find(line.models, model)?;
                let is_changed = wants_liveness || arguments::has_parameters(entry, flags);
                match name.or(is_changed.then_some(DEFAULT)) {
                    None => Self::of_models(&[entry], None)?,
                    Some(instance) => Self::of_instance(entry, instance, flags, wants_liveness)?,
                }
            }
        })
    }

    fn of_instance(
        entry: &'a dyn Entry,
        instance: &str,
        flags: &ArgMatches,
        wants_liveness: bool,
    ) -> Result<Self, UsageError> {
        let assumed = wants_liveness.then(|| for_liveness(entry, instance, flags));
        let assumed = assumed.transpose()?;
        let flags = match &assumed {
            Some(added) => FlagList::given(entry, flags)
                .with(&added.flags)
                .parsed(entry)?,
            None => flags.clone(),
        };
        let planned = Planned {
            entry,
            instance: instance.to_owned(),
            flags,
            properties: None,
        };
        Ok(Self {
            instances: vec![planned],
            is_whole: false,
            assumed,
        })
    }

    fn with_properties(
        mut self,
        wanted: &[&str],
        only_safety: bool,
        settings: &Settings<'_>,
    ) -> Result<Self, UsageError> {
        if wanted.is_empty() && !only_safety {
            return Ok(self);
        }
        let known = self
            .instances
            .iter()
            .map(|planned| planned.checkable(only_safety, settings));
        let known: Vec<Vec<NameAndTitle>> = known.try_collect()?;
        let all: Vec<NameAndTitle> = known.iter().flatten().copied().unique().collect();
        if all.is_empty() && only_safety {
            return Err(UsageError(
                "--safety leaves no property to check".to_owned(),
            ));
        }
        let mut selected = Vec::new();
        for text in wanted {
            selected.extend(matching(text, &all)?);
        }
        for (planned, known) in self.instances.iter_mut().zip(known) {
            let names = known.into_iter().map(|(name, _)| name);
            planned.properties = Some(
                names
                    .filter(|name| wanted.is_empty() || selected.contains(name))
                    .collect(),
            );
        }
        (self.instances).retain(|planned| planned.properties != Some(Vec::new()));
        self.is_whole = false;
        Ok(self)
    }
}

type NameAndTitle = (&'static str, &'static str);

impl Planned<'_> {
    pub fn check(&self, settings: Settings<'_>) -> Result<Report, UsageError> {
        let is_exceeded = false.into();
        let mut settings = settings;
        settings.exceeds_states_max = Some(&is_exceeded);
        settings.properties = self.properties.as_deref();
        let mut report = (self.entry).check(&self.instance, &self.flags, &settings)?;
        report.note_states_max(&settings);
        Ok(report)
    }

    fn checkable(
        &self,
        only_safety: bool,
        settings: &Settings<'_>,
    ) -> Result<Vec<NameAndTitle>, UsageError> {
        let opened = (self.entry).open(Subject::Instance(&self.instance), &self.flags)?;
        let known = opened.exhibit.claims().into_iter();
        let known = known.filter(|shown| {
            if crate::reports::report::is_liveness(shown.kind) {
                !only_safety && (settings.engine == Engine::Quorate || settings.confirms_liveness)
            } else {
                settings.engine == Engine::Quorate || ["always", "sometimes"].contains(&shown.kind)
            }
        });
        Ok(known.map(|shown| (shown.name, shown.title)).collect())
    }
}

/// An error lists at most this many properties.
const LISTED_MAX: usize = 40;

/// Returns the names of the properties whose name or title equals `text`. If there are none,
/// matches `text` as a substring instead. Case is ignored.
pub fn named_by(text: &str, known: &[NameAndTitle]) -> Option<Vec<&'static str>> {
    let wanted = text.trim().to_lowercase();
    let names = |is_match: &dyn Fn(String, String) -> bool| {
        let known = known.iter();
        let found =
            known.filter(|(name, title)| is_match(name.to_lowercase(), title.to_lowercase()));
        Some(found.map(|(name, _)| *name).collect_vec()).filter(|names| !names.is_empty())
    };
    let exact = names(&|name, title| name == wanted || title == wanted);
    let partial = || {
        names(&|name, title| {
            !wanted.is_empty() && (name.contains(&wanted) || title.contains(&wanted))
        })
    };
    exact.or_else(partial)
}

/// Like [`named_by`], with an error that lists the choices.
pub(crate) fn matching(
    text: &str,
    known: &[NameAndTitle],
) -> Result<Vec<&'static str>, UsageError> {
    named_by(text, known).ok_or_else(|| {
        let hint = match known.len() {
            ..=LISTED_MAX => {
                let titles = known.iter().map(|(_, title)| title).join("\n  ");
                format!("choose among these:\n  {titles}")
            }
            _ => "name a model and an instance to see their properties".to_owned(),
        };
        UsageError(format!(
            "this run has no property '{text}' to select; {hint}\n\
             --symmetry or --rounds skips liveness. Without --confirm-liveness, Stateright's engines check only state properties.\n\
             The checks of reductions cannot be selected."
        ))
    })
}
