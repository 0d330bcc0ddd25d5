//! Only members may send frames above the usual limit, and they share a budget of memory.

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use quorate::codec;
use quorate::raft::Raft;
use quorate_node::state_machine::ProcessId;
use quorate_node::transport::{Hello, Speaker, VERSION};
use quorate_test_support::{PATIENCE, free_addresses};

use super::deployed::describe_at;
use super::jobs::Jobs;
use super::served::{Log, Served};

/// Connects as `node`, exchanges hellos, and announces a frame of this many GiB.
fn begin_frame(address: &str, protocol: &str, node: u16, gibibytes: u32) -> TcpStream {
    let hello = Hello {
        cluster: "jobs".to_owned(),
        protocol: protocol.to_owned(),
        speaker: Speaker::Node(ProcessId(node)),
        disks: Default::default(),
    };
    let hello = codec::encode(&(*b"quorate", VERSION.to_le_bytes(), hello), usize::MAX).unwrap();
    let mut stream = TcpStream::connect(address).unwrap();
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
    // Offer level 5 in a control frame.
    let offer = [255, 255, 255, 255, 2, 0, 0, 0, 0, 5];
    stream.write_all(&offer).unwrap();
    stream.write_all(&(gibibytes << 30).to_le_bytes()).unwrap();
    stream
}

/// Sends 64 MiB. The kernel buffers only a few megabytes, so this succeeds only if the node reads.
fn continue_frame(stream: &mut TcpStream, patience: Duration) -> io::Result<()> {
    stream.set_write_timeout(Some(patience)).unwrap();
    let megabyte = vec![0; 1 << 20];
    (0..64).try_for_each(|_| stream.write_all(&megabyte))
}

#[test]
fn a_peer_that_was_never_a_member_cannot_begin_a_long_frame() {
    let addresses = free_addresses(1);
    let _served = Served::new(Log::Raft.at(&addresses), 1);
    let mut stream = begin_frame(&addresses[0], "raft state machine", 9, 3);
    let refused = continue_frame(&mut stream, PATIENCE).unwrap_err();
    let closed = [ErrorKind::BrokenPipe, ErrorKind::ConnectionReset];
    assert!(closed.contains(&refused.kind()), "{refused}");
}

#[test]
fn a_long_frame_is_not_read_while_another_member_holds_the_whole_budget() {
    let addresses = free_addresses(3);
    let deployment = describe_at::<Raft<Jobs>>(&addresses);
    let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    deployment.create(&directory).unwrap();
    let _server = deployment.start(ProcessId(0), &directory).unwrap();

    let mut first = begin_frame(&addresses[0], "custom protocol", 1, 3);
    continue_frame(&mut first, PATIENCE).unwrap();
    let mut second = begin_frame(&addresses[0], "custom protocol", 2, 1);
    let blocked = continue_frame(&mut second, Duration::from_millis(200)).unwrap_err();
    assert_eq!(blocked.kind(), ErrorKind::WouldBlock);

    drop(first);
    continue_frame(&mut second, PATIENCE).unwrap();
}
