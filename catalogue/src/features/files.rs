//! The texts in which a model declares its features, and the instances that they give it.

use std::any::Any;

use quorate_checker::entry::{Entry, InstanceSummary, UsageError};
use quorate_checker::features::{Check, Features, Parse};
use quorate_checker::instances::Instance;

use super::{Array, Combination, Declaration, Generated};

/// A value for [`Family::FEATURES`](quorate_checker::entry::Family::FEATURES). The commands and
/// flags that use it are those of [`command_line::run`](crate::command_line::run).
#[derive(Clone, Copy, Debug)]
pub struct FeatureFiles {
    /// The model's features and faults, from which instances are generated. Empty for none.
    ///
    /// The catalogue generates instances that test *combinations* of one or two features with at most
    /// one fault, such as leases and batching with a crash. `docs/catalogue/combinations.md` has the
    /// details. Quorate's models keep this text in `features.txt`.
    ///
    /// ```text
    /// base: --servers 2
    /// feature leases: --leases true => renewal
    /// feature batching: --batch-max 2 => batch
    /// fault crash: --crashes 1 => crash recovery
    /// deep: --servers 3
    /// states per instance: 100,000
    /// ```
    ///
    /// Every flag needs a value, and lines that begin with `#` are comments. The other lines are:
    ///
    /// * `base: FLAGS`: The smallest instance. These flags override those of the default instance.
    /// * `feature NAME: FLAGS`, `fault NAME: FLAGS`: A feature or a fault. Its flags override the
    ///   base. If two features set a numeric flag, the larger value applies. If they disagree on
    ///   another flag, they exclude each other.
    /// * `… => PREDICATE PREDICATE`: An optional suffix of a `feature` or `fault` line. A run
    ///   exercises the feature if each predicate accepts some step of the run. Predicates for
    ///   faults are built in, and `Application::recognises` defines the rest. If no predicate is
    ///   given, `Application::exercises` detects the feature from a process's states before and
    ///   after a step.
    /// * `… | TEXT | TEXT`: The corresponding suffix for a plain Stateright model. A run exercises
    ///   the feature if each text is in the description of some step.
    /// * `size NAME: FLAGS`: Larger bounds. The generator uses the first size at which one run can
    ///   exercise all the features of a combination.
    /// * `liveness: FLAGS`: The assumptions under which liveness is guaranteed.
    /// * `when NAME,NAME: FLAGS`: If a combination includes all the named features and faults,
    ///   these flags override its other flags.
    /// * `never NAME,NAME: REASON`: Skips each combination that includes all these names.
    /// * `symmetry: FLAGS`, `deep: FLAGS`: The flags for symmetry reduction, and the bounds of
    ///   `--deep`.
    /// * `search: subsumption`: The algorithm for generated instances (default: the full search).
    /// * `states per instance: COUNT`: The state limit of a generated default instance. The limit
    ///   triples for *required* combinations, which must be tested even if they are expensive.
    ///   Every combination with a single feature is required. So is a safety check of each pair of
    ///   features without faults.
    /// * `states per column: COUNT`: The total state budget for combinations that are not required.
    ///   Each fault has one such budget for safety and one for liveness.
    /// * `unused FLAGS: REASON`: Flags that are not features.
    pub declaration: &'static str,
    /// The output of `coverage --generate`, which derives instances from `declaration`. A default
    /// check includes these instances.
    pub combinations: &'static str,
    /// Configures swarm testing: random walks, each with a random subset of the model's features.
    /// A default check takes a few walks, and `simulate --swarm` takes more. Empty to disable.
    ///
    /// Each walk adds flags from this text to the default instance, so every combination of the
    /// flags must be valid. Each added flag needs a value. If a flag is repeated, the last value
    /// applies. Lines that begin with `#` are comments.
    ///
    /// ```text
    /// # Every walk gets these flags.
    /// always: --servers 5 --terms 8
    /// # Half of the walks get one of these alternatives.
    /// sometimes: --crashes 3 | --crashes 3 --disk buffered
    /// # Flags that are left out on purpose.
    /// never: --symmetry
    /// # A reachability property. A default check fails unless some walk satisfies it.
    /// reaches: a log entry is overwritten
    /// ```
    pub swarm: &'static str,
}

impl FeatureFiles {
    /// No features, no generated instances and no swarm.
    pub const EMPTY: Self = Self {
        declaration: "",
        combinations: "",
        swarm: "",
    };

    /// The files of a model, which are empty if it has none.
    pub fn of(entry: &dyn Entry) -> Self {
        let files = entry
            .features()
            .and_then(|it| (it as &dyn Any).downcast_ref());
        files.copied().unwrap_or(Self::EMPTY)
    }

    /// Parses the declaration and the list of generated instances.
    ///
    /// # Panics
    ///
    /// If a line is malformed. Both texts are compiled into the program, so this is a bug.
    pub(crate) fn parse(&self) -> (Declaration, Array) {
        let declaration = Declaration::parse(self.declaration);
        let declaration = declaration.unwrap_or_else(|error| panic!("features: {error}"));
        let array = Array::parse(&declaration, self.combinations);
        let array = array.unwrap_or_else(|error| panic!("combinations: {error}"));
        (declaration, array)
    }
}

impl Features for FeatureFiles {
    fn instances(&self, model: &'static str, parse: Parse<'_>) -> Vec<InstanceSummary> {
        let (declaration, array) = self.parse();
        let rows = array.rows.iter().map(|row| {
            let (generated, parameters) =
                Generated::new(&declaration, row.combination, &mut *parse)
                    .unwrap_or_else(|error| panic!("{model} {}: {error}", row.name));
            InstanceSummary {
                model,
                instance: row.name,
                summary: row.summary,
                flags: generated.flags,
                by_default: true,
                is_deep: false,
                is_generated: true,
                parameters,
            }
        });
        rows.collect()
    }

    /// `name` is either a name from `combinations`, such as `mix-3`, or a comma-separated list of
    /// features.
    fn instance(
        &self,
        name: &str,
        parse: Parse<'_>,
    ) -> Result<Option<(Instance<()>, Check)>, UsageError> {
        let (declaration, array) = self.parse();
        let (mut instance, combination) = match array.rows.iter().find(|row| row.name == name) {
            Some(row) => (Instance::new(row.name, row.summary, ()), row.combination),
            None if name.contains(',') && !declaration.is_empty() => (
                Instance::new(name.to_owned().leak(), "a combination of features", ()),
                Combination::parse(&declaration, name)?,
            ),
            None => return Ok(None),
        };
        let (generated, _) = Generated::new(&declaration, combination, parse)?;
        instance.flags.clone_from(&generated.flags);
        instance.search = declaration.generated_search;
        let check: Check =
            Box::new(move |model, named, settings| generated.check(model, named, settings));
        Ok(Some((instance, check)))
    }

    fn symmetry_flags(&self) -> Vec<(&'static str, &'static str)> {
        self.parse().0.symmetry_flags().collect()
    }
}
