//! Basic authentication (RFC 7617).

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kt_formats::wire::sasl::constant_time_eq;

/// A user of a server.
#[derive(Clone, PartialEq, Eq)]
pub struct User {
    pub name: String,
    pub password: String,
}

/// Omits the password.
impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

/// Whether an Authorization header names one of the users. Everybody is let in if there are none.
pub(crate) fn admits(users: &[User], authorization: Option<&str>) -> bool {
    if users.is_empty() {
        return true;
    }
    let scheme_and_text = authorization.and_then(|header| header.split_once(' '));
    let Some((scheme, text)) = scheme_and_text else {
        return false;
    };
    let Ok(given) = STANDARD.decode(text.trim()) else {
        return false;
    };
    // All are compared in full, so that the response time reveals nothing.
    let matching = users.iter().filter(|user| {
        let expected = format!("{}:{}", user.name, user.password);
        constant_time_eq(expected.as_bytes(), &given)
    });
    scheme.eq_ignore_ascii_case("basic") & (matching.count() > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_known_users_with_their_passwords_are_let_in() {
        let users = ["alice", "bob"].map(|name| User {
            name: name.to_owned(),
            password: format!("{name}:secret"),
        });
        let with = |text: &str| admits(&users, Some(&format!("basic {}", STANDARD.encode(text))));
        assert!(with("bob:bob:secret"));
        for wrong in ["bob:", "bob:alice:secret", "bob:bob:secret ", ""] {
            assert!(!with(wrong), "{wrong}");
        }
        assert!(!admits(&users, None) && !admits(&users, Some("Basic ?")));
        assert!(admits(&[], None));
        assert_eq!(format!("{users:?}"), "[alice, bob]");
    }
}
