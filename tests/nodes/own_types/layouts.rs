//! Which edits of a type count as incompatible.

#![expect(dead_code, reason = "only the layouts of these types are read")]

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU32;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use quorate::{multi_paxos, raft};
use quorate_node::layout::{Layouts, Role};
use quorate_test_support::Text;
use serde::de::{DeserializeOwned, Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::samples::Sample;
use crate::own_machine::jobs::Jobs;

macro_rules! types {
    ($($item:item)+) => {$(#[derive(Deserialize)] $item)+};
}

fn layouts<T: DeserializeOwned>(renames: &[(&str, &str)]) -> Layouts {
    let mut layouts = Layouts::default();
    layouts.add::<T>(Role::Command);
    for (old, new) in renames {
        layouts.note_rename(old, new);
    }
    // This is how layouts reach the other side.
    postcard::from_bytes(&postcard::to_stdvec(&layouts).unwrap()).unwrap()
}

/// A downgrade must have the same verdict as the upgrade.
#[track_caller]
fn compare(old: &Layouts, new: &Layouts) -> Result<(), String> {
    let upgrade = new.check(old, "the store");
    assert_eq!(upgrade.is_ok(), old.check(new, "").is_ok(), "{upgrade:?}");
    upgrade
}

#[track_caller]
fn accepts<Old: DeserializeOwned, New: DeserializeOwned>() {
    assert_eq!(compare(&layouts::<Old>(&[]), &layouts::<New>(&[])), Ok(()));
}

#[track_caller]
fn refuses<Old: DeserializeOwned, New: DeserializeOwned>(cause: &str) {
    let error = compare(&layouts::<Old>(&[]), &layouts::<New>(&[])).unwrap_err();
    error.assert_contains(cause);
}

types! {
    #[derive(Eq, Ord, PartialEq, PartialOrd)]
    enum Status { Active, Banned }
    #[derive(Eq, Ord, PartialEq, PartialOrd)]
    enum Swapped { Banned, Active }
    struct Move { from: u8, to: u8, amount: u32 }
}

#[test]
fn an_error_names_the_place_and_both_layouts() {
    types! {
        enum Old { Pay { to: u8, status: Vec<Option<Status>> } }
        enum New { Pay { to: u8, status: Vec<Option<Swapped>> } }
        enum Wider { Pay { to: u16, status: Vec<Option<Status>> } }
    }
    refuses::<Old, New>(
        "at `command.Pay.status[].Some`, the variant `Active` of `Swapped` has moved. In the \
         store, the layout is {Active, Banned}, but in this program, it is {Banned, Active}.",
    );
    refuses::<Old, Wider>(
        "at `command.Pay`, the encoding differs. In the store, the layout is {to: u8, status: \
         list}, but in this program, it is {to: u16, status: list}.",
    );
}

#[test]
fn variants_may_be_renamed_aliased_and_appended_but_not_moved() {
    types! {
        enum Renamed { Enabled, Banned }
        enum Aliased { #[serde(alias = "A", alias = "Z")] Active, #[serde(alias = "B")] Banned }
        enum Appended { Active, Banned, Deleted(String) }
        enum Skipping { Active, #[serde(skip)] Internal, Banned }
        enum Inserted { Active, New, Banned }
        enum Removed { Banned }
        enum Filled { Active(u8), Banned }
    }
    accepts::<Status, Renamed>();
    accepts::<Status, Aliased>();
    accepts::<Status, Appended>();
    accepts::<Status, Skipping>();
    refuses::<Status, Inserted>("`Banned` of `Inserted` has moved");
    refuses::<Aliased, Inserted>("`Banned` of `Inserted` has moved");
    refuses::<Status, Removed>("`Banned` of `Removed` has moved");
    refuses::<Status, Filled>("at `command.Active`, the encoding differs");
}

#[test]
fn fields_may_be_renamed_aliased_and_grouped_but_not_moved_added_or_removed() {
    types! {
        struct Renamed { source: u8, #[serde(alias = "a", alias = "z")] to: u8, sum: u32 }
        struct Route { from: u8, to: u8 }
        struct Grouped { route: Route, amount: u32 }
        struct Money { to: u8, value: u32 }
        struct NamedLikeAPart { from: u8, amount: Money }
        struct Cached { from: u8, #[serde(skip)] cache: u8, to: u8, amount: u32, unit: () }
        struct Reversed { to: u8, from: u8 }
        struct GroupedAndSwapped { route: Reversed, amount: u32 }
        struct Added { from: u8, to: u8, amount: u32, #[serde(default)] note: Option<String> }
        struct Trip { out: Route, back: Route }
        struct Return { back: Route, out: Route }
    }
    accepts::<Move, Renamed>();
    accepts::<Move, Grouped>();
    accepts::<Move, NamedLikeAPart>();
    accepts::<Move, Cached>();
    accepts::<Move, (u8, u8, u32)>();
    refuses::<Route, Reversed>("the field `from` has moved");
    refuses::<Move, GroupedAndSwapped>("the field `from` has moved");
    refuses::<Trip, Return>("the field `out` has moved");
    refuses::<Move, Added>("the encoding differs");
    refuses::<Move, Route>("the encoding differs");
}

#[test]
fn a_type_may_be_replaced_only_by_one_with_the_same_encoding() {
    types! {
        struct Id(u32);
        enum Maybe { Nothing, Just(u64) }
    }
    accepts::<u32, u64>();
    accepts::<i16, i128>();
    accepts::<u32, Id>();
    accepts::<u32, NonZeroU32>();
    accepts::<Vec<u8>, Bytes>();
    accepts::<String, Box<[u8]>>();
    accepts::<Vec<u32>, BTreeSet<u64>>();
    accepts::<Vec<(String, u8)>, BTreeMap<String, u8>>();
    accepts::<Option<u32>, Maybe>();
    accepts::<bool, Status>();
    accepts::<[u8; 2], (u8, u8)>();
    let differs = "the encoding differs";
    refuses::<u8, u16>(differs);
    refuses::<u8, i8>(differs);
    refuses::<u64, i64>(differs);
    refuses::<f32, f64>(differs);
    refuses::<u32, Option<u32>>(differs);
    refuses::<bool, Option<u8>>(differs);
    refuses::<Bytes, Vec<u16>>(differs);
    refuses::<Vec<u8>, Vec<u16>>(differs);
    refuses::<[u8; 16], Bytes>(differs);
    refuses::<[u8; 16], [u8; 32]>(differs);
}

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

#[test]
fn swapped_fields_are_found_although_a_nested_struct_repeats_their_names() {
    types! {
        struct Point { min: u8, max: u8 }
        struct Before { min: Point, max: Point }
        struct After { max: Point, min: Point }
    }
    refuses::<Before, After>("the field `min.min` has moved");
}

#[test]
fn a_grouping_may_give_a_field_the_path_that_another_had() {
    types! {
        struct User { id: u8 }
        struct Before { id: u8, user: User }
        struct After { user: Before }
    }
    accepts::<Before, After>();
}

#[test]
fn recursive_types_and_types_with_equal_names_are_told_apart() {
    types! {
        enum Even<S> { Zero, Next(Box<Odd<S>>), Many(Vec<Even<S>>, Box<Even<S>>) }
        enum Odd<S> { Next(Box<Even<S>>), End(S) }
        struct Endless(Box<Endless>);
        enum Variants<S> { One { value: Status }, Two { value: S } }
    }
    mod other {
        #[derive(serde::Deserialize)]
        pub enum Status {
            Banned,
            Active,
        }
    }
    accepts::<Even<Status>, Even<Status>>();
    accepts::<Endless, Endless>();
    refuses::<Even<Status>, Even<Swapped>>("at `command.Next.End`");
    refuses::<Variants<Status>, Variants<Swapped>>("at `command.Two.value`");
    refuses::<(Status, Status), (Status, other::Status)>("at `command.1`");
}

types! {
    #[serde(try_from = "String")]
    struct Picky;
    #[serde(from = "String")]
    struct Panicking;
    #[serde(untagged)]
    enum Untagged { Number(u8) }
}

impl TryFrom<String> for Picky {
    type Error = &'static str;

    fn try_from(_: String) -> Result<Self, Self::Error> {
        Err("no sample suits")
    }
}

impl From<String> for Panicking {
    fn from(_: String) -> Self {
        panic!("no sample suits")
    }
}

#[test]
fn what_cannot_be_read_matches_anything_and_hides_no_named_field() {
    types! {
        struct Named<A, S> { first: A, status: S }
    }
    accepts::<(Picky, u8, u8), (String, (u8, u8))>();
    accepts::<(Picky, u8, u8), (Picky, (u8, u8))>();
    accepts::<(Panicking, Status), (String, Status)>();
    accepts::<Untagged, Move>();
    refuses::<Named<Picky, Status>, Named<Picky, Swapped>>("at `command.status`");
    refuses::<Named<Panicking, Status>, Named<Panicking, Swapped>>("at `command.status`");
    refuses::<Named<Untagged, Status>, Named<Untagged, Swapped>>("at `command.status`");
    refuses::<(Status, Picky, u8), (Swapped, Picky, u8)>("at `command.0`");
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
    accepts::<Move, Handwritten>();
    refuses::<(u8, u8, u8), Handwritten>("amount: u32");
}

#[test]
fn a_statement_excuses_only_its_own_renaming() {
    types! {
        enum First { Put(u8), Get }
        enum Second { PutV1(u8), Get, Put(String) }
        enum Widened { PutV1(u16), Get, Put(String) }
        enum Shifted { PutV1(u8), Put(String), Get }
        enum Exchanged { Put(u8), Get, PutV1(String) }
        struct Old { id: u8, name: u8 }
        struct New { key: u8, id: u8 }
    }
    let statement = [("Put", "PutV1")];
    let (first, second) = (layouts::<First>(&[]), layouts::<Second>(&statement));
    refuses::<First, Second>(r#"`renamed("Put", "PutV1")`"#);
    assert_eq!(compare(&first, &second), Ok(()));
    assert!(compare(&first, &layouts::<Second>(&[("Put", "Get")])).is_err());
    assert!(compare(&first, &layouts::<Widened>(&statement)).is_err());
    assert!(compare(&first, &layouts::<Shifted>(&statement)).is_err());
    assert!(compare(&second, &layouts::<Exchanged>(&statement)).is_err());
    refuses::<Old, New>(r#"`renamed("id", "key")`"#);
    let renamed = layouts::<New>(&[("id", "key")]);
    assert_eq!(compare(&layouts::<Old>(&[]), &renamed), Ok(()));
}

#[test]
fn no_part_of_the_records_and_messages_of_either_log_stays_unknown() {
    fn is_complete<T: DeserializeOwned>() -> bool {
        !format!("{:?}", layouts::<T>(&[])).contains("contents: 0 ")
    }
    assert!(is_complete::<raft::Record<Jobs>>());
    assert!(is_complete::<raft::Message<Jobs>>());
    assert!(is_complete::<multi_paxos::Record<Jobs>>());
    assert!(is_complete::<multi_paxos::Message<Jobs>>());
    assert!(!is_complete::<(Picky, u8)>());
    accepts::<Sample, Sample>();
}
