//! Asks the code whether interchangeable processes are: each step that a search has worked out is compared with that of another process in its place.

use std::panic::{AssertUnwindSafe, catch_unwind};

use itertools::Itertools;
use quorate::protocol::{Permutation, Permute, ProcessId};
use quorate_checker::panic_message;

use super::super::process::{Happening, InternedProcess, Outcome};
use super::super::view::{InternedView, News};
use super::super::{Application, Envelope, Event, System};
use super::{Permutable, permuted_process};

/// Under so many permutations each step is compared, chosen by the contents of the process: of 3 interchangeable processes these are all.
const ASKED: usize = 5;

type Difference = Result<(), Vec<String>>;

impl<P, A> System<P, A>
where
    P: Permutable + 'static,
    A: Application<P, View: Permute> + 'static,
{
    /// The first difference between interchangeable processes, in sentences; none if there is no difference.
    pub(super) fn differences(&self) -> Vec<String> {
        let mut processes = self.all_processes();
        processes.sort_by_cached_key(|process| process.content_hash());
        let mut views = self.all_views();
        views.sort_by_cached_key(|view| view.content_hash());
        let of_processes = || {
            let mut processes = processes.iter();
            processes.try_for_each(|process| self.compare_process(*process))
        };
        let of_views = || {
            let mut views = views.iter();
            views.try_for_each(|view| self.compare_view(*view))
        };
        let found = of_processes().and_then(|()| of_views());
        found.err().unwrap_or_default()
    }

    fn compare_process(&self, process: InternedProcess<P>) -> Difference {
        let steps = process.memo().outcomes.pairs();
        if steps.is_empty() {
            return Ok(());
        }
        for at in self.others(process.content_hash()).take(ASKED) {
            let to = &self.symmetry().permutations[at].0;
            let other = self.forms_of_process(process).all[at];
            let differ = |what: String| {
                let names = [process, other].map(|process| self.protocol.name(process.id));
                let [one, another] = names;
                vec![
                    format!("{one}, {:?}, is not like {another}, {:?}", *process, *other),
                    what,
                ]
            };
            let timers = process.memo().timers.iter();
            let timers: Vec<P::Timer> = timers.map(|timer| timer.permuted(to)).sorted().collect();
            let others = other.memo().timers.iter();
            if !others
                .map(|timer| P::Timer::clone(timer))
                .sorted()
                .eq(timers)
            {
                return Err(differ("other timers may fire".to_owned()));
            }
            for (happening, outcome) in &steps {
                self.compare_step(other, *happening, *outcome, at)
                    .map_err(differ)?;
            }
        }
        Ok(())
    }

    /// Compares a step of a process with that of `other`, which is the process under the permutation of number `at`.
    fn compare_step(
        &self,
        other: InternedProcess<P>,
        happening: Happening<P>,
        outcome: Outcome<P>,
        at: usize,
    ) -> Result<(), String> {
        let to = &self.symmetry().permutations[at].0;
        let (happening, what) = match happening {
            Happening::Start => (Happening::Start, "a start".to_owned()),
            Happening::Receive(envelope) => {
                let permuted = self.permuted_envelope(&envelope, to);
                (Happening::Receive(permuted), format!("{envelope:?}"))
            }
            Happening::Timeout(timer) => {
                let permuted = self.intern_timer(timer.permuted(to));
                (Happening::Timeout(permuted), format!("timeout {timer:?}"))
            }
            Happening::Submit(request) => {
                let permuted = self.intern_request(request.permuted(to));
                (Happening::Submit(permuted), format!("{request:?}"))
            }
            Happening::Flush => (Happening::Flush, "a flush".to_owned()),
            Happening::Crash => (Happening::Crash, "a crash".to_owned()),
        };
        let after = || other.after(happening, &self.protocol, &self.environment);
        let (after, events) = catch_unwind(AssertUnwindSafe(after))
            .map_err(|panic| format!("{what}: one panics: {}", panic_message(&*panic)))?;
        let stay = &self.symmetry().permutations[0].0;
        let after = permuted_process(&after, stay);
        let expected = permuted_process(&outcome.process, to);
        if after != expected {
            return Err(format!(
                "{what}: one comes to {after:?}, and the other to {expected:?}",
            ));
        }
        let (mut sent, mut told) = (Vec::new(), Vec::new());
        for event in events {
            match event {
                Event::Sent(envelope, _) => sent.push(envelope),
                Event::Told(_, output) => told.push(output),
                _ => {}
            }
        }
        let expected = outcome.sent.iter().flat_map(|sent| sent.iter());
        let mut expected: Vec<Envelope<P::Message>> = expected
            .map(|envelope| Envelope::clone(&self.permuted_envelope(envelope, to)))
            .collect();
        // Nothing tells in which order messages were sent on different links.
        sent.sort_by_key(Envelope::link);
        expected.sort_by_key(Envelope::link);
        if sent != expected {
            return Err(format!(
                "{what}: one sends {sent:?}, and the other {expected:?}"
            ));
        }
        let expected = outcome.told.iter().flat_map(|told| told.iter());
        let expected: Vec<P::Output> = expected.map(|output| output.permuted(to)).collect();
        match told == expected {
            true => Ok(()),
            false => Err(format!(
                "{what}: one emits {told:?}, and the other {expected:?}"
            )),
        }
    }

    /// Compares the application's requests, and what it remembers, with those under other permutations.
    fn compare_view(&self, view: InternedView<P, A>) -> Difference {
        for at in self.others(view.content_hash()).take(ASKED) {
            let to = &self.symmetry().permutations[at].0;
            let other = self.forms_of_view(view).all[at];
            let differ = |what| {
                vec![
                    format!(
                        "the application's view {:?} is not like {:?}",
                        *view, *other
                    ),
                    what,
                ]
            };
            let requests = |view: InternedView<P, A>, to: &Permutation| {
                let requests = view.memo().requests.iter();
                let requests =
                    requests.map(|(process, request)| (process.permuted(to), request.permuted(to)));
                requests.sorted().collect::<Vec<(ProcessId, P::Request)>>()
            };
            let stay = &self.symmetry().permutations[0].0;
            let [expected, found] = [requests(view, to), requests(other, stay)];
            if expected != found {
                return Err(differ(format!(
                    "it requests {expected:?} of one, and {found:?} of the other"
                )));
            }
            for (news, next) in view.memo().after.pairs() {
                let news = match *news {
                    News::Submitted(process, request) => {
                        let request = self.intern_request(request.permuted(to));
                        News::Submitted(process.permuted(to), request)
                    }
                    News::Told(process, outputs) => {
                        let outputs = outputs.iter().map(|output| output.permuted(to));
                        let outputs = self.intern_outputs(outputs.collect());
                        News::Told(process.permuted(to), outputs)
                    }
                };
                let expected = next.permuted(to);
                let found = self.view_after(other, news);
                if expected != *found {
                    return Err(differ(format!(
                        "one becomes {expected:?}, and the other {:?}",
                        *found
                    )));
                }
            }
        }
        Ok(())
    }
}
