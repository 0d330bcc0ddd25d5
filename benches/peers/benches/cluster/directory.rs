//! Directories that do not outlive the benchmark.

use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};

/// A new directory, which is removed with its contents when this is dropped.
pub struct Directory(PathBuf);

impl Directory {
    pub fn create(path: &Path) -> Result<Self> {
        let name = path.display();
        ensure!(
            !path.exists(),
            "{name} already exists: use another --directory"
        );
        fs::create_dir_all(path).with_context(|| format!("cannot create {name}"))?;
        Ok(Self(path.to_owned()))
    }
}

impl Deref for Directory {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0) {
            eprintln!("cannot remove {}: {error}", self.0.display());
        }
    }
}
