//! The table, the JSON and the picture of outages.

use std::time::Duration;

use anyhow::Result;
use comfy_table::Table;
use serde::Serialize;

use super::{Victim, clients};
use crate::bench::sweep::milliseconds;
use crate::bench::target::{Target, title};
use crate::bench::timeline::picture::{Picture, Strip};
use crate::bench::timeline::{Counts, Timeline};
use crate::bench::{Arguments, publish};
use crate::config::Protocol;
use crate::output::{Format, print_json, print_table};

/// The result of one outage.
#[derive(Serialize)]
pub(super) struct Outcome {
    protocol: Protocol,
    killed: Victim,
    nodes: usize,
    clients: usize,
    delay_milliseconds: Option<f64>,
    phase_seconds: f64,
    writes_per_second_before: f64,
    writes_per_second_during: f64,
    writes_per_second_after: f64,
    /// The longest time in which no write was acknowledged.
    longest_wait_milliseconds: f64,
    verified_writes: usize,
    slots: Vec<Counts>,
}

impl Outcome {
    pub(super) fn new(
        arguments: &Arguments,
        target: &Target,
        killed: Victim,
        timeline: Timeline,
        longest_wait: Duration,
        verified_writes: usize,
    ) -> Self {
        let phase_seconds = arguments.seconds().as_secs_f64();
        let rate = |counts: Counts| f64::from(counts.writes) / phase_seconds;
        Self {
            protocol: target.cluster.protocol,
            killed,
            nodes: target.cluster.nodes.len(),
            clients: clients(arguments),
            delay_milliseconds: target.delay.map(milliseconds),
            phase_seconds,
            writes_per_second_before: rate(timeline.before),
            writes_per_second_during: rate(timeline.during),
            writes_per_second_after: rate(timeline.after),
            longest_wait_milliseconds: milliseconds(longest_wait),
            verified_writes,
            slots: timeline.slots,
        }
    }
}

fn caption(arguments: &Arguments) -> String {
    let delay = match arguments.delay_ms[..] {
        [delay] => format!(", {delay:?} apart,"),
        _ => String::new(),
    };
    let load = match clients(arguments) {
        1 => "One client writes".to_owned(),
        count => format!("{count} clients write"),
    };
    format!(
        "{load} without a pause. One of {} nodes{delay} is killed, and restarted after {:?}.",
        arguments.nodes[0],
        arguments.seconds(),
    )
}

pub(super) fn print(arguments: &Arguments, outcomes: &[Outcome]) -> Result<()> {
    if arguments.format == Format::Json {
        return print_json(outcomes);
    }
    let mut table = Table::new();
    table.set_header([
        "protocol",
        "killed",
        "writes/s before",
        "during",
        "after",
        "longest wait",
    ]);
    for outcome in outcomes {
        table.add_row([
            title(outcome.protocol).to_owned(),
            outcome.killed.role(outcome.protocol).to_owned(),
            format!("{:.0}", outcome.writes_per_second_before),
            format!("{:.0}", outcome.writes_per_second_during),
            format!("{:.0}", outcome.writes_per_second_after),
            format!("{:.0} ms", outcome.longest_wait_milliseconds),
        ]);
    }
    print_table(&table, 2)?;
    let verified: usize = outcomes.iter().map(|it| it.verified_writes).sum();
    publish::print_notes(&[format!(
        "{} During the longest wait, no write was acknowledged. All {verified} acknowledged \
         writes were read afterwards, and none was lost.",
        caption(arguments)
    )])
}

/// `outcomes` has each of the victims for each protocol.
pub(super) fn picture<'a>(
    arguments: &Arguments,
    victims: &[Victim],
    outcomes: &'a [Outcome],
) -> Picture<'a> {
    let remark = |outcome: &Outcome| {
        let role = outcome.killed.role(outcome.protocol);
        format!(
            "Longest wait without the {role}: {:.0} ms",
            outcome.longest_wait_milliseconds
        )
    };
    let strip = |cases: &'a [Outcome]| {
        let mut remarks = Vec::from_iter(cases.iter().map(remark));
        remarks.push("No acknowledged write was lost.".to_owned());
        Strip {
            title: title(cases[0].protocol),
            charts: cases.iter().map(|case| &case.slots[..]).collect(),
            remarks,
        }
    };
    let column = |victim: &Victim| match victim {
        Victim::Leader => "The leader or coordinator is killed",
        Victim::Follower => "A follower or participant is killed",
    };
    Picture {
        caption: caption(arguments) + " Grey: the node is down.",
        columns: victims.iter().map(column).collect(),
        phase_seconds: outcomes[0].phase_seconds,
        has_reads: false,
        rows: outcomes.chunks(victims.len()).map(strip).collect(),
    }
}
