//! The style sheet and the scripts, which are a part of the binary.

use axum::extract::Path;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};

const SCRIPT: &str = "text/javascript; charset=utf-8";

pub async fn serve(Path(name): Path<String>) -> Response {
    let (kind, text) = match name.as_str() {
        "console.css" => ("text/css; charset=utf-8", include_str!("assets/console.css")),
        "icon.svg" => ("image/svg+xml", include_str!("assets/icon.svg")),
        "console.mjs" => (SCRIPT, include_str!("assets/console.mjs")),
        "live.mjs" => (SCRIPT, include_str!("assets/live.mjs")),
        "search.mjs" => (SCRIPT, include_str!("assets/search.mjs")),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    ([(header::CONTENT_TYPE, kind)], text).into_response()
}
