//! Interns lists of ids, and numbers the distinct lists from 0.

use hashbrown::HashTable;

use crate::search::actors::ids::table::Id;

const MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

#[derive(Default)]
pub struct Lists {
    /// All lists, each stored as `[list id, length, items...]` so a lookup reads adjacent memory.
    arena: Vec<Id>,
    /// The position of each list in `arena`.
    starts: Vec<u32>,
    /// Each list's hash and its position in `arena`. The hash is stored so that the table can grow
    /// without hashing every list again.
    table: HashTable<(u32, u32)>,
}

fn hash(list: &[Id]) -> u32 {
    let mix = |hash: u64, id: &Id| (hash.rotate_left(23) ^ u64::from(*id)).wrapping_mul(MULTIPLIER);
    (list.iter().fold(list.len() as u64, mix) >> 32) as u32
}

/// Extends a hash to 64 bits by repeating it. Padding with zeros would be slow, because `HashTable`
/// uses both the lowest and the highest bits of a hash.
fn widened(hash: u32) -> u64 {
    u64::from(hash) << 32 | u64::from(hash)
}

fn list_at(arena: &[Id], start: u32) -> &[Id] {
    let start = start as usize;
    &arena[start + 2..][..arena[start + 1] as usize]
}

impl Lists {
    #[inline]
    pub fn get(&self, number: u32) -> &[Id] {
        list_at(&self.arena, self.starts[number as usize])
    }

    pub fn len(&self) -> usize {
        self.starts.len()
    }

    pub fn clear(&mut self) {
        self.arena.clear();
        self.starts.clear();
        self.table.clear();
    }

    /// Whether the 32-bit positions in `arena` are about to run out.
    pub fn is_full(&self) -> bool {
        self.arena.len() > (u32::MAX / 2) as usize
    }

    #[inline]
    pub fn intern(&mut self, list: &[Id]) -> u32 {
        let hash = hash(list);
        let is_it = |it: &(u32, u32)| it.0 == hash && list_at(&self.arena, it.1).iter().eq(list);
        if let Some((_, start)) = self.table.find(widened(hash), is_it) {
            return self.arena[*start as usize];
        }
        let (number, start) = (self.starts.len() as u32, self.arena.len() as u32);
        self.table
            .insert_unique(widened(hash), (hash, start), |it| widened(it.0));
        self.starts.push(start);
        self.arena.extend([number, list.len() as Id]);
        self.arena.extend_from_slice(list);
        number
    }
}
