//! Which edits of a type count as incompatible.

#![expect(dead_code, reason = "only the layouts of these types are read")]

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU32;

use bytes::Bytes;
use quorate_node::layout::{Layouts, Role, Types};
use quorate_test_support::Text;
use serde::Deserialize;
use serde::de::DeserializeOwned;

macro_rules! types {
    ($($item:item)+) => {$(#[derive(Deserialize)] $item)+};
}
pub(super) use types;

/// The layouts of a program that makes some statements about its command `T`.
pub fn read<T: DeserializeOwned>(state: impl FnOnce(&mut Types)) -> Result<Layouts, String> {
    let mut types = Types::default();
    types.add::<T>(Role::Command);
    state(&mut types);
    types.check_readable()?;
    // This is how layouts reach the other side.
    Ok(postcard::from_bytes(&postcard::to_vec(types.layouts()).unwrap()).unwrap())
}

#[track_caller]
pub fn layouts<T: DeserializeOwned>(renames: &[(&str, &str)]) -> Layouts {
    let read = read::<T>(|types| {
        for (old, new) in renames {
            types.note_rename(old, new);
        }
    });
    read.unwrap()
}

/// A downgrade must have the same verdict as the upgrade.
#[track_caller]
pub fn compare(old: &Layouts, new: &Layouts) -> Result<(), String> {
    let upgrade = new.check(old, "the store");
    assert_eq!(upgrade.is_ok(), old.check(new, "").is_ok(), "{upgrade:?}");
    upgrade
}

/// A harmless edit is also accepted if the earlier program has version 1 of the layouts.
#[track_caller]
pub fn accepts<Old: DeserializeOwned, New: DeserializeOwned>() {
    let (old, new) = (layouts::<Old>(&[]), layouts::<New>(&[]));
    assert_eq!(compare(&old, &new), Ok(()));
    assert_eq!(compare(&old.in_version_1(), &new), Ok(()));
}

#[track_caller]
pub fn refuses<Old: DeserializeOwned, New: DeserializeOwned>(cause: &str) {
    let compared = compare(&layouts::<Old>(&[]), &layouts::<New>(&[]));
    compared.expect_err("it is accepted").assert_contains(cause);
}

/// The edit is refused until the program makes each statement, which the errors propose in turn.
#[track_caller]
fn needs<Old: DeserializeOwned, New: DeserializeOwned>(renames: &[(&str, &str)]) {
    let old = layouts::<Old>(&[]);
    for (count, (from, to)) in renames.iter().enumerate() {
        let compared = compare(&old, &layouts::<New>(&renames[..count]));
        let statement = format!("`renamed({from:?}, {to:?})`");
        compared
            .expect_err("it is accepted")
            .assert_contains(&statement);
    }
    assert_eq!(compare(&old, &layouts::<New>(renames)), Ok(()));
}

types! {
    #[derive(Eq, Ord, PartialEq, PartialOrd)]
    pub enum Status { Active, Banned }
    #[derive(Eq, Ord, PartialEq, PartialOrd)]
    pub enum Swapped { Banned, Active }
    pub struct Move { from: u8, to: u8, amount: u32 }
    struct Route { from: u8, to: u8 }
    struct Account(u64);
    struct Cents(u64);
}

#[test]
fn an_error_names_the_place_and_what_each_side_has() {
    types! {
        enum Old { Pay { to: u8, status: Vec<Option<Status>> } }
        enum New { Pay { to: u8, status: Vec<Option<Swapped>> } }
        enum Wider { Pay { to: u16, status: Vec<Option<Status>> } }
    }
    refuses::<Old, New>(
        "at `command.Pay.status[].Some`, the store has the variant `Active`, but this program has \
         the variant `Banned`.",
    );
    refuses::<Old, Wider>("at `command.Pay.to`, the store has `u8`, but this program has `u16`.");
}

#[test]
fn a_bool_cannot_become_an_enum() {
    types! {
        enum Switch { Enabled, Disabled }
        struct Old { enabled: bool }
        struct New { state: Switch }
    }
    refuses::<Old, New>("the store has `bool`, but this program has the enum `Switch`");
    let stated = layouts::<New>(&[("enabled", "state")]);
    assert!(compare(&layouts::<Old>(&[]), &stated).is_err());
}

#[test]
fn types_with_the_same_encoding_cannot_change_places() {
    types! {
        enum Command<A, B> { Pay(A, B) }
        struct Sender { id: u64 }
        struct Receiver { id: u64 }
        enum Door { Open, Closed }
        enum Window { Open, Closed }
    }
    refuses::<Command<Account, Cents>, Command<Cents, Account>>(
        "at `command.Pay.0`, the store has the type `Account`, but this program has the type \
         `Cents`",
    );
    refuses::<(Sender, Receiver), (Receiver, Sender)>("the type `Sender`");
    refuses::<(Door, Window), (Window, Door)>("the type `Door`");
    refuses::<(Account, u64), (u64, Account)>("this program has it at `command.1`");
    refuses::<(Vec<Account>, Vec<u64>), (Vec<u64>, Vec<Account>)>("it at `command.1[]`");
    refuses::<(u32, u64), (u64, u32)>("at `command.1`");
    refuses::<(Vec<u8>, Bytes), (Bytes, Vec<u8>)>("at `command.1`");
}

#[test]
fn a_type_may_be_renamed_if_its_old_name_is_gone_and_the_new_one_was_unused() {
    types! {
        struct Euros(u64);
        struct Before(Account, u64);
        struct After(Account, Account);
    }
    accepts::<(Account, Cents), (Account, Euros)>();
    accepts::<(Account, Cents), (Account, u64)>();
    accepts::<Before, After>();
    needs::<(Account, Account), (Account, Cents)>(&[("Account", "Cents")]);
    needs::<(Account, Cents), (Cents, Cents)>(&[("Account", "Cents")]);
}

#[test]
fn an_inserted_variant_is_found_although_the_same_edit_renames_others() {
    types! {
        #[serde(rename_all = "snake_case")]
        enum Recased { Active, New, Banned }
        enum Renamed { Active, New, Blocked }
        enum Aliased { Active, New, #[serde(alias = "Banned")] Blocked }
    }
    let cause = "the store has the variant `Banned`";
    refuses::<Status, Recased>(cause);
    refuses::<Status, Renamed>(cause);
    refuses::<Status, Aliased>(cause);
    let stated = layouts::<Renamed>(&[("Banned", "Blocked")]);
    assert!(compare(&layouts::<Status>(&[]), &stated).is_err());
}

#[test]
fn variants_may_be_aliased_and_appended_but_not_moved() {
    types! {
        enum Aliased { #[serde(alias = "A", alias = "Z")] Active, #[serde(alias = "B")] Banned }
        enum Appended { Active, Banned, Deleted(String) }
        enum Skipping { Active, #[serde(skip)] Internal, Banned }
        enum Inserted { Active, New, Banned }
        enum Removed { Banned }
        enum Filled { Active(u8), Banned }
        enum AliasTaken { Active, B, Banned }
    }
    accepts::<Status, Aliased>();
    accepts::<Status, Appended>();
    accepts::<Status, Skipping>();
    refuses::<Status, Inserted>("the store has the variant `Banned`");
    refuses::<Aliased, Inserted>("the store has the variant `B/Banned`");
    refuses::<Aliased, AliasTaken>("the store has the variant `B/Banned`");
    refuses::<Status, Removed>("the store has the variant `Active`");
    refuses::<Status, Filled>("at `command.Active`, the store has no value");
}

#[test]
fn a_new_name_needs_an_alias_or_a_statement() {
    types! {
        enum Renamed { Enabled, Banned }
        enum Aliased { #[serde(alias = "Active")] Enabled, Banned }
        struct Source { source: u8, to: u8 }
        struct AliasedSource { #[serde(alias = "from")] source: u8, to: u8 }
        struct Trip { out: Route, back: Route }
        struct Journey { there: Route, back: Route }
        enum Maybe { Nothing, Just(u64) }
    }
    accepts::<Status, Aliased>();
    accepts::<Route, AliasedSource>();
    needs::<Status, Renamed>(&[("Active", "Enabled")]);
    needs::<Route, Source>(&[("from", "source")]);
    needs::<Trip, Journey>(&[("out", "there")]);
    needs::<(u8, u8), Route>(&[("0", "from"), ("1", "to")]);
    needs::<(Route, Route), Trip>(&[("0", "out"), ("1", "back")]);
    needs::<Option<u32>, Maybe>(&[("None", "Nothing"), ("Some", "Just")]);
}

#[test]
fn case_and_separators_may_change_unless_they_tell_names_apart() {
    types! {
        enum Plain { SetLimit { max_count: u8 } }
        #[serde(rename_all = "SCREAMING-KEBAB-CASE", rename_all_fields = "camelCase")]
        enum Recased { SetLimit { max_count: u8 } }
        enum Units { Mb, #[serde(rename = "MB")] Megabyte }
        enum Exchanged { #[serde(rename = "MB")] Megabyte, Mb }
    }
    accepts::<Plain, Recased>();
    accepts::<(Units, u32), (Units, u64)>();
    refuses::<Units, Exchanged>("the store has the variant `Mb`");
}

#[test]
fn fields_may_be_grouped_but_not_moved_added_or_removed() {
    types! {
        struct Grouped { route: Route, amount: u32 }
        struct Cached { from: u8, #[serde(skip)] cache: u8, to: u8, amount: u32, unit: () }
        struct Reversed { to: u8, from: u8 }
        struct GroupedAndSwapped { route: Reversed, amount: u32 }
        struct Added { from: u8, to: u8, amount: u32, #[serde(default)] note: Option<String> }
        struct Trip { out: Route, back: Route }
        struct Return { back: Route, out: Route }
    }
    accepts::<Move, Grouped>();
    accepts::<Move, Cached>();
    accepts::<(u8, u8, u8), (u8, (u8, u8))>();
    refuses::<Route, Reversed>("the store has the field `from`");
    refuses::<Move, GroupedAndSwapped>("the store has the field `from`");
    refuses::<Trip, Return>("the store has the field `out`");
    refuses::<Move, Added>("at `command.note`, the store has no value");
    refuses::<Move, Route>("at `command.amount`, the store has a value");
}

#[test]
fn a_type_may_be_replaced_only_by_one_that_keeps_each_value() {
    accepts::<u32, u64>();
    accepts::<i16, i128>();
    accepts::<u32, Account>();
    accepts::<(Account, u32), (u64, u64)>();
    accepts::<u32, NonZeroU32>();
    accepts::<Vec<u8>, Bytes>();
    accepts::<[u8; 2], (u8, u8)>();
    // No layout shows that a set drops repeated elements.
    accepts::<Vec<u32>, BTreeSet<u64>>();
    let differs = "at `command`";
    refuses::<u8, u16>(differs);
    refuses::<u8, i8>(differs);
    refuses::<u64, i64>(differs);
    refuses::<f32, f64>(differs);
    refuses::<u32, Option<u32>>(differs);
    refuses::<bool, Option<u8>>(differs);
    refuses::<String, Bytes>(differs);
    refuses::<String, Vec<u8>>(differs);
    refuses::<String, char>(differs);
    refuses::<Bytes, Vec<u16>>(differs);
    refuses::<Vec<(String, u8)>, BTreeMap<String, u8>>(differs);
    refuses::<Vec<u8>, Vec<u16>>("at `command[]`");
    refuses::<[u8; 16], Bytes>(differs);
    refuses::<[u8; 16], [u8; 32]>("at `command.16`");
}

#[test]
fn version_1_is_compared_on_what_it_records() {
    let old = layouts::<(Account, Cents, Status, bool)>(&[]).in_version_1();
    let compare_with = |new| compare(&old, &new);
    assert_eq!(
        compare_with(layouts::<(Cents, Account, Status, bool)>(&[])),
        Ok(())
    );
    assert!(compare_with(layouts::<(Account, Cents, Swapped, bool)>(&[])).is_err());
    assert!(compare_with(layouts::<(Account, Cents, Status, Status)>(&[])).is_err());
}

#[test]
fn swapped_fields_are_found_although_a_nested_struct_repeats_their_names() {
    types! {
        struct Point { min: u8, max: u8 }
        struct Before { min: Point, max: Point }
        struct After { max: Point, min: Point }
        struct User { id: u8 }
        struct Owned { user: User, id: u8 }
        struct Exchanged { id: u8, user: User }
    }
    refuses::<Before, After>("the store has the field `min`");
    refuses::<Owned, Exchanged>("the store has the field `user`");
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
    assert_eq!(
        compare(&layouts::<Endless>(&[]), &layouts::<Endless>(&[])),
        Ok(())
    );
    refuses::<Endless, u8>("too large to compare");
    refuses::<Even<Status>, Even<Swapped>>("at `command.Next.End`");
    refuses::<Variants<Status>, Variants<Swapped>>("at `command.Two.value`");
    refuses::<(Status, Status), (Status, other::Status)>("at `command.1`");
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
    needs::<Old, New>(&[("id", "key"), ("name", "id")]);
}
