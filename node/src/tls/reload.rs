//! Keeps credentials up to date with their files.
//!
//! The revoked keys only grow. A node adds the keys of each revocation list that it sees, and keeps
//! them all in a copy in its data directory. A list that is missing, outdated or half written
//! therefore readmits nobody.

use std::io;
use std::sync::Arc;
use std::thread::{self, Thread};
use std::time::Duration;

use super::credentials::Credentials;
use super::list::{self, Keys};
use super::{Error, Shared, Tls};
use crate::alert::alert;
use crate::locks::lock;

/// How often the revocation list is read, and what has failed is retried.
const INTERVAL: Duration = Duration::from_secs(1);

/// The revocation list, as it was last read.
pub(super) struct Listed {
    pub(super) keys: Keys,
    /// Whether the list has changed since the certificates were last loaded.
    pub(super) has_changed: bool,
}

impl Tls {
    /// Reads all files again. Connections stay open, except those with a certificate that would now
    /// be refused. A revoked key stays revoked, even if the list no longer has it.
    ///
    /// This also happens by itself, within seconds of a change to the revocation list.
    ///
    /// # Errors
    ///
    /// For the same reasons as the first load. The valid lines of the revocation list still take
    /// effect. If a certificate or the key is unusable, the previous ones stay in use.
    pub fn reload(&self) -> Result<(), Error> {
        let mut listed = lock(&self.0.listed);
        let read = self.0.read_list(&mut listed);
        let loaded = self.0.load_certificates(&mut listed);
        drop(listed);
        let keeps_copy = lock(&self.0.copied).is_some();
        if keeps_copy && let Err(error) = self.keep_revoked() {
            alert(outdated_copy(&error));
        }
        loaded.and(read)
    }

    /// Writes the revoked keys to [`Files::last_revoked`](super::Files::last_revoked), now and
    /// whenever more are revoked. Call this after the node has opened its store, so that a failed
    /// start leaves the data directory unchanged.
    ///
    /// # Errors
    ///
    /// If the copy cannot be written.
    pub fn keep_revoked(&self) -> Result<(), Error> {
        let mut copied = lock(&self.0.copied);
        self.0.write_copy(copied.get_or_insert_default())
    }

    /// Starts the threads that follow the revocation list until all clones are dropped. The copy
    /// has its own thread, so that a slow data disk delays no revocation.
    pub(super) fn watch(&self) -> io::Result<()> {
        let mut writer = None;
        if self.0.files.last_revoked.is_some() {
            writer = Some(self.repeat("revocation copy", Shared::update_copy)?);
        }
        self.repeat("revocation list", move |shared| {
            let problems = shared.follow_list();
            if let Some(writer) = &writer {
                writer.unpark();
            }
            problems
        })?;
        Ok(())
    }

    /// Runs `task` on a new thread after each `INTERVAL`, and when the thread is unparked. Each
    /// problem that the task returns is reported once for as long as it lasts.
    fn repeat(
        &self,
        name: &str,
        task: impl Fn(&Shared) -> Vec<String> + Send + 'static,
    ) -> io::Result<Thread> {
        let (shared, span) = (Arc::downgrade(&self.0), tracing::Span::current());
        let handle = thread::Builder::new()
            .name(name.to_owned())
            .spawn(move || {
                let _span = span.enter();
                let mut reported = Vec::new();
                while let Some(problems) = shared.upgrade().map(|shared| task(&shared)) {
                    for problem in problems.iter().filter(|it| !reported.contains(*it)) {
                        alert(problem);
                    }
                    reported = problems;
                    thread::park_timeout(INTERVAL);
                }
            })?;
        Ok(handle.thread().clone())
    }
}

impl Shared {
    /// Applies the revocation list, and returns the problems that the operator must fix.
    fn follow_list(&self) -> Vec<String> {
        let (mut listed, mut problems) = (lock(&self.listed), Vec::new());
        let read = self.read_list(&mut listed);
        let unlisted = self.credentials().revoked.difference(&listed.keys).count();
        if let Err(error) = read {
            problems.push(format!("some revocations may not apply: {error}"));
        } else if unlisted > 0 {
            let owner = self.node.map_or("a node's", |_| "this node's");
            problems.push(format!(
                "{} lacks {unlisted} of the keys that stay revoked: append {owner} \
                 last-revoked.txt to it, because clients and new nodes have only the list",
                self.files.revoked.display()
            ));
        }
        // The list may revoke this node's previous key. The new certificate and key may arrive
        // later than the list, so a failed load is repeated.
        if listed.has_changed {
            match self.load_certificates(&mut listed) {
                Ok(()) => tracing::info!("the revocation list has changed: read all TLS files"),
                Err(error) => problems.push(format!("kept the previous certificates: {error}")),
            }
        }
        problems
    }

    /// Revokes the keys on the list, which closes their connections.
    fn read_list(&self, listed: &mut Listed) -> Result<(), Error> {
        let mut keys = Keys::new();
        let read = list::read_into(&self.files.revoked, &mut keys);
        if keys != listed.keys {
            self.credentials.send_modify(|credentials| {
                let revoked = &mut Arc::make_mut(credentials).revoked;
                revoked.extend(keys.iter().cloned());
            });
            listed.keys = keys;
            listed.has_changed = true;
        }
        read
    }

    fn load_certificates(&self, listed: &mut Listed) -> Result<(), Error> {
        let revoked = self.credentials().revoked.clone();
        let loaded = Credentials::load(&self.files, &self.cluster, self.node, revoked)?;
        self.credentials.send_replace(Arc::new(loaded));
        listed.has_changed = false;
        Ok(())
    }

    /// Writes the copy if it is kept and lacks a key. Returns the problem if that fails.
    fn update_copy(&self) -> Vec<String> {
        if let Some(copied) = &mut *lock(&self.copied)
            && *copied != self.credentials().revoked
            && let Err(error) = self.write_copy(copied)
        {
            return vec![outdated_copy(&error)];
        }
        Vec::new()
    }

    fn write_copy(&self, copied: &mut Keys) -> Result<(), Error> {
        let revoked = self.credentials().revoked.clone();
        if let Some(copy) = &self.files.last_revoked {
            list::add_to_copy(copy, &revoked).map_err(|error| Error::new(copy, error))?;
        }
        *copied = revoked;
        Ok(())
    }
}

fn outdated_copy(error: &Error) -> String {
    format!("the copy of the revocation list is out of date until the disk is fixed: {error}")
}
