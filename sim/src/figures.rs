//! Summary statistics and report tables.

/// A set of samples for computing quantiles.
#[derive(Clone, Debug, Default)]
pub struct Values(Vec<f64>);

impl Values {
    /// Adds a sample.
    pub fn push(&mut self, value: f64) {
        self.0.push(value);
    }

    /// Number of samples.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether there are no samples.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The `share` quantile, or 0 if empty.
    #[must_use]
    pub fn at(&self, share: f64) -> f64 {
        let mut all = self.0.clone();
        all.sort_unstable_by(f64::total_cmp);
        let at = ((all.len() as f64 * share).ceil() as usize).clamp(1, all.len().max(1)) - 1;
        all.get(at).copied().unwrap_or(0.0)
    }

    /// The mean, or 0 if empty.
    #[must_use]
    pub fn mean(&self) -> f64 {
        match self.0.len() {
            0 => 0.0,
            len => self.0.iter().sum::<f64>() / len as f64,
        }
    }
}

impl FromIterator<f64> for Values {
    fn from_iter<I: IntoIterator<Item = f64>>(all: I) -> Self {
        Self(all.into_iter().collect())
    }
}

/// A table row: a label and a value for each column.
#[derive(Clone, Debug)]
pub struct Line {
    /// What was measured.
    pub what: String,
    /// The formatted values.
    pub values: Vec<String>,
}

/// A Markdown table.
#[derive(Clone, Debug)]
pub struct Report {
    /// The table's heading.
    pub title: String,
    /// The names of the columns.
    pub columns: Vec<String>,
    /// The table's rows.
    pub lines: Vec<Line>,
}

impl Report {
    /// Creates an empty table.
    #[must_use]
    pub fn new(title: &str, columns: &[&str]) -> Self {
        Self {
            title: title.to_owned(),
            columns: columns.iter().map(|one| (*one).to_owned()).collect(),
            lines: Vec::new(),
        }
    }

    /// Appends a row.
    pub fn line(&mut self, what: &str, values: &[String]) {
        self.lines.push(Line {
            what: what.to_owned(),
            values: values.to_vec(),
        });
    }
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        writeln!(f, "### {}\n", self.title)?;
        writeln!(f, "| what | {} |", self.columns.join(" | "))?;
        writeln!(f, "|---|{}", "---|".repeat(self.columns.len()))?;
        for line in &self.lines {
            writeln!(f, "| {} | {} |", line.what, line.values.join(" | "))?;
        }
        Ok(())
    }
}

/// Formats a number with `digits` decimal places.
#[must_use]
pub fn number(value: f64, digits: usize) -> String {
    format!("{value:.digits$}")
}

/// Formats a fraction as a percentage.
#[must_use]
pub fn percent(part: usize, of: usize) -> String {
    match of {
        0 => "none tried".to_owned(),
        of => format!("{:.2} % of {of}", part as f64 * 100.0 / of as f64),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_and_mean_are_computed() {
        let mut values = Values::default();
        assert_eq!(values.at(0.5), 0.0);
        for value in [5.0, 1.0, 4.0, 2.0, 3.0] {
            values.push(value);
        }
        assert_eq!(
            (values.at(0.5), values.at(0.99), values.at(0.0)),
            (3.0, 5.0, 1.0)
        );
        assert_eq!(values.mean(), 3.0);
    }
}
