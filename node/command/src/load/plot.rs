//! Throughput against latency, as a picture.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;

use plotters::coord::Shift;
use plotters::coord::combinators::{BindKeyPoints, LogCoord, WithKeyPoints};
use plotters::prelude::{
    ChartBuilder, Circle, DashedLineSeries, DrawingArea, IntoDrawingArea, IntoLogRange, LineSeries,
    SVGBackend, Text,
};
use plotters::style::{Color, IntoFont, RGBColor, ShapeStyle, WHITE};
use quorate_node::small_file::PUBLIC;

use super::Measured;
use crate::user_file;

mod against;

pub use against::plot_against;

/// The width of the picture, and the height of its panels, in pixels.
const SIZE: (u32, u32) = (960, 520);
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
pub fn colour(measured: &[Measured], system: &str) -> (u8, u8, u8) {
    let systems = measured.iter().map(|point| &point.system);
    let earlier: BTreeSet<_> = systems.take_while(|other| *other != system).collect();
    COLOURS[earlier.len() % COLOURS.len()]
}

/// Draws what was measured into an SVG file, with a panel for each kind of [`Access`]. Each system
/// and work has a solid line for the median, and a dashed one for the 99th percentile. Each point
/// is one number of clients.
///
/// # Errors
///
/// If the file cannot be written, or nothing was measured.
pub fn plot(measured: &[Measured], title: &str, file: &Path) -> Result<(), Box<dyn Error>> {
    let svg = plot_to_string(measured, title)?;
    Ok(user_file::write(file, svg.as_bytes(), PUBLIC)?)
}

/// The picture of [`plot`], as an `<svg>` element.
///
/// # Errors
///
/// If nothing was measured.
pub fn plot_to_string(measured: &[Measured], title: &str) -> Result<String, Box<dyn Error>> {
    let kinds = BTreeSet::from_iter(measured.iter().map(Access::of));
    let panels = Vec::from_iter(kinds.into_iter().map(|kind| (kind, lines(measured, kind))));
    let most_lines = panels.iter().map(|(_, lines)| lines.len()).max();
    let legend = LEGEND_LINE * (most_lines.ok_or(NOTHING)? as u32 + 1);
    let mut svg = String::new();
    {
        let area = SVGBackend::with_string(&mut svg, (SIZE.0, SIZE.1 + legend)).into_drawing_area();
        area.fill(&WHITE)?;
        let areas = (area.titled(title, ("sans-serif", 20))?).split_evenly((1, panels.len()));
        for (area, (kind, lines)) in areas.iter().zip(&panels) {
            let (chart, below) = area.split_vertically(area.dim_in_pixel().1 - legend);
            draw_panel(&chart, *kind, lines)?;
            draw_legend(&below, lines)?;
        }
        area.present()?;
    }
    Ok(svg)
}

const NOTHING: &str = "nothing was measured";

/// The points of one system and work.
struct Line<'a> {
    points: Vec<&'a Measured>,
    colour: RGBColor,
    /// The number of earlier lines of the same system in the panel.
    variant: u32,
}

/// A system's first line has dots. Its further variants have rings of growing size.
fn marker<P>(at: P, colour: RGBColor, variant: u32) -> Circle<P, u32> {
    let style = ShapeStyle {
        filled: variant == 0,
        ..colour.stroke_width(2)
    };
    Circle::new(at, 4 + 2 * variant, style)
}

fn lines(measured: &[Measured], kind: Access) -> Vec<Line<'_>> {
    let mut lines: Vec<Line<'_>> = Vec::new();
    for point in measured.iter().filter(|point| Access::of(point) == kind) {
        let of_system = |line: &Line<'_>| line.points[0].system == point.system;
        let variant = lines.iter().filter(|line| of_system(line)).count() as u32;
        let (red, green, blue) = colour(measured, &point.system);
        match (lines.iter_mut()).find(|line| of_system(line) && line.points[0].work == point.work) {
            Some(line) => line.points.push(point),
            None => lines.push(Line {
                points: vec![point],
                colour: RGBColor(red, green, blue),
                variant,
            }),
        }
    }
    lines
}

/// A logarithmic axis around these values, with labels at round numbers that do not overlap.
fn axis(values: Vec<f64>) -> Result<WithKeyPoints<LogCoord<f64>>, &'static str> {
    let values = || values.iter().copied().filter(|value| *value > 0.0);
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

fn draw_panel(area: &Area<'_>, kind: Access, lines: &[Line<'_>]) -> Drawn {
    let points = || lines.iter().flat_map(|line| &line.points);
    let throughput = axis(points().map(|it| it.operations_per_second).collect())?;
    let latencies = points().flat_map(|it| [it.p50_milliseconds, it.p99_milliseconds]);
    let mut chart = ChartBuilder::on(area)
        .caption(format!("{kind:?}"), ("sans-serif", 18))
        .margin(16)
        .x_label_area_size(48)
        .y_label_area_size(64)
        .build_cartesian_2d(throughput, axis(latencies.collect())?)?;
    chart
        .configure_mesh()
        .label_style(("sans-serif", 16))
        .x_label_formatter(&label)
        .y_label_formatter(&label)
        .x_desc("operations per second")
        .y_desc("latency in ms: median (solid), 99th percentile (dashed)")
        .draw()?;
    for line in lines {
        let figure = |latency: fn(&Measured) -> f64| {
            Vec::from_iter((line.points.iter()).map(|it| (it.operations_per_second, latency(it))))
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

/// The legend has an area of its own, so that it covers no data.
fn draw_legend(area: &Area<'_>, lines: &[Line<'_>]) -> Drawn {
    for (line, y) in lines.iter().zip((10..).step_by(LEGEND_LINE as usize)) {
        let Measured { system, work, .. } = line.points[0];
        let font = ("sans-serif", 16).into_font();
        area.draw(&marker((88, y), line.colour, line.variant))?;
        area.draw(&Text::new(format!("{system}, {work}"), (104, y - 6), font))?;
    }
    Ok(())
}
