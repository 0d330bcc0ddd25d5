//! Backups of a cluster of keys.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, IsTerminal, Seek};
use std::os::fd::AsFd;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use quorate_command::user_file;
use quorate_node::key_value::{
    Backup, BackupHeader, BackupReader, BackupWriter, Download, Summary,
};
use quorate_node::small_file::{self, PRIVATE};
use serde_json::{Value, json};
use signal_hook::consts::SIGHUP;
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::{lost_writes, stopped_node};
use crate::atomic_file::Unfinished;
use crate::client::ClientArguments;
use crate::client::values::STANDARD;
use crate::output::{Exit, Format, note};
use crate::runtime::single_threaded;
use crate::serve::host::stop_at_signal;
use crate::services::keys::ask;

/// Writes the keys and values to a file, as they are at one index. They come from the running
/// cluster, or `from` a stopped node's directory.
pub(crate) fn backup(
    arguments: &ClientArguments,
    from: Option<&Path>,
    to: &Path,
    accepts_lost_writes: bool,
) -> Result<Exit> {
    // Catching SIGHUP lets the backup finish without its terminal, as under `nohup`.
    signal_hook::flag::register(SIGHUP, Arc::default()).context("cannot handle SIGHUP")?;
    let Some(directory) = from else {
        return ask(arguments, async |client| {
            let destination = Destination::prepare(to, arguments.format)?;
            let begin = async { Ok(client.begin_backup().await?) };
            let mut download = destination.until_signal(begin).await?;
            let header = download.header().clone();
            let write = async |file| copy(&mut download, file, to).await;
            let saved = destination.save(header, write).await;
            download.release().await;
            saved
        });
    };
    single_threaded()?.block_on(async {
        let destination = Destination::prepare(to, arguments.format)?;
        let directory = directory.to_owned();
        let read = spawn_blocking(move || read_stopped(&directory, accepts_lost_writes));
        let backup = destination.until_signal(async { read.await? }).await?;
        let header = backup.header();
        let write = async move |file| {
            let written = spawn_blocking(move || backup.write(&mut BufWriter::new(file)));
            written.await?.with_context(|| cannot_write(to))
        };
        destination.save(header, write).await
    })
}

fn read_stopped(directory: &Path, accepts_lost_writes: bool) -> Result<Backup> {
    let survivor = stopped_node::read(directory)?;
    if !accepts_lost_writes {
        lost_writes::check_backup(&survivor, directory)?;
    }
    Ok(survivor.backup)
}

/// Writes each part of the cluster's backup as it arrives.
async fn copy(download: &mut Download<'_>, file: File, name: &Path) -> Result<()> {
    let cannot = || cannot_write(name);
    let writer = BackupWriter::new(BufWriter::new(file), download.header().clone());
    let mut writer = writer.with_context(cannot)?;
    while let Some(part) = download.next_part().await? {
        writer.write(part).with_context(cannot)?;
    }
    writer.finish().with_context(cannot)
}

/// A new file, a pipe or standard output.
///
/// For a file, SIGINT and SIGTERM are caught, so that the unfinished file is always removed. Long
/// work must therefore run in [`Self::until_signal`], and on another thread if it blocks.
struct Destination<'a> {
    name: &'a Path,
    /// `None` for a file.
    stream: Option<File>,
    stop: CancellationToken,
    format: Format,
}

impl<'a> Destination<'a> {
    /// Fails if the backup could not be written. The copy may take minutes, so this comes first.
    fn prepare(name: &'a Path, format: Format) -> Result<Self> {
        let cannot = || cannot_write(name);
        let stream = open_stream(name).with_context(cannot)?;
        let stop = CancellationToken::new();
        match &stream {
            Some(stream) if stream.is_terminal() => {
                bail!("a backup is binary: redirect standard output, or use --to FILE");
            }
            Some(_) => {}
            None => {
                tokio::spawn(stop_at_signal(stop.clone())?);
                check_vacant(name).with_context(cannot)?;
                Unfinished::beside(name, PRIVATE).with_context(cannot)?;
            }
        }
        Ok(Self {
            name,
            stream,
            stop,
            format,
        })
    }

    async fn until_signal<T>(&self, work: impl Future<Output = Result<T>>) -> Result<T> {
        let done = self.stop.run_until_cancelled(work).await;
        done.context("the backup was interrupted, and no file was written")?
    }

    /// Lets `write` fill the destination, and prints the summary. If the backup has gone to
    /// standard output, the summary goes to standard error.
    async fn save(
        mut self,
        header: BackupHeader,
        write: impl AsyncFnOnce(File) -> Result<()>,
    ) -> Result<Exit> {
        let (text, json) = summary(&header);
        let is_output =
            self.name == Path::new(STANDARD) || user_file::leads_to(self.name, io::stdout());
        match self.stream.take() {
            Some(stream) => write(stream).await?,
            None => {
                self.until_signal(write_file(self.name, header, write))
                    .await?
            }
        }
        match (is_output, self.format) {
            (false, format) => format.print(text, json)?,
            (true, Format::Text) => note(text),
            (true, Format::Json) => note(json),
        }
        Ok(Exit::Done)
    }
}

fn open_stream(name: &Path) -> io::Result<Option<File>> {
    if name == Path::new(STANDARD) {
        return Ok(Some(io::stdout().as_fd().try_clone_to_owned()?.into()));
    }
    // A disk holds data, so it is refused like any file that is not empty.
    if (name.metadata()).is_ok_and(|it| it.file_type().is_block_device()) {
        return Ok(None);
    }
    user_file::open_stream(name)
}

/// Writes a backup, syncs it, reads it back, and only then gives it its name.
async fn write_file(
    name: &Path,
    header: BackupHeader,
    write: impl AsyncFnOnce(File) -> Result<()>,
) -> Result<()> {
    let cannot = || cannot_write(name);
    let unfinished = Unfinished::beside(name, PRIVATE).with_context(cannot)?;
    write(unfinished.file.try_clone()?).await?;
    let file = unfinished.file.try_clone()?;
    let verified = spawn_blocking(move || sync_and_verify(file, &header));
    verified.await?.with_context(cannot)?;
    keep(&unfinished, name).with_context(cannot)
}

fn sync_and_verify(mut file: File, header: &BackupHeader) -> Result<()> {
    file.sync_all()?;
    file.rewind()?;
    if BackupReader::new(BufReader::new(file))?.verify()? != *header {
        bail!("the file differs from the data that was written: the disk may be faulty");
    }
    Ok(())
}

fn keep(unfinished: &Unfinished, name: &Path) -> Result<()> {
    check_vacant(name)?;
    fs::rename(&unfinished.path, name)?;
    small_file::sync_name(name).context("the file is complete, but a power cut may remove it")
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

/// Fails if there is no such file. Reads nothing, because the file may be a pipe.
pub(crate) fn check_present(file: &Path) -> Result<()> {
    if file != Path::new(STANDARD) {
        let found = file.metadata();
        found.with_context(|| format!("cannot read {}", file.display()))?;
    }
    Ok(())
}

pub(crate) fn read(file: &Path) -> Result<Backup> {
    if file == Path::new(STANDARD) {
        return Backup::read(&mut io::stdin().lock()).context("cannot read standard input");
    }
    let backup = File::open(file).map_err(Into::into);
    let backup = backup.and_then(|file| Backup::read(&mut BufReader::new(file)));
    backup.with_context(|| format!("cannot read {}", file.display()))
}

/// The summary of a backup, as text and as JSON.
pub(crate) fn summary(backup: &BackupHeader) -> (String, Value) {
    let Summary { index, keys, hash } = backup.summary;
    let (cluster, hash) = (&backup.cluster, hex(hash));
    let text = format!("keys: {keys}; index: {index}; hash: {hash}; cluster: {cluster}");
    let json = json!({"cluster": cluster, "index": index, "keys": keys, "hash": hash});
    (text, json)
}

pub(crate) fn hex(hash: u64) -> String {
    format!("{hash:016x}")
}
