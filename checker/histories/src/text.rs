//! Escapes and shortens text from a file, so that a terminal can display it safely.

/// Whether a character controls a terminal, reorders the text around it, or is invalid in XML.
fn is_unsafe(character: char) -> bool {
    let is_layout = matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    character.is_control() || is_layout || matches!(character, '\u{fffe}' | '\u{ffff}')
}

fn replace_unsafe(text: &str, escape: fn(char) -> String) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        match is_unsafe(character) {
            true => escaped += &escape(character),
            false => escaped.push(character),
        }
    }
    escaped
}

/// Escapes control characters as Rust does.
pub(crate) fn escaped(text: &str) -> String {
    replace_unsafe(text, |character| character.escape_default().to_string())
}

/// Makes a line of JSON safe to print to a terminal. JSON serialisation lets some dangerous
/// characters through, such as bidirectional overrides, so this function writes them as `\uXXXX`.
pub(crate) fn escaped_json(line: &str) -> String {
    replace_unsafe(line, |character| format!("\\u{:04x}", u32::from(character)))
}

/// Like [`escaped`], but omits the middle of a text that has more than `length_max` characters.
pub(crate) fn abridged(text: &str, length_max: usize) -> String {
    let boundaries = || text.char_indices().map(|(at, _)| at);
    let half = length_max / 2;
    let ends = (boundaries().nth(half), boundaries().nth_back(half - 1));
    match ends {
        (Some(head), Some(tail)) if head < tail => {
            escaped(&format!("{} … {}", &text[..head], &text[tail..]))
        }
        _ => escaped(text),
    }
}

pub(crate) fn counted(count: usize, noun: &str) -> String {
    match (count, noun.ends_with('s')) {
        (1, _) => format!("1 {noun}"),
        (_, true) => format!("{count} {noun}es"),
        (_, false) => format!("{count} {noun}s"),
    }
}
