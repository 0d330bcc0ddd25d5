//! The words in which several protocols describe their sizes.

use crate::faults::{Disks, LostWrites};

pub fn counted(number: u8, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

pub fn disks(disks: Disks) -> &'static str {
    match disks {
        Some(LostWrites::All) => ", crashes lose unsynced writes and may precede any sync",
        Some(LostWrites::Lazy) => ", crashes lose unsynced writes",
        None => "",
    }
}
