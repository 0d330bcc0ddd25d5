//! The directory of a report.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use itertools::Itertools;

use quorate_checker::cli::layout::write_file;
use quorate_checker::entry::UsageError;

/// If a directory contains this file, a new report may overwrite the directory's contents.
const MARKER: &str = ".quorate-report";
/// File names are truncated to this length, to stay within file system limits.
const NAME_MAX: usize = 100;

pub struct Directory {
    path: PathBuf,
    names: HashSet<(String, String)>,
}

impl Directory {
    /// Creates the directory if necessary. Fails if it is non-empty and has no `MARKER` file.
    pub fn open(path: &Path) -> Result<Self, UsageError> {
        fs::create_dir_all(path).map_err(|error| unusable(path, &error))?;
        let mut files = fs::read_dir(path).map_err(|error| unusable(path, &error))?;
        if files.next().is_some() && !path.join(MARKER).exists() {
            return Err(UsageError(format!(
                "{} is not empty and holds no report: choose a new or empty directory",
                path.display()
            )));
        }
        let directory = Self {
            path: path.to_owned(),
            names: HashSet::new(),
        };
        directory.write(MARKER, "A new report may overwrite the files here.\n")?;
        Ok(directory)
    }

    /// Returns a name that is unused in `folder`, and safe in paths and URLs.
    pub fn unique_name(&mut self, folder: &str, wanted: &str) -> String {
        let words = wanted.split(|c: char| !c.is_ascii_alphanumeric());
        let mut stem = words.filter(|word| !word.is_empty()).join("-");
        stem.truncate(NAME_MAX);
        stem.make_ascii_lowercase();
        let numbered = (2..).map(|number: usize| format!("{stem}_{number}"));
        let mut names = [stem.clone()].into_iter().chain(numbered);
        let name =
            names.find(|it| !it.is_empty() && self.names.insert((folder.into(), it.clone())));
        name.expect("the numbers do not end")
    }

    pub fn write(&self, file: &str, contents: &str) -> Result<(), UsageError> {
        let file = self.path.join(file);
        let folder = file.parent().expect("it is inside the directory");
        fs::create_dir_all(folder).map_err(|error| unusable(folder, &error))?;
        write_file(&file, contents)
    }
}

fn unusable(path: &Path, error: &io::Error) -> UsageError {
    UsageError(format!(
        "cannot use the directory {}: {error}",
        path.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_distinct_on_any_file_system_and_cannot_leave_the_directory() {
        let mut directory = Directory {
            path: PathBuf::new(),
            names: HashSet::new(),
        };
        let names = ["a b", "A/B", "../..", "é"].map(|name| directory.unique_name("", name));
        assert_eq!(names, ["a-b", "a-b_2", "_2", "_3"]);
    }
}
