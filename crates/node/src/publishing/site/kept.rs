//! The folder that the node keeps up to date.

use std::path::PathBuf;

use ourspace_store::{Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    error::{BaseUrl, BaseUrlError},
    podcast::Show,
    start::ExportOptions,
};
use crate::home::{Home, HomeError};

const SETTING: &str = "site.kept";

/// An export that is repeated after each change of the feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeptExport {
    /// The absolute path of the folder.
    pub folder: PathBuf,
    /// The site's public URL. With it, podcast.xml is written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub base_url: Option<String>,
    /// What `podcast.xml` tells directories.
    #[serde(flatten)]
    pub show: Show,
    /// Why the last export failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

impl KeptExport {
    pub(crate) fn get(reader: &Reader<'_>) -> Result<Option<Self>, StoreError> {
        Ok(reader.setting(SETTING)?.flatten())
    }

    pub(crate) fn set(home: &Home, kept: Option<&Self>) -> Result<(), HomeError> {
        home.write(|writer| Ok(writer.put_setting(SETTING, &kept)?))
    }

    /// Records the result of an export, unless the user has changed the setting since.
    pub(crate) fn note(&self, home: &Home, problem: Option<String>) -> Result<(), HomeError> {
        if problem == self.problem {
            return Ok(());
        }
        home.write(|writer| {
            if writer.setting::<Option<Self>>(SETTING)?.flatten().as_ref() == Some(self) {
                writer.put_setting(
                    SETTING,
                    &Self {
                        problem,
                        ..self.clone()
                    },
                )?;
            }
            Ok(())
        })
    }

    /// The options that it is exported with.
    pub fn options(&self) -> Result<ExportOptions, BaseUrlError> {
        Ok(ExportOptions {
            base: self.base_url.as_deref().map(BaseUrl::new).transpose()?,
            show: self.show,
            full: false,
        })
    }
}
