//! Detects values that have not been filled in: variables, references to a vault, and secrets that are still encrypted.
//!
//! Applying such a file would create a topic called `${NAME}`, or set a password to its own ciphertext.

use std::sync::LazyLock;

use fancy_regex::Regex;

use super::super::{Fault, Place};

/// The kind of value that is checked. Each variant is checked for all patterns of the earlier ones, and some more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ValueKind {
    /// A password from a file of its own, as Kubernetes mounts it.
    MountedSecret,
    /// A value in a connector's config, where `${file:...}` and `${topic}` are legitimate.
    ConnectorSetting,
    Name,
    Password,
}

/// One syntax of placeholders.
struct Syntax {
    pattern: Regex,
    /// The pattern applies to this kind of value, and to all kinds that are declared after it.
    applies_from: ValueKind,
    remedy: Remedy,
    /// Whether a message quotes the match if the value is a name. Other values may be secret, and are never quoted.
    is_quoted_in_names: bool,
}

/// What a kind of placeholder is, and a command that replaces it.
#[derive(Clone, Copy)]
struct Remedy {
    what: &'static str,
    example: &'static str,
}

const ENCRYPTED: Remedy = Remedy {
    what: "still encrypted; decrypt the file first",
    example: "'sops --decrypt FILE | kt apply -'",
};
const VAULT: Remedy = Remedy {
    what: "a placeholder for a value in a vault; fill it in first",
    example: "'argocd-vault-plugin generate DIR | kt apply -'",
};
const VARIABLE: Remedy = Remedy {
    what: "a placeholder for a variable; fill it in first",
    example: "'envsubst < FILE | kt apply -'",
};

/// A text that stands for a value.
#[derive(Debug, PartialEq, Eq)]
pub struct Placeholder {
    /// What it is, and what to do: `still encrypted; decrypt the file first`.
    pub what: String,
    /// A command that fills the placeholder in, in quotes.
    pub example: &'static str,
}

impl Placeholder {
    /// Returns the fault for the setting `name`, whose value is this placeholder.
    pub fn fault(&self, place: &Place, name: &str) -> Fault {
        place.fault_with_example(format!("{name} is {}", self.what), self.example)
    }
}

static SYNTAXES: LazyLock<Vec<Syntax>> = LazyLock::new(|| {
    // For example `ENC[AES256_GCM,...]` or `$ANSIBLE_VAULT;...`.
    let ciphertext =
        r"ENC\[[A-Z][A-Za-z0-9_]*,|^ENC\(.*\)$|^\$ANSIBLE_VAULT;|^\{cipher\}|^-----BEGIN (PGP MESSAGE|AGE ENC)";
    // For example `<path:secret#key>` or `ref+vault://...`.
    let vault_reference = r"<path:[^>]*>|^ref\+[a-z0-9]+://|^>*(vault|bao):[^#\s]+#|^op://";
    // `${NAME}` in upper case, with an optional default.
    let env_variable = r"\$\{[A-Z_][A-Z0-9_]*(:?[-=?][^}]*)?\}";
    // `${name}`, `$(name)`, `$NAME`, `{{name}}` or `#{name}#`.
    let any_variable = r"\$\{[^}]+\}|\$\([A-Za-z_][\w.]*\)|^\$[A-Z_][A-Z0-9_]+$|\{\{.*\}\}|#\{\w+\}#";
    // `<password>`, `__PASSWORD__` or `%PASSWORD%`.
    let dummy_password = r"^<[\w .|-]+>$|^__[A-Z][A-Z0-9_]*__$|^%[A-Z_]+%$";

    // Each row has the fields of a `Syntax`: pattern, applies_from, remedy, is_quoted_in_names.
    let rows = [
        (ciphertext, ValueKind::MountedSecret, ENCRYPTED, false),
        (vault_reference, ValueKind::MountedSecret, VAULT, false),
        (env_variable, ValueKind::ConnectorSetting, VARIABLE, true),
        (any_variable, ValueKind::Name, VARIABLE, true),
        (dummy_password, ValueKind::Password, VARIABLE, false),
    ];

    let mut syntaxes = Vec::new();
    for (pattern, applies_from, remedy, is_quoted_in_names) in rows {
        if let Ok(pattern) = Regex::new(pattern) {
            syntaxes.push(Syntax {
                pattern,
                applies_from,
                remedy,
                is_quoted_in_names,
            });
        }
    }
    syntaxes
});

/// Returns the placeholder in a text, or `None` if the text is a real value.
pub fn find(text: &str, kind: ValueKind) -> Option<Placeholder> {
    for syntax in SYNTAXES.iter().filter(|syntax| kind >= syntax.applies_from) {
        let Ok(Some(found)) = syntax.pattern.find(text.trim()) else {
            continue;
        };
        let Remedy { what, example } = syntax.remedy;

        let what = if syntax.is_quoted_in_names && kind == ValueKind::Name {
            format!("{}, {what}", found.as_str().escape_debug())
        } else {
            what.to_owned()
        };
        return Some(Placeholder { what, example });
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_tools_leave_for_later_is_no_password() {
        for text in [
            "ENC[AES256_GCM,data:c2VjcmV0,type:str]",
            "ENC(abc=)",
            "$ANSIBLE_VAULT;1.1;AES256\n6231",
            "<path:secret/data/kafka#password>",
            "<password>",
            "vault:secret/data/kafka#password",
            "ref+awssecrets://kafka",
            "${PASSWORD}",
            "${password:-x}",
            "$(PASSWORD)",
            "$PASSWORD",
            "{{.Values.password}}",
            "#{Password}#",
            "__PASSWORD__",
        ] {
            assert!(find(text, ValueKind::Password).is_some(), "{text}");
        }
        for text in ["hunter2", "pa$$word", "$2a$10$N9qo", "a<b>c", "{x}", "ENCODE[1]"] {
            assert_eq!(find(text, ValueKind::Password), None, "{text}");
        }
    }

    #[test]
    fn what_connect_resolves_itself_stays() {
        for text in [
            "${file:/etc/secrets:password}",
            "${env:PASSWORD}",
            "copy_${topic}",
            "{{topic}}-{{partition}}",
        ] {
            assert_eq!(find(text, ValueKind::ConnectorSetting), None, "{text}");
        }
        assert!(find("jdbc:db://${DB_HOST}/shop", ValueKind::ConnectorSetting).is_some());
        assert_eq!(find("${PASSWORD}", ValueKind::MountedSecret), None);
    }
}
