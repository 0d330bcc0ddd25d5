//! Timelines on one time axis, with a row for each protocol and a column for each of its cases.

use std::error::Error;

use anyhow::{Result, anyhow};
use plotters::coord::Shift;
use plotters::prelude::{
    ChartBuilder, DrawingArea, IntoDrawingArea, LineSeries, Rectangle, SVGBackend, Text,
};
use plotters::style::{BLACK, Color, IntoFont, RGBColor, TextStyle, WHITE};

use super::{Counts, SLOT};
use crate::output::table::wrap;

/// The heights in pixels of the lines above the rows, of each row, and of the line below.
const HEAD: u32 = 84;
const ROW: u32 = 116;
const FOOT: u32 = 24;
/// The widths in pixels of a row's name, of each chart, and of the remarks.
const NAME: u32 = 130;
const CHART: u32 = 370;
const REMARKS: u32 = 330;

const FAULT: RGBColor = RGBColor(235, 232, 225);
const WRITES: RGBColor = RGBColor(29, 95, 168);
const READS: RGBColor = RGBColor(46, 139, 87);
const ERRORS: RGBColor = RGBColor(200, 48, 40);

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn = Result<(), Box<dyn Error>>;

pub(crate) struct Picture<'a> {
    /// A sentence about the load and the fault.
    pub(crate) caption: String,
    pub(crate) columns: Vec<&'a str>,
    pub(crate) phase_seconds: f64,
    pub(crate) has_reads: bool,
    pub(crate) rows: Vec<Strip<'a>>,
}

/// The row of one protocol.
pub(crate) struct Strip<'a> {
    pub(crate) title: &'a str,
    /// The slots of a timeline for each column.
    pub(crate) charts: Vec<&'a [Counts]>,
    pub(crate) remarks: Vec<String>,
}

impl Picture<'_> {
    pub(crate) fn svg(&self) -> Result<String> {
        let mut svg = String::new();
        self.draw(&mut svg).map_err(|error| anyhow!("{error}"))?;
        Ok(svg)
    }

    fn draw(&self, svg: &mut String) -> Drawn {
        let charts_width = CHART * self.columns.len() as u32;
        let rows_height = ROW * self.rows.len() as u32;
        let size = (NAME + charts_width + REMARKS, HEAD + rows_height + FOOT);
        let area = SVGBackend::with_string(svg, size).into_drawing_area();
        area.fill(&WHITE)?;
        self.draw_captions(&area)?;
        let slots = self
            .rows
            .iter()
            .flat_map(|row| &row.charts)
            .copied()
            .flatten();
        let most = slots.map(|slot| slot.writes.max(slot.reads)).max();
        let most = per_second(most.unwrap_or_default().max(1));
        let areas = area
            .margin(HEAD, FOOT, 0, 0)
            .split_evenly((self.rows.len(), 1));
        for (area, row) in areas.iter().zip(&self.rows) {
            let (name, rest) = area.split_horizontally(NAME);
            let (charts, remarks) = rest.split_horizontally(charts_width);
            lines(&name, wrap(row.title, 17))?;
            for (area, slots) in charts
                .split_evenly((1, row.charts.len()))
                .iter()
                .zip(&row.charts)
            {
                self.draw_chart(area, slots, most)?;
            }
            lines(
                &remarks,
                row.remarks.iter().flat_map(|it| wrap(it, 48)).collect(),
            )?;
        }
        Ok(area.present()?)
    }

    fn draw_captions(&self, area: &Area<'_>) -> Drawn {
        let text = |text: &str, x: u32, y: u32, colour: &RGBColor| {
            area.draw(&Text::new(
                text.to_owned(),
                (x as i32, y as i32),
                font(colour),
            ))
        };
        text(&self.caption, 12, 10, &BLACK)?;
        text("Operations per second:", 12, 32, &BLACK)?;
        text("writes", 170, 32, &WRITES)?;
        text("errors", 224, 32, &ERRORS)?;
        if self.has_reads {
            text("reads", 278, 32, &READS)?;
        }
        for (index, column) in (0..).zip(&self.columns) {
            let left = NAME + index * CHART;
            text(column, left + 50, HEAD - 18, &BLACK)?;
            text(
                "time in seconds",
                left + 150,
                area.dim_in_pixel().1 - FOOT,
                &BLACK,
            )?;
        }
        Ok(())
    }

    /// Draws a point for each tenth of a second.
    fn draw_chart(&self, area: &Area<'_>, slots: &[Counts], most: f64) -> Drawn {
        let phase = self.phase_seconds;
        let mut chart = ChartBuilder::on(area)
            .margin(6)
            .x_label_area_size(18)
            .y_label_area_size(48)
            .build_cartesian_2d(0.0..3.0 * phase, 0.0..most * 1.1)?;
        let corners = [(phase, 0.0), (2.0 * phase, most * 1.1)];
        chart.draw_series([Rectangle::new(corners, FAULT.filled())])?;
        chart
            .configure_mesh()
            .disable_mesh()
            .label_style(("sans-serif", 14))
            .y_labels(4)
            .x_label_formatter(&|seconds| format!("{}", (seconds * 1e4).round() / 1e4))
            .y_label_formatter(&|value| format!("{value:.0}"))
            .draw()?;
        let end = (3.0 * phase / SLOT.as_secs_f64()).round() as usize;
        let mut draw = |colour: RGBColor, count: fn(&Counts) -> u32| {
            let points = (0..end).map(|slot| {
                let middle = (slot as f64 + 0.5) * SLOT.as_secs_f64();
                (middle, per_second(slots.get(slot).map_or(0, count)))
            });
            chart
                .draw_series(LineSeries::new(points, colour.stroke_width(2)))
                .map(drop)
        };
        draw(ERRORS, |counts| counts.errors)?;
        if self.has_reads {
            draw(READS, |counts| counts.reads)?;
        }
        Ok(draw(WRITES, |counts| counts.writes)?)
    }
}

fn font(colour: &RGBColor) -> TextStyle<'static> {
    ("sans-serif", 16).into_font().color(colour)
}

fn lines(area: &Area<'_>, lines: Vec<String>) -> Drawn {
    for (line, y) in lines.into_iter().zip((10..).step_by(17)) {
        area.draw(&Text::new(line, (12, y), font(&BLACK)))?;
    }
    Ok(())
}

fn per_second(count: u32) -> f64 {
    f64::from(count) / SLOT.as_secs_f64()
}
