//! The constants `Undelivered` and `Arrivals`, which keep an instance small by removing deliveries.

use super::instance::Instance;
use super::value::{Fields, Value};

/// The specs' `MayArrive` for a message between two processes, which `from` and `to` number as the
/// spec does.
pub fn may_arrive(instance: &Instance, message: (&str, Fields), from: Value, to: Value) -> bool {
    let (kind, fields) = message;
    if instance.has("Undelivered", &Value::Text(kind.to_owned())) {
        return false;
    }
    if instance.count("Arrivals") == 0 {
        return true;
    }
    let round = fields
        .into_iter()
        .find(|(name, _)| matches!(*name, "bal" | "term"));
    let round = round.map_or(Value::Integer(0), |(_, round)| round);
    instance.has(
        "Arrivals",
        &Value::Text(format!("{kind} {round}: {from} to {to}")),
    )
}
