//! Disks, pending records and envelopes, as every spec with a buffered disk represents them.

use quorate::protocol::{Pending, ProcessId, Protocol, RecordOf, Release};
use quorate_actors::adapter::{Message, MessageOf};
use stateright::actor::{Envelope, Id};

use super::state::{State, Variables};
use super::value::{Fields, Value};

/// The process that an actor runs.
pub fn process(id: Id) -> ProcessId {
    ProcessId(u16::try_from(usize::from(id)).expect("few actors"))
}

/// Translates a protocol's types into its spec's values, and panics if the spec has no such value.
pub trait Translator<P: Protocol + Clone + 'static> {
    /// If not, every record must be forced, and the spec has no field `forced`.
    const HAS_LAZY_RECORDS: bool;

    /// The spec's number for process 0.
    const FIRST_ID: u64 = 0;

    /// The spec's number for a process, or for the client.
    fn id(&self, process: ProcessId) -> Value {
        (Self::FIRST_ID + u64::from(process.0)).into()
    }

    fn disk(&self, of: ProcessId, durable: &P::Durable) -> Value;

    fn record(&self, of: ProcessId, record: &RecordOf<P>) -> Value;

    fn output(&self, of: ProcessId, output: &P::Output) -> Value;

    /// A message's `type`, and its other fields except `from` and `to`.
    fn message(
        &self,
        from: ProcessId,
        to: ProcessId,
        message: &P::Message,
    ) -> (&'static str, Fields);

    /// The same for a request, which is a message from the client.
    fn request(&self, to: ProcessId, request: &P::Request) -> (&'static str, Fields);

    /// The position that is reported when a lazy record becomes durable. The specs leave this
    /// report implicit, so it must be the record's only release.
    fn report(_lazy: &RecordOf<P>) -> Option<u64> {
        None
    }

    /// The spec's `own` variables, with `up`, `disk`, `pending` and `messages`. The model's actors
    /// must be `Node<P>`.
    fn variables(
        &self,
        state: &State<'_>,
        own: impl IntoIterator<Item = (&'static str, Value)>,
    ) -> Variables {
        let (mut up, mut disks, mut pending) = (Vec::new(), Vec::new(), Vec::new());
        for id in state.ids() {
            let of = process(id);
            if state.is_up(id) {
                up.push(self.id(of));
            }
            let entries = state.pending(id).into_iter();
            let entries = entries.map(|entry| self.pending(of, entry));
            pending.push((self.id(of), Value::sequence(entries)));
            disks.push((self.id(of), self.disk(of, &state.storage(id))));
        }
        let all = own.into_iter().chain([
            ("up", Value::set(up)),
            ("disk", Value::function(disks)),
            ("pending", Value::function(pending)),
            ("messages", self.messages(state.messages())),
        ]);
        all.map(|(name, value)| (name.to_owned(), value)).collect()
    }

    fn messages(&self, envelopes: Vec<Envelope<&MessageOf<P>>>) -> Value {
        let messages = envelopes.into_iter().map(|it| {
            let (from, to) = (process(it.src), process(it.dst));
            match it.msg {
                Message::Peer(message) => self.envelope(from, to, self.message(from, to, message)),
                Message::Request(request) => self.envelope(from, to, self.request(to, request)),
                other => panic!("an actor receives {other:?}"),
            }
        });
        Value::set(messages)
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
            Release::Send { to, message } => self.envelope(of, *to, self.message(of, *to, message)),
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

    fn envelope(&self, from: ProcessId, to: ProcessId, content: (&'static str, Fields)) -> Value {
        let (kind, fields) = content;
        Value::record(fields.into_iter().chain([
            ("type", kind.into()),
            ("from", self.id(from)),
            ("to", self.id(to)),
        ]))
    }
}
