//! Errors in Mastodon's shape.

use std::fmt::Display;

use axum::{
    Json,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use ourspace_node::{self as node, account::apps::AppError, api, people::feeds::FeedError};
use serde::Serialize;

pub(crate) type Result<T = Response> = std::result::Result<T, Error>;

#[derive(Debug)]
pub(crate) struct Error {
    pub(crate) status: StatusCode,
    pub(crate) body: ErrorBody,
}

#[derive(Debug, Serialize)]
pub(crate) struct ErrorBody {
    /// A sentence, or the code of an OAuth error.
    pub(crate) error: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    error_description: Option<&'static str>,
}

impl Error {
    pub(crate) fn new(status: StatusCode, why: impl Display) -> Self {
        Self {
            status,
            body: ErrorBody {
                error: why.to_string(),
                error_description: None,
            },
        }
    }

    pub(crate) fn not_found() -> Self {
        Self::new(StatusCode::NOT_FOUND, "Record not found")
    }

    pub(crate) fn unauthorized() -> Self {
        Self::new(StatusCode::UNAUTHORIZED, "The access token is invalid")
    }

    pub(crate) fn malformed(why: impl Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, why)
    }

    pub(crate) fn forbidden(why: &str) -> Self {
        Self::new(StatusCode::FORBIDDEN, why)
    }

    pub(crate) fn refused(why: impl Display) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, why)
    }

    pub(crate) fn internal(error: impl Display) -> Self {
        tracing::error!(%error, "Mastodon API request failed");
        Self::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            "Internal error; see the node's log for details",
        )
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        (self.status, Json(self.body)).into_response()
    }
}

impl From<AppError> for Error {
    fn from(error: AppError) -> Self {
        match error {
            AppError::Refused(code, why) => Self {
                status: if code == "invalid_client" {
                    StatusCode::UNAUTHORIZED
                } else {
                    StatusCode::BAD_REQUEST
                },
                body: ErrorBody {
                    error: code.to_owned(),
                    error_description: Some(why),
                },
            },
            AppError::RateLimit => Self::new(StatusCode::TOO_MANY_REQUESTS, error),
            AppError::Expired => Self::new(StatusCode::NOT_FOUND, error),
            error => Self::internal(error),
        }
    }
}

impl From<FeedError> for Error {
    fn from(error: FeedError) -> Self {
        match error {
            FeedError::Unknown => Self::not_found(),
            error => Self::refused(error),
        }
    }
}

macro_rules! convert {
    ($make:ident: $($error:ty),*) => {$(
        impl From<$error> for Error {
            fn from(error: $error) -> Self {
                Self::$make(error)
            }
        }
    )*};
}

convert!(internal: node::HomeError, node::reading::read::ReadError, std::io::Error, tokio::task::JoinError);
convert!(refused: node::publishing::publish::PublishError, node::publishing::attach::AttachError, node::people::friends::FriendError,
    node::messages::ChatError, node::messages::MessageError, node::publishing::polls::PollError,
    node::sync::notices::ThreadError, api::FollowsError, api::ModerationError, api::ReactionError, api::VoteError);
