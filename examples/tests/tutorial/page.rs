//! `docs/your-own/tutorial.md` shows the code in `examples/tutorial/`.

use std::fs::read_to_string;
use std::path::Path;
use std::process::Command;

const EXAMPLES: &str = env!("CARGO_MANIFEST_DIR");

fn example(file: &str) -> String {
    read_to_string(Path::new(EXAMPLES).join("tutorial").join(file)).unwrap()
}

#[test]
fn the_listings_with_their_edits_equal_the_examples() {
    let directory = tempfile::tempdir().unwrap();
    let mut tool = Command::new(format!("{EXAMPLES}/../tools/follow-tutorial"));
    let page = format!("{EXAMPLES}/../docs/your-own/tutorial.md");
    tool.args(["--listings", &page]);
    let status = tool.arg(directory.path()).status();
    assert!(status.unwrap().success());
    for file in ["lib.rs", "bin/model.rs", "bin/reads.rs", "bin/node.rs"] {
        let listed = read_to_string(directory.path().join("src").join(file)).unwrap();
        assert_eq!(listed, example(file), "{file}");
    }
}
