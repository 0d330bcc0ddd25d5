//! One call of a type's `Deserialize`, which follows a path into the type and notes what it finds.
//!
//! A struct's field is reached by its name. A tuple's field is reached only after the earlier ones
//! have got values, which are called *fillers*. A type may reject a filler, so each has several
//! samples, and a failed trial is repeated with other ones. The user can add samples.

use std::any::TypeId;

use serde::de::{self, value::Error};

use super::graph::Primitive;

pub(super) type Names = &'static [&'static str];

/// What a `Deserialize` requests from its format.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub(super) enum Kind {
    /// A value that describes itself, which postcard does not support.
    Any,
    Primitive(Primitive),
    Option,
    List,
    Map,
    /// This and the following kinds begin with the name of the type, which may be empty.
    Tuple(&'static str, usize),
    /// The names include aliases, so there may be fewer fields or variants.
    Struct(&'static str, Names),
    Enum(&'static str, Names),
}

/// A value that the user has given, as postcard encodes it.
#[derive(Clone, Debug)]
pub(super) struct Sample {
    pub(super) of_type: TypeId,
    pub(super) bytes: Vec<u8>,
}

/// A request, with the type of its visitor. Equal requests are for the same type.
#[derive(Clone, Copy, Eq, Hash, PartialEq)]
pub(super) struct Request {
    pub(super) kind: Kind,
    pub(super) visitor: TypeId,
}

/// A step from a type to one of its members.
#[derive(Clone, Copy)]
pub(super) enum Step {
    Position(usize),
    Field(&'static str),
    /// Ends the trial with the [`Finding::Identity`] of this name.
    Identify(&'static str),
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Finding {
    /// The request at the end of the path.
    Request(Request),
    /// A number that a name shares with its aliases. It is `None` if the type accepts the name, but
    /// does not reveal which member it means.
    Identity(Option<u64>),
}

/// Where in a type a deserializer is.
#[derive(Clone, Copy)]
pub(super) enum Goal<'a> {
    /// On the path, with the steps that remain.
    Follow(&'a [Step]),
    /// In a filler, within this many of its types.
    Fill(usize),
}

/// How to answer a request.
pub(super) struct Answer<'a> {
    /// `None` within a filler, where all members get values.
    pub(super) step: Option<Step>,
    /// The goal of the member that `step` leads to, or of all members of a filler.
    pub(super) goal: Goal<'a>,
}

struct Choice {
    taken: usize,
    count: usize,
}

#[derive(Default)]
pub(super) struct Trial<'de> {
    pub(super) finding: Option<Finding>,
    /// The type directly before the end of the path, if it has accepted no filler. Only errors show
    /// this name, because it differs between compilers.
    pub(super) rejecting: Option<&'static str>,
    given: &'de [Sample],
    /// The samples that the fillers have chosen, in order.
    choices: Vec<Choice>,
    next_choice: usize,
    /// The types that enclose the current part of a filler.
    enclosing: Vec<Request>,
}

/// Ends a trial. Nobody reads the error.
pub(super) fn stop<T>() -> Result<T, Error> {
    Err(de::Error::custom(""))
}

impl<'de> Trial<'de> {
    pub(super) fn new(given: &'de [Sample]) -> Self {
        Self {
            given,
            ..Self::default()
        }
    }

    /// Fails at the end of the path, and in a filler that would contain itself.
    pub(super) fn answer<'a>(
        &mut self,
        goal: Goal<'a>,
        request: Request,
    ) -> Result<Answer<'a>, Error> {
        match goal {
            Goal::Follow([]) => self.end(Finding::Request(request)),
            Goal::Follow([step, rest @ ..]) => Ok(Answer {
                step: Some(*step),
                goal: Goal::Follow(rest),
            }),
            Goal::Fill(depth) => {
                self.enclosing.truncate(depth);
                if self.enclosing.contains(&request) {
                    return stop();
                }
                self.enclosing.push(request);
                Ok(Answer {
                    step: None,
                    goal: Goal::Fill(depth + 1),
                })
            }
        }
    }

    pub(super) fn end<T>(&mut self, finding: Finding) -> Result<T, Error> {
        self.finding.get_or_insert(finding);
        stop()
    }

    /// Returns a number below `count`. Repetitions of the trial go through all combinations.
    pub(super) fn choose(&mut self, count: usize) -> usize {
        if self.next_choice == self.choices.len() {
            self.choices.push(Choice { taken: 0, count });
        }
        let taken = self.choices[self.next_choice].taken;
        self.next_choice += 1;
        taken
    }

    pub(super) fn sample<T: Copy>(&mut self, samples: &[T]) -> T {
        samples[self.choose(samples.len()) % samples.len()]
    }

    /// Chooses one of the user's samples for a filler, or none. A sample of another type is the
    /// last resort. It suits a wrapper with the same encoding, such as a `Box`.
    pub(super) fn given_sample(&mut self, filler: TypeId) -> Option<&'de [u8]> {
        let given = self.given;
        let sample = match given.iter().find(|it| it.of_type == filler) {
            Some(sample) => sample,
            None => given.get(self.choose(given.len() + 1).checked_sub(1)?)?,
        };
        Some(&sample.bytes)
    }

    /// Prepares a repetition, in which the last choice that has an alternative takes it. Returns
    /// `false` if there is none.
    pub(super) fn backtrack(&mut self) -> bool {
        self.next_choice = 0;
        while let Some(last) = self.choices.last_mut() {
            last.taken += 1;
            if last.taken < last.count {
                return true;
            }
            self.choices.pop();
        }
        false
    }
}
