//! Disks, pending records and envelopes, as every spec with a buffered disk represents them.

use std::collections::BTreeMap;

use quorate::protocol::{Pending, ProcessId, Protocol, RecordOf, Release};
use quorate_system::{Application, Envelope, SystemState};

use super::environment::with_environment;
use super::instance::Instance;
use super::value::{Fields, Value, process_id};

/// Translates a protocol's types into its spec's values, and panics if the spec has no such value.
pub trait Translator<P: Protocol + 'static> {
    /// If not, every record must be forced, and the spec has no field `forced`.
    const HAS_LAZY_RECORDS: bool;

    /// The spec's number for a process.
    const ID: fn(ProcessId) -> Value = process_id;

    fn disk(&self, of: ProcessId, durable: &P::Durable) -> Value;

    fn record(&self, of: ProcessId, record: &RecordOf<P>) -> Value;

    fn output(&self, of: ProcessId, output: &P::Output) -> Value;

    /// A message's `type`, and its other fields except `from` and `to`.
    fn message(&self, envelope: &Envelope<P::Message>) -> (&'static str, Fields);

    /// The position that is reported when a lazy record becomes durable. The specs leave this
    /// report implicit, so it must be the record's only release.
    fn report(_lazy: &RecordOf<P>) -> Option<u64> {
        None
    }

    /// The spec's `own` variables, with `disk`, `pending` and those of the environment.
    fn variables<A: Application<P>>(
        &self,
        instance: &Instance,
        state: &SystemState<P, A>,
        own: impl IntoIterator<Item = (&'static str, Value)>,
    ) -> BTreeMap<String, Value> {
        let (mut disks, mut pending) = (Vec::new(), Vec::new());
        for (id, process) in state.processes() {
            let entries = process.pending().map(|entry| self.pending(id, entry));
            pending.push((Self::ID(id), Value::sequence(entries)));
            disks.push((Self::ID(id), self.disk(id, &process.durable)));
        }
        let own = own.into_iter().chain([
            ("disk", Value::function(disks)),
            ("pending", Value::function(pending)),
        ]);
        with_environment(instance, state, Self::ID, |it| self.envelope(it), own)
    }

    fn pending(&self, of: ProcessId, entry: &Pending<P>) -> Value {
        assert!(entry.forced || Self::HAS_LAZY_RECORDS);
        let mut releases = entry.releases.as_slice();
        if !entry.forced
            && let Some(position) = Self::report(&entry.record)
        {
            assert_eq!(releases, [Release::Durable(position)]);
            releases = &[];
        }
        let waiting = releases.iter().map(|release| match release {
            Release::Send { to, message } => self.envelope(&Envelope {
                from: of,
                to: *to,
                message: message.clone(),
            }),
            Release::Emit(output) => self.output(of, output),
            Release::Durable(_) => panic!("the spec has no report for {:?}", entry.record),
        });
        let fields = [
            ("record", self.record(of, &entry.record)),
            ("waiting", Value::sequence(waiting)),
        ];
        let forced = Self::HAS_LAZY_RECORDS.then(|| ("forced", entry.forced.into()));
        Value::record(fields.into_iter().chain(forced))
    }

    fn envelope(&self, envelope: &Envelope<P::Message>) -> Value {
        let (kind, fields) = self.message(envelope);
        Value::record(fields.into_iter().chain([
            ("type", kind.into()),
            ("from", Self::ID(envelope.from)),
            ("to", Self::ID(envelope.to)),
        ]))
    }
}
