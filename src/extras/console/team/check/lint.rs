//! Mistakes in masks that show in the file alone. They are warnings, because releases have started with such files.

use super::Finding;
use crate::team::file::{Role, Source};
use crate::team::rights::{Pattern, Right};

pub fn masks(source: &Source, role: &Role) -> Vec<Finding> {
    let mut findings = Vec::new();

    for (topics, fields) in &role.mask {
        let pattern = Pattern::new(topics.get_ref());
        let is_in_role = role
            .names
            .iter()
            .any(|name| Pattern::new(name.get_ref()).overlaps(&pattern));

        let mistake = if fields.is_empty() {
            Some("lists no fields")
        } else if !is_in_role {
            Some("matches none of its role's names")
        } else if !role.rights.contains(&Right::Read) {
            Some("is in a role without 'read', so it does not restrict a role that reads unmasked")
        } else {
            None
        };
        if let Some(mistake) = mistake {
            let message = format!("the mask for '{}' {mistake}", topics.get_ref());
            findings.push(Finding::mistake(&source.line(topics), &message));
        }

        for field in fields.iter().filter(|field| has_foreign_syntax(field.get_ref())) {
            let message = format!(
                "the mask '{}' is taken literally; write one plain name, such as value.email or header.token",
                field.get_ref()
            );
            findings.push(Finding::mistake(&source.line(field), &message));
        }
    }
    findings
}

/// Whether a field looks like a list, a regular expression or a JSONPath expression.
fn has_foreign_syntax(field: &str) -> bool {
    let is_foreign = |c: char| c.is_whitespace() || ",;|&+'`{}()<>^?=%\\".contains(c);

    match field.strip_prefix("header.") {
        Some(name) => {
            name.is_empty() || name.starts_with('.') || name.contains(['"', '[']) || name.contains(is_foreign)
        }
        None => {
            let mut unquoted = field.split('"').step_by(2);
            unquoted.any(|text| text.contains(is_foreign) || text.contains("$.") || text.ends_with('$'))
        }
    }
}
