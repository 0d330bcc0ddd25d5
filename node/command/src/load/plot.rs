//! Throughput against latency, as a picture.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;

use plotters::coord::Shift;
use plotters::coord::combinators::{BindKeyPoints, LogCoord, WithKeyPoints};
use plotters::prelude::{
    ChartBuilder, Circle, DashedLineSeries, DrawingArea, IntoDrawingArea, IntoLogRange, LineSeries,
    PathElement, SVGBackend, Text,
};
use plotters::style::{Color, IntoFont, RGBColor, ShapeStyle, WHITE};
use quorate_node::small_file::PUBLIC;

use super::{Measured, Range, Summary};
use crate::user_file;

mod against;

pub use against::{Tick, plot_against};

/// The width of the picture, and the height of its panels, in pixels.
const WIDTH: u32 = 960;
const PANEL_HEIGHT: u32 = 520;
/// The height of a line of the legend, in pixels.
const LEGEND_LINE: u32 = 22;
/// Each has a contrast of at least 3:1 on white.
const COLOURS: [(u8, u8, u8); 12] = [
    (0, 114, 178),
    (213, 94, 0),
    (0, 135, 98),
    (170, 51, 119),
    (68, 68, 68),
    (148, 112, 0),
    (102, 68, 204),
    (204, 34, 51),
    (0, 146, 160),
    (102, 128, 0),
    (128, 64, 32),
    (128, 128, 144),
];

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn = Result<(), Box<dyn Error>>;

/// The kind of a measurement's operations. Its `Debug` form is the caption of a chart.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Access {
    /// Puts, writes, transfers and other changes.
    Writes,
    /// Gets, reads and balances.
    Reads,
    /// Both, in one measurement.
    Mixed,
}

impl Access {
    /// The kind of this measurement's work.
    pub fn of(measured: &Measured) -> Self {
        match measured.work.rsplit(' ').next() {
            Some("get" | "read" | "balance") => Self::Reads,
            _ if measured.work.contains('+') => Self::Mixed,
            _ => Self::Writes,
        }
    }
}

/// The red, green and blue with which [`plot`] draws one of the measured systems.
pub fn colour(measured: &[Summary], system: &str) -> (u8, u8, u8) {
    let systems = measured.iter().map(|point| &point.median.system);
    let earlier: BTreeSet<_> = systems.take_while(|other| *other != system).collect();
    COLOURS[earlier.len() % COLOURS.len()]
}

/// Draws what was measured into an SVG file, with a panel for each kind of [`Access`]. Each system
/// and work has a solid line for the median, and a dashed one for the 99th percentile. Each point
/// is one number of clients, and its bars show the range of the rounds.
///
/// # Errors
///
/// If the file cannot be written, or nothing was measured.
pub fn plot(measured: &[Summary], title: &str, file: &Path) -> Result<(), Box<dyn Error>> {
    let svg = plot_to_string(measured, title)?;
    Ok(user_file::write(file, svg.as_bytes(), PUBLIC)?)
}

/// The picture of [`plot`], as an `<svg>` element.
///
/// # Errors
///
/// If nothing was measured.
pub fn plot_to_string(measured: &[Summary], title: &str) -> Result<String, Box<dyn Error>> {
    let name = |it: &Measured| format!("{}, {}", it.system, it.work);
    draw(measured, title, PANEL_HEIGHT, name, &draw_panel)
}

const NOTHING: &str = "nothing was measured";

/// The measurements that have one name in the legend.
struct Line<'a> {
    name: String,
    points: Vec<&'a Summary>,
    /// The index of each point among all measurements.
    indexes: Vec<usize>,
    colour: RGBColor,
    /// The number of earlier lines of the same system in the panel.
    variant: u32,
}

/// Draws a panel for each kind of [`Access`]. Its legend is below it, where it covers no data.
fn draw(
    measured: &[Summary],
    title: &str,
    height: u32,
    name: fn(&Measured) -> String,
    draw_panel: &dyn Fn(&Area<'_>, &[Line<'_>]) -> Drawn,
) -> Result<String, Box<dyn Error>> {
    let kinds = BTreeSet::from_iter(measured.iter().map(|it| Access::of(&it.median)));
    let panels = Vec::from_iter(kinds.iter().map(|kind| lines(measured, *kind, name)));
    let legend = LEGEND_LINE * (panels.iter().map(Vec::len).max().ok_or(NOTHING)? as u32 + 2);
    let text = |text, x, y| Text::new(text, (x, y), ("sans-serif", 16).into_font());
    let mut svg = String::new();
    {
        let area = SVGBackend::with_string(&mut svg, (WIDTH, height + legend)).into_drawing_area();
        area.fill(&WHITE)?;
        let areas = (area.titled(title, ("sans-serif", 20))?).split_evenly((1, panels.len()));
        for ((area, kind), lines) in areas.iter().zip(&kinds).zip(&panels) {
            let area = area.titled(&format!("{kind:?}"), ("sans-serif", 18))?;
            let (panel, below) = area.split_vertically(area.dim_in_pixel().1 - legend);
            draw_panel(&panel, lines)?;
            for (line, y) in lines.iter().zip((10..).step_by(LEGEND_LINE as usize)) {
                below.draw(&marker((88, y), line.colour, line.variant))?;
                below.draw(&text(line.name.clone(), 104, y - 6))?;
            }
        }
        let footnote = match measured[0].ranges.rounds {
            1 => "Each point is from one round.".to_owned(),
            count => format!("Each point is the median of {count} rounds. Bars show their range."),
        };
        area.draw(&text(footnote, 80, (height + legend - LEGEND_LINE) as i32))?;
        area.present()?;
    }
    Ok(svg)
}

/// A system's first line has dots. Its further variants have rings of growing size.
fn marker<P>(at: P, colour: RGBColor, variant: u32) -> Circle<P, u32> {
    let style = ShapeStyle {
        filled: variant == 0,
        ..colour.stroke_width(2)
    };
    Circle::new(at, 4 + 2 * variant, style)
}

/// An error bar. `place` gives the point for each of its two ends.
fn bar<P>(range: Range, colour: RGBColor, place: impl Fn(f64) -> P) -> PathElement<P> {
    PathElement::new(
        [range.min, range.max].map(place),
        colour.mix(0.45).stroke_width(5),
    )
}

fn lines(measured: &[Summary], kind: Access, name: fn(&Measured) -> String) -> Vec<Line<'_>> {
    let mut lines: Vec<Line<'_>> = Vec::new();
    for (index, point) in measured.iter().enumerate() {
        if Access::of(&point.median) != kind {
            continue;
        }
        let name = name(&point.median);
        if let Some(line) = lines.iter_mut().find(|line| line.name == name) {
            line.points.push(point);
            line.indexes.push(index);
            continue;
        }
        let system = &point.median.system;
        let (red, green, blue) = colour(measured, system);
        let is_earlier = |line: &&Line<'_>| line.points[0].median.system == *system;
        lines.push(Line {
            name,
            points: vec![point],
            indexes: vec![index],
            colour: RGBColor(red, green, blue),
            variant: lines.iter().filter(is_earlier).count() as u32,
        });
    }
    lines
}

/// A logarithmic axis around these ranges, with labels at round numbers that do not overlap.
fn axis(ranges: Vec<Range>) -> Result<WithKeyPoints<LogCoord<f64>>, &'static str> {
    let ends = ranges.iter().flat_map(|it| [it.min, it.max]);
    let values = || ends.clone().filter(|it| *it > 0.0);
    let least = values().reduce(f64::min).ok_or(NOTHING)?;
    let most = values().fold(least, f64::max);
    // A whole decade has three labels.
    let margin = (10.0 * least / most).sqrt().max(1.5);
    let range = least / margin..most * margin;
    let digits: &[u8] = if range.end / range.start < 1e3 {
        &[1, 2, 5]
    } else {
        &[1]
    };
    let decade = |exponent| {
        digits
            .iter()
            .map(move |digit| format!("{digit}e{exponent}"))
    };
    let round = (-4..=9)
        .flat_map(decade)
        .filter_map(|number| number.parse().ok());
    let ticks = round.filter(|tick| range.contains(tick)).collect();
    Ok(range.log_scale().with_key_points(ticks))
}

fn label(tick: &f64) -> String {
    match *tick {
        1e6.. => format!("{}M", tick / 1e6),
        1e3.. => format!("{}k", tick / 1e3),
        _ => tick.to_string(),
    }
}

fn draw_panel(area: &Area<'_>, lines: &[Line<'_>]) -> Drawn {
    let points = lines.iter().flat_map(|line| &line.points);
    let ranges = || points.clone().map(|it| it.ranges);
    let throughput = axis(ranges().map(|it| it.operations_per_second_range).collect())?;
    let latencies = ranges().flat_map(|it| [it.p50_milliseconds_range, it.p99_milliseconds_range]);
    let mut chart = ChartBuilder::on(area)
        .margin(16)
        .x_label_area_size(48)
        .y_label_area_size(64)
        .build_cartesian_2d(throughput, axis(latencies.collect())?)?;
    chart
        .configure_mesh()
        .label_style(("sans-serif", 16))
        .x_label_formatter(&label)
        .y_label_formatter(&label)
        .x_desc("operations per second (log scale)")
        .y_desc("latency in ms: median (solid), 99th percentile (dashed)")
        .draw()?;
    for line in lines {
        for Summary { median, ranges, .. } in &line.points {
            let horizontal = |x| (x, median.p50_milliseconds);
            let vertical = |y| (median.operations_per_second, y);
            chart.draw_series([
                bar(ranges.operations_per_second_range, line.colour, horizontal),
                bar(ranges.p50_milliseconds_range, line.colour, vertical),
                bar(ranges.p99_milliseconds_range, line.colour, vertical),
            ])?;
        }
        let figure = |latency: fn(&Measured) -> f64| {
            let medians = line.points.iter().map(|it| &it.median);
            Vec::from_iter(medians.map(|it| (it.operations_per_second, latency(it))))
        };
        let (median, tail) = (
            figure(|it| it.p50_milliseconds),
            figure(|it| it.p99_milliseconds),
        );
        chart.draw_series(LineSeries::new(median.clone(), line.colour.stroke_width(3)))?;
        chart.draw_series(DashedLineSeries::new(
            tail.clone(),
            5,
            4,
            line.colour.into(),
        ))?;
        chart.draw_series(
            median
                .into_iter()
                .map(|point| marker(point, line.colour, line.variant)),
        )?;
        chart.draw_series((tail.into_iter()).map(|it| Circle::new(it, 2, line.colour.filled())))?;
    }
    Ok(())
}
