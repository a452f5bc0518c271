//! Apps and their tokens. Nothing here implements `Debug`, because they hold secrets.

use serde::Serialize;

#[derive(Serialize)]
pub(crate) struct Application<'a> {
    pub(crate) name: &'a str,
    pub(crate) website: Option<&'a str>,
    pub(crate) vapid_key: &'static str,
}

/// A newly registered app.
#[derive(Serialize)]
pub(crate) struct CredentialApplication<'a> {
    pub(crate) id: String,
    #[serde(flatten)]
    pub(crate) application: Application<'a>,
    pub(crate) client_id: String,
    pub(crate) client_secret: String,
    /// 0 means never.
    pub(crate) client_secret_expires_at: u64,
    pub(crate) redirect_uri: String,
    pub(crate) redirect_uris: Vec<String>,
    pub(crate) scopes: Vec<&'a str>,
}

#[derive(Serialize)]
pub(crate) struct Token {
    pub(crate) access_token: String,
    pub(crate) token_type: &'static str,
    pub(crate) scope: String,
    /// Unix time, in seconds.
    pub(crate) created_at: u64,
    /// The base URL of OurSpace's own API.
    pub(crate) ourspace_api: String,
}

/// Authorization server metadata (RFC 8414).
#[derive(Serialize)]
pub(crate) struct OAuthMetadata {
    pub(crate) issuer: String,
    pub(crate) authorization_endpoint: String,
    pub(crate) token_endpoint: String,
    pub(crate) revocation_endpoint: String,
    pub(crate) app_registration_endpoint: String,
    pub(crate) scopes_supported: &'static [&'static str],
    pub(crate) code_challenge_methods_supported: &'static [&'static str],
    pub(crate) response_types_supported: &'static [&'static str],
    pub(crate) response_modes_supported: &'static [&'static str],
    pub(crate) grant_types_supported: &'static [&'static str],
    pub(crate) token_endpoint_auth_methods_supported: &'static [&'static str],
}
