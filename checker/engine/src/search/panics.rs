//! Records where panics begin, and tells the engine's own from the model's.
//!
//! A search catches panics around code that mixes both. Only a panic hook sees where a panic began,
//! and a hook costs nothing until then. The hook here calls the one that it replaces. If a program
//! later discards it, or if a panic is located in a dependency, the panic counts as the model's.

use std::any::Any;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::path::Path;
use std::sync::{Mutex, Once};

use super::distinct::lock;

const OWN: &str = "the checker itself panicked";

/// Maps a message to the place of the latest panic with that message. The key is not the thread,
/// because workers pass their panics on to other threads.
static PLACES: Mutex<BTreeMap<String, Place>> = Mutex::new(BTreeMap::new());

struct Place {
    /// The file, the line and the column.
    location: String,
    is_in_engine: bool,
}

/// The message of a panic that was caught.
pub fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
    text.unwrap_or_else(|| "a panic without a message".to_owned())
}

/// Starts to record where panics begin. A search calls this before it runs the model.
pub fn watch() {
    static HOOK: Once = Once::new();
    // A thread that is unwinding may not change the hook.
    if std::thread::panicking() {
        return;
    }
    HOOK.call_once(|| {
        let previous = take_hook();
        set_hook(Box::new(move |panic| {
            record(panic);
            previous(panic);
        }));
    });
}

fn record(panic: &PanicHookInfo<'_>) {
    if let Some(location) = panic.location() {
        let place = Place {
            location: location.to_string(),
            is_in_engine: is_in_engine(location.file()),
        };
        lock(&PLACES).insert(panic_message(panic.payload()), place);
    }
}

/// The message of a panic that a search has caught, followed by its place if that is known.
pub fn with_place(message: &str) -> String {
    match lock(&PLACES).get(message) {
        Some(place) => format!("{message} (at {})", place.location),
        None => message.to_owned(),
    }
}

fn is_in_engine(file: &str) -> bool {
    // The engine's unit tests have their models in its own files.
    if cfg!(test) {
        return false;
    }
    let sources = Path::new(file!()).parent().and_then(Path::parent);
    sources.is_some_and(|sources| Path::new(file).starts_with(sources))
}

fn describe_if_own(message: &str) -> Option<String> {
    // An inner search has already raised this panic again.
    if message.starts_with(OWN) {
        return Some(message.to_owned());
    }
    let places = lock(&PLACES);
    let place = places.get(message).filter(|it| it.is_in_engine)?;
    Some(format!("{OWN} at {}: {message}", place.location))
}

/// Says who panicked, and with which message.
pub fn describe_panic(panic: &(dyn Any + Send)) -> String {
    let message = panic_message(panic);
    describe_if_own(&message)
        .unwrap_or_else(|| format!("the model panicked: {}", with_place(&message)))
}

/// Panics again if a caught panic was the engine's, because a result reports only the model's.
pub(crate) fn raise_if_own(message: &str) {
    if let Some(description) = describe_if_own(message) {
        panic!("{description}");
    }
}

/// The lines of a user's description. A panic of `method`'s closure becomes a line, so that the
/// counterexample is not lost.
pub(crate) fn described(method: &str, describe: impl FnOnce() -> Vec<String>) -> Vec<String> {
    catch_unwind(AssertUnwindSafe(describe)).unwrap_or_else(|panic| {
        let message = panic_message(&*panic);
        vec![format!(
            "The closure of `{method}` panicked: {}",
            with_place(&message)
        )]
    })
}

/// Runs `probe`, and returns false if the model panics. The panic can be ignored here, because the
/// search will hit it again and report it with a trace.
pub(crate) fn probed(probe: impl FnOnce() -> bool) -> bool {
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(probe)).unwrap_or(false)
}
