//! The style sheet of a diagram, for dark and light backgrounds.

use crate::reports::shown::Colours;

/// Each colour's name, its value on a dark background, and its value on a light background.
const COLOURS: [(&str, &str, &str); 11] = [
    ("$paper", "#142b46", "#ffffff"),
    ("$ink", "#e7ecef", "#1b2733"),
    ("$faint", "#8ea5b9", "#5b6b7a"),
    ("$lane", "#5d7f9b", "#8a9aa8"),
    ("$message", "#8fc7ff", "#0b5cad"),
    ("$lost", "#ff9f5a", "#a84300"),
    ("$crash", "#ff8080", "#b3161b"),
    ("$recovery", "#5fe3e3", "#00696b"),
    ("$timer", "#f2e27a", "#735c00"),
    ("$disk", "#4f7ea8", "#cfdde9"),
    ("$durable", "#bbccdd", "#3b5269"),
];

/// The CSS of a diagram. Class names start with `quorate-`, to avoid clashes with the web page that
/// embeds the diagram.
///
/// `.main-flex-right` is a panel in Stateright's Explorer. `min-width: 0` makes a wide diagram
/// scroll there, instead of moving below the other content.
const STYLE: &str = "
.main-flex-right { min-width: 0; }
.quorate-diagram { font: 11px 'DejaVu Sans Mono', 'Liberation Mono', Menlo, Consolas, monospace; background: $paper; }
.quorate-diagram text { fill: $ink; stroke: $paper; stroke-width: 4px; paint-order: stroke;
  stroke-linejoin: round; dominant-baseline: central; }
.quorate-diagram line, .quorate-diagram path, .quorate-diagram circle { fill: none;
  stroke-linecap: round; stroke-linejoin: round; }
.quorate-diagram .quorate-beat { fill: $ink; opacity: 0; }
.quorate-diagram .quorate-left { text-anchor: end; }
.quorate-diagram .quorate-name { font-weight: bold; text-anchor: middle; }
.quorate-diagram .quorate-step { text-anchor: end; fill: $faint; }
.quorate-diagram .quorate-lane { stroke: $lane; stroke-width: 2; }
.quorate-diagram .quorate-down { stroke: $crash; stroke-width: 1.5; stroke-dasharray: 2 6; }
.quorate-diagram .quorate-activity { fill: $lane; }
.quorate-diagram .quorate-operation { fill: $recovery; }
.quorate-diagram .quorate-message { stroke: $message; stroke-width: 1.5; }
.quorate-diagram .quorate-head { fill: $message; stroke: none; }
.quorate-diagram .quorate-drop { stroke: $lost; stroke-width: 1.5; stroke-dasharray: 5 4; }
.quorate-diagram .quorate-drop-end { stroke: $lost; stroke-width: 2.5; }
.quorate-diagram .quorate-crash { stroke: $crash; stroke-width: 4; }
.quorate-diagram text.quorate-crash-text { fill: $crash; font-weight: bold; }
.quorate-diagram .quorate-recovery { stroke: $recovery; stroke-width: 3; fill: $paper; }
.quorate-diagram text.quorate-recovery-text { fill: $recovery; font-weight: bold; }
.quorate-diagram .quorate-timeout { stroke: $timer; stroke-width: 1.5; fill: $paper; }
.quorate-diagram text.quorate-timeout-text { fill: $timer; }
.quorate-diagram .quorate-dead-end { stroke: $crash; stroke-width: 2; stroke-dasharray: 10 4; }
.quorate-diagram text.quorate-dead-end-text { fill: $crash; font-weight: bold; }
.quorate-diagram .quorate-stabilisation { stroke: $recovery; stroke-width: 2; stroke-dasharray: 10 4; }
.quorate-diagram text.quorate-stabilisation-text { fill: $recovery; font-weight: bold; }
.quorate-diagram .quorate-cycle { stroke: $timer; stroke-width: 2; }
.quorate-diagram text.quorate-cycle-text { fill: $timer; font-weight: bold; }
.quorate-diagram .quorate-flush { stroke: $ink; fill: $disk; }
.quorate-diagram .quorate-durable { stroke: $durable; fill: $disk; }
.quorate-diagram text.quorate-durable-text { fill: $durable; }
.quorate-diagram .quorate-lost { stroke: $lost; stroke-width: 2; }
.quorate-diagram text.quorate-lost-text { fill: $lost; }
.quorate-diagram .quorate-in-flight { stroke: $message; stroke-width: 1.5; stroke-dasharray: 3 3; }
.quorate-diagram .quorate-in-flight-head { fill: $message; }
.quorate-diagram text.quorate-in-flight-text { fill: $message; font-style: italic; }
";

pub fn style(colours: Colours) -> String {
    let mut style = STYLE.to_owned();
    for (name, dark, light) in COLOURS {
        let value = match colours {
            Colours::Dark => dark,
            Colours::Light => light,
        };
        style = style.replace(name, value);
    }
    style
}
