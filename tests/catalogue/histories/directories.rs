//! Directories of histories, and Jepsen's stores.

use std::fs;
use std::path::Path;

use libtest_mimic::Trial;
use tempfile::TempDir;

use crate::command::{Run, edn, run_in};

pub fn trials() -> Vec<Trial> {
    let mut trials = trials![
        a_directory_without_a_history_is_an_error,
        a_history_without_effects_is_undecided_even_beside_one_that_holds,
        a_store_has_one_verdict_for_each_run_and_names_its_other_files,
        a_run_falls_back_on_its_other_files,
        a_file_named_history_does_not_hide_its_neighbours,
        a_run_does_not_hide_other_histories,
        a_history_with_a_damaged_first_line_leaves_a_run_undecided,
        a_directory_without_results_is_undecided,
    ];
    #[cfg(unix)]
    trials.extend(trials![symbolic_links_are_not_followed_twice]);
    trials
}

fn holding() -> String {
    edn("0 do write 1")
}

fn violated() -> String {
    edn("0 do write 1; 1 do read nil")
}

fn directory(files: &[(&str, &str)]) -> TempDir {
    let directory = TempDir::new().expect("a directory");
    for (name, text) in files {
        let path = directory.path().join(name);
        fs::create_dir_all(path.parent().expect("it has a parent")).expect("a directory");
        fs::write(path, text).expect("a file");
    }
    directory
}

fn check(directory: &Path, arguments: &str) -> Run {
    run_in(directory, arguments.split(' '), b"")
}

fn checked_files(run: &Run) -> Vec<&str> {
    let headings = run.stdout.lines().filter(|line| !line.starts_with(' '));
    let files = headings.filter_map(|line| line.split(':').next());
    files.collect()
}

fn a_directory_without_a_history_is_an_error() {
    check(directory(&[]).path(), ".").expect(2, "contains no history");
    let directory = directory(&[("a/h.bin", &violated()), ("b/h.edn", &holding())]);
    check(directory.path(), "b").expect(0, "linearizable");
    check(directory.path(), "a b").expect(2, "a: the directory contains no history");
}

fn a_history_without_effects_is_undecided_even_beside_one_that_holds() {
    let directory = directory(&[
        ("a/failed.edn", &edn("0 invoke write 1; 0 fail write 1")),
        ("a/nemesis.edn", &edn(":nemesis info start nil")),
        ("a/holding.edn", &holding()),
        ("other.log", "INFO started"),
    ]);
    for path in ["a/failed.edn", "a/nemesis.edn", "a"] {
        check(directory.path(), path).expect(3, "linearizable: undecided");
    }
    check(directory.path(), "other.log").expect(2, "no operations to check");
}

fn a_store_has_one_verdict_for_each_run_and_names_its_other_files() {
    let directory = directory(&[
        ("store/test/1/history.edn", &holding()),
        ("store/test/1/history.txt", "0 :invoke :write 1"),
        ("store/test/1/results.edn", "{:valid? true}"),
        ("store/test/1/n1/db.log", "started"),
        ("store/test/1/independent/0/history.edn", &holding()),
        ("store/test/1/independent/0/results.edn", "{:valid? true}"),
        ("store/test/2/history.edn", &violated()),
        ("store/test/2/jepsen.log", "INFO started"),
        ("store/test/2/timeline.html", ""),
    ]);
    let run = check(directory.path(), "store");
    run.expect(1, "not linearizable");
    let runs = ["store/test/1/history.edn", "store/test/2/history.edn"];
    assert_eq!(checked_files(&run), runs);
    for skipped in [
        "1/history.txt",
        "1/results.edn",
        "1/n1/db.log",
        "1/independent",
        "2/jepsen.log",
        "2/timeline.html",
    ] {
        run.expect(1, &format!("store/test/{skipped}: skipped"));
    }
}

fn a_run_falls_back_on_its_other_files() {
    let directory = directory(&[
        ("interrupted/history.edn", ""),
        (
            "interrupted/jepsen.log",
            "INFO jepsen.util - 0 :invoke :write 1\nINFO jepsen.util - 0 :ok :write 1\n",
        ),
        ("binary/test.jepsen", "JEPSEN\0\0"),
    ]);
    check(directory.path(), "interrupted").expect(0, "jepsen.log: register");
    check(directory.path(), "binary").expect(2, "Jepsen's binary format");
}

fn a_file_named_history_does_not_hide_its_neighbours() {
    let directory = directory(&[("history.edn", &holding()), ("other.EDN", &violated())]);
    check(directory.path(), ".").expect(1, "other.EDN: register");
    fs::write(directory.path().join("results.edn"), "{}").expect("a file");
    check(directory.path(), ".").expect(1, "other.EDN: register");
}

#[cfg(unix)]
fn symbolic_links_are_not_followed_twice() {
    let directory = directory(&[
        ("store/test/1/history.edn", &holding()),
        ("store/test/1/results.edn", "{}"),
        ("elsewhere/h.edn", &holding()),
    ]);
    for (link, target) in [
        ("store/current", "test/1"),
        ("store/test/latest", "1"),
        ("store/test/loop", ".."),
        ("store/self", "self"),
        ("store/more", "../elsewhere"),
    ] {
        std::os::unix::fs::symlink(target, directory.path().join(link)).expect("a link");
    }
    for arguments in ["store", "store store/current"] {
        let run = check(directory.path(), arguments);
        run.expect(0, "linearizable");
        let files = ["store/test/1/history.edn", "store/more/h.edn"];
        assert_eq!(checked_files(&run), files);
    }
}

fn a_run_does_not_hide_other_histories() {
    let log = "INFO jepsen.util - 0 :invoke :write 1\n";
    let table = "0 :invoke :read nil\n0 :ok :read 1\n";
    for (name, text) in [
        ("bad.edn", &*violated()),
        ("sub/history.edn", &violated()),
        ("sub/v.txt", table),
    ] {
        let directory = directory(&[
            ("jepsen.log", log),
            ("n1/etcd.log", r#"{"level": "info"}"#),
            ("n1/config.json", r#"{"port": 1}"#),
            (name, text),
        ]);
        let run = check(directory.path(), ".");
        run.expect(1, &format!("{name}: register"))
            .expect(1, "config.json: skipped")
            .expect(1, "etcd.log: skipped");
        assert!(!run.says("damaged"), "{run:?}");
    }
}

fn a_history_with_a_damaged_first_line_leaves_a_run_undecided() {
    let json = r#"{"process": 0, "type": "invoke", "f": "read"}"#;
    for (name, text) in [
        ("other.edn", format!("{{:proc\n{}", violated())),
        ("other.jsonl", format!("ess\": 0}}\n{json}")),
        ("other.json", format!("[{{\"proc, {json}]")),
        ("n1/other.txt", "0 :inv\n1 :invoke :read nil\n".to_owned()),
        ("other.log", format!("INFO started\n{}", violated())),
        ("other", format!("\0\0\0\n{}", violated())),
    ] {
        let directory = directory(&[
            ("history.edn", &holding()),
            ("results.edn", "{:type :invoke}"),
            (name, &text),
        ]);
        check(directory.path(), ".").expect(3, &format!("{name}: undecided"));
        check(directory.path(), ". --format json").expect(3, r#""verdict":"undecided""#);
    }
}

fn a_directory_without_results_is_undecided() {
    let directory = directory(&[
        ("unknown/h.edn", &edn("0 lose read nil; 1 lose write 1")),
        ("unread/h.edn", &edn("0 do add 1; 1 lose read nil")),
    ]);
    for (name, flags) in [("unknown", ""), ("unread", " --workload counter")] {
        check(directory.path(), &format!("{name}/h.edn{flags}")).expect(3, "undecided");
        check(directory.path(), &format!("{name}{flags}")).expect(3, "undecided");
    }
}
