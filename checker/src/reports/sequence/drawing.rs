//! Lays out a [`Sequence`] and draws it as SVG.
//!
//! A *lane* is the vertical lifeline of a process. The lanes share the diagram's width. A *beat*
//! holds the events of one process at one moment. Each beat has its own row, so labels never
//! overlap. A label goes on whichever side of its lane has more space, and wraps if necessary.
//! Arrows pass behind the labels.

use crate::reports::shown::Colours;
use crate::reports::svg::{Svg, wrapped};

use super::style::style;
use super::{Beat, End, Flight, Line, LineKind, Mark, Sequence, Span, TurningPoint};

type Point = (i32, i32);

/// The line height. Lengths are in pixels.
const LINE: i32 = 15;
/// The padding above and below the text in a row of the diagram.
const MARGIN: i32 = 10;
/// The vertical gap between rows of the diagram. Arrows slope down across it.
const GAP: i32 = 14;
/// The width of the column that has the steps' numbers.
const GUTTER: i32 = 66;
/// The minimum distance from that column to the first lifeline.
const FIRST: i32 = 50;
/// The left and right margin.
const SIDE: i32 = 12;
/// The gap between a lane and its text.
const INDENT: i32 = 14;
/// Like `INDENT`, but leaves space for an icon before the text.
const INDENT_SHAPE: i32 = 28;
const WIDTH_MIN: i32 = 320;
/// The minimum width of a line of text, in characters.
const CHARACTERS_MIN: usize = 12;

/// The width of a monospace character, in tenths of a pixel.
const CHARACTER: i32 = 67;

/// The width of a text, in pixels.
fn width(text: &str) -> i32 {
    i32::try_from(text.chars().count()).expect("a short text") * CHARACTER / 10
}

/// The vertical extent of one row of the diagram.
#[derive(Clone, Copy)]
struct Band {
    /// The y coordinate at which arrows arrive.
    top: i32,
    /// The y coordinate of the first line of text.
    first: i32,
    /// The y coordinate at which arrows leave.
    bottom: i32,
}

struct Placed<'a> {
    line: &'a Line,
    texts: Vec<String>,
    /// The anchor of the first line in `texts`. Text to the right of its lifeline starts at this
    /// point. Text to the left of its lifeline ends here.
    at: Point,
}

/// The positions of the diagram's lifelines (`lanes`), rows (`bands`) and text.
struct Layout<'a> {
    lanes: Vec<i32>,
    bands: Vec<Band>,
    /// The lines of text in each row of the diagram.
    placed: Vec<Vec<Placed<'a>>>,
    width: i32,
    /// The y coordinate at which the lifelines begin, below their names.
    top: i32,
    /// The y coordinate at which the lifelines end.
    bottom: i32,
}

impl<'a> Layout<'a> {
    fn new(sequence: &'a Sequence, width: u16) -> Self {
        let count = i32::try_from(sequence.lanes.len()).expect("few processes");
        let names = sequence.lanes.iter().map(|name| self::width(name) + 8);
        let widest = names.max().unwrap_or(0);
        // A name is centred on its lane, so the outer lanes need room for half a name.
        let (left, right) = ((GUTTER + FIRST).max(widest / 2), widest / 2);
        let width = i32::from(width).max(WIDTH_MIN.max(left + count * SIDE + right));
        // Limit the spacing so that the last lifeline stays inside the right margin. That lifeline
        // is at `left + (count - 3/4) * apart`.
        let apart_max = 4 * (width - left - right) / (4 * count - 3).max(1);
        let apart = apart_max.min((width - SIDE - left) / count.max(1));
        let lanes = (0..count).map(|lane| left + apart / 4 + lane * apart);
        let mut layout = Self {
            lanes: lanes.collect(),
            bands: Vec::new(),
            placed: Vec::new(),
            width,
            top: 0,
            bottom: 0,
        };
        // Names that would overlap are staggered vertically.
        let levels = (widest + apart - 1) / apart.max(1);
        layout.top = 26 + levels.max(1) * LINE;
        let mut top = layout.top + MARGIN;
        for beat in &sequence.beats {
            let first = top + MARGIN;
            let mut next = first;
            if let Some(turning_point) = &beat.turning_point {
                next += LINE * i32::try_from(layout.label(turning_point).len()).expect("few lines");
            }
            let mut placed = Vec::new();
            for line in &beat.lines {
                let lane = beat.lane.expect("text stands beside a lane");
                let (x, room) = layout.room(lane, indent(line.kind));
                let texts = wrapped(&line.text, room);
                let lines = i32::try_from(texts.len()).expect("few lines");
                placed.push(Placed {
                    line,
                    texts,
                    at: (x, next),
                });
                next += lines * LINE;
            }
            let bottom = next.max(first + LINE) - LINE + MARGIN;
            layout.placed.push(placed);
            layout.bands.push(Band { top, first, bottom });
            top = bottom + GAP;
        }
        layout.bottom = top;
        layout
    }

    /// Wraps the label of a global event, such as stabilisation, to the diagram's width.
    fn label(&self, turning_point: &TurningPoint) -> Vec<String> {
        let room = (self.width - SIDE - GUTTER - INDENT) * 10 / CHARACTER;
        wrapped(&turning_point.text(), room.unsigned_abs() as usize)
    }

    fn is_left(&self, lane: usize) -> bool {
        self.lanes[lane] > (self.width + GUTTER) / 2
    }

    /// The x coordinate at which a lane's text is anchored, and the available width in characters.
    fn room(&self, lane: usize, indent: i32) -> (i32, usize) {
        let (x, room) = match self.is_left(lane) {
            true => (
                self.lanes[lane] - indent,
                self.lanes[lane] - indent - GUTTER,
            ),
            false => {
                let x = self.lanes[lane] + indent;
                (x, self.width - SIDE - x)
            }
        };
        let characters = usize::try_from(room * 10 / CHARACTER).unwrap_or(0);
        (x, characters.max(CHARACTERS_MIN))
    }

    /// Returns the x coordinate at which the arrow of a lost message ends: halfway between the
    /// receiver's lifeline and the adjacent one on the sender's side.
    fn beside(&self, from: usize, to: usize) -> i32 {
        let neighbour = match from.cmp(&to) {
            std::cmp::Ordering::Less => self.lanes[to - 1],
            std::cmp::Ordering::Greater => self.lanes[to + 1],
            std::cmp::Ordering::Equal => self.lanes[to] - FIRST,
        };
        i32::midpoint(neighbour, self.lanes[to])
    }
}

fn indent(kind: LineKind) -> i32 {
    match kind {
        LineKind::Heading(_) => INDENT,
        _ => INDENT_SHAPE,
    }
}

impl Sequence {
    /// Draws the diagram as an SVG element that is about `width` pixels wide.
    pub fn draw(&self, width: u16, colours: Colours) -> String {
        let layout = Layout::new(self, width);
        let (legend, height) = legend(&layout);
        let mut svg = Svg::default();
        svg.open(
            "svg",
            &[
                ("xmlns", &"http://www.w3.org/2000/svg"),
                ("class", &"quorate-diagram"),
                ("width", &layout.width),
                ("height", &height),
                ("viewBox", &format!("0 0 {} {height}", layout.width)),
            ],
        );
        svg.text("style", &[], &style(colours));
        svg.open("g", &[("class", &"quorate-steps")]);
        for (beat, band) in self.beats.iter().zip(&layout.bands) {
            draw_ground(&mut svg, &layout, beat, *band);
        }
        self.draw_lanes(&mut svg, &layout);
        for span in &self.spans {
            draw_span(&mut svg, &layout, span);
        }
        for flight in &self.flights {
            draw_flight(&mut svg, &layout, flight);
        }
        for (number, beat) in self.beats.iter().enumerate() {
            draw_beat(&mut svg, &layout, beat, number);
        }
        svg.close("g");
        draw_legend(&mut svg, &legend);
        svg.close("svg");
        svg.finish()
    }

    fn draw_lanes(&self, svg: &mut Svg, layout: &Layout<'_>) {
        let (top, foot) = (layout.top, layout.bottom);
        let levels = usize::try_from((top - 26) / LINE).expect("at least one");
        for (number, (lane, &x)) in self.lanes.iter().zip(&layout.lanes).enumerate() {
            let level = i32::try_from(number % levels).expect("few levels");
            svg.words("quorate-name", (x, 12 + (level + 1) * LINE), lane);
            let mut y = top;
            for outage in self.outages.iter().filter(|o| o.lane == number) {
                let down = layout.bands[outage.from].first;
                let up = outage.to.map_or(foot, |beat| layout.bands[beat].first);
                svg.line("quorate-lane", (x, y), (x, down));
                svg.line("quorate-down", (x, down), (x, up));
                y = up;
            }
            svg.line("quorate-lane", (x, y), (x, foot));
        }
    }
}

fn draw_ground(svg: &mut Svg, layout: &Layout<'_>, beat: &Beat, band: Band) {
    svg.leaf(
        "rect",
        &[
            ("class", &"quorate-beat"),
            ("data-step", &beat.step),
            ("x", &0),
            ("y", &(band.top - GAP / 2)),
            ("width", &layout.width),
            ("height", &(band.bottom - band.top + GAP)),
        ],
    );
}

/// Draws an operation as a bar on the side of its lane that has no text.
fn draw_span(svg: &mut Svg, layout: &Layout<'_>, span: &Span) {
    let side = if layout.is_left(span.lane) { 1 } else { -1 };
    let column = i32::try_from(span.column).expect("few clients");
    let top = layout.bands[span.from].top;
    let bottom = span
        .to
        .map_or(layout.bottom, |beat| layout.bands[beat].bottom);
    svg.leaf(
        "rect",
        &[
            ("class", &"quorate-operation"),
            ("x", &(layout.lanes[span.lane] - 3 + side * 8 * column)),
            ("y", &top),
            ("width", &6),
            ("height", &(bottom - top)),
            ("rx", &2),
        ],
    );
}

fn draw_beat(svg: &mut Svg, layout: &Layout<'_>, beat: &Beat, number: usize) {
    let band = layout.bands[number];
    if beat.is_first {
        let step = match beat.step {
            0 => "start".to_owned(),
            step => step.to_string(),
        };
        svg.words("quorate-step", (SIDE + 28, band.first), &step);
    }
    if let (Some(lane), Some(mark)) = (beat.lane, beat.mark) {
        draw_mark(svg, (layout.lanes[lane], band.first), band, mark);
    }
    if let Some(turning_point) = &beat.turning_point {
        draw_turning_point(svg, layout, band, turning_point);
    }
    for placed in &layout.placed[number] {
        let lane = beat.lane.expect("text stands beside a lane");
        draw_line(svg, layout.lanes[lane], layout.is_left(lane), placed);
    }
}

/// Draws the symbol for the event that caused a process to act.
fn draw_mark(svg: &mut Svg, at: Point, band: Band, mark: Mark) {
    let (x, _) = at;
    if mark != Mark::Crash {
        svg.leaf(
            "rect",
            &[
                ("class", &"quorate-activity"),
                ("x", &(x - 3)),
                ("y", &band.top),
                ("width", &6),
                ("height", &(band.bottom - band.top)),
                ("rx", &2),
            ],
        );
    }
    match mark {
        Mark::Delivery => {}
        Mark::Timeout => svg.clock("quorate-timeout", at),
        Mark::Crash => svg.cross("quorate-crash", at, 8),
        Mark::Recovery => svg.ring("quorate-recovery", at, 7),
    }
}

/// Draws a global event, such as stabilisation, as a labelled line across the diagram.
fn draw_turning_point(
    svg: &mut Svg,
    layout: &Layout<'_>,
    band: Band,
    turning_point: &TurningPoint,
) {
    let class = match turning_point {
        TurningPoint::Stabilisation => "quorate-stabilisation",
        TurningPoint::Cycle => "quorate-cycle",
        TurningPoint::DeadEnd => "quorate-dead-end",
    };
    let (left, right) = (GUTTER - 20, layout.width - SIDE);
    let above = band.first - LINE * 2 / 3;
    svg.line(class, (left, above), (right, above));
    let text = format!("{class}-text");
    for (row, line) in (0..).zip(layout.label(turning_point)) {
        let at = (GUTTER + INDENT, band.first + row * LINE);
        svg.words(&text, at, &line);
    }
}

/// Draws a message's arrow. A message to the sender itself is drawn as an arc.
fn draw_flight(svg: &mut Svg, layout: &Layout<'_>, flight: &Flight) {
    let start = (layout.lanes[flight.from], layout.bands[flight.sent].bottom);
    let (class, end) = match flight.end {
        End::Delivered(beat) => {
            let side = if flight.from <= flight.to { -4 } else { 4 };
            let x = layout.lanes[flight.to] + side;
            ("quorate-message", (x, layout.bands[beat].top))
        }
        End::Lost(beat) => {
            let x = layout.beside(flight.from, flight.to);
            ("quorate-drop", (x, layout.bands[beat].top))
        }
    };
    svg.open("g", &[]);
    svg.text("title", &[], &flight.text);
    let comes_from = if flight.from == flight.to {
        let bend = (start.0 - FIRST, i32::midpoint(start.1, end.1));
        let way = format!(
            "M{} {}Q{} {} {} {}",
            start.0, start.1, bend.0, bend.1, end.0, end.1
        );
        svg.path(class, &way);
        bend
    } else {
        svg.line(class, start, end);
        start
    };
    match flight.end {
        End::Delivered(_) => svg.head("quorate-head", comes_from, end),
        End::Lost(_) => svg.cross("quorate-drop-end", end, 5),
    }
    svg.close("g");
}

fn draw_line(svg: &mut Svg, lane: i32, is_left: bool, placed: &Placed<'_>) {
    let Placed { line, texts, at } = placed;
    let side = if is_left { -1 } else { 1 };
    let shape = (lane + side * (INDENT + 4), at.1);
    let class = match line.kind {
        LineKind::Heading(Mark::Delivery) => "quorate-message-text",
        LineKind::Heading(Mark::Timeout) => "quorate-timeout-text",
        LineKind::Heading(Mark::Crash) => "quorate-crash-text",
        LineKind::Heading(Mark::Recovery) => "quorate-recovery-text",
        LineKind::Durable => {
            svg.disk("quorate-durable", shape, 4);
            "quorate-durable-text"
        }
        LineKind::Lost => {
            svg.cross("quorate-lost", shape, 3);
            "quorate-lost-text"
        }
        LineKind::InFlight => {
            in_flight(svg, shape);
            "quorate-in-flight-text"
        }
    };
    let class = match is_left {
        true => format!("{class} quorate-left"),
        false => class.to_owned(),
    };
    for (y, text) in (at.1..).step_by(LINE as usize).zip(texts) {
        svg.words(&class, (at.0, y), text);
    }
}

/// Draws a dashed arrow, the icon for a message that has not arrived.
fn in_flight(svg: &mut Svg, (x, y): Point) {
    svg.line("quorate-in-flight", (x - 7, y), (x + 2, y));
    svg.head("quorate-in-flight-head", (x - 7, y), (x + 7, y));
}

/// Draws an icon at a point.
type Shape = fn(&mut Svg, Point);
/// The position, text and icon of a legend entry.
type Entry = (Point, &'static str, Shape);

/// Returns the legend's entries, and the height of the whole diagram including the legend.
fn legend(layout: &Layout<'_>) -> (Vec<Entry>, i32) {
    let entries: [(&str, Shape); 7] = [
        ("message", |svg, (x, y)| {
            svg.line("quorate-message", (x - 9, y), (x + 7, y));
            svg.head("quorate-head", (x - 9, y), (x + 9, y));
        }),
        ("in flight", in_flight),
        ("lost", |svg, (x, y)| {
            svg.line("quorate-drop", (x - 12, y), (x + 4, y));
            svg.cross("quorate-drop-end", (x + 4, y), 5);
        }),
        ("crash", |svg, at| svg.cross("quorate-crash", at, 6)),
        ("recovery", |svg, at| svg.ring("quorate-recovery", at, 6)),
        ("timer", |svg, at| svg.clock("quorate-timeout", at)),
        ("on disk", |svg, at| svg.disk("quorate-flush", at, 5)),
    ];
    let (mut x, mut y) = (SIDE + 12, layout.bottom + 22);
    let mut placed = Vec::new();
    for (text, shape) in entries {
        let space = 16 + width(text);
        if x + space > layout.width - SIDE && x > SIDE + 12 {
            (x, y) = (SIDE + 12, y + 20);
        }
        placed.push(((x, y), text, shape));
        x += space + 28;
    }
    (placed, y + 16)
}

fn draw_legend(svg: &mut Svg, legend: &[Entry]) {
    svg.open("g", &[("class", &"quorate-legend")]);
    for &((x, y), text, shape) in legend {
        shape(svg, (x, y));
        svg.words("quorate-number-text", (x + 16, y), text);
    }
    svg.close("g");
}
