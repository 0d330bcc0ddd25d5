//! Defines the range of times in which a timer may expire.

/// A time in clock ticks. The model's `resolution` is the length of one tick.
pub type Ticks = u32;

/// The minimum and maximum number of ticks until a timer expires, both inclusive.
#[derive(Clone, Copy, Debug, Eq, Hash, PartialEq)]
pub struct Span {
    pub least: Ticks,
    pub most: Ticks,
}

impl Span {
    /// The remaining time of a timer that was set an unknown time ago: 0 to `most` ticks.
    pub(crate) fn begun(self) -> Self {
        Self { least: 0, ..self }
    }
}
