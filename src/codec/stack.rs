//! Measures how much of its stack a recursion has used.

/// A part of the current thread's stack.
#[derive(Clone, Copy)]
pub(super) struct Stack {
    start: usize,
    bytes: usize,
}

/// An address in the caller's stack frame.
#[inline(always)]
fn position() -> usize {
    let local = 0u8;
    core::ptr::from_ref(&local).addr()
}

impl Stack {
    /// The next `bytes` of the stack.
    pub(super) fn of(bytes: usize) -> Self {
        let start = position();
        Self { start, bytes }
    }

    #[inline]
    pub(super) fn is_exhausted(self) -> bool {
        position().abs_diff(self.start) > self.bytes
    }
}
