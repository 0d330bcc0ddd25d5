//! Describes a process for the Explorer: its versioned values and the operations it coordinates.

use itertools::Itertools;
use quorate::protocol::{ProcessSet, Protocol};
use quorate::replication::quorum::{Pending, Phase, State};
use quorate_checker::shown::Fact;
use quorate_checker::words::words;

use crate::replication::{Key, Value};

pub fn facts(protocol: &impl Protocol, state: &State<Key, Value>) -> Vec<Fact> {
    let names = |processes: ProcessSet| match processes.is_empty() {
        true => "none".to_owned(),
        false => (processes.iter())
            .map(|process| protocol.name(process))
            .join(", "),
    };
    let versions = state.versions.iter().map(|(key, version)| {
        Fact::new(key.to_string(), words(version)).meaning(
            "The value and tag of the latest stored version. A tag consists of a number, the \
             coordinator and the request id. The highest tag wins (Lynch and Shvartsman, 1997).",
        )
    });
    let pending = state.pending.iter().map(|(ticket, operation)| {
        let Pending { key, phase } = operation;
        let (lines, meaning) = match phase {
            Phase::QueryTag {
                value,
                answered,
                number,
            } => (
                vec![
                    format!("writes {key} = {value}: query phase"),
                    format!("responses: {}", names(*answered)),
                    format!("highest number: {number}"),
                ],
                "The coordinator queries a read quorum for the highest tag. The new version gets \
                 a higher tag.",
            ),
            Phase::QueryVersion {
                answered, latest, ..
            } => (
                vec![
                    format!("reads {key}: query phase"),
                    format!("responses: {}", names(*answered)),
                    format!(
                        "latest: {}",
                        latest.as_ref().map_or("none".to_owned(), words)
                    ),
                ],
                "The coordinator queries a read quorum for the latest version.",
            ),
            Phase::Propagate {
                version,
                stored,
                is_read,
            } => {
                let operation = if *is_read { "reads" } else { "writes" };
                (
                    vec![
                        format!("{operation} {key}: propagation phase"),
                        format!("version: {}", words(version)),
                        format!("stored by: {}", names(*stored)),
                    ],
                    "The coordinator resends the version until a write quorum has stored it.",
                )
            }
        };
        Fact::new(format!("request {ticket}"), lines).meaning(meaning)
    });
    let hints = state.hints.iter().map(|(key, hint)| {
        let lines = vec![words(&hint.version), format!("to {}", names(hint.lacking))];
        Fact::new(format!("handoff of {key}"), lines).meaning(
            "The operation is complete, but these replicas may lack its version, so the \
             coordinator resends it (hinted handoff; DeCandia et al., 2007, §4.6).",
        )
    });
    versions.chain(pending).chain(hints).collect()
}
