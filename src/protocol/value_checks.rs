//! Checks that what a process stores and sends survives the codec.

use core::any::type_name;

use derive_where::derive_where;

use super::{Data, DiskState, Protocol, RecordOf};
use crate::codec::{self, checks};

/// The checks that nodes and `ProtocolModel` apply to a user's protocol. They are function pointers,
/// so a program compiles them only for the protocols that need them.
#[derive_where(Clone, Copy, Debug)]
pub struct ValueChecks<P: Protocol> {
    /// Checks that a record decodes to an equal one.
    pub record: fn(&RecordOf<P>) -> Result<(), codec::Error>,
    /// Checks that a message decodes to an equal one.
    pub message: fn(&P::Message) -> Result<(), codec::Error>,
    /// Checks a disk's [records](DiskState::records), before they replace its log.
    pub checkpoint: CheckpointCheck<P::Durable>,
}

/// Checks that these records decode to equal ones, and rebuild this disk.
pub type CheckpointCheck<D> = fn(&D, &[<D as DiskState>::Record]) -> Result<(), codec::Error>;

impl<P: Protocol> ValueChecks<P> {
    /// The checks, or `None` if the protocol [has its own](Protocol::CHECKS_ITS_VALUES).
    pub fn of_protocol() -> Option<Self> {
        if P::CHECKS_ITS_VALUES {
            None
        } else {
            Some(Self {
                record: check_value,
                message: check_value,
                checkpoint: check_checkpoint,
            })
        }
    }
}

fn check_value(value: &impl Data) -> Result<(), codec::Error> {
    checks::read_back(value, usize::MAX)
}

fn check_checkpoint<D: DiskState>(disk: &D, records: &[D::Record]) -> Result<(), codec::Error> {
    let mut rebuilt = D::default();
    for record in records {
        check_value(record)?;
        rebuilt.apply(record);
    }
    if rebuilt != *disk {
        let name = type_name::<D>();
        return Err(codec::Error::RebuiltDifferently { name }.unless_irreflexive(disk));
    }
    Ok(())
}
