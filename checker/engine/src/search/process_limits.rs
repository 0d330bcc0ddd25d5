//! Detects the memory limits that Linux places on this process. If the process exceeds such a
//! limit, an allocation fails or the process is killed.

#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

use std::fmt;
use std::path::Path;
use std::sync::LazyLock;

/// A memory limit, and a description of where it comes from, such as `ulimit -v`.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct Ceiling {
    bytes: usize,
    origin: &'static str,
}

impl Ceiling {
    /// Returns `None` if the limit is beyond the address space.
    fn new(bytes: impl TryInto<usize>, origin: &'static str) -> Option<Self> {
        let bytes = bytes.try_into().ok()?;
        Some(Self { bytes, origin })
    }

    /// The bytes that a search may use: two thirds of the limit. The rest is reserved for finishing
    /// the current breadth-first level and building the report.
    pub fn usable(self) -> usize {
        self.bytes / 3 * 2
    }
}

impl fmt::Display for Ceiling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} MiB ({})", self.bytes >> 20, self.origin)
    }
}

/// The memory limits of a process. They are detected only on Linux.
#[derive(Debug, Default)]
pub struct Ceilings {
    resident: Option<Ceiling>,
    address_space: Option<Ceiling>,
}

impl Ceilings {
    pub fn of_process() -> &'static Self {
        static DETECTED: LazyLock<Ceilings> = LazyLock::new(Ceilings::detect);
        &DETECTED
    }

    #[cfg(not(target_os = "linux"))]
    fn detect() -> Self {
        Self::default()
    }

    #[cfg(target_os = "linux")]
    fn detect() -> Self {
        use nix::sys::resource::{RLIM_INFINITY, Resource, getrlimit};
        use nix::sys::sysinfo::sysinfo;

        let soft_limit = |resource, origin| match getrlimit(resource) {
            Ok((RLIM_INFINITY, _)) | Err(_) => None,
            Ok((bytes, _)) => Ceiling::new(bytes, origin),
        };
        let machine = sysinfo().ok().map(|it| it.ram_total() + it.swap_total());
        let container = of_control_groups(&|path| std::fs::read_to_string(path).ok());
        let resident = [
            machine.and_then(|bytes| Ceiling::new(bytes, "the machine's memory")),
            container.and_then(|bytes| Ceiling::new(bytes, "the container's limit")),
        ];
        let address_space = [
            soft_limit(Resource::RLIMIT_AS, "ulimit -v"),
            soft_limit(Resource::RLIMIT_DATA, "ulimit -d"),
        ];
        Self {
            resident: resident.into_iter().flatten().min(),
            address_space: address_space.into_iter().flatten().min(),
        }
    }

    pub fn lowest(&self) -> Option<Ceiling> {
        self.resident.into_iter().chain(self.address_space).min()
    }

    /// The limit on the address space, in bytes.
    pub fn address_space(&self) -> Option<usize> {
        self.address_space.map(|it| it.bytes)
    }

    /// Whether the process is so close to a memory limit that the search must stop. `resident` and
    /// `mapped` are the process's current usage, in bytes. `grown` is how much `resident` has
    /// increased since the search began.
    ///
    /// The allocator maps far more memory than it uses. The address space therefore needs a
    /// generous safety margin, and `grown` serves as that margin.
    pub fn is_near(&self, resident: usize, mapped: usize, grown: usize) -> bool {
        self.resident.is_some_and(|it| resident > it.usable())
            || (self.address_space).is_some_and(|it| mapped.saturating_add(grown) > it.bytes)
    }
}

/// Returns the lowest memory limit of the process's cgroup (version 1 or 2) and its ancestors. The
/// root is included, because a container may see its own cgroup mounted there.
fn of_control_groups(file: &dyn Fn(&Path) -> Option<String>) -> Option<usize> {
    let groups = file(Path::new("/proc/self/cgroup"))?;
    let limit = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(':')?;
        let (root, name) = match controllers {
            "" => ("/sys/fs/cgroup", "memory.max"),
            _ if controllers.split(',').any(|it| it == "memory") => {
                ("/sys/fs/cgroup/memory", "memory.limit_in_bytes")
            }
            _ => return None,
        };
        let groups = Path::new(group.trim_start_matches('/')).ancestors();
        let texts = groups.filter_map(|group| file(&Path::new(root).join(group).join(name)));
        texts.filter_map(|text| text.trim().parse().ok()).min()
    };
    groups.lines().filter_map(limit).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lowest(files: &[(&str, &str)]) -> Option<usize> {
        of_control_groups(&|path| {
            let found = files.iter().find(|(name, _)| Path::new(name) == path);
            found.map(|(_, text)| (*text).to_owned())
        })
    }

    #[test]
    fn the_lowest_limit_of_a_control_group_and_its_ancestors_applies() {
        let nested = lowest(&[
            ("/proc/self/cgroup", "0::/pod/box\n"),
            ("/sys/fs/cgroup/pod/box/memory.max", "max\n"),
            ("/sys/fs/cgroup/pod/memory.max", "536870912\n"),
            ("/sys/fs/cgroup/memory.max", "1073741824\n"),
        ]);
        assert_eq!(nested, Some(512 << 20));
        let first_version = lowest(&[
            ("/proc/self/cgroup", "5:cpu:/\n4:memory:/docker/1f\n"),
            ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n"),
        ]);
        assert_eq!(first_version, Some(256 << 20));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn resident_memory_has_a_limit_on_linux() {
        assert!(Ceilings::of_process().resident.is_some());
    }

    #[test]
    fn a_search_stops_at_two_thirds_of_a_limit_on_resident_memory() {
        let resident = Some(Ceiling {
            bytes: 300,
            origin: "",
        });
        let ceilings = Ceilings {
            resident,
            address_space: None,
        };
        assert!(!ceilings.is_near(200, 9000, 0) && ceilings.is_near(201, 0, 0));
    }
}
