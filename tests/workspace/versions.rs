//! Our packages use each other's hidden modules, so Cargo must not combine two releases of them.

use crate::metadata::packages;

#[test]
fn each_published_package_requires_the_exact_version_of_our_other_packages() {
    let mut pins = 0;
    for package in packages() {
        // Cargo reports `publish = false` as an empty list of registries.
        if package["publish"].as_array().is_some_and(Vec::is_empty) {
            continue;
        }
        let exact = format!("={}", package["version"].as_str().unwrap());
        for dependency in package["dependencies"].as_array().unwrap() {
            let is_ours = dependency["path"].is_string();
            if is_ours && dependency["kind"] != "dev" {
                let (user, used) = (&package["name"], &dependency["name"]);
                assert_eq!(dependency["req"], exact, "{user} depends on {used}");
                pins += 1;
            }
        }
    }
    assert!(pins > 0);
}
