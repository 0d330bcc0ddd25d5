//! Only members may send frames above the usual limit.

use std::io::{Read, Write};
use std::net::TcpStream;

use quorate::codec;
use quorate_node::state_machine::ProcessId;
use quorate_node::transport::{Hello, Speaker, VERSION};
use quorate_test_support::{PATIENCE, free_addresses};

use super::served::{Log, Served};

#[test]
fn a_peer_that_was_never_a_member_cannot_begin_a_long_frame() {
    let addresses = free_addresses(1);
    let _served = Served::new(Log::Raft.at(&addresses), 1);
    let hello = Hello {
        cluster: "jobs".to_owned(),
        protocol: "raft state machine".to_owned(),
        speaker: Speaker::Node(ProcessId(9)),
        disks: Default::default(),
    };
    let hello = codec::encode(&(*b"quorate", VERSION.to_le_bytes(), hello), usize::MAX).unwrap();
    let mut stream = TcpStream::connect(&addresses[0]).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream
        .write_all(&(hello.len() as u32).to_le_bytes())
        .unwrap();
    stream.write_all(&hello).unwrap();
    let mut length = [0; 4];
    stream.read_exact(&mut length).unwrap();
    let mut response = vec![0; u32::from_le_bytes(length) as usize];
    stream.read_exact(&mut response).unwrap();
    let (_, answer): ([u8; 9], Result<Hello, String>) = codec::decode(&response).unwrap();
    answer.unwrap();
    stream.write_all(&(3u32 << 30).to_le_bytes()).unwrap();
    let megabyte = vec![0; 1 << 20];
    let accepted = (0..64).take_while(|_| stream.write_all(&megabyte).is_ok());
    // The kernel buffers a few megabytes before it learns that the node has closed the connection.
    assert!(accepted.count() < 64);
}
