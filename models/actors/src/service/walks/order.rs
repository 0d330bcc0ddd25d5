//! Checks the linearizability of a [`Versioned`](super::Versioned) register, one reply at a time.
//!
//! The version numbers leave only one order of the writes, so no search is needed. Each reply must
//! fit that order and real time. Writes that never return are only counted, and old versions are
//! forgotten. The check can therefore miss a write that takes effect twice, which the invariant
//! "applied at most once" detects.

use super::super::versioned::Version;

const SEEN_MAX: usize = 32;

#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct Order {
    /// The newest version that any operation has returned.
    pub newest: Version,
    /// The number of writes that have begun.
    writes: u32,
    /// The values of the writes that are pending.
    pending: Vec<u8>,
    /// The distinct values of the writes whose outcome stays unknown.
    abandoned: Vec<u8>,
    /// The newest versions that operations have returned, in order.
    seen: Vec<Seen>,
}

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
struct Seen {
    version: Version,
    /// Whether its write has returned.
    is_claimed: bool,
}

impl Order {
    pub fn begin_write(&mut self, value: u8) {
        self.writes += 1;
        self.pending.push(value);
    }

    pub fn abandon_write(&mut self, value: u8) {
        self.pending.retain(|it| *it != value);
        if !self.abandoned.contains(&value) {
            self.abandoned.push(value);
        }
    }

    /// `floor` was the newest version when the write began. An error says why `reply` is impossible.
    pub fn end_write(
        &mut self,
        value: u8,
        floor: Version,
        reply: Version,
    ) -> Result<(), &'static str> {
        if reply.value != value {
            return Err("it has another write's value");
        }
        if reply.number <= floor.number {
            return Err("its version existed before the write began");
        }
        self.see(reply, true)?;
        self.pending.retain(|it| *it != value);
        Ok(())
    }

    /// Like [`Self::end_write`].
    pub fn end_read(&mut self, floor: Version, reply: Version) -> Result<(), &'static str> {
        if reply.number < floor.number {
            return Err("a newer version was returned before the read began");
        }
        if reply == floor {
            return Ok(());
        }
        self.see(reply, false)
    }

    fn see(&mut self, version: Version, is_claimed: bool) -> Result<(), &'static str> {
        if !(1..=self.writes).contains(&version.number) {
            return Err("no write can have that version yet");
        }
        match self
            .seen
            .binary_search_by_key(&version.number, |it| it.version.number)
        {
            Ok(index) => {
                let seen = &mut self.seen[index];
                if seen.version != version || seen.is_claimed && is_claimed {
                    return Err("another write has that version");
                }
                seen.is_claimed |= is_claimed;
            }
            // This version may have been forgotten.
            Err(0) if self.seen.len() == SEEN_MAX => {}
            Err(index) => {
                if !self.pending.contains(&version.value)
                    && !self.abandoned.contains(&version.value)
                {
                    return Err("no unfinished write has that value");
                }
                self.seen.insert(
                    index,
                    Seen {
                        version,
                        is_claimed,
                    },
                );
                if self.seen.len() > SEEN_MAX {
                    self.seen.remove(0);
                }
            }
        }
        self.newest = self.newest.max(version);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST: Version = version(0, 0);

    const fn version(number: u32, value: u8) -> Version {
        Version { number, value }
    }

    /// The write of 7 has returned version 1, and the write of 8 is pending.
    fn order() -> Order {
        let mut order = Order::default();
        order.begin_write(7);
        order.begin_write(8);
        order.end_write(7, FIRST, version(1, 7)).unwrap();
        order
    }

    #[test]
    fn a_concurrent_read_may_return_any_version_and_a_later_read_no_older_one() {
        for reply in [FIRST, version(1, 7), version(2, 8)] {
            assert_eq!(order().end_read(FIRST, reply), Ok(()));
        }
        assert!(order().end_read(version(1, 7), FIRST).is_err());
    }

    #[test]
    fn a_read_cannot_return_a_version_that_no_write_has() {
        for reply in [version(0, 8), version(1, 8), version(2, 7), version(3, 8)] {
            assert!(order().end_read(FIRST, reply).is_err(), "{reply:?}");
        }
    }

    #[test]
    fn a_write_returns_its_own_value_with_a_new_version() {
        assert_eq!(order().end_write(8, FIRST, version(2, 8)), Ok(()));
        assert!(order().end_write(8, FIRST, version(1, 8)).is_err());
        assert!(order().end_write(8, FIRST, version(2, 7)).is_err());
        assert!(order().end_write(8, version(2, 8), version(2, 8)).is_err());
    }
}
