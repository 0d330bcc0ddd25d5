//! Builds static Explorer pages, which show recorded runs and need no server.

use serde_json::{Value, json};

use super::assets;
use crate::reports::address::{NoSuchRun, RunNumbers};
use crate::reports::opened::Opened;
use crate::reports::report::json_line;
use crate::reports::sequence::style;
use crate::reports::shown::{ActionKind, Colours};
use crate::reports::svg::escaped;

/// The width of the page's column for the diagram, in pixels.
const DIAGRAM_WIDTH: u16 = 420;

/// A static Explorer page. It embeds the responses that a live page would fetch from the server.
#[derive(Debug, Default)]
pub struct RecordedPage {
    runs: Vec<Value>,
    tour: Option<Value>,
}

/// Returns the name and contents of each file that all pages share. The caller must write these
/// files one directory above the pages.
pub fn shared_files() -> [(&'static str, String); 2] {
    let (light, dark) = (style(Colours::Light), style(Colours::Dark));
    let diagrams = format!("{light}@media (prefers-color-scheme: dark) {{{dark}}}\n");
    [
        ("page.css", assets::STYLE.to_owned() + &diagrams),
        ("page.js", assets::script()),
    ]
}

impl RecordedPage {
    /// Adds the run that `numbers` identifies. `query` is the URL query string that names the
    /// model. The page initially shows the first run that was added.
    pub fn add(
        &mut self,
        opened: &Opened,
        query: &str,
        numbers: &RunNumbers,
    ) -> Result<(), NoSuchRun> {
        let exhibit = &opened.exhibit;
        let replayed = numbers.follow(&exhibit.claimed.model)?;
        let (mut run, mut scenes) = (exhibit.describe(&replayed, 0), exhibit.scenes(&replayed, 0));
        // Each state lists its enabled actions, but the user of a static page cannot take them.
        // Keep only the deliveries, which the page needs to draw the cluster.
        for (state, picture) in run.states.iter_mut().zip(&mut scenes) {
            let all = state.next.drain(..).zip(picture.interventions.drain(..));
            let deliveries = all.filter(|(next, _)| next.action.kind == ActionKind::Delivery);
            (state.next, picture.interventions) = deliveries.unzip();
        }
        // Strip the diagram's inline CSS, which has only the light theme. The shared style sheet
        // then colours the diagram in either the light or the dark theme.
        let diagram = exhibit.diagram(numbers, DIAGRAM_WIDTH, Colours::Light)?;
        let diagram = diagram.map(|svg| svg.replacen(&escaped(&style(Colours::Light)), "", 1));
        self.runs.push(json!({
            "query": query,
            "numbers": numbers.to_string(),
            "subject": opened.subject(),
            "run": run,
            "scenes": scenes,
            "diagram": diagram,
        }));
        Ok(())
    }

    pub fn set_tour(&mut self, tour: Value) {
        self.tour = Some(tour);
    }

    /// Returns the page's HTML. `back` is the relative URL of the page that links to this page.
    pub fn html(self, back: &str) -> String {
        let data = json_line(&json!({ "back": back, "runs": self.runs, "tour": self.tour }));
        // Escape `<`, so that a `</script>` in the model's text cannot close the element.
        let data = data.replace('<', "\\u003c");
        let recording =
            format!("<script type=\"application/json\" id=\"recording\">{data}</script>");
        (assets::INDEX.replace("\"/page.", "\"../page."))
            .replace("</body>", &format!("{recording}\n</body>"))
    }
}
