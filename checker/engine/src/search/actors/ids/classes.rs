//! Groups the actor states that no property can tell apart.
//!
//! A property may declare that it reads only a *view* of an actor's state, such as the log. Two
//! states are in the same class if their views are equal under every permutation of the actors.

use std::sync::Arc;

use itertools::Itertools;

use super::group::{Permutation, Swaps};
use super::lists::Lists;
use super::table::{Id, Mirror};
use super::terms::Part;
use super::{Cache, at};
use crate::search::erased::ErasedState;

pub type Class = u32;

pub struct Classes {
    /// The interned views. Each value has one view for each predicate that reads actors.
    values: Mirror<Vec<ErasedState>>,
    /// Indexed by the id of an actor's state.
    of_locals: Vec<Option<Classified>>,
    /// Indexed by `Class`.
    members: Vec<Member>,
    /// The labels of `Cache::refined_labels`, and the sets of those in each orbit.
    labels: Lists,
    label_sets: Lists,
    /// Numbers the classes. A class is a label within a set of labels.
    keys: Lists,
}

#[derive(Clone, Copy)]
struct Classified {
    class: Class,
    /// An id in `Classes::values`.
    views: Id,
}

/// Any state of a class.
#[derive(Clone, Copy)]
struct Member {
    local: Id,
    /// The swaps that leave the class unchanged.
    fixed_by: Option<Swaps>,
}

impl Classes {
    pub fn new() -> Self {
        Self {
            values: Mirror::of(&Arc::default()),
            of_locals: Vec::new(),
            members: Vec::new(),
            labels: Lists::default(),
            label_sets: Lists::default(),
            keys: Lists::default(),
        }
    }

    pub fn views(&self, id: Id) -> &[ErasedState] {
        self.values.get(id)
    }
}

impl Cache {
    #[inline]
    fn classified(&mut self, local: Id) -> Classified {
        match self.views.classes.of_locals.get(local as usize) {
            Some(Some(known)) => *known,
            _ => self.classify_orbit(local),
        }
    }

    #[inline]
    pub fn class(&mut self, local: Id) -> Class {
        self.classified(local).class
    }

    /// The views of a class's image, as an id for [`Classes::views`].
    pub(super) fn views_of(&mut self, class: Class, by: Permutation) -> Id {
        let local = self.views.classes.members[class as usize].local;
        let image = self.image(Part::Local, local, by);
        self.classified(image).views
    }

    /// The swaps that leave a class unchanged.
    pub(super) fn fixing_class(&mut self, class: Class) -> Swaps {
        let Member { local, fixed_by } = self.views.classes.members[class as usize];
        if let Some(known) = fixed_by {
            return known;
        }
        let group = Arc::clone(&self.group);
        let fixed_by = group.filter(group.all_swaps(), |_, swap| {
            let image = self.image(Part::Local, local, swap.number);
            self.class(image) == class
        });
        self.views.classes.members[class as usize].fixed_by = Some(fixed_by);
        fixed_by
    }

    #[cold]
    fn classify_orbit(&mut self, local: Id) -> Classified {
        let orbit = self.orbit(Part::Local, local);
        let locals = orbit.map(|it| self.orbit_member(it)).collect_vec();
        let mut views = Vec::new();
        for &member in &locals {
            let own = self.views.read(self.model.state(member));
            views.push(self.views.classes.values.intern(own));
        }
        let labels = self.refined_labels(&locals, &views);
        let classes = &mut self.views.classes;
        let set = labels.iter().copied().sorted().dedup().collect_vec();
        let set = classes.label_sets.intern(&set);
        for (index, &local) in locals.iter().enumerate() {
            let (class, views) = (classes.keys.intern(&[set, labels[index]]), views[index]);
            if class as usize == classes.members.len() {
                let fixed_by = None;
                classes.members.push(Member { local, fixed_by });
            }
            *at(&mut classes.of_locals, local) = Some(Classified { class, views });
        }
        self.classified(local)
    }

    /// Labels an orbit's members by Moore's minimisation of automata, with the generators as the
    /// alphabet. A label lists the previous labels of the member and of its images, so the set of
    /// the last labels describes the whole minimal automaton.
    fn refined_labels(&mut self, locals: &[Id], views: &[Id]) -> Vec<u32> {
        let (group, mut images) = (Arc::clone(&self.group), Vec::new());
        let indexes = foldhash::HashMap::from_iter(locals.iter().copied().zip(0_usize..));
        for (&local, generator) in locals.iter().cartesian_product(&group.generators) {
            let image = self.image(Part::Local, local, generator.number);
            // An image lies outside the orbit only if the symmetry is already refuted.
            images.push(indexes.get(&image).copied().unwrap_or(0));
        }
        let (known, generators) = (&mut self.views.classes.labels, group.generators.len());
        let mut labels = views.iter().map(|it| known.intern(&[*it])).collect_vec();
        loop {
            let mut refined = Vec::new();
            for member in 0..locals.len() {
                let own = &images[member * generators..][..generators];
                let label = [member].into_iter().chain(own.iter().copied());
                refined.push(known.intern(&label.map(|it| labels[it]).collect_vec()));
            }
            if refined.iter().unique().count() == labels.iter().unique().count() {
                return refined;
            }
            labels = refined;
        }
    }
}
