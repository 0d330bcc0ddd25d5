//! The instances of the default checks and of the mutants, grouped as the tests need them.

use quorate_actors::FAMILIES;
use quorate_checker::entry::{
    Built, Entry, Flags, InstanceSummary, MutantSummary, Purpose, Selection,
};
use quorate_checker::instances::{DEFAULT, Method, Tier};
use serde_json::Value;

/// A protocol at some size.
#[derive(Clone)]
pub struct Model {
    pub entry: &'static dyn Entry,
    selection: Selection,
}

impl Model {
    /// The name on the command line.
    pub fn name(&self) -> &'static str {
        let alias = self.entry.presentation().alias;
        alias.unwrap_or(self.entry.name())
    }

    /// The same protocol with exactly these `flags`, such as `--ballots=2 --mutant=skips-phase-1`.
    /// Its disks are atomic unless a flag says otherwise.
    pub fn at(&self, flags: &str) -> Self {
        let flags = Flags::of_text("--lost-writes=none").with(&Flags::of_text(flags));
        let mut selection = self.entry.selection().in_instance(DEFAULT);
        selection.mutant = flags.value("--mutant").map(str::to_owned);
        selection.flags = flags.without(["--mutant"]);
        Self { selection, ..*self }
    }

    pub fn built(&self) -> Built {
        self.entry.build(&self.selection, Purpose::Check).unwrap()
    }

    pub fn parameters(&self) -> Value {
        self.built().label.parameters
    }

    pub fn mutant(&self) -> MutantSummary {
        self.built().label.mutant.unwrap()
    }

    pub fn assertions(&self) -> Vec<&'static str> {
        self.built().label.assertions
    }

    /// The checks of the default run, and then those of `--deep`.
    pub fn rows(&self) -> Vec<Row> {
        let checks = self.entry.checks().unwrap();
        let instances = self.entry.instances();
        let mut rows = Vec::new();
        for row in checks.rows.iter().chain(&checks.deep) {
            let is_named = |it: &&InstanceSummary| row.name.as_deref() == Some(it.instance);
            let listed = instances.iter().find(is_named).unwrap();
            rows.push(Row {
                model: self.at(&size_of(listed)),
                instance: listed.instance,
                flags: size_of(listed),
                tier: listed.declared.tier,
                method: listed.declared.method.unwrap(),
                is_pair: listed.flags.has("--together"),
                has_clients: listed.flags.has("--scenario"),
                command: row.words.join(" "),
            });
        }
        rows
    }
}

/// One check of a tier.
#[derive(Clone)]
pub struct Row {
    /// The model at the size of the check.
    pub model: Model,
    pub instance: &'static str,
    /// The flags of that size.
    pub flags: String,
    pub tier: Tier,
    pub method: Method,
    pub is_pair: bool,
    pub has_clients: bool,
    /// The arguments that `--list` prints.
    pub command: String,
}

impl Row {
    /// The model at the size of the check, with further flags.
    pub fn with(&self, flags: &str) -> Model {
        self.model.at(&format!("{} {flags}", self.flags))
    }

    /// Whether Quorate's own engine searches the model.
    pub fn is_search(&self) -> bool {
        matches!(self.method, Method::Search | Method::Safety)
    }
}

/// The flags of an instance that its mutants take too. Atomic disks need no flag.
fn size_of(listed: &InstanceSummary) -> String {
    let flags = (listed.flags).without(["--together", "--early-safety", "--sync-ms"]);
    let mut words = flags.joined();
    words.retain(|word| word != "--lost-writes=none");
    words.join(" ")
}

/// Two-phase commit, Paxos, Raft and Multi-Paxos, at their default sizes.
pub fn models() -> [Model; 4] {
    std::array::from_fn(|index| Model {
        entry: FAMILIES[index],
        selection: FAMILIES[index].selection(),
    })
}

/// Raft and Multi-Paxos, at their default sizes.
pub fn logs() -> [Model; 2] {
    let [_, _, raft, multi_paxos] = models();
    [raft, multi_paxos]
}

fn rows_of(tiers: &[Tier]) -> Vec<Row> {
    let rows = models().into_iter().flat_map(|model| model.rows());
    rows.filter(|row| tiers.contains(&row.tier)).collect()
}

pub fn default_run() -> Vec<Row> {
    rows_of(&[Tier::Default])
}

/// The checks that `--deep` adds.
pub fn deep_rows() -> Vec<Row> {
    rows_of(&[Tier::Ci, Tier::Deep])
}

/// The checks of `--deep` that `.ci/run` runs.
pub fn rows_of_ci() -> Vec<Row> {
    rows_of(&[Tier::Ci])
}

/// The check of `model` that has this instance.
pub fn row(model: &str, instance: &str) -> Row {
    let model = models().into_iter().find(|it| it.name() == model).unwrap();
    let found = model.rows().into_iter().find(|it| it.instance == instance);
    found.unwrap_or_else(|| panic!("there is no check {instance}"))
}

/// A mutant that `check` finds, with the size that shows it.
pub struct Planted {
    pub name: &'static str,
    pub breaks: &'static str,
    pub flags: String,
    pub has_clients: bool,
    /// Whether only `--deep` checks that size.
    pub is_deep: bool,
}

pub fn searched_mutants(model: &Model) -> Vec<Planted> {
    let instances = model.entry.instances();
    let mut all = Vec::new();
    for mutant in model.entry.mutants() {
        let listed = instances.iter().find(|it| it.instance == mutant.instance);
        let listed = listed.unwrap_or_else(|| panic!("{mutant:?} has no instance"));
        if model.entry.purpose_of_mutant(&mutant) == Purpose::Check {
            all.push(Planted {
                name: mutant.mutant,
                breaks: mutant.breaks,
                flags: size_of(listed),
                has_clients: listed.flags.has("--scenario"),
                is_deep: matches!(listed.declared.tier, Tier::Ci | Tier::Deep),
            });
        }
    }
    all
}
