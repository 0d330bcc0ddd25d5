//! Reads the actions and the network of an `ActorModel` whose types are unknown, from its `Debug`
//! text.

use std::fmt::{self, Debug, Write};

use itertools::Itertools;
use stateright::Model;
use stateright::actor::{Envelope, Id};

use crate::search::FingerprintBits::Bits64;
use crate::search::erased::{ErasedAction, ErasedModel, ErasedState, Identify, Reader};
use crate::search::fingerprint::fingerprint;
use crate::search::strays::Strays;

/// Formats `value` with `Debug`, and calls `take` on each string that the formatter writes, such as
/// a field name. Stops when `take` returns false.
pub fn scan(value: &dyn Debug, take: impl FnMut(&str) -> bool) {
    struct Scanner<F>(F);
    impl<F: FnMut(&str) -> bool> Write for Scanner<F> {
        fn write_str(&mut self, piece: &str) -> fmt::Result {
            (self.0)(piece).then_some(()).ok_or(fmt::Error)
        }
    }
    // An error only means that `take` has stopped the output.
    let _ = write!(Scanner(take), "{value:?}");
}

pub fn is_variant(action: &dyn Debug, variant: &str) -> bool {
    let mut is_it = false;
    scan(action, |first| {
        is_it = first == variant;
        false
    });
    is_it
}

/// Whether `action` is a crash or the loss of a message.
pub fn is_fault(action: &dyn Debug) -> bool {
    is_variant(action, "Crash") || is_variant(action, "Drop")
}

/// Whether `action` is the loss of the message that `delivery` delivers.
pub fn drops_message_of(action: &dyn Debug, delivery: &dyn Debug) -> bool {
    if !is_variant(action, "Drop") {
        return false;
    }
    let delivery = format!("{delivery:?}");
    let fields = delivery.trim_start_matches("Deliver ");
    format!("{action:?}") == format!("Drop(Envelope {fields})")
}

/// The length in bytes of the quoted string or character with which `text` begins.
fn quoted_length(text: &[u8]) -> Option<usize> {
    let quote = text[0];
    let mut at = 1;
    while *text.get(at)? != quote {
        at += if text[at] == b'\\' { 2 } else { 1 };
    }
    Some(at + 1)
}

/// Reads the comma-separated items of `text` from `at` to the bracket `close`, or to the end of the
/// text. Returns `None` unless all brackets match.
///
/// The items within braces are sorted, because equal hash sets can print in different orders.
fn items(text: &str, at: &mut usize, close: Option<u8>) -> Option<Vec<String>> {
    let bytes = text.as_bytes();
    let (mut all, mut item, mut copied) = (Vec::new(), String::new(), *at);
    loop {
        let byte = bytes.get(*at).copied();
        if byte == close || byte == Some(b',') {
            item += &text[copied..*at];
            all.push(item.trim().to_owned());
            item.clear();
            *at += 1;
            copied = *at;
            if byte == close {
                return Some(all);
            }
            continue;
        }
        let closing = match byte? {
            b'(' => b')',
            b'[' => b']',
            b'{' => b'}',
            b')' | b']' | b'}' => return None,
            b'"' | b'\'' => {
                *at += quoted_length(&bytes[*at..])?;
                continue;
            }
            _ => {
                *at += 1;
                continue;
            }
        };
        *at += 1;
        item += &text[copied..*at];
        let mut inner = items(text, at, Some(closing))?;
        if closing == b'}' {
            inner.sort_unstable();
        }
        item += &inner.join(", ");
        item.push(char::from(closing));
        copied = *at;
    }
}

/// The items of a list without its brackets.
fn split(text: &str) -> Option<Vec<String>> {
    items(text, &mut 0, None)
}

/// Shows `strays` the messages in flight in an `ActorModelState`. Returns `None` if the text cannot
/// be read.
pub(crate) fn note_in_flight(state: &dyn Debug, strays: &Strays) -> Option<()> {
    let text = format!("{state:?}");
    let (_, rest) = ["UnorderedDuplicating", "UnorderedNonDuplicating", "Ordered"]
        .iter()
        .find_map(|variant| text.rsplit_once(&format!(", network: {variant}({{")))?;
    let mut end = 0;
    let entries = items(rest, &mut end, Some(b'}'))?;
    let (_, crashed) = rest[end..].split_once(", crashed: [")?;
    let actors = crashed.split_once(']')?.0.split(',').count();
    for Envelope { src, dst, msg } in entries.iter().filter_map(|it| first_envelope(it)) {
        strays.note(actors, src, dst, &format_args!("{msg}"));
    }
    Some(())
}

/// The text of a state whose network duplicates, without the message that was delivered last. Returns
/// `None` for any other state.
pub fn without_last_delivery(state: &dyn Debug) -> Option<Vec<String>> {
    let text = format!("{state:?}");
    let (before, rest) = text.rsplit_once(", network: UnorderedDuplicating({")?;
    let mut end = 0;
    let messages = items(rest, &mut end, Some(b'}'))?.join(", ");
    items(rest, &mut end, Some(b')'))?;
    split(&format!("{before}, {{{messages}}}{}", &rest[end..]))
}

/// Reads an entry of a network, after [`items`] has sorted its fields. It begins with
/// `Envelope {dst: Id(1), msg: .., src: Id(0)}`, or is an ordered link `(Id(0), Id(1)): [..]`.
fn first_envelope(entry: &str) -> Option<Envelope<String>> {
    let (src, dst, msg) = if let Some(fields) = entry.strip_prefix("Envelope {dst: Id(") {
        let (dst, rest) = fields.split_once("), msg: ")?;
        let (msg, rest) = rest.rsplit_once(", src: Id(")?;
        (rest.split_once(')')?.0, dst, msg.to_owned())
    } else {
        let (src, rest) = entry.strip_prefix("(Id(")?.split_once("), Id(")?;
        let (dst, queue) = rest.split_once(")): [")?;
        (src, dst, items(queue, &mut 0, Some(b']'))?.swap_remove(0))
    };
    let id = |number: &str| number.parse::<usize>().ok().map(Id::from);
    Some(Envelope {
        src: id(src)?,
        dst: id(dst)?,
        msg,
    })
}

/// The fields of a delivery, which prints as `Deliver { src: Id(0), dst: Id(1), msg: .. }`.
struct Delivery {
    sender: String,
    receiver: String,
    message: String,
}

impl Delivery {
    fn of(action: &ErasedAction) -> Option<Self> {
        let text = format!("{action:?}");
        let fields = text.strip_prefix("Deliver { src: ")?.strip_suffix(" }")?;
        let (sender, rest) = fields.split_once(", dst: ")?;
        let (receiver, message) = rest.split_once(", msg: ")?;
        Some(Self {
            sender: sender.to_owned(),
            receiver: receiver.to_owned(),
            message: message.to_owned(),
        })
    }
}

/// The id of the actor whose handler `action` runs, as in `Id(0)`.
fn actor_of(action: &ErasedAction) -> Option<String> {
    let text = format!("{action:?}");
    let place = usize::from(text.starts_with("Deliver"));
    let (start, _) = text.match_indices("Id(").nth(place)?;
    let end = start + text[start..].find(')')?;
    Some(text[start..=end].to_owned())
}

fn key(sender: &str, command: &str) -> u64 {
    (fingerprint(&(sender, command), Bits64) >> 64) as u64
}

/// Reads a step from `Model::format_step`. The function prints a state's `ActorModelState`.
pub struct ByText(pub Box<dyn Fn(&ErasedState) -> String + Send + Sync>);

impl Reader for ByText {
    fn key(&self, delivery: &ErasedAction, _: u64) -> Option<u64> {
        let Delivery {
            sender,
            receiver,
            message,
        } = Delivery::of(delivery)?;
        let command = format!("Send({receiver}, {})", split(&message)?.join(", "));
        Some(key(&sender, &command))
    }

    fn sent(
        &self,
        model: &ErasedModel,
        (state, action): (&ErasedState, &ErasedAction),
        _: &Identify,
    ) -> Option<Vec<u64>> {
        if is_fault(action) {
            return Some(Vec::new());
        }
        let text = model.format_step(state, action.clone())?;
        let mut end = "OUT: [".len();
        if !text.starts_with("OUT: [") {
            return None;
        }
        let commands = items(&text, &mut end, Some(b']'))?;
        if !text[end..].starts_with('\n') {
            return None;
        }
        let sender = actor_of(action)?;
        let sends = commands.iter().filter(|it| it.starts_with("Send("));
        Some(sends.map(|command| key(&sender, command)).collect())
    }

    fn copies(&self, state: &ErasedState, delivery: &ErasedAction) -> Option<usize> {
        let Delivery {
            sender,
            receiver,
            message,
        } = Delivery::of(delivery)?;
        // The action is a clone of the network's envelope, so even a hash set prints alike.
        let entry = format!("Envelope {{ src: {sender}, dst: {receiver}, msg: {message} }}: ");
        let text = (self.0)(state);
        let (_, network) = text.rsplit_once(", network: UnorderedNonDuplicating(")?;
        let (start, _) = network.match_indices(&entry).exactly_one().ok()?;
        let (count, _) = network[start + entry.len()..].split_once([',', '}'])?;
        count.parse().ok()
    }

    fn ignores(
        &self,
        model: &ErasedModel,
        (state, delivery): (&ErasedState, &ErasedAction),
        offered: &[ErasedAction],
    ) -> Option<bool> {
        let mut recoveries = offered.iter().filter(|it| is_variant(it, "Recover"));
        if recoveries.any(|recovery| actor_of(recovery) == actor_of(delivery)) {
            return Some(false);
        }
        // A wrapper may also refuse a delivery that its receiver would handle.
        let text = model.format_step(state, delivery.clone())?;
        Some(text.starts_with("OUT: []\n\nUNCHANGED: "))
    }

    fn are_alike(&self, state: &ErasedState, next: &ErasedState) -> bool {
        state == next
    }
}
