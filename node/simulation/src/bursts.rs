//! Repeats one fault in quick succession, as a flapping link or a restarting proxy does.

use std::time::Duration;

use fastrand::Rng;
use futures_util::future::join_all;
use quorate_node::environment::sleep;

use crate::faults::{Fault, Kind, Target};
use crate::injection::{Subject, inject};
use crate::settings::pick;

/// The faults that leave nothing to repair. A reset has several forms, so it is drawn more often.
const KINDS: [Kind; 10] = [
    Kind::Reset,
    Kind::Reset,
    Kind::Reset,
    Kind::Isolate,
    Kind::CutLink,
    Kind::Deafen,
    Kind::Mute,
    Kind::Pause,
    Kind::Kill,
    Kind::Stop,
];

/// Draws a burst and injects it at one node or at all. Returns it in words, once it has ended.
pub(crate) async fn inject_burst(subject: &impl Subject, rng: &mut Rng) -> String {
    let fault = Fault {
        at: Duration::ZERO,
        duration: Duration::from_millis(pick(rng, &[1, 1, 30, 300])),
        kind: pick(rng, &KINDS),
        target: Target::Any,
        seed: rng.u64(..),
    };
    let count = rng.u32(1..=8);
    let pause = Duration::from_millis(pick(rng, &[30, 100, 300]));
    let mut nodes = subject.cluster().nodes();
    let mut victims = "each node".to_owned();
    if rng.bool() {
        nodes = vec![nodes.swap_remove(rng.usize(..nodes.len()))];
        victims = format!("node {}", nodes[0].id);
    }
    let burst = format!(
        "{count} times, {pause:?} apart: {}",
        fault.describe(victims)
    );
    tracing::warn!("{burst}");
    for _ in 0..count {
        sleep(pause).await;
        let at_each = nodes.iter().map(async |node| {
            inject(
                subject,
                &fault,
                node.clone(),
                &mut Rng::with_seed(fault.seed),
            )
            .await
        });
        join_all(at_each).await;
    }
    burst
}
