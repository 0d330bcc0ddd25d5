//! Thesis §4.2.3: a follower ignores candidates for the minimum election timeout.

use std::num::NonZeroU16;

use quorate::cluster::Cluster;
use quorate::protocol::ProcessId;
use quorate::raft::{Extensions, Limits, Raft, Register, Role, Timer};

#[test]
fn a_follower_votes_once_the_minimum_timeout_has_passed_and_before_its_own_has() {
    let [leader, early, late] = [0, 1, 2].map(ProcessId);
    let raft = Raft::<Register>::new(3, Limits::default()).unwrap();
    for has_minimum in [false, true] {
        let raft = raft.clone().with_extensions(Extensions {
            minimum_timeout: has_minimum,
            ..Extensions::standard(NonZeroU16::MIN)
        });
        let mut cluster = Cluster::new(raft, 0);
        let is_elected = |cluster: &mut Cluster<Raft<Register>>, server| {
            cluster.expire(server, Timer::Election);
            cluster.settle();
            matches!(cluster.state(server).unwrap().role, Role::Leader(_))
        };
        assert!(is_elected(&mut cluster, leader));
        cluster.crash(leader);
        assert!(!is_elected(&mut cluster, early));
        assert_eq!(cluster.timers(late).contains(&Timer::Silence), has_minimum);
        if has_minimum {
            cluster.expire(late, Timer::Silence);
        }
        assert_eq!(cluster.timers(late), [Timer::Election]);
        assert_eq!(is_elected(&mut cluster, early), has_minimum);
    }
}
