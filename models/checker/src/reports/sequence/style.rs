//! The style sheet of a diagram, for dark and light backgrounds.

use crate::reports::shown::Colours;

/// Each colour's name, its value on a dark background, and its value on a light background.
const COLOURS: [(&str, &str, &str); 14] = [
    ("$paper", "#142b46", "#ffffff"),
    ("$ink", "#e7ecef", "#1b2733"),
    ("$faint", "#8ea5b9", "#5b6b7a"),
    ("$lane", "#5d7f9b", "#8a9aa8"),
    ("$message", "#8fc7ff", "#0b5cad"),
    ("$request", "#cdb4ff", "#6b3fc0"),
    ("$lost", "#ff9f5a", "#a84300"),
    ("$crash", "#ff8080", "#b3161b"),
    ("$recovery", "#5fe3e3", "#00696b"),
    ("$timer", "#f2e27a", "#735c00"),
    ("$disk", "#4f7ea8", "#cfdde9"),
    ("$durable", "#bbccdd", "#3b5269"),
    ("$commit", "#7ee08a", "#14702a"),
    ("$told", "#fff9d1", "#5c4a00"),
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
.quorate-diagram .quorate-message { stroke: $message; stroke-width: 1.5; }
.quorate-diagram .quorate-head { fill: $message; stroke: none; }
.quorate-diagram .quorate-application, .quorate-diagram .quorate-request { stroke: $request; stroke-width: 1.5; stroke-dasharray: 1 4; }
.quorate-diagram .quorate-request-head { fill: $request; stroke: none; }
.quorate-diagram text.quorate-request-text { fill: $request; }
.quorate-diagram .quorate-drop { stroke: $lost; stroke-width: 1.5; stroke-dasharray: 5 4; }
.quorate-diagram .quorate-drop-end { stroke: $lost; stroke-width: 2.5; }
.quorate-diagram .quorate-crash { stroke: $crash; stroke-width: 4; }
.quorate-diagram text.quorate-crash-text { fill: $crash; font-weight: bold; }
.quorate-diagram .quorate-recovery { stroke: $recovery; stroke-width: 3; fill: $paper; }
.quorate-diagram text.quorate-recovery-text { fill: $recovery; font-weight: bold; }
.quorate-diagram .quorate-timeout { stroke: $timer; stroke-width: 1.5; fill: $paper; }
.quorate-diagram text.quorate-timeout-text { fill: $timer; }
.quorate-diagram .quorate-partition, .quorate-diagram .quorate-dead-end { stroke: $crash; stroke-width: 2; stroke-dasharray: 10 4; }
.quorate-diagram text.quorate-partition-text, .quorate-diagram text.quorate-dead-end-text { fill: $crash; font-weight: bold; }
.quorate-diagram .quorate-healing, .quorate-diagram .quorate-stabilisation { stroke: $recovery; stroke-width: 2; stroke-dasharray: 10 4; }
.quorate-diagram text.quorate-healing-text, .quorate-diagram text.quorate-stabilisation-text { fill: $recovery; font-weight: bold; }
.quorate-diagram .quorate-cycle { stroke: $timer; stroke-width: 2; }
.quorate-diagram text.quorate-cycle-text { fill: $timer; font-weight: bold; }
.quorate-diagram .quorate-flush { stroke: $ink; fill: $disk; }
.quorate-diagram .quorate-durable { stroke: $durable; fill: $disk; }
.quorate-diagram text.quorate-durable-text { fill: $durable; }
.quorate-diagram .quorate-written { stroke: $faint; stroke-dasharray: 2 2; }
.quorate-diagram text.quorate-written-text { fill: $faint; font-style: italic; }
.quorate-diagram .quorate-lost { stroke: $lost; stroke-width: 2; }
.quorate-diagram text.quorate-lost-text { fill: $lost; }
.quorate-diagram .quorate-told { fill: $told; }
.quorate-diagram text.quorate-told-text { fill: $told; }
.quorate-diagram .quorate-commit { fill: $commit; }
.quorate-diagram text.quorate-commit-text { fill: $commit; font-weight: bold; }
.quorate-diagram .quorate-abort { fill: $crash; }
.quorate-diagram text.quorate-abort-text { fill: $crash; font-weight: bold; }
.quorate-diagram .quorate-in-flight { stroke: $message; stroke-width: 1.5; stroke-dasharray: 3 3; }
.quorate-diagram .quorate-in-flight-head { fill: $message; }
.quorate-diagram text.quorate-in-flight-text { fill: $message; font-style: italic; }
.quorate-diagram .quorate-spent { stroke: $faint; stroke-width: 1.5; }
.quorate-diagram text.quorate-spent-text { fill: $faint; font-style: italic; }
.quorate-diagram .quorate-held-back { stroke: $timer; stroke-width: 2; }
.quorate-diagram text.quorate-held-back-text { fill: $timer; font-style: italic; }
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
