//! Puts a title above a finished diagram.

use crate::reports::svg::Svg;

/// The height of the title, in pixels.
const HEIGHT: i32 = 28;

/// A document with `title` above `diagram`, which [`Sequence::draw`](super::Sequence::draw) has
/// returned.
pub fn with_title(diagram: &str, title: &str) -> String {
    let width = length(diagram, "width");
    let height = length(diagram, "height") + HEIGHT;
    let mut svg = Svg::default();
    svg.open(
        "svg",
        &[
            ("xmlns", &"http://www.w3.org/2000/svg"),
            ("class", &"quorate-diagram"),
            ("width", &width),
            ("height", &height),
            ("viewBox", &format!("0 0 {width} {height}")),
        ],
    );
    svg.text("title", &[], title);
    svg.words("quorate-name", (width / 2, HEIGHT / 2), title);
    svg.open("g", &[("transform", &format!("translate(0 {HEIGHT})"))]);
    format!("{}{diagram}</g></svg>", svg.finish())
}

/// An attribute of the diagram's root element.
fn length(diagram: &str, name: &str) -> i32 {
    let (_, rest) = diagram
        .split_once(&format!(" {name}=\""))
        .expect("a diagram states its size");
    let (number, _) = rest.split_once('"').expect("the value is quoted");
    number.parse().expect("the size is a number")
}
