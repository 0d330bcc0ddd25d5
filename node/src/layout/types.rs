//! An application's types, with its user's statements about them.

use std::any::{TypeId, type_name};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use quorate::codec;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::comparison::Renames;
use super::reading::{self, Run, Unreadable};
use super::trial::Sample;
use super::{Layouts, Role, probe};

/// The types of an application. Their layouts are read at the first use, after all statements.
#[derive(Clone, Debug, Default)]
pub struct Types {
    by_role: BTreeMap<Role, Run>,
    renames: Renames,
    samples: Vec<Sample>,
    /// The error for a sample that has no encoding.
    bad_sample: Option<String>,
    /// The places that may stay unknown.
    unchecked: BTreeSet<String>,
    reading: OnceLock<Reading>,
}

#[derive(Clone, Debug)]
struct Reading {
    layouts: Layouts,
    /// The error for the first unreadable part that the user has not excused.
    unreadable: Option<String>,
}

impl Types {
    /// Adds the type `T`.
    pub fn add<T: DeserializeOwned>(&mut self, role: Role) {
        self.by_role.insert(role, probe::run::<T>);
        self.reading.take();
    }

    /// Notes the user's word that what was called `old` is now called `new`.
    pub fn note_rename(&mut self, old: &str, new: &str) {
        self.renames.insert((old.to_owned(), new.to_owned()));
        self.reading.take();
    }

    /// Adds a value that its type's `Deserialize` accepts.
    pub fn add_sample<T: Serialize + 'static>(&mut self, value: &T) {
        match postcard::to_vec(value) {
            Ok(bytes) => {
                let of_type = TypeId::of::<T>();
                self.samples.push(Sample { of_type, bytes });
            }
            Err(error) => {
                let name = type_name::<T>();
                let why = codec::encoding_cause(error);
                self.bad_sample = Some(format!("the sample of `{name}` cannot be encoded: {why}"));
            }
        }
        self.reading.take();
    }

    /// Notes the user's word that the part at `place` may stay unknown.
    pub fn note_unchecked(&mut self, place: &str) {
        self.unchecked.insert(place.to_owned());
        self.reading.take();
    }

    /// Checks that each part can be read, or is stated to be unchecked. A program must pass this
    /// before it uses its layouts, because an unknown part matches every other.
    pub fn check_readable(&self) -> Result<(), String> {
        match (&self.bad_sample, &self.reading().unreadable) {
            (Some(error), _) | (None, Some(error)) => Err(error.clone()),
            (None, None) => Ok(()),
        }
    }

    /// The layouts of all roles.
    pub fn layouts(&self) -> &Layouts {
        &self.reading().layouts
    }

    fn reading(&self) -> &Reading {
        self.reading.get_or_init(|| {
            let (mut by_role, mut unreadable) = (BTreeMap::new(), Vec::new());
            for (role, run) in &self.by_role {
                let (layout, parts) = reading::read(role.to_string(), *run, &self.samples);
                by_role.insert(*role, layout);
                unreadable.extend(parts);
            }
            unreadable.retain(|part| !self.unchecked.contains(&part.place));
            let renames = self.renames.clone();
            Reading {
                layouts: Layouts { by_role, renames },
                unreadable: unreadable.first().map(describe),
            }
        })
    }
}

fn describe(Unreadable { place, rejecting }: &Unreadable) -> String {
    let remedy = match rejecting {
        Some(name) => format!(
            "The type `{name}` before it accepts no sample value: pass a valid one to `sample`, or"
        ),
        None => "It is a long array, or has an unusual `Deserialize`: replace it, or".to_owned(),
    };
    format!(
        "the layout at `{place}` cannot be read, so an edit there could silently change stored \
         values. {remedy} accept that risk with `unchecked({place:?})`"
    )
}
