//! Backup files that the recovery phrase opens: the browser app's download, and their errors.

use axum::extract::Query;
use ourspace_node::recovery::backup::for_phrase::{self, PhraseBackupError};
use ourspace_protocol::time::rfc3339;
use serde::Deserialize;

use super::{
    backup::saved,
    error::{PageError, PageResult},
    request::PageRequest,
};

impl From<PhraseBackupError> for PageError {
    fn from(error: PhraseBackupError) -> Self {
        Self::known(match error {
            PhraseBackupError::PhrasePending => "backup-phrase-first",
            PhraseBackupError::NeedsPassword => "return-needs-password",
            PhraseBackupError::WrongPhrase(_) => "phrase-not-yours",
            PhraseBackupError::Damaged => "file-cut",
            PhraseBackupError::Backup(error) => return error.into(),
            error => return Self::refused(error),
        })
    }
}

#[derive(Deserialize)]
pub(super) struct Wanted {
    media: bool,
}

pub(super) fn download(
    request: &PageRequest,
    Query(Wanted { media }): Query<Wanted>,
) -> PageResult {
    let now = request.node().now();
    let mut file = tempfile::tempfile_in(request.home().path())?;
    for_phrase::write(request.home(), &mut file, media, now)?;
    Ok(saved(
        file,
        &format!("ourspace-{:.10}.backup", rfc3339(now)),
    )?)
}
