//! An error names only a cause that is known, and advice that a user's program can follow.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use quorate::codec;
use quorate_node::state_machine::ProcessId;
use quorate_test_support::{Text, free_addresses};
use serde::{Deserialize, Serialize};

use super::jobs::{Command, assert_fails};
use super::served::{Log, Served};

fn invalid_path() -> PathBuf {
    OsStr::from_bytes(b"caf\xe9").into()
}

#[derive(Serialize)]
struct Flattened {
    #[serde(flatten)]
    inner: std::collections::BTreeMap<String, u8>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Untagged {
    Unit,
}

#[test]
fn the_codec_blames_an_attribute_only_if_it_is_the_cause() {
    let text = |error: Option<codec::Error>| error.unwrap().to_string();
    let nan = text(codec::encode_checked(&f64::NAN, 100).err());
    nan.assert_contains("is not equal to itself");
    nan.assert_lacks("skipped");
    text(codec::encode(&invalid_path(), 100).err()).assert_lacks("flatten");
    let inner = Default::default();
    text(codec::encode(&Flattened { inner }, 100).err()).assert_contains("`flatten`");
    text(codec::decode::<Untagged>(&[]).err()).assert_contains("`untagged`");
    let unknown = text(codec::decode::<Command>(&[100]).err());
    unknown.assert_contains("unknown variant");
    unknown.assert_lacks("skip_serializing_if");
}

#[test]
fn a_client_passes_on_why_a_value_refuses_to_be_encoded() {
    let served = Served::new(Log::Raft.of(1), 0);
    let refused = served.run(served.client.execute(&Command::Open(invalid_path())));
    assert_fails(refused, "path contains invalid UTF-8");
}

#[test]
fn a_refused_change_advises_methods_instead_of_commands() {
    let addresses = free_addresses(2);
    let served = Served::new(Log::Raft.at(&addresses), 2);
    let occupied = Some(addresses[1].parse().unwrap());
    for (node, address, advice) in [
        (7, None, "see `Client::members`"),
        (0, occupied, "call `Client::replace`"),
    ] {
        let refused = served.run(served.client.replace(ProcessId(node), address));
        let text = refused.unwrap_err().to_string();
        text.assert_contains(advice);
        text.assert_lacks("quorate");
    }
}
