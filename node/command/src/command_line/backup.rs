//! Backups of a cluster of keys.

use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, IsTerminal, Write};
use std::path::Path;

use anyhow::{Context, Result, bail};
use quorate_node::key_value::{Backup, Summary};
use quorate_node::small_file::{self, PRIVATE};
use serde_json::{Value, json};

use super::data::STANDARD;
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
    let is_output = to == Path::new(STANDARD);
    let cannot = || format!("cannot write {}", to.display());
    // Before the copy, which may take minutes.
    if !is_output {
        check_vacant(to).with_context(cannot)?;
        Unfinished::beside(to, PRIVATE).with_context(cannot)?;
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
        Some(directory) => {
            let survivor = survivor::read(directory)?;
            if !accepts_lost_writes {
                lost_writes::check_backup(&survivor, directory)?;
            }
            save(survivor.backup)
        }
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

/// Writes a backup, reads it back, and only then gives it its name.
fn write(backup: &Backup, name: &Path) -> Result<()> {
    let unfinished = Unfinished::beside(name, PRIVATE)?;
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

pub(super) fn hex(hash: u64) -> String {
    format!("{hash:016x}")
}
