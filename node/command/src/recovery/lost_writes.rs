//! Refuses to use a stopped node's store if there is evidence of writes that it lacks.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::{self, Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use quorate_node::key_value::{MULTI_PAXOS, Survivor};
use quorate_node::storage::{self, Contradiction, FILE_NAME, LOG_FILE_NAME, Store};
use quorate_node::transport::Roster;

use super::stopped_node;
use crate::config::{Cluster, saved_settings};
use crate::output::quoted;
use crate::runtime::single_threaded;
use crate::services::is_response;
use crate::store;

/// How long an old node has to respond. A lost machine delays the recovery by this time.
const PATIENCE: Duration = Duration::from_secs(5);

/// A backup shows a past moment, so other nodes may keep running.
pub(crate) fn check_backup(survivor: &Survivor, directory: &Path) -> Result<()> {
    refuse(Stores::around(survivor, directory).later)
}

/// `settings` are those of the survivor's cluster, if they are known.
pub(crate) fn check_recovery(
    survivor: &Survivor,
    directory: &Path,
    settings: Option<&Cluster>,
) -> Result<()> {
    let Stores { later, mut running } = Stores::around(survivor, directory);
    if running.is_empty()
        && let Some(settings) = settings
    {
        running = responding(&with_stored_roster(settings, survivor, directory))?;
    }
    refuse([later, running].concat())
}

/// Names all reasons, because one flag overrides them all.
fn refuse(reasons: Vec<String>) -> Result<()> {
    if reasons.is_empty() {
        return Ok(());
    }
    bail!(
        "acknowledged writes could be lost:\n  {}\nTo go on without such writes, pass \
         --accept-lost-writes",
        reasons.join("\n  ")
    )
}

/// The reasons that the survivor's store, and those beside it, give against using it.
#[derive(Default)]
struct Stores {
    later: Vec<String>,
    running: Vec<String>,
}

impl Stores {
    fn around(survivor: &Survivor, directory: &Path) -> Self {
        let (node, cluster) = (survivor.node.0, &survivor.backup.cluster);
        let mut found = Self::default();
        found.later.extend(known_gap(survivor));
        let mut has_alternative = false;
        let mut equal_voter = None;
        let stores = stores_beside(directory).unwrap_or_else(|error| {
            found.later.push(format!("{error:#}"));
            BTreeSet::new()
        });
        for path in stores {
            let kept = saved_settings::read(&path).ok().flatten();
            match Survivor::peek(&path) {
                Ok(other) if may_have_more(&other, survivor) => {
                    // Only this direction is advised, so that the advice cannot lead in a circle.
                    let is_better = rank(&other) > rank(survivor);
                    has_alternative |= is_better;
                    let advice = match is_better {
                        true => format!("use --from {}", quoted(&path)),
                        false => {
                            format!("no store has all writes, and node {node}'s is preferable")
                        }
                    };
                    found.later.push(format!(
                        "node {} may have writes that node {node} lacks (its log ends at index {} \
                         of term or ballot {}): {advice}",
                        other.node.0, other.last.index, other.last.term,
                    ));
                }
                Ok(other) if is_equal_voter(&other, survivor) => {
                    equal_voter = Some(path);
                }
                // The copy of the settings has no checksum, so it counts only if the store is silent.
                Err(_) if kept.as_ref().is_some_and(|kept| kept.name != *cluster) => {}
                Err(storage::Error::InUse) if kept.is_some() => found.running.push(format!(
                    "a node still runs in {}: stop it first",
                    path.display()
                )),
                Ok(_)
                | Err(
                    storage::Error::InUse
                    | storage::Error::Unfinished
                    | storage::Error::Foreign { .. },
                ) => {}
                Err(storage::Error::Empty) => found.later.push(format!(
                    "{} may have writes that node {node} lacks, but cannot be read: its {FILE_NAME} \
                     is empty or missing",
                    path.display()
                )),
                Err(error) => found.later.push(format!(
                    "{} may have writes that node {node} lacks, but cannot be read: {}",
                    path.display(),
                    stopped_node::explain(&error, &path)
                )),
            }
        }
        if !survivor.is_voter && !has_alternative {
            let advice = match equal_voter {
                Some(path) => format!("Use --from {}", quoted(&path)),
                None => "No readable store beside it is better, so it is the best choice unless a \
                         voter's directory survives elsewhere"
                    .to_owned(),
            };
            found.later.push(format!(
                "node {node} was removed or is a learner, so the voters may have had later writes. \
                 {advice}"
            ));
        }
        found
    }
}

/// The reason to refuse a store whose own node has found that it lacks writes.
fn known_gap(survivor: &Survivor) -> Option<String> {
    let node = survivor.node.0;
    let cause = match survivor.contradiction.as_ref()? {
        Contradiction::OlderCopy(index) => format!(
            "node {node}'s store is an older copy, which lacks entry {index} although the node has \
             acknowledged it"
        ),
        Contradiction::OtherStore(conflict) => {
            format!("node {node}'s store may have replaced a lost one, because {conflict}")
        }
        _ => return None,
    };
    Some(format!(
        "{cause}: use another node's directory, or a backup of the running cluster"
    ))
}

/// The other data directories beside this one. If it is a symbolic link, also those beside its target.
fn stores_beside(directory: &Path) -> Result<BTreeSet<PathBuf>> {
    let own = directory.canonicalize()?;
    let mut stores = BTreeSet::new();
    for name in [&path::absolute(directory)?, &own] {
        let Some(parent) = name.parent() else {
            continue;
        };
        let entries = fs::read_dir(parent)
            .with_context(|| format!("cannot look for later stores in {}", parent.display()))?;
        for entry in entries {
            let path = entry?.path();
            if may_be_store(&path, name) {
                stores.insert(path.canonicalize().unwrap_or(path));
            }
        }
    }
    stores.remove(&own);
    Ok(stores)
}

/// Whether `path` has a file of a store. If this user may not look into it, or it is a broken link,
/// its name decides: it must differ from the survivor's only in its number, or be one that
/// `quorate cluster` gives.
fn may_be_store(path: &Path, survivor: &Path) -> bool {
    let stem = |path: &Path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.trim_end_matches(char::is_numeric).to_owned()
    };
    let has_similar_name = stem(path) == stem(survivor) || stem(path) == "node-";
    if !path.exists() {
        return has_similar_name;
    }
    let has = |name: &&str| match path.join(name).try_exists() {
        Err(error) if error.kind() == ErrorKind::NotADirectory => false,
        Err(_) => has_similar_name,
        Ok(exists) => exists,
    };
    [FILE_NAME, LOG_FILE_NAME].iter().any(has)
}

/// Whether `other` is a voter of the same cluster that has all the writes of `survivor`.
fn is_equal_voter(other: &Survivor, survivor: &Survivor) -> bool {
    let is_same_cluster = other.backup.cluster == survivor.backup.cluster;
    other.is_voter && is_same_cluster && !may_have_more(survivor, other)
}

/// The order of preference among stores that each may have writes that the other lacks.
fn rank(survivor: &Survivor) -> impl Ord {
    (survivor.is_only_copy, survivor.last)
}

/// Whether `other` may have an acknowledged write that `survivor` lacks.
fn may_have_more(other: &Survivor, survivor: &Survivor) -> bool {
    let (theirs, ours) = (&other.backup, &survivor.backup);
    // Logs often differ only in entries that change no key, such as a new leader's first one.
    if theirs.cluster != ours.cluster || theirs.summary.hash == ours.summary.hash {
        return false;
    }
    // A contradicted log has committed entries that the logs of later leaders lack.
    if other.is_only_copy != survivor.is_only_copy {
        return other.is_only_copy;
    }
    // In Multi-Paxos, a log with a higher ballot need not have all earlier chosen values.
    let is_longer = survivor.protocol == MULTI_PAXOS && other.last.index > survivor.last.index;
    other.last.index > survivor.committed && (other.last > survivor.last || is_longer)
}

/// The settings, with the survivor's own list of members if that is newer.
fn with_stored_roster(settings: &Cluster, survivor: &Survivor, directory: &Path) -> Cluster {
    let identity = store::identity(settings, survivor.protocol, survivor.node);
    let opened = Store::open_read_only(directory, &identity).ok();
    let stored = opened.and_then(|(store, _)| Roster::stored(&store).ok()?);
    let rosters = stored.into_iter().chain(settings.roster.clone());
    Cluster {
        roster: rosters.max_by_key(|roster| roster.version),
        ..settings.clone()
    }
}

/// A reason for each member that responds. A denial counts too, so this needs no certificate. A node
/// of another cluster refuses with a different error.
fn responding(cluster: &Cluster) -> Result<Vec<String>> {
    let client = cluster.key_client(PATIENCE);
    let responses = client.ask_members(async |node| is_response(client.status(node).await));
    let mut reasons = Vec::new();
    for (_, address, responds) in single_threaded()?.block_on(responses) {
        if responds {
            reasons.push(format!("a node still runs at {address}: stop it first"));
        }
    }
    Ok(reasons)
}
