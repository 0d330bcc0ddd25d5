//! Backups of a cluster of keys.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, IsTerminal, Write};
use std::path::Path;

use anyhow::{Context, Result, bail};
use quorate_node::key_value::{
    Backup, BackupHeader, BackupReader, BackupWriter, Download, Summary,
};
use quorate_node::small_file::{self, PRIVATE};
use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use super::data::STANDARD;
use super::host::stop_at_signal;
use super::output::{Exit, Format, note};
use super::services::keys::ask;
use super::whole_file::Unfinished;
use super::{ClientArguments, lost_writes, survivor};

/// Writes the keys and values to a file, as they are at one index. They come from the running
/// cluster, or `from` a stopped node's directory.
pub(crate) fn backup(
    arguments: &ClientArguments,
    from: Option<&Path>,
    to: &Path,
    accepts_lost_writes: bool,
) -> Result<Exit> {
    // Before the copy, which may take minutes.
    if to != Path::new(STANDARD) {
        check_vacant(to).with_context(|| cannot_write(to))?;
        Unfinished::beside(to, PRIVATE).with_context(|| cannot_write(to))?;
    } else if io::stdout().is_terminal() {
        bail!("a backup is binary: redirect standard output, or use --to FILE");
    }
    let Some(directory) = from else {
        return ask(arguments, async |client| {
            let mut download = client.begin_backup().await?;
            let saved = save(&mut download, to, arguments.format).await;
            download.release().await;
            saved
        });
    };
    let survivor = survivor::read(directory)?;
    if !accepts_lost_writes {
        lost_writes::check_backup(&survivor, directory)?;
    }
    let destination = Destination::open(to)?;
    let written = survivor.backup.write(&mut destination.writer());
    written.with_context(|| cannot_write(to))?;
    destination.finish(&survivor.backup.header(), arguments.format)
}

/// Writes each part of the cluster's backup as it arrives.
async fn save(download: &mut Download<'_>, to: &Path, format: Format) -> Result<Exit> {
    let stop = CancellationToken::new();
    if to != Path::new(STANDARD) {
        // A signal must not end the program before it has removed the unfinished file.
        tokio::spawn(stop_at_signal(stop.clone())?);
        // Registering SIGHUP lets the backup finish without its terminal, as under `nohup`.
        let _ignored = signal(SignalKind::hangup())?;
    }
    let destination = Destination::open(to)?;
    let copied = stop.run_until_cancelled(copy(download, &destination)).await;
    copied.context("the backup was interrupted, and no file was written")??;
    destination.finish(download.header(), format)
}

async fn copy(download: &mut Download<'_>, destination: &Destination<'_>) -> Result<()> {
    let cannot = || cannot_write(destination.name);
    let writer = BackupWriter::new(destination.writer(), download.header().clone());
    let mut writer = writer.with_context(cannot)?;
    while let Some(part) = download.next_part().await? {
        writer.write(part).with_context(cannot)?;
    }
    writer.finish().with_context(cannot)
}

/// A new file, or standard output.
struct Destination<'a> {
    name: &'a Path,
    /// `None` for standard output.
    unfinished: Option<Unfinished>,
}

impl<'a> Destination<'a> {
    fn open(name: &'a Path) -> Result<Self> {
        let unfinished = match name == Path::new(STANDARD) {
            true => None,
            false => Some(Unfinished::beside(name, PRIVATE).with_context(|| cannot_write(name))?),
        };
        Ok(Self { name, unfinished })
    }

    fn writer(&self) -> BufWriter<Box<dyn Write + '_>> {
        BufWriter::new(match &self.unfinished {
            Some(unfinished) => Box::new(&unfinished.file),
            None => Box::new(io::stdout().lock()),
        })
    }

    /// Gives the file its name, and prints the summary. If the backup has gone to standard output,
    /// the summary goes to standard error.
    fn finish(self, header: &BackupHeader, format: Format) -> Result<Exit> {
        let (text, json) = summary(header);
        match (&self.unfinished, format) {
            (Some(unfinished), _) => {
                keep(unfinished, header, self.name).with_context(|| cannot_write(self.name))?;
                format.print(text, json)?;
            }
            (None, Format::Text) => note(text),
            (None, Format::Json) => note(json),
        }
        Ok(Exit::Done)
    }
}

fn cannot_write(name: &Path) -> String {
    match name == Path::new(STANDARD) {
        true => "cannot write to standard output".to_owned(),
        false => format!("cannot write {}", name.display()),
    }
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

/// Syncs a backup, reads it back, and only then gives it its name.
fn keep(unfinished: &Unfinished, header: &BackupHeader, name: &Path) -> Result<()> {
    unfinished.file.sync_all()?;
    let reader = BackupReader::new(BufReader::new(File::open(&unfinished.path)?))?;
    if reader.verify()? != *header {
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

/// The summary of a backup, as text and as JSON.
pub(super) fn summary(backup: &BackupHeader) -> (String, Value) {
    let Summary { index, keys, hash } = backup.summary;
    let (cluster, hash) = (&backup.cluster, hex(hash));
    let text = format!("keys: {keys}; index: {index}; hash: {hash}; cluster: {cluster}");
    let json = json!({"cluster": cluster, "index": index, "keys": keys, "hash": hash});
    (text, json)
}

pub(super) fn hex(hash: u64) -> String {
    format!("{hash:016x}")
}
