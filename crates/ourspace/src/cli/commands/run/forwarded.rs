//! Options that `open` and `service install` pass on to `run`.

use clap::{Args, Command, FromArgMatches as _};
use ourspace_node::home::autostart::Autostart;

use super::Arguments;
use crate::{
    cli::{context::Context, launch},
    failure::Failure,
};

#[derive(Debug, Args)]
pub(crate) struct Forwarded {
    /// Options for `ourspace run`
    #[arg(last = true, value_name = "RUN_OPTIONS")]
    pub(crate) options: Vec<String>,
}

impl Forwarded {
    /// The service with these options. They are checked here, where the user sees the error.
    pub(crate) fn service(&self, context: &Context) -> Result<Autostart, Failure> {
        let run = Arguments::augment_args(Command::new("run").no_binary_name(true));
        let parsed = run
            .try_get_matches_from(&self.options)
            .and_then(|found| Arguments::from_arg_matches(&found));
        let parsed = parsed.map_err(|error| Failure::arguments(&error))?;
        if parsed.new_link {
            return Err(Failure::usage("--new-link works only with `ourspace run`"));
        }
        parsed.options(context, None)?;
        launch::service(&context.home, self.options.clone())
    }
}
