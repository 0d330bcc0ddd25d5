//! The bytes of `docs/operating/protocol.md` are those that nodes and clients exchange.

use std::fmt::Write as _;

use quorate::protocol::ProcessId;
use quorate::raft::{ClientId, Origin};
use quorate_node::key_value::{
    Answer, Command, MemberService, Operation, PROTOCOL, Protocol, Query, Refusal, Reply, ViewId,
};
use quorate_node::runtime::Service;
use quorate_node::storage::Disks;
use quorate_node::transport::{Hello, Request, Response, Speaker, VERSION};
use serde::Serialize;

const DOCUMENTATION: &str = include_str!("../../docs/operating/protocol.md");

fn hex(bytes: &[u8]) -> String {
    let mut hex = String::new();
    for byte in bytes {
        write!(hex, "{byte:02x} ").unwrap();
    }
    hex.trim_end().to_owned()
}

/// The documentation has an example with these bytes behind the length of the frame.
fn is_documented(prefix: &[u8], value: &impl Serialize) {
    let body = [prefix, &postcard::to_vec(value).unwrap()].concat();
    let length = u32::try_from(body.len()).unwrap().to_le_bytes();
    let (length, body) = (hex(&length), hex(&body));
    let mut lines = DOCUMENTATION.lines();
    let is_there = lines.any(|line| {
        let bytes = line.strip_prefix(&length);
        bytes.is_some_and(|bytes| bytes.trim_start().split("  ").next() == Some(&body))
    });
    assert!(
        is_there,
        "docs/operating/protocol.md lacks:\n{length}  {body}"
    );
}

#[test]
fn the_documented_bytes_are_those_on_the_wire() {
    let version = VERSION.to_le_bytes();
    let first = [b"quorate", &version[..]].concat();
    let hello = |speaker| Hello {
        cluster: "demo".to_owned(),
        protocol: PROTOCOL.to_owned(),
        speaker,
        disks: Disks::new(),
    };
    is_documented(&first, &hello(Speaker::Client));
    is_documented(&first, &Ok::<_, String>(hello(Speaker::Node(ProcessId(2)))));
    is_documented(&first, &Err::<Hello, _>("full"));

    let client = ClientId(std::array::from_fn(|byte| byte as u8));
    let origin = Origin {
        client,
        session: 300,
        sequence: 1,
    };
    let command = Command::Put {
        key: "key".into(),
        value: "value".into(),
    };
    let operations = [
        Operation::Open { client },
        Operation::Execute { origin, command },
        Operation::Read(Query::Get { key: "key".into() }),
    ];
    for (number, query) in (1..).zip(operations) {
        is_documented(&[], &Request { number, query });
    }
    let answers = [
        Ok(Answer::Opened(300)),
        Ok(Answer::Replied(Reply::Done)),
        Ok(Answer::Replied(Reply::Value(Some("value".into())))),
        Err(Refusal::NotLeader {
            leader: Some(ProcessId(2)),
        }),
    ];
    for (number, answer) in (1..).zip(answers) {
        is_documented(&[], &Response { number, answer });
    }
}

#[test]
fn the_documented_bytes_of_a_range_are_those_on_the_wire() {
    let query = |from: &'static str, limit| Query::Range {
        from: from.into(),
        to: None,
        limit,
    };
    let (range, index) = (7, 300);
    let operations = [
        Operation::Read(query("a", 100)),
        Operation::BeginRange {
            range,
            query: query("a", 100),
        },
        Operation::ContinueRange {
            range,
            index,
            query: query("k\0", 99),
        },
        Operation::ReleaseView(ViewId::Range(range)),
    ];
    for (number, query) in (5..).zip(operations) {
        is_documented(&[], &Request { number, query });
    }
    let reply = Reply::Pairs {
        pairs: vec![("k".into(), "v".into())],
        more: true,
    };
    for (number, answer) in [
        (6, Answer::FirstPage { index, reply }),
        (8, Answer::Released),
    ] {
        let answer = Ok::<_, Refusal>(answer);
        is_documented(&[], &Response { number, answer });
    }
}

/// The service's types are private, so this compares what `Debug` prints.
#[test]
fn the_generic_service_decodes_each_released_operation_as_the_same_one() {
    /// The variants `Request::Versioned` and `Call::Operation`, around a roster's version.
    const VERSIONED: [u8; 3] = [8, 5, 0];
    let client = ClientId([7; 16]);
    let origin = Origin {
        client,
        session: 300,
        sequence: 2,
    };
    let command = Command::Put {
        key: "key".into(),
        value: "value".into(),
    };
    let decode = |bytes: &[u8]| {
        type Received = <MemberService as Service<Protocol>>::Request;
        let numbered = [&[0], bytes].concat();
        let (request, rest) = postcard::take_from_bytes::<Received>(&numbered).unwrap();
        assert!(rest.is_empty());
        format!("{:?}", request.query)
    };
    for operation in [
        Operation::Open { client },
        Operation::Execute { origin, command },
        Operation::Read(Query::Get { key: "key".into() }),
        Operation::Status,
        Operation::TransferLeadership {
            to: Some(ProcessId(1)),
        },
        Operation::BeginBackup { backup: 3 },
        Operation::CopyPart { backup: 3, part: 4 },
        Operation::Hashes,
        Operation::ReleaseView(ViewId::Backup(3)),
    ] {
        let bytes = postcard::to_vec(&operation).unwrap();
        let expected =
            |version| format!("Received {{ call: Operation({operation:?}), version: {version} }}");
        assert_eq!(decode(&bytes), expected("None"));
        assert_eq!(
            decode(&[&VERSIONED, &bytes[..]].concat()),
            expected("Some(5)")
        );
    }
}
