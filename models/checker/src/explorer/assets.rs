//! The files of the Explorer's page.

use itertools::Itertools;

pub const INDEX: &str = include_str!("page/index.html");
pub const STYLE: &str = include_str!("page/page.css");

macro_rules! modules {
    ($($name:literal),* $(,)?) => { [$(include_str!(concat!("page/", $name, ".js"))),*] };
}

/// The page's JavaScript modules. A module must come after all modules that it imports.
const MODULES: &[&str] = &modules![
    "dom",
    "address",
    "source",
    "store",
    "navigation",
    "search",
    "play",
    "free",
    "tour",
    "steps",
    "actions",
    "placement",
    "menu",
    "picture",
    "logs",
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

/// Joins the modules into one classic script, because browsers load no modules from `file:` URLs.
///
/// An import must fit on one line, and an exported name must be unique among all modules.
pub fn script() -> String {
    let modules = MODULES.iter().map(|module| {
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
    format!("\"use strict\";\n{{\n{}}}\n", { modules }.join("\n"))
}
