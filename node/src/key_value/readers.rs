//! The client's side of a backup or a range, whose pages all come from one view of the map.

use bytes::Bytes;
use quorate::protocol::ProcessId;
use quorate::raft::Index;

use super::{Answer, BackupHeader, Chunk, Map, Operation, Query, Reply, ViewId};
use crate::log_service::Client;
use crate::transport::CallError;

/// A view that a node holds for this client. Dropping this asks the node to release the view.
#[derive(Debug)]
struct HeldView<'a> {
    client: &'a Client<Map>,
    /// Only this node has the view, and it keeps it even if the connection breaks.
    node: ProcessId,
    id: ViewId,
    is_released: bool,
}

impl<'a> HeldView<'a> {
    fn new(client: &'a Client<Map>, node: ProcessId, id: ViewId) -> Self {
        Self {
            client,
            node,
            id,
            is_released: false,
        }
    }

    async fn ask(&self, operation: Operation) -> Result<Answer, CallError> {
        self.client.read_at(self.node, operation).await
    }

    async fn release(mut self) {
        let release = Operation::ReleaseView(self.id);
        self.client.try_once(self.node, release).await;
        self.is_released = true;
    }
}

impl Drop for HeldView<'_> {
    fn drop(&mut self) {
        if !self.is_released {
            self.client
                .notify(self.node, Operation::ReleaseView(self.id));
        }
    }
}

/// A backup in progress. The leader holds a view for it, as it does for [`Pages`].
#[derive(Debug)]
pub struct Download<'a> {
    view: HeldView<'a>,
    /// The backup's random id.
    backup: u64,
    header: BackupHeader,
    /// The number of the next part.
    next: u64,
}

impl<'a> Download<'a> {
    pub(super) async fn begin(client: &'a Client<Map>, cluster: &str) -> Result<Self, CallError> {
        let backup = fastrand::u64(..);
        let begin = Operation::BeginBackup { backup };
        match client.read_at_leader(begin).await? {
            (node, Answer::Backup { summary, parts }) => Ok(Self {
                view: HeldView::new(client, node, ViewId::Backup(backup)),
                backup,
                header: BackupHeader {
                    cluster: cluster.to_owned(),
                    summary,
                    parts,
                },
                next: 0,
            }),
            (_, other) => Err(CallError::senseless(&other)),
        }
    }

    /// The backup's description.
    pub fn header(&self) -> &BackupHeader {
        &self.header
    }

    /// Fetches the next part. Returns `None` after the last one.
    ///
    /// # Errors
    ///
    /// If the node has lost the view, or the part does not arrive in time.
    pub async fn next_part(&mut self) -> Result<Option<Chunk>, CallError> {
        if self.next == self.header.parts {
            return Ok(None);
        }
        let copy = Operation::CopyPart {
            backup: self.backup,
            part: self.next,
        };
        match self.view.ask(copy).await? {
            Answer::Part(chunk) => {
                self.next += 1;
                Ok(Some(chunk))
            }
            other => Err(CallError::senseless(&other)),
        }
    }

    /// Like [`Pages::release`].
    pub async fn release(self) {
        self.view.release().await;
    }
}

/// The pages of a range, which all show the map at one moment.
///
/// If there are several pages, the leader holds a *view* of that moment until the last page is read
/// or this value is dropped. A leader has only a few views. If all are taken, a new reader may
/// replace one that has had no request for 60 s, or for 3 s if its reader is disconnected. A view
/// also ends once its reader has been disconnected for 60 s.
#[derive(Debug)]
pub struct Pages<'a> {
    /// The range's random id.
    range: u64,
    /// The view and its log index, unless the range has only one page.
    view: Option<(HeldView<'a>, Index)>,
    /// The first page, until it has been returned.
    first: Option<Vec<(Bytes, Bytes)>>,
    /// The lower bound of the pairs that have not been fetched, if there are any.
    rest: Option<Bytes>,
    to: Option<Bytes>,
    /// The number of further pairs that the limit allows.
    left: u64,
}

impl<'a> Pages<'a> {
    pub(super) async fn begin(
        client: &'a Client<Map>,
        from: Bytes,
        to: Option<Bytes>,
        limit: u64,
    ) -> Result<Self, CallError> {
        let range = fastrand::u64(..);
        let mut pages = Self {
            range,
            view: None,
            first: None,
            rest: None,
            to,
            left: limit,
        };
        let query = pages.query(from);
        let begin = Operation::BeginRange { range, query };
        let (node, answer) = client.read_at_leader(begin).await?;
        let reply = match answer {
            Answer::Replied(reply) => reply,
            Answer::FirstPage { index, reply } => {
                pages.view = Some((HeldView::new(client, node, ViewId::Range(range)), index));
                reply
            }
            other => return Err(CallError::senseless(&other)),
        };
        pages.first = Some(pages.advance(reply)?);
        Ok(pages)
    }

    /// Returns the next pairs, in ascending order of keys. Returns `None` after the last page.
    ///
    /// # Errors
    ///
    /// If the node has lost the view, or the page does not arrive in time. No other node can
    /// continue the range.
    pub async fn next_page(&mut self) -> Result<Option<Vec<(Bytes, Bytes)>>, CallError> {
        if let Some(first) = self.first.take() {
            return Ok(Some(first));
        }
        let (Some(query), Some((view, index))) = (self.next_query(), &self.view) else {
            return Ok(None);
        };
        let next = Operation::ContinueRange {
            range: self.range,
            index: *index,
            query,
        };
        match view.ask(next).await? {
            Answer::Replied(reply) => self.advance(reply).map(Some),
            other => Err(CallError::senseless(&other)),
        }
    }

    /// The lower bound of the keys that have not been fetched, if there are any. After the last
    /// page, these are the keys beyond the limit.
    pub fn rest(&self) -> Option<&Bytes> {
        self.rest.as_ref()
    }

    /// Releases the view, and waits briefly for the node's response. Dropping this value only
    /// queues that request, so call this method if the client or its runtime is about to end.
    pub async fn release(self) {
        if let Some((view, _)) = self.view {
            view.release().await;
        }
    }

    fn query(&self, from: Bytes) -> Query {
        Query::Range {
            from,
            to: self.to.clone(),
            limit: self.left,
        }
    }

    fn next_query(&self) -> Option<Query> {
        let from = self.rest.clone()?;
        (self.left > 0).then(|| self.query(from))
    }

    /// Moves behind a page, and returns its pairs.
    fn advance(&mut self, reply: Reply) -> Result<Vec<(Bytes, Bytes)>, CallError> {
        let Reply::Pairs { pairs, more } = reply else {
            return Err(CallError::senseless(&reply));
        };
        self.left = self.left.saturating_sub(pairs.len() as u64);
        self.rest = match pairs.last() {
            // Appending a zero byte gives the lowest key after the last one.
            Some((last, _)) if more => Some([last, &[0][..]].concat().into()),
            _ => None,
        };
        Ok(pairs)
    }
}
