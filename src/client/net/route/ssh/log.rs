//! Reads the debug log of `ssh -vv`, and hides it from the user.
//!
//! ssh's errors do not say whether it has sent a password. The list in "Permission denied (publickey,password)" is what
//! the server offers, and "Too many authentication failures" has no list. Only the debug log says what ssh has tried.

/// Each debug message starts with one of these, and ends with CRLF. It may contain bare line feeds.
const DEBUG_PREFIXES: [&str; 2] = ["debug1: ", "debug2: "];
/// The other messages that ssh prints only with `-v`.
const VERBOSE_PREFIXES: [&str; 4] = ["OpenSSH_", "Authenticated ", "Transferred: ", "Bytes per second: "];

/// What one run of ssh has reported. This includes its jump hosts, whose ssh processes inherit `-vv`.
#[derive(Debug, Default)]
pub(super) struct Log {
    /// Whether the authentication in progress writes debug messages. An ssh in a `ProxyCommand` does not.
    is_traced: bool,
    /// Whether a password or a one-time code may have been sent, and no server has accepted it since.
    pub has_unaccepted_password: bool,
    /// Why the ssh server last refused to open a connection.
    pub last_refusal: Option<String>,
}

impl Log {
    /// Takes note of a piece of output, and returns the part that ssh would have printed without `-vv`.
    pub fn read(&mut self, output: &str) -> String {
        for line in output.lines() {
            self.note(line);
        }

        let text = without_debug_messages(output);
        let is_verbose = |line: &str| VERBOSE_PREFIXES.iter().any(|prefix| line.starts_with(prefix));
        text.split_inclusive('\n').filter(|line| !is_verbose(line)).collect()
    }

    fn note(&mut self, line: &str) {
        if line.starts_with("Authenticated ") {
            // A jump host has accepted the credentials, or the server has accepted one of several factors.
            self.is_traced = false;
            self.has_unaccepted_password = false;
        } else if line.contains("Authentications that can continue: ") {
            self.is_traced = true;
        } else if is_sending_password(line) || (!self.is_traced && may_reject_password(line)) {
            self.has_unaccepted_password = true;
        } else if let Some((_, why)) = line.split_once("open failed: ") {
            self.last_refusal = Some(why.trim().to_owned());
        }
    }
}

fn is_sending_password(line: &str) -> bool {
    // The method keyboard-interactive sends a secret only if the server asks a question.
    let has_prompts = line.contains("input_userauth_info_req") && line.contains("num_prompts");

    line.contains("we sent a password packet") || (has_prompts && !line.ends_with("num_prompts 0"))
}

/// Whether this error could be the response to a password. Without a debug log, kt has to assume that it is.
fn may_reject_password(line: &str) -> bool {
    if let Some((_, offered)) = line.split_once("Permission denied (") {
        return offered.contains("password") || offered.contains("keyboard-interactive");
    }

    line.contains("Permission denied, please try again") || line.contains("Too many authentication failures")
}

fn without_debug_messages(output: &str) -> String {
    let mut kept = String::new();
    let mut rest = output;

    // A message may begin in the middle of a line, after the prompt of a sign-on program.
    while let Some(start) = DEBUG_PREFIXES.iter().filter_map(|prefix| rest.find(prefix)).min() {
        let (before, message) = rest.split_at(start);
        kept.push_str(before);

        let end = message.split_once("\r\n").or_else(|| message.split_once('\n'));
        rest = end.map_or("", |(_, after)| after);
    }
    kept + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_password_that_was_sent_counts_as_rejected() {
        const OFFER: &str = "debug1: Authentications that can continue: publickey,password";
        const PASSWORD: &str = "debug2: we sent a password packet, wait for reply";
        const QUESTION: &str = "debug2: input_userauth_info_req: num_prompts 1";
        const NO_QUESTION: &str = "debug2: input_userauth_info_req: num_prompts 0";
        const ACCEPTED: &str = "Authenticated to gate ([127.0.0.1]:22) using \"password\".";
        const DENIED: &str = "ann@bastion: Permission denied (publickey,password).";
        const TOO_MANY: &str = "Received disconnect from 127.0.0.1 port 22:2: Too many authentication failures";

        for (lines, is_rejected) in [
            (&[OFFER, DENIED][..], false),
            (&[OFFER, TOO_MANY], false),
            (&[OFFER, NO_QUESTION, DENIED], false),
            (&[OFFER, PASSWORD, OFFER, DENIED], true),
            (&[OFFER, PASSWORD, TOO_MANY], true),
            (&[OFFER, QUESTION, "Connection closed by 127.0.0.1 port 22"], true),
            (&[OFFER, PASSWORD, ACCEPTED, OFFER, DENIED], false),
            // These come from an ssh in a ProxyCommand.
            (&[DENIED], true),
            (&[TOO_MANY], true),
            (&["ann@gate: Permission denied (publickey)."], false),
        ] {
            let mut log = Log::default();
            log.read(&lines.join("\r\n"));
            assert_eq!(log.has_unaccepted_password, is_rejected, "{lines:?}");
        }
    }

    #[test]
    fn the_user_sees_prompts_and_errors_only() {
        let output = "OpenSSH_9.2p1, OpenSSL 3.0\r\ndebug1: No credentials\nin the cache\n\r\nopen the link\n\
                      code: debug2: fd 3 setting O_NONBLOCK\r\nHost key verification failed.\r\nagain: ";

        assert_eq!(
            Log::default().read(output),
            "open the link\ncode: Host key verification failed.\r\nagain: "
        );
    }
}
