//! The files of the Explorer's page.

use itertools::Itertools;

pub const INDEX: &str = include_str!("page/index.html");
pub const STYLE: &str = concat!(
    include_str!("page/state.css"),
    include_str!("page/page.css")
);
pub const STYLE_FOR_STATERIGHT: &str = concat!(
    include_str!("page/state.css"),
    include_str!("page/stateright.css"),
);

macro_rules! modules {
    ($($name:literal),* $(,)?) => { [$(include_str!(concat!("page/", $name, ".js"))),*] };
}

/// The JavaScript modules of both pages. A module must come after all modules that it imports.
const SHARED: &[&str] = &modules![
    "dom", "address", "source", "cards", "logs", "findings", "lanes"
];

/// The further modules of Stateright's page.
const OF_STATERIGHT: &[&str] = &modules!["stateright-steps", "stateright-lists", "stateright"];

/// The further modules of Quorate's page.
const MODULES: &[&str] = &modules![
    "store",
    "navigation",
    "search",
    "play",
    "tour",
    "steps",
    "actions",
    "placement",
    "menu",
    "picture",
    "panels",
    "properties",
    "diagram",
    "zoom",
    "graph",
    "parameters",
    "header",
    "home",
    "main",
];

/// The script of Quorate's page.
pub fn script() -> String {
    joined(MODULES)
}

/// The code that runs before the script of Stateright's page.
pub fn script_for_stateright() -> String {
    joined(OF_STATERIGHT)
}

/// Joins modules into one classic script, because browsers load no modules from `file:` URLs.
///
/// An import must fit on one line, and an exported name must be unique among all modules.
fn joined(own: &[&str]) -> String {
    let modules = SHARED.iter().chain(own).map(|module| {
        let (mut code, mut exported) = (String::new(), Vec::new());
        for line in module.lines().filter(|line| !line.starts_with("import ")) {
            let declaration = line.strip_prefix("export ");
            exported.extend(declaration.and_then(|declaration| {
                let mut words = declaration.split([' ', '(']);
                words.find(|word| !["async", "const", "function"].contains(word))
            }));
            code.extend([declaration.unwrap_or(line), "\n"]);
        }
        let names = exported.join(", ");
        format!("const {{ {names} }} = (() => {{\n{code}return {{ {names} }};\n}})();\n")
    });
    let code = { modules }.join("\n");
    format!("(() => {{\n\"use strict\";\n{code}}})();\n")
}
