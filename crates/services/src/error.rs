//! Errors.

/// A result whose error is a message for the user. It can be downcast to its cause, such as a
/// [`HomeError`](ourspace_node::HomeError).
pub type Result<T, E = anyhow::Error> = std::result::Result<T, E>;

pub trait Describe {
    /// Joins an error and its causes, skipping any that the message already contains.
    fn describe(&self) -> String;
}

impl Describe for anyhow::Error {
    fn describe(&self) -> String {
        let mut text = self.to_string();
        for cause in self.chain().skip(1) {
            let cause = cause.to_string();
            if !text.contains(&cause) {
                text.push_str(": ");
                text.push_str(&cause);
            }
        }
        text
    }
}
