//! Treats a read of nil as Knossos does: the value is unknown, so any state allows the read.

use quorate::consistency::{
    Call, Counter, Map, MultiRegister, Mutex, Part, Queue, Register, RegisterResponse, Set,
    Specification,
};

use crate::datum::DatumId;

/// Implements `--ignore-nil-reads` for an object type. The default keeps all reads, which suits
/// types in which nil is an ordinary value.
pub(super) trait NilReads: Specification + Sized {
    const IGNORES_NIL_READS: bool = false;

    /// Discards the operation's `nil` results, and returns whether there were any.
    fn ignore_nil_reads(_: &mut Call<Self>, _nil: DatumId) -> bool {
        false
    }
}

impl NilReads for Register<DatumId> {
    const IGNORES_NIL_READS: bool = true;

    fn ignore_nil_reads(call: &mut Call<Self>, nil: DatumId) -> bool {
        let is_nil = call.response == Some(RegisterResponse::Value(nil));
        if is_nil {
            (call.returned, call.response) = (None, None);
        }
        is_nil
    }
}

impl NilReads for MultiRegister<DatumId> {
    const IGNORES_NIL_READS: bool = true;

    fn ignore_nil_reads(call: &mut Call<Self>, nil: DatumId) -> bool {
        let Some(values) = call.response.as_mut().filter(|it| it.contains(&nil)) else {
            return false;
        };
        let mut results = values.iter();
        (call.request)
            .retain(|part| matches!(part, Part::Write(..)) || results.next() != Some(&nil));
        values.retain(|value| *value != nil);
        if call.request.is_empty() {
            (call.returned, call.response) = (None, None);
        }
        true
    }
}

impl NilReads for Map {}
impl NilReads for Counter {}
impl NilReads for Set<DatumId> {}
impl NilReads for Queue<DatumId> {}
impl NilReads for Mutex {}
