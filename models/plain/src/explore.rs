//! Shows a model in Stateright's Explorer, with the text of [`crate::text`].
//!
//! Stateright's page does not evaluate a property in the selected state. Its panel "Current state"
//! says "Safety holds" unless the state is on the one counterexample that a search has stored. This
//! module hides that panel, and begins each state's text with the values of the properties.

use std::fmt::{self, Debug, Display};
use std::hash::{Hash, Hasher};
use std::io::{self, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs, process, thread};

use quorate::protocol::Protocol;
use stateright::actor::{ActorModel, ActorModelState, Id};
use stateright::{Expectation, Model, Path, Property};

use crate::adapter::{Process, process_id};
use crate::text::{Action, describe_action, describe_state, kind};

/// A property's condition is a function pointer, so each index needs a function of its own.
const PROPERTIES_MAX: usize = 16;

/// Clears and removes the two checkboxes that show the verdicts of the panel "Current state". The
/// page runs no `<script>` in a picture, but it does run the handler of an image that fails to load.
const WITHOUT_VERDICTS: &str = r#"<img hidden alt="" src="data:," onerror="
    app.showCurrentStateProperties(false);
    app.showPerStateProperties(false);
    document.querySelectorAll('label:has([data-bind*=StateProperties])').forEach((it) => it.remove());
">"#;

/// Serves the model until the process ends.
pub fn serve<P, C, H>(model: ActorModel<Process<P>, C, H>, address: &str) -> io::Result<()>
where
    P: Protocol<State: Send + Sync, Durable: Sync> + Send + Sync + 'static,
    C: Display + Send + Sync + 'static,
    H: Clone + Debug + Hash + PartialEq + Send + Sync + 'static,
{
    if model.properties.len() > PROPERTIES_MAX {
        let cause = format!("the Explorer shows at most {PROPERTIES_MAX} properties");
        return Err(io::Error::other(cause));
    }
    // Try the address first, because Stateright panics if it cannot listen there.
    let address = TcpListener::bind(address)
        .and_then(|listener| listener.local_addr())
        .map_err(|error| io::Error::other(format!("cannot serve {address}: {error}")))?;
    leave_working_directory()?;
    thread::spawn(move || start_search(address));
    writeln!(io::stdout(), "http://{address} shows {}", model.cfg)?;
    let model = Arc::new(model);
    Shown { model }.checker().serve(address);
    Ok(())
}

/// Stateright would serve the files of `./ui` in place of its own.
fn leave_working_directory() -> io::Result<()> {
    let empty = env::temp_dir().join(format!("quorate-plain-{}", process::id()));
    let entered = fs::create_dir(&empty).and_then(|()| env::set_current_dir(&empty));
    entered.map_err(|error| io::Error::other(format!("{}: {error}", empty.display())))?;
    // Unix removes a directory that is in use. Elsewhere, it stays behind.
    let _ = fs::remove_dir(&empty);
    Ok(())
}

/// The page says "Searching" from the start, although Stateright waits for this request.
fn start_search(address: SocketAddr) -> io::Result<String> {
    let mut server = loop {
        match TcpStream::connect(address) {
            Ok(server) => break server,
            Err(_) => thread::sleep(Duration::from_millis(10)),
        }
    };
    server.write_all(b"POST /.runtocompletion HTTP/1.0\r\n\r\n")?;
    io::read_to_string(server)
}

struct Shown<P: Protocol, C, H: Clone + Debug + Hash> {
    model: Arc<ActorModel<Process<P>, C, H>>,
}

/// A state or an action with its model, because Stateright shows their `Debug` text.
struct WithModel<M, T> {
    model: Arc<M>,
    value: T,
}

type ShownState<P, C, H> = WithModel<ActorModel<Process<P>, C, H>, ActorModelState<Process<P>, H>>;
type ShownAction<P, C, H> = WithModel<ActorModel<Process<P>, C, H>, Action<P>>;

impl<P: Protocol, C, H: Clone + Debug + Hash> Shown<P, C, H> {
    fn show<T>(&self, value: T) -> WithModel<ActorModel<Process<P>, C, H>, T> {
        let model = Arc::clone(&self.model);
        WithModel { model, value }
    }

    fn condition<const INDEX: usize>(&self, shown: &ShownState<P, C, H>) -> bool {
        (self.model.properties[INDEX].condition)(&self.model, &shown.value)
    }
}

impl<P: Protocol, C, H: Clone + Debug + Hash + PartialEq> Model for Shown<P, C, H> {
    type State = ShownState<P, C, H>;
    type Action = ShownAction<P, C, H>;

    fn init_states(&self) -> Vec<Self::State> {
        let states = self.model.init_states().into_iter();
        states.map(|state| self.show(state)).collect()
    }

    fn actions(&self, shown: &Self::State, actions: &mut Vec<Self::Action>) {
        let mut plain = Vec::new();
        self.model.actions(&shown.value, &mut plain);
        actions.extend(plain.into_iter().map(|action| self.show(action)));
    }

    fn next_state(&self, shown: &Self::State, action: Self::Action) -> Option<Self::State> {
        Some(self.show(self.model.next_state(&shown.value, action.value)?))
    }

    fn within_boundary(&self, shown: &Self::State) -> bool {
        Model::within_boundary(&*self.model, &shown.value)
    }

    /// Leaves out the `eventually` properties, because Stateright would say "Liveness holds" even
    /// where it cannot judge them.
    fn properties(&self) -> Vec<Property<Self>> {
        macro_rules! conditions {
            ($($index:literal)*) => { [$(Self::condition::<$index>),*] };
        }
        let conditions: [_; PROPERTIES_MAX] = conditions!(0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15);
        let mut properties = Vec::new();
        for (property, condition) in self.model.properties.iter().zip(conditions) {
            if property.expectation != Expectation::Eventually {
                properties.push(Property {
                    expectation: property.expectation.clone(),
                    name: property.name,
                    condition,
                });
            }
        }
        properties
    }

    /// Without a step's text, the page shows the state.
    fn format_step(&self, _: &Self::State, _: Self::Action) -> Option<String> {
        None
    }

    fn as_svg(&self, path: Path<Self::State, Self::Action>) -> Option<String> {
        let initial = self.model.init_states().pop()?;
        let actions = path.into_actions();
        let actions = actions.iter().map(|action| &action.value);
        let path = Path::from_actions(&*self.model, initial, actions)?;
        let mut svg = self.model.as_svg(path)?;
        for (index, process) in self.model.actors.iter().enumerate() {
            let name = process.protocol.name(process_id(Id::from(index)));
            svg = svg.replace(&format!(">{index}</text>"), &format!(">{name}</text>"));
        }
        Some(svg + WITHOUT_VERDICTS)
    }
}

impl<P: Protocol, C, H: Clone + Debug + Hash> Debug for ShownState<P, C, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for property in &self.model.properties {
            let value = (property.condition)(&self.model, &self.value);
            let is_violated = property.expectation == Expectation::Always && !value;
            let mark = if is_violated { "✗" } else { " " };
            let kind = kind(&property.expectation);
            writeln!(f, "{mark} {kind}: {} ({value} here)", property.name)?;
        }
        let protocol = &self.model.actors[0].protocol;
        write!(f, "\n{}", describe_state(protocol, &self.value).join("\n"))
    }
}

impl<P: Protocol, C, H: Clone + Debug + Hash> Debug for ShownAction<P, C, H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol = &self.model.actors[0].protocol;
        f.write_str(&describe_action(protocol, &self.value))
    }
}

// These are not derived, because the model is no part of a value's identity.

impl<M, T: Clone> Clone for WithModel<M, T> {
    fn clone(&self) -> Self {
        Self {
            model: Arc::clone(&self.model),
            value: self.value.clone(),
        }
    }
}

impl<M, T: Hash> Hash for WithModel<M, T> {
    fn hash<S: Hasher>(&self, hasher: &mut S) {
        self.value.hash(hasher);
    }
}

impl<M, T: PartialEq> PartialEq for WithModel<M, T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}
