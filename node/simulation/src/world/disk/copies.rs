//! Copies of a disk as a power cut would leave it. The node keeps running.

use std::any::Any;
use std::rc::Rc;

use super::{Contents, draw_survival, drive};
use crate::events::Event;
use crate::outcome::count;
use crate::world::machine::{self, CURRENT, Machine, SCRATCH};
use crate::world::scheduler;

/// The records that a disk must have.
pub(crate) trait Expected: Any {
    /// Recovers the disk of the current machine, which is a copy of that of `node`.
    fn check_copy(&self, node: Machine);
}

/// The expectation that belongs to a machine's disk. `new` creates it at the first start.
pub(crate) fn expected<E: Expected>(machine: Machine, new: impl FnOnce() -> E) -> Rc<E> {
    drive(machine, |drive| {
        let known = drive.contents.expected.clone();
        let known = known.and_then(|it| (it as Rc<dyn Any>).downcast().ok());
        let expected = known.unwrap_or_else(|| Rc::new(new()));
        drive.contents.expected = Some(Rc::clone(&expected) as _);
        expected
    })
}

/// The running process has replaced or deleted something.
pub(in crate::world) fn check_sometimes() {
    let node = machine::current();
    let drawn = drive(node, |drive| {
        let is_drawn = fastrand::u8(..100) < drive.percent_copied && !scheduler::is_killed(node);
        // A damaged store must be refused.
        let is_intact = !drive.contents.has_flipped_data;
        let expected = drive.contents.expected.clone();
        let expected = expected.filter(|_| is_drawn && is_intact)?;
        Some((expected, drive.contents.after_power_cut()))
    });
    if let Some((expected, copy)) = drawn {
        count(Event::CopyRecovered);
        drive(SCRATCH, |drive| drive.contents = copy);
        CURRENT.set(SCRATCH);
        expected.check_copy(node);
        CURRENT.set(node);
    }
}

impl Contents {
    fn after_power_cut(&self) -> Self {
        let (mut copy, survives) = (Self::default(), draw_survival());
        let names = [&self.names, &self.synced_names][fastrand::usize(..2)];
        for (name, inode) in names {
            copy.names.insert(name.clone(), copy.files.len());
            copy.files.push(self.files[*inode].crash(survives));
            copy.allocated.push(Default::default());
        }
        copy
    }
}
