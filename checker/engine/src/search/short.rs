//! Sorts short lists, such as an actor's timers.
//!
//! The standard library's sorts take half a second to compile for each type and each key. A stable
//! insertion sort takes almost none, and is faster on a list that is nearly sorted.

pub fn sort_short<T, K: Ord>(list: &mut [T], mut key: impl FnMut(&T) -> K) {
    for last in 1..list.len() {
        let (own, mut at) = (key(&list[last]), last);
        while at > 0 && key(&list[at - 1]) > own {
            list.swap(at - 1, at);
            at -= 1;
        }
    }
}

pub trait Short: Iterator + Sized {
    fn sorted_short(self) -> std::vec::IntoIter<Self::Item>
    where
        Self::Item: Clone + Ord,
    {
        self.sorted_short_by(Clone::clone)
    }

    fn sorted_short_by<K: Ord>(
        self,
        key: impl FnMut(&Self::Item) -> K,
    ) -> std::vec::IntoIter<Self::Item> {
        let mut list = Vec::from_iter(self);
        sort_short(&mut list, key);
        list.into_iter()
    }
}

impl<I: Iterator> Short for I {}
