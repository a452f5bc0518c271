//! Control protocol for benchmark subprocesses: one JSON line per request and response. A
//! subprocess exits when stdin closes.

use std::io::{self, BufRead as _, Write as _};

use anyhow::Result;
use serde_json::{Value, json};

/// Prints `first`, then handles commands until stdin closes.
///
/// # Errors
/// On I/O failure or malformed input. A command's own error is sent as its response.
pub fn obey(first: &Value, mut act: impl FnMut(&Value) -> Result<Value>) -> Result<()> {
    say(first)?;
    for line in io::stdin().lock().lines() {
        let order: Value = serde_json::from_str(&line?)?;
        say(&act(&order).unwrap_or_else(|error| json!({ "error": format!("{error:#}") })))?;
    }
    Ok(())
}

fn say(answer: &Value) -> Result<()> {
    let mut out = io::stdout().lock();
    writeln!(out, "{answer}")?;
    Ok(out.flush()?)
}

/// The numbers in a response's array `name`.
#[must_use]
pub fn numbers(answer: &Value, name: &str) -> Vec<f64> {
    let list = answer[name].as_array().into_iter().flatten();
    list.filter_map(Value::as_f64).collect()
}
