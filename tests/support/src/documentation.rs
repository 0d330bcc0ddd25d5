//! The commands in the documentation's `sh` blocks. "Documentation" in CONTRIBUTING.md lists the
//! marks that their comments may have.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// One line of a block.
#[derive(Debug)]
pub struct Example {
    /// The text before the comment.
    pub command: String,
    /// The marks, separated by semicolons.
    pub comment: String,
}

/// The commands of each page, in order.
pub fn pages() -> Vec<(PathBuf, Vec<Example>)> {
    let mut ancestors = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    let root = ancestors.find(|path| path.join("docs").is_dir()).unwrap();
    let entries = |directory: PathBuf| directory.read_dir().unwrap().map(|it| it.unwrap().path());
    let groups = entries(root.join("docs")).filter(|path| path.is_dir());
    let directories = ["", "docs", "models", "specs"].map(|name| root.join(name));
    let files = directories.into_iter().chain(groups).flat_map(entries);
    let pages = files.filter(|path| path.extension().is_some_and(|it| it == "md"));
    pages.map(|page| (page.clone(), examples(&page))).collect()
}

fn examples(page: &Path) -> Vec<Example> {
    let text = std::fs::read_to_string(page).unwrap().replace("\\\n", " ");
    let (mut examples, mut block) = (Vec::new(), None);
    for line in text.lines().map(str::trim) {
        match (line.strip_prefix("```"), block) {
            (Some(""), None) => panic!("{} has a block without a language", page.display()),
            (Some(language), None) => block = Some(language),
            (Some(_), Some(_)) => block = None,
            (None, Some(language @ ("sh" | "sh slow"))) if !line.is_empty() => {
                let (command, comment) = line.split_once(" # ").unwrap_or((line, ""));
                let mut example = Example {
                    command: command.trim().to_owned(),
                    comment: comment.to_owned(),
                };
                if language != "sh" && !example.is_server() && !comment.contains("needs ") {
                    example.comment.push_str("; slow");
                }
                examples.push(example);
            }
            (None, _) => {}
        }
    }
    examples
}

impl Example {
    /// The arguments, if the command starts a program by one of these names.
    pub fn arguments_of(&self, names: &[&str]) -> Option<&str> {
        let mut rests = names.iter().filter_map(|it| self.command.strip_prefix(it));
        rests.find(|rest| rest.is_empty() || rest.starts_with(' '))
    }

    /// Whether it damages a node's data, as a runbook's example of a fault.
    pub fn is_fault(&self) -> bool {
        self.arguments_of(&["rm", "mv", "truncate"]).is_some()
            && self.command.contains("quorate-data/node-")
    }

    /// Whether it runs until Ctrl-C.
    pub fn is_server(&self) -> bool {
        self.comment.contains("runs until Ctrl-C")
    }

    /// Whether it is slow, or needs something that the tests do not provide.
    pub fn is_skipped(&self) -> bool {
        let is_missing = |mark: &str| mark.starts_with("needs ") && mark != "needs a cluster";
        (self.comment.split("; ")).any(|mark| mark == "slow" || is_missing(mark))
    }

    /// Runs it to its end. Of a skipped command, only the flags are checked.
    pub fn assert_works(&self, program: impl AsRef<Path>, arguments: &str, directory: &Path) {
        let marks = self.comment.split("; ");
        let mut statuses = marks.filter_map(|mark| mark.strip_prefix("exit status "));
        let (help, expected) = match self.is_skipped() {
            true => ("--help", 0),
            false => ("", statuses.next().map_or(0, |it| it.parse().unwrap())),
        };
        let mut command = in_directory(program, &format!("{arguments} {help}"), directory);
        let output = command.output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(expected), "{self:?}: {errors}");
    }
}

/// The program with arguments that the shell splits, as it does for a reader.
pub fn in_directory(program: impl AsRef<Path>, arguments: &str, directory: &Path) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec \"$0\" {arguments}")]);
    shell.arg(program.as_ref());
    shell.current_dir(directory).stdin(Stdio::null());
    shell
}

/// The names by which the documentation starts the node program.
pub const QUORATE: [&str; 2] = ["quorate", "cargo run --release --"];
