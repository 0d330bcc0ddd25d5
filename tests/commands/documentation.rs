//! The documentation's commands of `quorate`.

use crate::examples::{QUORATE, in_directory, pages};
use crate::programs::{CURRENT, Running};

#[test]
fn the_documented_commands_of_quorate_work_in_their_order() {
    let mut count = 0;
    for (_, examples) in pages() {
        let directory = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let mut clusters: Vec<(&str, Running)> = Vec::new();
        for example in &examples {
            let Some(arguments) = example.arguments_of(&QUORATE) else {
                continue;
            };
            count += 1;
            if !example.is_server() || example.is_skipped() {
                example.assert_works(CURRENT, arguments, directory.path());
                continue;
            }
            let mut words = arguments.split_whitespace();
            let data = words.find(|word| *word == "--directory").and(words.next());
            let data = data.unwrap_or_default();
            for (_, mut earlier) in clusters.extract_if(.., |(other, _)| *other == data) {
                earlier.stop();
            }
            let arguments = format!("{} --port 0", arguments.replace("--port 0", ""));
            let mut cluster = Running::start(in_directory(CURRENT, &arguments, directory.path()));
            cluster.says("serve clients on ports");
            clusters.push((data, cluster));
        }
        for (_, mut cluster) in clusters {
            cluster.stop();
        }
    }
    assert!(count > 20, "only {count} commands were found");
}
