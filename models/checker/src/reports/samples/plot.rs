//! Plots, over time, the fraction of sampled runs that still wait for a liveness property's goal.
//! The fraction is on a log scale, so that the few slowest runs are visible.

use std::time::Duration;

use itertools::Itertools;

use super::{Distribution, SampleReport};
use crate::reports::svg::Svg;
use crate::reports::times::milliseconds;
use crate::search::actors::Beginning;

const STYLE: &str = "text{font:13px sans-serif;fill:#222}.title{font-weight:bold}.middle{text-anchor:middle}\
    .end{text-anchor:end}.grid{stroke:#ddd}path{fill:none;stroke-width:2}.start{stroke:#0072b2}\
    .faults{stroke:#009e73;stroke-dasharray:2 3}.failover{stroke:#d55e00;stroke-dasharray:7 3}";
const LEFT: i32 = 70;
const WIDTH: i32 = 620;
const HEIGHT: i32 = 210;
/// The height of one property's panel, with its title, legend and axis.
const PANEL: i32 = HEIGHT + 95;

impl SampleReport {
    /// Plots, as SVG, how long the sampled runs took to reach each liveness property's goal. Each
    /// property has its own panel.
    pub fn plot(&self) -> String {
        let panels = self
            .distributions
            .chunk_by(|one, next| one.property == next.property)
            .collect_vec();
        let (mut svg, width, height) = (
            Svg::default(),
            LEFT + WIDTH + 50,
            35 + PANEL * panels.len() as i32,
        );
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
        svg.words(
            "",
            (10, 22),
            &format!("Share of sampled runs that still wait: {}", self.method()),
        );
        for (index, all) in (0..).zip(panels) {
            panel(
                &mut svg,
                90 + index * PANEL,
                all,
                self.runs.max(10).ilog10() as i32,
            );
        }
        svg.close("svg");
        svg.finish()
    }
}

fn panel(svg: &mut Svg, top: i32, all: &[Distribution], decades: i32) {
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
    svg.words("title", (LEFT, top - 35), all[0].property);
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
    for (left, it) in (LEFT..).step_by(215).zip(all) {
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
        svg.path(class, &format!("M{left} {}h24M{LEFT} {top}{way}", top - 16));
        svg.words(
            "",
            (left + 30, top - 12),
            &format!("{}, {} stuck", it.beginning(), it.stuck),
        );
    }
}
