//! Judges a history of registers, in the lines of JSON that `quorate bench --history` writes.

use std::collections::BTreeMap;

use quorate::consistency::{
    Budget, Consistency, History, Register, RegisterRequest, RegisterResponse, Session, Verdict,
    judge,
};
use serde::Deserialize;
use serde_json::Value;

/// Far more than a key needs.
const BUDGET: Budget = Budget { steps: 10_000_000 };

/// A register holds the JSON text of its value.
type Text = String;

#[derive(Debug, Deserialize)]
struct Event {
    process: Session,
    #[serde(rename = "type")]
    kind: String,
    f: String,
    key: Value,
    value: Value,
}

impl Event {
    fn request(&self) -> RegisterRequest<Text> {
        match self.f.as_str() {
            "read" => RegisterRequest::Read,
            "write" => RegisterRequest::Write(self.value.to_string()),
            "cas" => RegisterRequest::Swap {
                expected: self.value[0].to_string(),
                new: self.value[1].to_string(),
            },
            _ => panic!("unknown operation: {self:?}"),
        }
    }

    fn response(&self) -> RegisterResponse<Text> {
        match self.f.as_str() {
            "read" => RegisterResponse::Value(self.value.to_string()),
            "write" => RegisterResponse::Written,
            "cas" => RegisterResponse::Swapped(self.value != false),
            _ => panic!("unknown operation: {self:?}"),
        }
    }
}

/// The result of [`judged`].
#[derive(Debug, Default)]
pub struct Judgement {
    /// The number of keys.
    pub keys: usize,
    /// The number of operations that were neither answered nor refused.
    pub unknown: usize,
    /// The keys that are not linearizable, each with the operations that show it.
    pub violated: BTreeMap<String, String>,
}

/// Checks each key for linearizability.
pub fn judged(lines: &str) -> Judgement {
    let mut histories = BTreeMap::new();
    for line in lines.lines() {
        let event: Event = serde_json::from_str(line).expect(line);
        let history = (histories.entry(event.key.to_string())).or_insert_with(History::new);
        let recorded = match event.kind.as_str() {
            "invoke" => history.invoke(event.process, 0, event.request()),
            "ok" => history.respond(event.process, event.response()),
            "fail" => history.fail(event.process),
            _ => panic!("unknown type: {line}"),
        };
        recorded.expect(line);
    }
    let register = Register {
        initial: Value::Null.to_string(),
    };
    let mut judgement = Judgement::default();
    for (key, history) in histories {
        let operations = history.operations();
        judgement.keys += 1;
        judgement.unknown += operations.iter().filter(|it| it.returned.is_none()).count();
        let verdicts = judge(Consistency::Linearizable, &register, operations, BUDGET);
        for verdict in verdicts.unwrap().into_values() {
            match verdict {
                Verdict::Holds(_) => {}
                Verdict::Violated(violation) => {
                    let shown = violation.operations.iter().map(|it| format!("{it:?}\n"));
                    judgement.violated.insert(key.clone(), shown.collect());
                }
                Verdict::Undecided => panic!("{key} is undecided"),
            }
        }
    }
    judgement
}
