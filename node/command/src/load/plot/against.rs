//! Throughput and latency against a setting, such as the number of nodes.

use std::error::Error;

use plotters::coord::combinators::BindKeyPoints;
use plotters::prelude::{ChartBuilder, LineSeries};
use plotters::style::Color;

use super::{Area, Drawn, Line, Measured, Range, Summary, axis, bar, draw, label, marker};

/// The height of a chart, in pixels.
const CHART_HEIGHT: u32 = 340;

/// A figure that has a chart of its own.
struct Figure {
    caption: &'static str,
    of: fn(&Summary) -> Range,
}

const FIGURES: [Figure; 2] = [
    Figure {
        caption: "operations per second (log scale)",
        of: |it| it.ranges.operations_per_second_range,
    },
    Figure {
        caption: "median latency in ms (log scale)",
        of: |it| it.ranges.p50_milliseconds_range,
    },
];

/// A value of the setting.
#[derive(Clone, Copy, Debug)]
pub struct Tick {
    /// The value, which labels the axis.
    pub value: f64,
    /// The value's place on the axis, in any unit.
    pub position: i64,
}

/// Draws each measurement at its tick, as an `<svg>` element. `setting` is the caption of the
/// horizontal axis. Each panel has throughput above latency.
///
/// This function is public for the `quorate` program, and may change in any release.
///
/// # Errors
///
/// If nothing was measured.
pub fn plot_against(
    measured: &[Summary],
    ticks: &[Tick],
    setting: &str,
    title: &str,
) -> Result<String, Box<dyn Error>> {
    let name = |it: &Measured| {
        let plural = if it.clients == 1 { "" } else { "s" };
        format!("{}, {}, {} client{plural}", it.system, it.work, it.clients)
    };
    draw(measured, title, 2 * CHART_HEIGHT, name, &|panel, lines| {
        for (chart, figure) in panel.split_evenly((2, 1)).iter().zip(&FIGURES) {
            draw_chart(chart, figure, setting, ticks, lines)?;
        }
        Ok(())
    })
}

fn draw_chart(
    area: &Area<'_>,
    figure: &Figure,
    setting: &str,
    ticks: &[Tick],
    lines: &[Line<'_>],
) -> Drawn {
    let points = lines.iter().flat_map(|line| &line.points);
    let figures = axis(points.map(|point| (figure.of)(point)).collect())?;
    let tick = |position: &i64| {
        let tick = ticks.iter().find(|tick| tick.position == *position);
        tick.map_or_else(String::new, |tick| tick.value.to_string())
    };
    let mut values = Vec::from_iter(ticks.iter().map(|tick| tick.position));
    values.sort_unstable();
    values.dedup();
    let (least, most) = (values[0], values[values.len() - 1]);
    let margin = (most - least) / 20 + 1;
    // Labels that are closer than this would overlap.
    values.dedup_by(|next, kept| *next - *kept < margin * 3 / 2);
    let horizontal = (least - margin..most + margin).with_key_points(values);
    let mut chart = ChartBuilder::on(area)
        .margin(12)
        .x_label_area_size(48)
        .y_label_area_size(68)
        .build_cartesian_2d(horizontal, figures)?;
    chart
        .configure_mesh()
        .label_style(("sans-serif", 16))
        .x_label_formatter(&tick)
        .y_label_formatter(&label)
        .x_desc(setting)
        .y_desc(figure.caption)
        .draw()?;
    for line in lines {
        let mut medians = Vec::new();
        for (point, &index) in line.points.iter().zip(&line.indexes) {
            let x = ticks[index].position;
            let range = (figure.of)(point);
            chart.draw_series([bar(range, line.colour, |y| (x, y))])?;
            chart.draw_series([marker((x, range.median), line.colour, line.variant)])?;
            medians.push((x, range.median));
        }
        medians.sort_by_key(|(x, _)| *x);
        chart.draw_series(LineSeries::new(medians, line.colour.stroke_width(2)))?;
    }
    Ok(())
}
