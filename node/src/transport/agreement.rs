//! Compares two nodes' settings, which they exchange in a frame after the hello message.

use quorate::protocol::ProcessId;

use super::{Error, Receiver, Sender};
use crate::storage::FixedSettings;

type Conflict = fn([(ProcessId, &FixedSettings); 2]) -> Option<String>;

/// The settings that a node compares with those of each peer. All nodes of a cluster need one, or
/// none.
#[derive(Clone, Debug)]
pub struct Agreement {
    me: ProcessId,
    pub(super) settings: FixedSettings,
    conflict: Conflict,
}

impl Agreement {
    /// Creates the settings check for node `me`.
    ///
    /// `conflict` receives the ids and settings of `me` and a peer. It must return a reason if the
    /// two nodes cannot safely work together. The peer is then refused. Safe differences are only
    /// logged.
    pub fn new(me: ProcessId, settings: FixedSettings, conflict: Conflict) -> Self {
        Self {
            me,
            settings,
            conflict,
        }
    }

    pub(super) fn check(&self, node: ProcessId, other: &FixedSettings) -> Result<(), Error> {
        match (self.conflict)([(self.me, &self.settings), (node, other)]) {
            Some(why) => Err(Error::OtherSettings { node, why }),
            None => Ok(()),
        }
    }

    /// Logs a warning for each setting that differs between this node and an accepted peer.
    pub(super) fn warn_of_differences(&self, peer: ProcessId, other: &FixedSettings) {
        for (setting, here) in &self.settings {
            if let Some(there) = other.get(setting).filter(|there| *there != here) {
                let peer = peer.0;
                tracing::warn!(
                    peer,
                    setting,
                    here,
                    there,
                    "a setting differs, but is still safe"
                );
            }
        }
    }

    /// Compares settings as the listening side.
    pub(super) async fn respond(
        &self,
        peer: ProcessId,
        receiver: &mut Receiver,
        sender: &mut Sender,
    ) -> Result<(), Error> {
        let other = receiver.greeting().await?;
        // Send the settings before checking, so that a refused peer can report the reason too.
        sender.greet(&self.settings).await?;
        self.check(peer, &other)
    }
}
