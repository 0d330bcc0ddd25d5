//! Backups of a cluster of keys, and whether all nodes hold the same.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, IsTerminal, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use quorate::protocol::ProcessId;
use quorate::raft::Index;
use quorate_node::key_value::{Backup, Client, Summary};
use quorate_node::small_file;
use quorate_node::transport::CallError;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::data::STANDARD;
use super::output::{Exit, Format, Rows, note};
use super::services::keys::ask;
use super::{ClientArguments, survivor};

/// The pause before nodes that have no index in common are asked again.
const PAUSE: Duration = Duration::from_millis(50);

/// Writes the keys and values to a file, as they are at one index. They come from the running
/// cluster, or `from` a stopped node's directory.
pub(crate) fn backup(arguments: &ClientArguments, from: Option<&Path>, to: &Path) -> Result<Exit> {
    let is_output = to == Path::new(STANDARD);
    let cannot = || format!("cannot write {}", to.display());
    // Before the copy, which may take minutes.
    if !is_output {
        check_vacant(to).with_context(cannot)?;
        Unfinished::beside(to).with_context(cannot)?;
    } else if io::stdout().is_terminal() {
        bail!("a backup is binary: redirect standard output, or use --to FILE");
    }
    let save = |backup: Backup| {
        if is_output {
            write_to_output(arguments.format, &backup)?;
        } else {
            write(&backup, to).with_context(cannot)?;
            print(arguments.format, &backup)?;
        }
        Ok(Exit::Done)
    };
    match from {
        Some(directory) => save(survivor::read(directory)?.backup),
        None => ask(arguments, async |client| save(client.backup().await?)),
    }
}

/// Writes a backup to standard output, and its summary to standard error.
fn write_to_output(format: Format, backup: &Backup) -> Result<()> {
    let mut output = BufWriter::new(io::stdout().lock());
    let written = backup.write(&mut output).and_then(|()| Ok(output.flush()?));
    written.context("cannot write to standard output")?;
    let (text, json) = summary(backup);
    match format {
        Format::Text => note(text),
        Format::Json => note(json),
    }
    Ok(())
}

/// Fails if a backup at this path would replace anything but an empty file.
fn check_vacant(path: &Path) -> Result<()> {
    match path.symlink_metadata() {
        Ok(file) if !file.is_file() || file.len() > 0 => {
            bail!("the file already exists: choose a new one")
        }
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
        Ok(_) | Err(_) => Ok(()),
    }
}

/// A file that is being written under a temporary name. It is removed unless it gets its real name.
struct Unfinished {
    file: File,
    path: PathBuf,
}

impl Unfinished {
    fn beside(target: &Path) -> io::Result<Self> {
        let name = format!("quorate-backup-{:016x}.unfinished", fastrand::u64(..));
        let path = target.with_file_name(name);
        let mut options = File::options();
        let file = options
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&path)?;
        Ok(Self { file, path })
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        // The name is gone if the file was renamed.
        let _ = fs::remove_file(&self.path);
    }
}

/// Writes a backup, reads it back, and only then gives it its name.
fn write(backup: &Backup, name: &Path) -> Result<()> {
    let unfinished = Unfinished::beside(name)?;
    let mut file = BufWriter::new(&unfinished.file);
    backup.write(&mut file)?;
    file.flush()?;
    unfinished.file.sync_all()?;
    if read(&unfinished.path)? != *backup {
        bail!("the file differs from the data that was written: the disk may be faulty");
    }
    check_vacant(name)?;
    fs::rename(&unfinished.path, name)?;
    small_file::sync_name(name).context("the file is complete, but a power cut may remove it")
}

pub(super) fn read(file: &Path) -> Result<Backup> {
    if file == Path::new(STANDARD) {
        return Backup::read(&mut io::stdin().lock()).context("cannot read standard input");
    }
    let backup = File::open(file).map_err(Into::into);
    let backup = backup.and_then(|file| Backup::read(&mut BufReader::new(file)));
    backup.with_context(|| format!("cannot read {}", file.display()))
}

pub(super) fn print(format: Format, backup: &Backup) -> Result<()> {
    let (text, json) = summary(backup);
    format.print(text, json)
}

/// The summary of a backup, as text and as JSON.
pub(super) fn summary(backup: &Backup) -> (String, Value) {
    let Summary { index, keys, hash } = backup.summary;
    let (cluster, hash) = (&backup.cluster, hex(hash));
    let text = format!("keys: {keys}; index: {index}; hash: {hash}; cluster: {cluster}");
    let json = json!({"cluster": cluster, "index": index, "keys": keys, "hash": hash});
    (text, json)
}

fn hex(hash: u64) -> String {
    format!("{hash:016x}")
}

/// Compares the keys and values of all nodes at one index.
pub(crate) fn check(arguments: &ClientArguments) -> Result<Exit> {
    let deadline = Instant::now() + arguments.timeout;
    ask(arguments, async |client| {
        loop {
            let began = Instant::now();
            let nodes = hashes(&client).await;
            let has_time = Instant::now() + PAUSE + began.elapsed() < deadline;
            let are_all = nodes.values().all(Result::is_ok);
            let index = common(nodes.values().flatten());
            // A node that is down, or lags, may still answer.
            let mut errors = nodes.values().filter_map(|hashes| hashes.as_ref().err());
            let may_change = !errors.any(CallError::is_denied);
            if (!are_all || index.is_none()) && may_change && has_time {
                sleep(PAUSE).await;
                continue;
            }
            return report(arguments.format, index, nodes);
        }
    })
}

/// The hash of a node's map at each of the latest indices, or the reason why it is not known.
type Hashes = Result<BTreeMap<Index, u64>, CallError>;

async fn hashes(client: &Client) -> BTreeMap<ProcessId, Hashes> {
    let all = client.ask_members(async |node| {
        let hashes = client.hashes(node).await;
        hashes.map(|hashes| hashes.into_iter().collect())
    });
    let all = all.await.into_iter();
    all.map(|(node, _, hashes)| (node, hashes)).collect()
}

/// The highest index that all have. Index 0 counts only if no node has a later one, because every
/// node is empty there.
fn common<'a>(nodes: impl IntoIterator<Item = &'a BTreeMap<Index, u64>>) -> Option<Index> {
    let indices = nodes.into_iter().map(|hashes| {
        let indices = hashes.keys().copied();
        (indices.filter(|index| *index > 0 || hashes.len() == 1)).collect()
    });
    let common = indices.reduce(|one: BTreeSet<Index>, other| &one & &other);
    common?.pop_last()
}

fn report(
    format: Format,
    common: Option<Index>,
    nodes: BTreeMap<ProcessId, Hashes>,
) -> Result<Exit> {
    let mut rows = Rows::new(&["node", "index", "hash"]);
    let failure = Exit::unanswered(nodes.values().filter_map(|hashes| hashes.as_ref().err()));
    let (mut found, mut are_all) = (BTreeSet::new(), true);
    for (node, hashes) in nodes {
        are_all &= hashes.is_ok();
        // Without a common index, each node's own latest one.
        let cells = hashes.map(|hashes| {
            let latest = hashes.last_key_value().map(|(index, _)| *index);
            let index = common.or(latest);
            let hash = index.map(|index| hashes[&index]);
            found.extend(hash);
            [Value::from(index), hash.map(hex).into()]
        });
        rows.add(
            [node.0.into()],
            cells.map_err(|error| error.why().to_owned()),
        );
    }
    rows.print(format)?;
    if common.is_none() {
        note("quorate: the nodes have no index in common: a node is down, lagging or starting");
        return Ok(failure);
    }
    if found.len() > 1 {
        note("quorate: the nodes differ: stop the minority, and keep its disks for diagnosis");
        return Ok(Exit::NotMet);
    }
    Ok(Exit::done_if(are_all, failure))
}
