//! The setting of an exported folder that is kept up to date.

use super::Node;
use crate::{
    home::HomeError,
    publishing::site::{self, BaseUrlError, ExportError, ExportReport, KeptExport, Watch},
};

/// A folder cannot be kept up to date.
#[derive(Debug, thiserror::Error)]
pub enum KeepError {
    /// The node may run in any working directory.
    #[error("the folder must be an absolute path")]
    Relative,
    #[error(transparent)]
    BaseUrl(#[from] BaseUrlError),
    #[error(transparent)]
    Export(#[from] ExportError),
    #[error(transparent)]
    Home(#[from] HomeError),
}

impl Node {
    /// The folder that is kept up to date, if there is one.
    pub fn kept_export(&self) -> Result<Option<KeptExport>, HomeError> {
        Ok(KeptExport::get(&self.home().store().read()?)?)
    }

    /// Exports to a folder now and, while the node runs, after each change of the feed.
    ///
    /// # Errors
    /// [`KeepError`]; the setting is unchanged then.
    pub fn keep_exported(
        &self,
        kept: KeptExport,
        watch: &mut Watch<'_>,
    ) -> Result<ExportReport, KeepError> {
        if kept.folder.is_relative() {
            return Err(KeepError::Relative);
        }
        let report = site::export_with(self.home(), &kept.folder, &kept.options()?, watch)?;
        let problem = None;
        KeptExport::set(self.home(), Some(&KeptExport { problem, ..kept }))?;
        Ok(report)
    }

    /// Stops updating the folder, and leaves its files.
    pub fn stop_exporting(&self) -> Result<(), HomeError> {
        KeptExport::set(self.home(), None)
    }
}
