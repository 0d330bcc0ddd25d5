//! The picture of the experiment: answered operations over time, a row for each kind and a column for each side.

use std::error::Error;

use plotters::coord::Shift;
use plotters::prelude::{
    ChartBuilder, DrawingArea, IntoDrawingArea, LineSeries, Rectangle, SVGBackend, Text,
};
use plotters::style::{BLACK, Color, IntoFont, RGBColor, TextStyle, WHITE};

use super::Outcome;
use super::clients::{Counted, Counts, SLOT};
use crate::output::table::wrap;

/// Width of the picture, in pixels.
const WIDTH: u32 = 1200;
/// Height of the lines above, and of each kind.
const HEAD: u32 = 64;
const ROW: u32 = 76;
/// Width of a kind's name, and of the picture of a side. What is left is for what the history says.
const NAME: u32 = 230;
const SIDE: u32 = 320;

const CUT: RGBColor = RGBColor(235, 232, 225);
const WRITES: RGBColor = RGBColor(29, 95, 168);
const READS: RGBColor = RGBColor(46, 139, 87);
const ERRORS: RGBColor = RGBColor(200, 48, 40);

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn = Result<(), Box<dyn Error>>;

/// The picture of the results.
pub(super) fn svg(outcomes: &[Outcome]) -> Result<String, Box<dyn Error>> {
    let mut svg = String::new();
    draw(outcomes, &mut svg)?;
    Ok(svg)
}

fn draw(outcomes: &[Outcome], svg: &mut String) -> Drawn {
    let height = HEAD + ROW * outcomes.len() as u32;
    let area = SVGBackend::with_string(svg, (WIDTH, height)).into_drawing_area();
    area.fill(&WHITE)?;
    let (head, rows) = area.split_vertically(HEAD);
    draw_head(&head)?;
    let most = outcomes.iter().flat_map(|outcome| &outcome.sides);
    let most = most.flat_map(|side| &side.slots);
    let most = most.map(|slot| slot.writes.max(slot.reads)).max();
    let most = per_second(most.unwrap_or_default().max(1));
    for (row, outcome) in rows.split_evenly((outcomes.len(), 1)).iter().zip(outcomes) {
        let (name, rest) = row.split_horizontally(NAME);
        let (one, rest) = rest.split_horizontally(SIDE);
        let (other, verdict) = rest.split_horizontally(SIDE);
        lines(&name, outcome.title, 13, 26)?;
        draw_side(&one, &outcome.sides[0], outcome.phase_seconds, most)?;
        draw_side(&other, &outcome.sides[1], outcome.phase_seconds, most)?;
        let agreement = match outcome.agreed_after_seconds {
            Some(time) => format!("converged {time:.2} s after healing"),
            None => "did not converge".to_owned(),
        };
        lines(&verdict, &outcome.verdict(), 13, 52)?;
        verdict.draw(&Text::new(agreement, (12, 54), font(11)))?;
    }
    area.present()?;
    Ok(())
}

fn draw_head(head: &Area<'_>) -> Drawn {
    let text = |text: &str, x: u32, y, style: TextStyle<'static>| {
        head.draw(&Text::new(text.to_owned(), (x as i32, y), style))
    };
    text("operations per second:", 12, 10, font(13))?;
    text("writes", 200, 10, font(13).color(&WRITES))?;
    text("reads", 246, 10, font(13).color(&READS))?;
    text("errors", 286, 10, font(13).color(&ERRORS))?;
    text("(grey: the network is partitioned)", 330, 10, font(13))?;
    text("majority side", NAME, 38, font(14))?;
    text("minority side", NAME + SIDE, 38, font(14))?;
    text(
        "consistency of the history",
        NAME + 2 * SIDE + 12,
        38,
        font(14),
    )?;
    Ok(())
}

fn font(size: u32) -> TextStyle<'static> {
    ("sans-serif", size).into_font().color(&BLACK)
}

/// Text in lines of so many characters at most, broken at spaces.
fn lines(area: &Area<'_>, text: &str, size: u32, length: usize) -> Drawn {
    for (line, y) in wrap(text, length).into_iter().zip((12..).step_by(16)) {
        area.draw(&Text::new(line, (12, y), font(size)))?;
    }
    Ok(())
}

fn per_second(count: u32) -> f64 {
    f64::from(count) / SLOT.as_secs_f64()
}

/// Draws the operations of a side: a point for each tenth of a second.
fn draw_side(area: &Area<'_>, side: &Counted, phase: f64, most: f64) -> Drawn {
    let mut chart = ChartBuilder::on(area)
        .margin(6)
        .y_label_area_size(34)
        .build_cartesian_2d(0.0..3.0 * phase, 0.0..most * 1.1)?;
    chart.draw_series([Rectangle::new(
        [(phase, 0.0), (2.0 * phase, most * 1.1)],
        CUT.filled(),
    )])?;
    chart
        .configure_mesh()
        .disable_mesh()
        .y_labels(3)
        .y_label_formatter(&|value| format!("{value:.0}"))
        .draw()?;
    let end = (3.0 * phase / SLOT.as_secs_f64()).round() as usize;
    let mut draw = |color: RGBColor, count: fn(&Counts) -> u32| {
        let slots = (0..end).map(|slot| side.slots.get(slot).map_or(0, count));
        let points = slots.enumerate().map(|(slot, count)| {
            let middle = (slot as f64 + 0.5) * SLOT.as_secs_f64();
            (middle, per_second(count))
        });
        chart
            .draw_series(LineSeries::new(points, color.stroke_width(2)))
            .map(drop)
    };
    draw(ERRORS, |counts| counts.errors)?;
    draw(READS, |counts| counts.reads)?;
    draw(WRITES, |counts| counts.writes)?;
    Ok(())
}
