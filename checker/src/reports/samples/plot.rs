//! Plots, over time, the fraction of sampled runs that still wait for a liveness property's goal.
//! The fraction is on a log scale, so that the few slowest runs are visible.

use std::time::Duration;

use itertools::Itertools;

use super::{Distribution, SampleReport};
use crate::reports::svg::{Svg, wrapped};
use crate::reports::times::milliseconds;
use crate::search::actors::Beginning;

const STYLE: &str = "text{font:13px sans-serif;fill:#222}.title{font-weight:bold}.middle{text-anchor:middle}\
    .end{text-anchor:end}.grid{stroke:#ddd}path{fill:none;stroke-width:2}.start{stroke:#0072b2}\
    .faults{stroke:#009e73;stroke-dasharray:2 3}.failover{stroke:#d55e00;stroke-dasharray:7 3}\
    .crashes{stroke:#aa3377;stroke-dasharray:9 3 2 3}";
const LEFT: i32 = 70;
const WIDTH: i32 = 620;
const HEIGHT: i32 = 210;
/// The height of a line of text.
const LINE: i32 = 18;
/// The room below a panel's curves, for the labels of its axis.
const BELOW: i32 = 35;
const HEADING_CHARACTERS_MAX: usize = 95;
const TITLE_CHARACTERS_MAX: usize = 75;
const LEGEND_COLUMNS: i32 = 2;

impl SampleReport {
    /// Plots, as SVG, how long the sampled runs took to reach each liveness property's goal. Each
    /// property has its own panel.
    pub fn plot(&self) -> String {
        let panels = self
            .distributions
            .chunk_by(|one, next| one.property == next.property)
            .collect_vec();
        let mut heading = vec!["Share of sampled runs that still wait".to_owned()];
        heading.extend(wrapped(&self.method(), HEADING_CHARACTERS_MAX));
        let heading_height = LINE * (heading.len() as i32 + 1);
        let width = LEFT + WIDTH + 50;
        let height = heading_height + panels.iter().map(|it| panel_height(it)).sum::<i32>();
        let mut svg = Svg::default();
        let view = format!("0 0 {width} {height}");
        svg.open(
            "svg",
            &[
                ("xmlns", &"http://www.w3.org/2000/svg"),
                ("viewBox", &view),
                ("width", &width),
                ("role", &"img"),
            ],
        );
        svg.text("style", &[], STYLE);
        svg.leaf(
            "rect",
            &[("width", &width), ("height", &height), ("fill", &"#fff")],
        );
        for (row, line) in (1..).zip(&heading) {
            svg.words("", (10, row * LINE), line);
        }
        let decades = self.runs.max(10).ilog10() as i32;
        let mut panel_top = heading_height;
        for all in panels {
            panel(&mut svg, panel_top, all, decades);
            panel_top += panel_height(all);
        }
        svg.close("svg");
        svg.finish()
    }
}

fn title(all: &[Distribution]) -> Vec<String> {
    wrapped(all[0].property, TITLE_CHARACTERS_MAX)
}

/// The height of a panel's title and legend.
fn caption_height(all: &[Distribution]) -> i32 {
    let legend_rows = all.len().div_ceil(LEGEND_COLUMNS as usize);
    LINE * (title(all).len() + legend_rows + 1) as i32
}

fn panel_height(all: &[Distribution]) -> i32 {
    caption_height(all) + HEIGHT + BELOW
}

fn panel(svg: &mut Svg, panel_top: i32, all: &[Distribution], decades: i32) {
    let top = panel_top + caption_height(all);
    let longest = all
        .iter()
        .flat_map(|it| &it.times)
        .filter(|it| **it < Duration::MAX)
        .max()
        .map_or(0, Duration::as_nanos);
    let mut steps = (0..18).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u128.pow(power)));
    let step = steps.find(|it| it * 7 > longest).unwrap_or(longest);
    let ticks = longest / step + 1;
    let x = |time: Duration| {
        LEFT + (f64::from(WIDTH) * (time.as_nanos() as f64 / (ticks * step) as f64).min(1.0)) as i32
    };
    let y = |share: f64| {
        top + (f64::from(HEIGHT) * (-share.log10() / f64::from(decades)).min(1.0)) as i32
    };
    let mut baseline = panel_top + LINE;
    for line in title(all) {
        svg.words("title", (LEFT, baseline), &line);
        baseline += LINE;
    }
    for time in (0..=ticks).map(|it| Duration::from_nanos((it * step) as u64)) {
        svg.line("grid", (x(time), top), (x(time), top + HEIGHT));
        svg.words("middle", (x(time), top + HEIGHT + 20), &milliseconds(time));
    }
    for part in (0..=decades).map(|it| 10_f64.powi(it)) {
        svg.line("grid", (LEFT, y(1.0 / part)), (LEFT + WIDTH, y(1.0 / part)));
        svg.words(
            "end",
            (LEFT - 8, y(1.0 / part) + 4),
            &format!("{}%", 100.0 / part),
        );
    }
    for (index, it) in (0..).zip(all) {
        let left = LEFT + (index % LEGEND_COLUMNS) * (WIDTH / LEGEND_COLUMNS);
        let legend = baseline + (index / LEGEND_COLUMNS) * LINE;
        let class = match it.from {
            Beginning::Start => "start",
            Beginning::Faults => "faults",
            Beginning::Crashes => "crashes",
            _ => "failover",
        };
        let ended = (1..).zip(&it.times[..it.runs - it.stuck]);
        let points =
            ended.map(|(count, time)| (x(*time), y((it.runs - count) as f64 / it.runs as f64)));
        let way = points
            .dedup()
            .map(|(x, y)| format!("H{x}V{y}"))
            .chain((it.stuck > 0).then(|| format!("H{}", LEFT + WIDTH)))
            .join("");
        svg.path(
            class,
            &format!("M{left} {}h24M{LEFT} {top}{way}", legend - 4),
        );
        svg.words(
            "",
            (left + 30, legend),
            &format!("{}, {} stuck", it.beginning(), it.stuck),
        );
    }
}
