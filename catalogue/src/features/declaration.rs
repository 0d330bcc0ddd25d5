//! Parses the text in which a model declares its optional features and its faults. Translates a
//! selection of them, such as `leases,crash`, into command-line flags.

use std::collections::BTreeMap;

use clap::ValueEnum;
use itertools::Itertools;

use super::Combination;
use quorate_checker::Search;
use quorate_checker::entry::UsageError;
use quorate_checker::features::Sign;

/// Maps each flag to its values. Only a repeatable flag can have several values.
type Flags = BTreeMap<&'static str, Vec<&'static str>>;

/// A named set of flags. The flags enable a feature, enable a fault, or raise the model's bounds.
pub struct Item {
    pub name: &'static str,
    flags: Flags,
    /// The step predicates that detect whether a run uses this feature or fault.
    signs: Vec<Sign>,
}

impl Item {
    /// Whether the command line `given` sets all of this item's flags to this item's values.
    pub fn is_in(&self, given: &str) -> bool {
        let given = given.split_whitespace().tuple_windows().collect_vec();
        let mut own = self.flags.iter();
        own.all(|(flag, values)| values.iter().all(|value| given.contains(&(*flag, *value))))
    }
}

/// The parsed form of [`FeatureFiles::declaration`](super::FeatureFiles::declaration).
#[derive(Default)]
pub struct Declaration {
    pub features: Vec<Item>,
    pub faults: Vec<Item>,
    /// Sets of flags that raise the model's bounds, ordered from the smallest bounds to the
    /// largest.
    pub sizes: Vec<Item>,
    /// The search algorithm for the instances that are generated from combinations of features.
    /// With `None`, the search visits every state.
    pub generated_search: Option<Search>,
    /// The most states that a generated instance may have if it is to run without `--deep`.
    pub instance_states_max: usize,
    /// A budget for the total number of states in one column. A *column* is a group of generated
    /// instances that have the same fault and check the same kind of property (safety or liveness).
    ///
    /// Once a column has used up its budget, the generator adds an instance to the column only to
    /// cover a mandatory combination of features (see `is_required`).
    pub column_states_max: usize,
    base: Flags,
    liveness: Flags,
    symmetry: Flags,
    deep: Flags,
    when: Vec<(Vec<&'static str>, Flags)>,
    never: Vec<(Vec<&'static str>, &'static str)>,
}

impl Declaration {
    pub fn parse(text: &'static str) -> Result<Self, String> {
        let mut declaration = Self::default();
        let lines = text.lines().map(str::trim);
        for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            (declaration.read(line)).map_err(|error| format!("'{line}': {error}"))?;
        }
        if declaration.features.len() > Combination::FEATURES_MAX {
            let max = Combination::FEATURES_MAX;
            return Err(format!("there are more than {max} features"));
        }
        if let Some(name) = declaration.names().duplicates().next() {
            return Err(format!("'{name}' is declared twice"));
        }
        let when = declaration.when.iter().flat_map(|(names, _)| names);
        let used = when.chain(declaration.never.iter().flat_map(|(names, _)| names));
        match used
            .copied()
            .find(|name| !declaration.names().contains(name))
        {
            Some(name) => Err(format!("a rule names '{name}', which is not declared")),
            None => Ok(declaration),
        }
    }

    fn read(&mut self, line: &'static str) -> Result<(), String> {
        let (head, rest) = line.split_once(':').ok_or("expected a colon")?;
        let (keyword, subject) = head.split_once(' ').unwrap_or((head, ""));
        let (rest, names) = (rest.trim(), subject.split(',').collect());
        let item = || {
            let mut parts = rest.split(" | ");
            let first = parts.next().unwrap_or_default();
            let (own_flags, predicates) = first.split_once(" => ").unwrap_or((first, ""));
            let predicates = predicates.split_whitespace().map(Sign::Predicate);
            Ok::<_, String>(Item {
                name: subject,
                flags: flags(own_flags)?,
                signs: predicates.chain(parts.map(Sign::Text)).collect(),
            })
        };
        let states = || (rest.replace(',', "").parse()).map_err(|_| "expected a number of states");
        match (keyword, subject) {
            ("base", "") => self.base.extend(flags(rest)?),
            ("liveness", "") => self.liveness.extend(flags(rest)?),
            ("symmetry", "") => self.symmetry.extend(flags(rest)?),
            ("deep", "") => self.deep.extend(flags(rest)?),
            ("search", "") => self.generated_search = Some(Search::from_str(rest, false)?),
            ("states", "per instance") => self.instance_states_max = states()?,
            ("states", "per column") => self.column_states_max = states()?,
            (_, "") => return Err("unknown keyword, or a missing name".to_owned()),
            ("feature", _) => self.features.push(item()?),
            ("fault", _) => self.faults.push(item()?),
            ("size", _) => self.sizes.push(item()?),
            ("when", _) => self.when.push((names, flags(rest)?)),
            ("never", _) => self.never.push((names, rest)),
            ("unused", _) => {}
            _ => return Err("unknown keyword".to_owned()),
        }
        Ok(())
    }

    /// The `(flag, value)` pairs that enable symmetry reduction.
    pub fn symmetry_flags(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        (self.symmetry.iter()).flat_map(|(flag, values)| values.iter().map(|value| (*flag, *value)))
    }

    pub fn is_empty(&self) -> bool {
        self.features.is_empty()
    }

    pub fn has_liveness_flags(&self) -> bool {
        !self.liveness.is_empty()
    }

    pub fn has_symmetry(&self) -> bool {
        !self.symmetry.is_empty()
    }

    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        let items = self.features.iter().chain(&self.faults).chain(&self.sizes);
        (items.map(|item| item.name)).chain([Combination::LIVENESS, Combination::DEEP])
    }

    /// The features and the fault of a combination.
    pub fn items(&self, combination: Combination) -> impl Iterator<Item = &Item> {
        let features = combination.features().map(|at| &self.features[at]);
        features.chain(combination.fault.map(|at| &self.faults[at]))
    }

    /// An instance may enable a feature or a fault without ever using it. The returned predicates
    /// detect actual use: a run exercises all of `combination` if each predicate holds for some
    /// step of the run.
    pub fn signs(&self, combination: Combination) -> Vec<Sign> {
        let signs = self
            .items(combination)
            .flat_map(|item| match &item.signs[..] {
                [] => vec![Sign::Named(item.name)],
                signs => signs.to_vec(),
            });
        signs.unique().collect()
    }

    /// The command-line flags that select the features, fault and instance size in `combination`.
    ///
    /// # Errors
    ///
    /// If the declaration forbids the combination (`never`), or if two features disagree on a flag.
    pub fn flags(
        &self,
        combination: Combination,
        uses_symmetry: bool,
    ) -> Result<String, UsageError> {
        let names = combination.names(self);
        let applies = |rule: &[&str]| rule.iter().all(|name| names.contains(name));
        if let Some((_, reason)) = self.never.iter().find(|(rule, _)| applies(rule)) {
            return Err(UsageError((*reason).to_owned()));
        }
        let when = self.when.iter().filter(|(rule, _)| applies(rule));
        let overrides: Flags = when.flat_map(|(_, flags)| flags.clone()).collect();
        let mut added = Flags::new();
        for feature in combination.features().map(|at| &self.features[at]) {
            let mut conflicts = raise(&mut added, &feature.flags).into_iter();
            if let Some(flag) = conflicts.find(|flag| !overrides.contains_key(flag)) {
                return Err(UsageError(format!(
                    "the features are alternative values of {flag}"
                )));
            }
        }
        let fault = combination.fault.map(|at| &self.faults[at].flags);
        for flags in fault
            .into_iter()
            .chain(combination.is_live.then_some(&self.liveness))
        {
            raise(&mut added, flags);
        }
        let mut all = self.base.clone();
        all.extend(added);
        all.extend(overrides);
        let sizes = self.sizes[..combination.size]
            .iter()
            .map(|size| &size.flags);
        let deep = combination.is_deep.then_some(&self.deep);
        for flags in sizes
            .chain(deep)
            .chain(uses_symmetry.then_some(&self.symmetry))
        {
            raise(&mut all, flags);
        }
        let pairs = all
            .iter()
            .flat_map(|(flag, values)| values.iter().map(move |value| format!("{flag} {value}")));
        Ok(pairs.format(" ").to_string())
    }
}

impl Combination {
    /// Parses a comma-separated list of names, such as `leases,crash,liveness`.
    pub fn parse(declaration: &Declaration, text: &str) -> Result<Self, UsageError> {
        let mut combination = Self::default();
        for name in text
            .split(',')
            .map(str::trim)
            .filter(|name| !name.is_empty())
        {
            let find = |items: &[Item]| items.iter().position(|item| item.name == name);
            if let Some(feature) = find(&declaration.features) {
                combination = combination.with(feature);
            } else if let Some(fault) = find(&declaration.faults) {
                if combination.fault.replace(fault).is_some() {
                    return Err(UsageError(format!(
                        "'{text}' has two faults: name one, and add the other with its flags"
                    )));
                }
            } else if let Some(size) = find(&declaration.sizes) {
                combination.size = combination.size.max(size + 1);
            } else if name == Self::LIVENESS {
                combination.is_live = true;
            } else if name == Self::DEEP {
                combination.is_deep = true;
            } else {
                return Err(UsageError(format!(
                    "unknown feature or fault: '{name}'; the known ones are: {}",
                    declaration.names().join(", ")
                )));
            }
        }
        Ok(combination)
    }

    /// Returns names such as `["leases", "crash", "liveness"]`. This is the inverse of
    /// [`parse`](Self::parse).
    pub fn names(self, declaration: &Declaration) -> Vec<&'static str> {
        let items = declaration.items(self).map(|item| item.name);
        let size = (self.size.checked_sub(1)).map(|at| declaration.sizes[at].name);
        let names = items
            .chain(self.is_live.then_some(Self::LIVENESS))
            .chain(size);
        names.chain(self.is_deep.then_some(Self::DEEP)).collect()
    }
}

fn flags(text: &'static str) -> Result<Flags, String> {
    let mut flags = Flags::new();
    for pair in text.split_whitespace().collect_vec().chunks(2) {
        match *pair {
            [flag, value] if flag.starts_with("--") && !value.starts_with("--") => {
                flags.entry(flag).or_default().push(value);
            }
            _ => return Err(format!("expected a flag and a value at '{}'", pair[0])),
        }
    }
    Ok(flags)
}

/// Merges `added` into `flags`. A numeric flag keeps the larger value, and any other flag takes the
/// new value. Returns the non-numeric flags that were overwritten.
fn raise(flags: &mut Flags, added: &Flags) -> Vec<&'static str> {
    let number = |values: &[&str]| values.first()?.parse::<u64>().ok();
    let mut conflicts = Vec::new();
    for (&flag, new) in added {
        let old = flags.entry(flag).or_insert_with(|| new.clone());
        match number(old).zip(number(new)) {
            Some((old, new)) if old >= new => continue,
            None if old != new => conflicts.push(flag),
            _ => {}
        }
        old.clone_from(new);
    }
    conflicts
}
