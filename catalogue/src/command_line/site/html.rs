//! HTML in which all text is escaped.

use quorate_checker::svg::escaped;

/// An HTML fragment. Every conversion from text escapes the text.
#[derive(Clone, Default)]
pub struct Html(String);

impl From<&str> for Html {
    fn from(text: &str) -> Self {
        Self(escaped(text))
    }
}

impl From<String> for Html {
    fn from(text: String) -> Self {
        text.as_str().into()
    }
}

impl FromIterator<Html> for Html {
    fn from_iter<I: IntoIterator<Item = Html>>(pieces: I) -> Self {
        Self(pieces.into_iter().map(|piece| piece.0).collect())
    }
}

/// An element. `tag` is its name, followed by any attributes.
pub fn element(tag: &'static str, content: impl Into<Html>) -> Html {
    let name = tag.split(' ').next().unwrap_or(tag);
    Html(format!("<{tag}>{}</{name}>", content.into().0))
}

pub fn link(url: &str, text: &str) -> Html {
    Html(format!(
        "<a href=\"{}\">{}</a>",
        escaped(url),
        escaped(text)
    ))
}

pub fn list(items: impl IntoIterator<Item = Html>) -> Html {
    let items = items.into_iter().map(|item| element("li", item));
    element("ul", items.collect::<Html>())
}

pub fn table(headings: &[&str], rows: impl IntoIterator<Item = Vec<Html>>) -> Html {
    let row = |tag, cells: Vec<Html>| {
        let cells = cells.into_iter().map(|cell| element(tag, cell));
        element("tr", cells.collect::<Html>())
    };
    let head = row("th", headings.iter().map(|&text| text.into()).collect());
    let rows = rows.into_iter().map(|cells| row("td", cells));
    let table = element("table", [head].into_iter().chain(rows).collect::<Html>());
    element("div class=\"wide\" tabindex=\"0\"", table)
}

/// A whole page. `root` is the relative URL of the report's directory, such as `../`.
pub fn document(root: &'static str, title: &str, body: Vec<Html>) -> String {
    let (title, Html(body)) = (escaped(title), body.into_iter().collect());
    format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n<title>{title}</title>\n\
         <link rel=\"icon\" href=\"data:,\">\n<link rel=\"stylesheet\" href=\"{root}page.css\">\n\
         <header><a class=\"brand\" href=\"{root}index.html\">Report</a></header>\n\
         <main class=\"document\"><h1>{title}</h1>\n{body}</main>\n</html>\n"
    )
}
