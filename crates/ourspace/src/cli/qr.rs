//! Writes QR codes to image files. The file extension selects the format.

use std::{
    io::{self, IsTerminal as _},
    path::Path,
};

use ourspace_media::Qr;

use crate::{cli::output_file, failure::Failure};

/// Image format.
#[derive(Clone, Copy)]
enum Kind {
    Svg,
    Png,
}

impl Kind {
    fn of(path: &Path) -> Result<Self, Failure> {
        let kind = path.extension().map(|kind| kind.to_ascii_lowercase());
        match kind.as_ref().and_then(|kind| kind.to_str()) {
            Some("svg") => Ok(Self::Svg),
            Some("png") => Ok(Self::Png),
            _ => Err(Failure::usage(format!(
                "{}: a QR code file name must end in .svg or .png",
                path.display()
            ))),
        }
    }
}

/// Checks up front that the file extension is supported.
pub(crate) fn check(path: &Path) -> Result<(), Failure> {
    Kind::of(path).map(drop)
}

/// Saves a text as a code if a `path` is given, and returns it drawn if output goes to a terminal.
pub(crate) fn show(text: &str, path: Option<&Path>) -> Result<String, Failure> {
    let code = Qr::of(text)?;
    if let Some(path) = path {
        write(&code, path)?;
    }
    Ok(match io::stdout().is_terminal() {
        true => code.terminal(),
        false => String::new(),
    })
}

pub(crate) fn write(code: &Qr, path: &Path) -> Result<(), Failure> {
    let bytes = match Kind::of(path)? {
        Kind::Svg => code.svg().into_bytes(),
        Kind::Png => code.png()?,
    };
    output_file::write(path, &bytes)
}
