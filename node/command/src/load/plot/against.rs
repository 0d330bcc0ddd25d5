//! Throughput and latency against a setting, such as the number of nodes.

use std::collections::BTreeSet;
use std::error::Error;

use plotters::coord::combinators::BindKeyPoints;
use plotters::prelude::{ChartBuilder, IntoDrawingArea, LineSeries, SVGBackend, Text};
use plotters::style::{Color, IntoFont, RGBColor, WHITE};

use super::{
    Access, Area, Drawn, LEGEND_LINE, Measured, NOTHING, SIZE, axis, colour, label, marker,
};

/// The height of a chart, in pixels.
const CHART_HEIGHT: u32 = 340;

/// A figure that has a chart of its own.
struct Figure {
    caption: &'static str,
    of: fn(&Measured) -> f64,
}

const FIGURES: [Figure; 2] = [
    Figure {
        caption: "operations per second",
        of: |it| it.operations_per_second,
    },
    Figure {
        caption: "median latency in ms",
        of: |it| it.p50_milliseconds,
    },
];

/// The measurements of one system, work and number of clients, with the setting's values.
struct Series<'a> {
    first: &'a Measured,
    points: Vec<&'a (f64, Measured)>,
    colour: RGBColor,
    /// The number of earlier series of the same system in the column.
    variant: u32,
}

/// Draws each measurement at its value of a setting, as an `<svg>` element. `setting` is the caption
/// of the horizontal axis. Each kind of [`Access`] has a column, with throughput above latency.
///
/// This function is public for the `quorate` program, and may change in any release.
///
/// # Errors
///
/// If nothing was measured.
pub fn plot_against(
    points: &[(f64, Measured)],
    setting: &str,
    title: &str,
) -> Result<String, Box<dyn Error>> {
    let kinds = BTreeSet::from_iter(points.iter().map(|(_, it)| Access::of(it)));
    let columns = Vec::from_iter(kinds.into_iter().map(|kind| (kind, series(points, kind))));
    let most_series = columns.iter().map(|(_, all)| all.len()).max();
    let legend = LEGEND_LINE * (most_series.ok_or(NOTHING)? as u32 + 1);
    let size = (SIZE.0, 2 * CHART_HEIGHT + legend);
    let mut svg = String::new();
    {
        let area = SVGBackend::with_string(&mut svg, size).into_drawing_area();
        area.fill(&WHITE)?;
        let areas = (area.titled(title, ("sans-serif", 20))?).split_evenly((1, columns.len()));
        for (area, (kind, all)) in areas.iter().zip(&columns) {
            let area = area.titled(&format!("{kind:?}"), ("sans-serif", 18))?;
            let (charts, below) = area.split_vertically(area.dim_in_pixel().1 - legend);
            for (chart, figure) in charts.split_evenly((2, 1)).iter().zip(&FIGURES) {
                draw_chart(chart, figure, setting, all)?;
            }
            draw_legend(&below, all)?;
        }
        area.present()?;
    }
    Ok(svg)
}

fn series(points: &[(f64, Measured)], kind: Access) -> Vec<Series<'_>> {
    let measured = Vec::from_iter(points.iter().map(|(_, it)| it.clone()));
    let mut all: Vec<Series<'_>> = Vec::new();
    for point @ (_, own) in points.iter().filter(|(_, it)| Access::of(it) == kind) {
        let of_system = |series: &Series<'_>| series.first.system == own.system;
        let has_load = |it: &Measured| (&it.work, it.clients) == (&own.work, own.clients);
        if let Some(series) = all
            .iter_mut()
            .find(|it| of_system(it) && has_load(it.first))
        {
            series.points.push(point);
            continue;
        }
        let (red, green, blue) = colour(&measured, &own.system);
        all.push(Series {
            first: own,
            points: vec![point],
            colour: RGBColor(red, green, blue),
            variant: all.iter().filter(|it| of_system(it)).count() as u32,
        });
    }
    for series in &mut all {
        (series.points).sort_by(|(one, _), (other, _)| one.total_cmp(other));
    }
    all
}

/// Plotters lets only an axis of integers choose its own ticks.
fn thousandths(value: f64) -> i64 {
    (value * 1e3).round() as i64
}

fn draw_chart(area: &Area<'_>, figure: &Figure, setting: &str, all: &[Series<'_>]) -> Drawn {
    let points = all.iter().flat_map(|series| &series.points);
    let figures = axis(points.clone().map(|(_, it)| (figure.of)(it)).collect())?;
    let mut values = Vec::from_iter(points.map(|(value, _)| thousandths(*value)));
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
        .x_label_formatter(&|it| label(&(*it as f64 / 1e3)))
        .y_label_formatter(&label)
        .x_desc(setting)
        .y_desc(figure.caption)
        .draw()?;
    for series in all {
        let line = series
            .points
            .iter()
            .map(|(x, it)| (thousandths(*x), (figure.of)(it)));
        chart.draw_series(LineSeries::new(line.clone(), series.colour.stroke_width(2)))?;
        chart.draw_series(line.map(|point| marker(point, series.colour, series.variant)))?;
    }
    Ok(())
}

fn draw_legend(area: &Area<'_>, all: &[Series<'_>]) -> Drawn {
    for (series, y) in all.iter().zip((10..).step_by(LEGEND_LINE as usize)) {
        let Measured {
            system,
            work,
            clients,
            ..
        } = series.first;
        let plural = if *clients == 1 { "" } else { "s" };
        let text = format!("{system}, {work}, {clients} client{plural}");
        area.draw(&marker((88, y), series.colour, series.variant))?;
        area.draw(&Text::new(
            text,
            (104, y - 6),
            ("sans-serif", 16).into_font(),
        ))?;
    }
    Ok(())
}
