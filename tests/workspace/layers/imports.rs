//! The imports between the files of a crate, read from their text.
//!
//! An import is a `use`, or a path such as `super::a::f` in code. It leads to the last module that
//! the path names, so a re-exported item belongs to the module that re-exports it. Method calls and
//! unit tests are ignored.

use std::collections::{BTreeMap, BTreeSet};

/// The segments of a path. The path of a module begins at `src/`.
type Segments<'a> = Vec<&'a str>;

/// Each file, with the files that it imports from.
pub type Imports<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// The imports between `files`, which maps paths below `src/` to their text. A module and its
/// submodules form one unit, so imports between them are left out.
pub fn between(files: &BTreeMap<String, String>) -> Imports<'_> {
    let mut names = Names::default();
    for (file, text) in files {
        names.read(file, text);
    }
    let mut imports = Imports::new();
    for (file, module, path) in &names.paths {
        let target = names.resolve(module, path);
        let (from, to) = (module_of(file), module_of(target));
        if !from.starts_with(&to) && !to.starts_with(&from) {
            imports.entry(file).or_default().insert(target);
        }
    }
    imports
}

fn module_of(file: &str) -> Segments<'_> {
    let mut module: Segments<'_> = file.trim_end_matches(".rs").split('/').collect();
    if matches!(module[..], [.., "lib" | "main" | "mod"]) {
        module.pop();
    }
    module
}

#[derive(Default)]
struct Names<'a> {
    /// The file of each module, including inline modules.
    modules: BTreeMap<Segments<'a>, &'a str>,
    /// Every path, with its file and its module.
    paths: Vec<(&'a str, Segments<'a>, Segments<'a>)>,
}

impl<'a> Names<'a> {
    fn read(&mut self, file: &'a str, text: &'a str) {
        let tokens = tokens(text);
        let (mut rest, mut module) = (&tokens[..], module_of(file));
        self.modules.insert(module.clone(), file);
        // Whether each open brace belongs to an inline module.
        let mut braces = Vec::new();
        loop {
            rest = match rest {
                [] => return,
                ["#", "[", "cfg", "(", "test", ")", "]", item @ ..] => after_item(item),
                ["pub", "(", "in", rest @ ..] => {
                    &rest[rest.iter().position(|it| *it == ")").unwrap()..]
                }
                ["mod", name, "{", rest @ ..] => {
                    module.push(name);
                    self.modules.insert(module.clone(), file);
                    braces.push(true);
                    rest
                }
                ["{", rest @ ..] => {
                    braces.push(false);
                    rest
                }
                ["}", rest @ ..] => {
                    if braces
                        .pop()
                        .unwrap_or_else(|| panic!("{file}: unmatched brace"))
                    {
                        module.pop();
                    }
                    rest
                }
                ["use", tree @ ..] => use_tree(tree, Vec::new(), &mut |path| {
                    self.paths.push((file, module.clone(), path));
                }),
                [first, "::", ..] if is_word(first) => {
                    let (path, rest) = path(rest);
                    self.paths.push((file, module.clone(), path));
                    rest
                }
                [_, rest @ ..] => rest,
            };
        }
    }

    /// The file of the last module in `path`. A path into another crate stays in `from`.
    fn resolve(&self, from: &[&'a str], path: &[&'a str]) -> &'a str {
        let mut module = from.to_vec();
        for &name in path {
            let child = [&module[..], &[name]].concat();
            match name {
                // A binary may have its root in a subdirectory.
                "crate" => {
                    while !self.modules[&module].ends_with("main.rs") && module.pop().is_some() {}
                }
                "super" => _ = module.pop(),
                "self" => {}
                _ if self.modules.contains_key(&child) => module = child,
                _ => break,
            }
        }
        self.modules[&module]
    }
}

/// Splits `a::b::c` from the tokens that follow it.
fn path<'t, 'a>(mut tokens: &'t [&'a str]) -> (Segments<'a>, &'t [&'a str]) {
    let mut path = Vec::new();
    while let [word, rest @ ..] = tokens
        && is_word(word)
    {
        path.push(*word);
        match rest {
            ["::", rest @ ..] => tokens = rest,
            _ => return (path, rest),
        }
    }
    (path, tokens)
}

/// Passes each path of a `use` tree to `add`, and returns the tokens after the tree.
fn use_tree<'t, 'a>(
    tokens: &'t [&'a str],
    mut prefix: Segments<'a>,
    add: &mut dyn FnMut(Segments<'a>),
) -> &'t [&'a str] {
    let (segments, mut rest) = path(tokens);
    prefix.extend(segments);
    if rest[0] != "{" {
        add(prefix);
        return match rest {
            ["*", rest @ ..] | ["as", _, rest @ ..] | rest => rest,
        };
    }
    while rest[0] != "}" {
        rest = &rest[1..];
        if rest[0] != "}" {
            rest = use_tree(rest, prefix.clone(), add);
        }
    }
    &rest[1..]
}

/// The tokens after an item, which ends with a semicolon or a block.
fn after_item<'t, 'a>(tokens: &'t [&'a str]) -> &'t [&'a str] {
    let mut depth = 0;
    let end = tokens.iter().position(|token| {
        match *token {
            "{" | "[" | "(" => depth += 1,
            "}" | "]" | ")" => depth -= 1,
            _ => {}
        }
        depth == 0 && matches!(*token, ";" | "}")
    });
    &tokens[end.expect("the item ends") + 1..]
}

fn is_word_character(character: char) -> bool {
    character.is_alphanumeric() || character == '_'
}

fn is_word(token: &str) -> bool {
    token.starts_with(is_word_character)
}

/// The words, `::` and other single characters of Rust code, without comments and literal text.
fn tokens(mut text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while let Some(first) = text.chars().next() {
        let length = match ignored_length(text) {
            Some(length) => length,
            None => {
                let length = match text.find(|it| !is_word_character(it)) {
                    Some(0) if text.starts_with("::") => 2,
                    Some(0) => first.len_utf8(),
                    end => end.unwrap_or(text.len()),
                };
                tokens.push(&text[..length]);
                length
            }
        };
        text = &text[length..];
    }
    tokens
}

/// The length of the white space, comment, string or character literal at the start of `text`.
fn ignored_length(text: &str) -> Option<usize> {
    let through = |from: usize, end: &str| Some(from + text[from..].find(end)? + end.len());
    if let Some(raw) = text.strip_prefix('r').or(text.strip_prefix("br"))
        && let quoted = raw.trim_start_matches('#')
        && quoted.starts_with('"')
    {
        let hashes = &raw[..raw.len() - quoted.len()];
        return through(text.len() - quoted.len() + 1, &format!("\"{hashes}"));
    }
    match text.as_bytes() {
        [space, ..] if space.is_ascii_whitespace() => Some(1),
        [b'/', b'/', ..] => through(2, "\n").or(Some(text.len())),
        [b'/', b'*', ..] => through(2, "*/"),
        [b'\'', b'\\', ..] => through(3, "'"),
        // A lifetime has no closing quote.
        [b'\'', ..] => {
            let (at, third) = text.char_indices().nth(2)?;
            (third == '\'').then_some(at + 1)
        }
        bytes @ [b'"', ..] => {
            let mut at = 1;
            while bytes[at] != b'"' {
                at += if bytes[at] == b'\\' { 2 } else { 1 };
            }
            Some(at + 1)
        }
        _ => None,
    }
}
