//! The style sheet and the scripts, which are a part of the binary.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};

const SCRIPT: &str = "text/javascript; charset=utf-8";

pub fn serve(name: &str) -> Response {
    let (kind, text) = match name {
        "console.css" => ("text/css; charset=utf-8", include_str!("assets/console.css")),
        "icon.svg" => ("image/svg+xml", include_str!("assets/icon.svg")),
        "console.mjs" => (SCRIPT, include_str!("assets/console.mjs")),
        "export.mjs" => (SCRIPT, include_str!("assets/export.mjs")),
        "forms.mjs" => (SCRIPT, include_str!("assets/forms.mjs")),
        "histogram.mjs" => (SCRIPT, include_str!("assets/histogram.mjs")),
        "record.mjs" => (SCRIPT, include_str!("assets/record.mjs")),
        "live.mjs" => (SCRIPT, include_str!("assets/live.mjs")),
        "search.mjs" => (SCRIPT, include_str!("assets/search.mjs")),
        "times.mjs" => (SCRIPT, include_str!("assets/times.mjs")),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    ([(header::CONTENT_TYPE, kind)], text).into_response()
}
