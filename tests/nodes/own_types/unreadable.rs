//! A layout is read behind types that reject most values, or the program does not start.

#![expect(dead_code, reason = "only the layouts of these types are read")]

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use quorate::ledger::Ledger;
use quorate::multi_paxos::MultiPaxos;
use quorate::paxos::Paxos;
use quorate::protocol::{Protocol, RecordOf};
use quorate::raft::Raft;
use quorate::three_phase_commit::ThreePhaseCommit;
use quorate::two_phase_commit::TwoPhaseCommit;
use quorate_node::layout::Types;
use quorate_test_support::Text;
use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::layouts::{Move, Status, Swapped, accepts, compare, layouts, read, refuses, types};
use crate::own_machine::jobs::Jobs;

/// Decodes only from 16 bytes, like a UUID.
#[derive(Eq, Ord, PartialEq, PartialOrd)]
struct Uuid;

impl<'de> Deserialize<'de> for Uuid {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Bytes::deserialize(deserializer)?.len() {
            16 => Ok(Self),
            _ => Err(D::Error::custom("not a UUID")),
        }
    }
}

#[test]
fn an_edit_is_found_behind_elements_that_reject_most_values() {
    types! {
        enum Expression { Sum(Box<Expression>, Box<Expression>), Number(u8) }
        enum Only { One(NonZeroU32) }
    }
    type Before = (
        Uuid,
        bool,
        Expression,
        Only,
        Duration,
        SystemTime,
        IpAddr,
        SocketAddr,
        char,
    );
    refuses::<(Before, Status), (Before, Swapped)>("at `command.1`");
    refuses::<BTreeMap<Uuid, Status>, BTreeMap<Uuid, Swapped>>("at `command[].1`");
    refuses::<BTreeMap<Status, u8>, BTreeMap<Swapped, u8>>("at `command[].0`");
}

/// Defines types that decode only from text of one form, in which `0` stands for any digit.
macro_rules! texts {
    ($($name:ident: $form:literal,)+) => {$(
        struct $name;

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                let text = String::deserialize(deserializer)?;
                if text.replace(|it: char| it.is_ascii_digit(), "0") != $form {
                    return Err(D::Error::custom("wrong form"));
                }
                Ok(Self)
            }
        }
    )+};
}

#[test]
fn an_edit_is_found_behind_the_text_forms_of_chrono_and_uuid() {
    texts! {
        NaiveDateTime: "0000-00-00T00:00:00",
        DateTime: "0000-00-00T00:00:00Z",
        NaiveDate: "0000-00-00",
        NaiveTime: "00:00:00",
        Weekday: "Monday",
        Month: "January",
        Hyphenated: "00000000-0000-0000-0000-000000000000",
    }
    type Before = (
        NaiveDateTime,
        DateTime,
        NaiveDate,
        NaiveTime,
        Weekday,
        Month,
        Hyphenated,
    );
    refuses::<(Before, Status), (Before, Swapped)>("at `command.1`");
    refuses::<(NaiveDateTime, u8), (NaiveDateTime, u8, u8)>("at `command.2`");
}

types! {
    #[derive(Eq, Ord, PartialEq, PartialOrd, Serialize)]
    #[serde(try_from = "String")]
    struct Iban(String);
    #[derive(Serialize)]
    #[serde(from = "String")]
    struct Panicking(String);
    #[serde(untagged)]
    enum Untagged { Number(u8) }
    struct Named<A, S> { first: A, status: S }
}

impl TryFrom<String> for Iban {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if !text.starts_with("DE") {
            return Err("not an IBAN");
        }
        Ok(Self(text))
    }
}

impl From<String> for Panicking {
    fn from(text: String) -> Self {
        assert_eq!(text, "valid");
        Self(text)
    }
}

fn give_samples(types: &mut Types) {
    types.add_sample(&Panicking("valid".to_owned()));
    types.add_sample(&Iban("DE02".to_owned()));
}

#[test]
fn a_part_that_cannot_be_read_is_an_error_that_names_the_remedies() {
    let error = read::<Option<(Iban, Status)>>(|_| ()).expect_err("it is accepted");
    error.assert_contains_all(&[
        "the layout at `command.Some.1` cannot be read",
        "unreadable::Iban` before it",
        "`sample`",
        r#"`unchecked("command.Some.1")`"#,
    ]);
    let error = read::<BTreeMap<Iban, u8>>(|_| ()).unwrap_err();
    error.assert_contains_all(&["`command[].1`", "unreadable::Iban"]);
    let error = read::<(Panicking, u8)>(|_| ()).unwrap_err();
    error.assert_contains("unreadable::Panicking");
}

#[test]
fn a_sample_reveals_an_edit_behind_its_type_and_behind_wrappers_of_it() {
    types! {
        struct Payee(Iban);
    }
    type Before = (Panicking, Iban, Payee, Box<Iban>, Named<Iban, u8>);
    let old = read::<(Before, Status)>(give_samples).unwrap();
    let new = read::<(Before, Swapped)>(give_samples).unwrap();
    let error = compare(&old, &new).unwrap_err();
    error.assert_contains("at `command.1`");
    let old = read::<BTreeMap<Iban, Status>>(give_samples).unwrap();
    let new = read::<BTreeMap<Iban, Swapped>>(give_samples).unwrap();
    let error = compare(&old, &new).unwrap_err();
    error.assert_contains("at `command[].1`");
}

#[test]
fn a_sample_without_an_encoding_is_an_error() {
    #[derive(Serialize)]
    enum Skipped {
        #[serde(skip)]
        Only,
    }
    let error = read::<u8>(|types| types.add_sample(&Skipped::Only)).unwrap_err();
    error.assert_contains("Skipped` cannot be encoded");
}

#[test]
fn an_unchecked_part_matches_anything_and_hides_nothing_else() {
    let state = |types: &mut Types| types.note_unchecked("command.first.1");
    let old = read::<Named<(Iban, Status), Status>>(state).unwrap();
    let compare_with = |new: Result<_, _>| compare(&old, &new.unwrap());
    assert_eq!(
        compare_with(read::<Named<(Iban, Swapped), Status>>(state)),
        Ok(())
    );
    assert_eq!(
        compare_with(read::<Named<(Iban, Move), Status>>(give_samples)),
        Ok(())
    );
    assert!(compare_with(read::<Named<(Iban, Move), Swapped>>(give_samples)).is_err());
    assert!(compare_with(read::<Named<(Iban, Status, u8), Status>>(state)).is_err());
    let error = read::<Named<(Iban, u8), (Iban, u16)>>(state).unwrap_err();
    error.assert_contains("`command.status.1`");
}

#[test]
fn a_named_field_needs_no_sample() {
    refuses::<Named<Iban, Status>, Named<Iban, Swapped>>("at `command.status`");
    refuses::<Named<Panicking, Status>, Named<Panicking, Swapped>>("at `command.status`");
    refuses::<Named<Untagged, Status>, Named<Untagged, Swapped>>("at `command.status`");
}

#[test]
fn a_type_that_postcard_cannot_decode_matches_no_other() {
    accepts::<(u32, Untagged, u8), (u64, Untagged, u8)>();
    refuses::<u8, Untagged>("a type that postcard cannot decode");
}

/// A [`Move`] whose visitor is written by hand, and accepts only a sequence.
struct Handwritten;

impl<'de> Deserialize<'de> for Handwritten {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("Move", &["from", "to", "amount"], Self)
    }
}

impl<'de> Visitor<'de> for Handwritten {
    type Value = Self;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a move")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<Self, A::Error> {
        fields.next_element::<u8>()?;
        fields.next_element::<u8>()?;
        fields.next_element::<u32>()?;
        Ok(self)
    }
}

#[test]
fn a_handwritten_visitor_has_the_layout_of_a_derived_one() {
    types! {
        struct Narrow { from: u8, to: u8, amount: u8 }
    }
    accepts::<Move, Handwritten>();
    refuses::<Narrow, Handwritten>("at `command.amount`");
}

#[test]
fn the_types_of_the_built_in_protocols_need_no_sample() {
    fn read_types_of<P: Protocol>() {
        layouts::<RecordOf<P>>(&[]);
        layouts::<P::Message>(&[]);
        layouts::<P::Request>(&[]);
        layouts::<P::Output>(&[]);
    }
    read_types_of::<Raft<Jobs>>();
    read_types_of::<MultiPaxos<Jobs>>();
    read_types_of::<Paxos<u64>>();
    read_types_of::<TwoPhaseCommit>();
    read_types_of::<ThreePhaseCommit>();
    read_types_of::<Ledger<TwoPhaseCommit>>();
}
