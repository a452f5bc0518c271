//! `ourspace reply`, `like` and `repost`: short forms of `ourspace post`.

use clap::Args;

use super::{Arguments, LabelArgs, RelationArgs};
use crate::cli::{gate::Anyway, media_args::MediaArgs};

#[derive(Debug, Args)]
#[command(after_help = "\
A reply has the audience of its thread.

Examples:
  ourspace reply k3qx \"I think so too\"")]
pub(crate) struct Reply {
    /// Post ID (at least the first 4 characters), link or URL
    post: String,
    /// Reply text (`-` for standard input)
    text: Vec<String>,
    #[command(flatten)]
    media: MediaArgs,
    #[command(flatten)]
    labels: LabelArgs,
    #[command(flatten)]
    anyway: Anyway,
}

#[derive(Debug, Args)]
#[command(after_help = "\
To undo it, pass the ID that it prints to `ourspace delete`.

Examples:
  ourspace like k3qx
  ourspace like k3qx 🎉")]
pub(crate) struct Like {
    /// Post ID (at least the first 4 characters), link or URL
    post: String,
    /// React with this emoji
    emoji: Option<String>,
    #[command(flatten)]
    anyway: Anyway,
}

#[derive(Debug, Args)]
#[command(after_help = "\
To undo it, pass the ID that it prints to `ourspace delete`.

Examples:
  ourspace repost k3qx")]
pub(crate) struct Repost {
    /// Post ID (at least the first 4 characters), link or URL
    post: String,
}

impl From<Reply> for Arguments {
    fn from(
        Reply {
            post,
            text,
            media,
            labels,
            anyway,
        }: Reply,
    ) -> Self {
        let relation = RelationArgs {
            reply_to: Some(post),
            ..RelationArgs::default()
        };
        Self {
            text,
            media,
            relation,
            labels,
            anyway,
            ..Self::default()
        }
    }
}

impl From<Like> for Arguments {
    fn from(
        Like {
            post,
            emoji,
            anyway,
        }: Like,
    ) -> Self {
        let relation = RelationArgs {
            like: Some(post),
            ..RelationArgs::default()
        };
        Self {
            text: emoji.into_iter().collect(),
            anyway,
            relation,
            ..Self::default()
        }
    }
}

impl From<Repost> for Arguments {
    fn from(Repost { post }: Repost) -> Self {
        let relation = RelationArgs {
            repost: Some(post),
            ..RelationArgs::default()
        };
        Self {
            relation,
            ..Self::default()
        }
    }
}
