//! The owners and permissions of the files that commands create and replace.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::{Path, PathBuf};

use quorate_node::storage::{FILE_NAME, LOG_FILE_NAME, MARK_FILE_NAME};
use quorate_test_support::{Cluster, free_address, in_shell, quorate};

/// The user and the group of the service.
const SERVICE: (u32, u32) = (4242, 4343);

/// A path, and all paths below it.
fn tree(path: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(path).into_iter().flatten();
    let below = entries.flat_map(|entry| tree(&entry.unwrap().path()));
    below.chain([path.to_owned()]).collect()
}

fn give_to_service(directory: &Path) {
    for path in tree(directory) {
        chown(path, Some(SERVICE.0), Some(SERVICE.1)).expect("this test needs root");
    }
}

/// Asserts that the service owns everything in a directory. The files of stores are not checked.
#[track_caller]
fn assert_owned_by_service(directory: &Path) {
    let mut foreign = tree(directory);
    foreign.retain(|path| {
        let (file, store) = (
            path.metadata().unwrap(),
            [FILE_NAME, LOG_FILE_NAME, MARK_FILE_NAME],
        );
        (file.uid(), file.gid()) != SERVICE && !store.iter().any(|name| path.ends_with(name))
    });
    assert!(foreign.is_empty(), "{foreign:#?}");
}

/// Runs a command in the cluster's directory, with a mask that keeps new files private.
fn run(cluster: &Cluster, line: &str) {
    let mut command = in_shell("umask 077", &quorate(line.split(' ')));
    command.args(["--config", "cluster.toml"]);
    let output = command.current_dir(cluster.data()).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn files_that_root_writes_into_the_directories_of_a_service_belong_to_the_service() {
    let cluster = Cluster::made(&["--nodes", "1"]);
    give_to_service(&cluster.data());
    cluster.edit("[clients]", "[tls]\n[clients]");
    for line in [
        "authority",
        "node 0 1",
        "client admin --role admin",
        "revoke tls/node-1.pem",
        "node 1",
    ] {
        run(&cluster, &format!("certificate {line}"));
    }
    let mut node = cluster.start(0);
    cluster.rows(&format!("member add {} --no-wait", free_address()));
    node.stop();
    run(&cluster, "member relocate --node 0 --directory node-0");
    assert_owned_by_service(&cluster.data());
}

#[test]
#[ignore = "needs root: .ci/nightly runs it"]
fn a_cluster_that_root_recovers_into_the_directory_of_a_service_belongs_to_the_service() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let new = cluster.data().join("new");
    fs::create_dir(&new).unwrap();
    give_to_service(&new);
    run(&cluster, "recover --from node-0 --directory new");
    assert_owned_by_service(&new);
}

#[test]
fn a_replaced_file_keeps_its_permissions_except_those_that_would_expose_a_key() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let files = ["pem", "key"].map(|it| cluster.data().join(format!("tls/node-0.{it}")));
    for file in &files {
        fs::set_permissions(file, Permissions::from_mode(0o604)).unwrap();
    }
    run(&cluster, "certificate revoke tls/node-0.pem");
    run(&cluster, "certificate node 0");
    let modes = files.map(|file| file.metadata().unwrap().mode() & 0o777);
    assert_eq!(modes, [0o604, 0o600]);
}

#[test]
fn a_revocation_reaches_the_list_behind_a_symbolic_link() {
    let cluster = Cluster::made(&["--tls", "--nodes", "1"]);
    let shared = cluster.data().join("shared.txt");
    fs::write(&shared, "# no final newline").unwrap();
    symlink(&shared, cluster.data().join("tls/revoked.txt")).unwrap();
    run(&cluster, "certificate revoke tls/node-0.pem");
    let list = fs::read_to_string(shared).unwrap();
    assert!(list.starts_with("# no final newline\n") && list.contains("node-0.pem"));
}
