//! The resources that a process uses, from /proc. All values are 0 on systems without it.
#![allow(dead_code)]

/// The resident memory in kilobytes.
pub fn resident_kb(pid: u32) -> f64 {
    status_kb(pid, "VmRSS:")
}

/// The peak of the resident memory in kilobytes.
pub fn peak_kb(pid: u32) -> f64 {
    status_kb(pid, "VmHWM:")
}

fn status_kb(pid: u32, row: &str) -> f64 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let line = status.lines().find_map(|l| l.strip_prefix(row)).unwrap_or_default();
    line.split_whitespace()
        .next()
        .and_then(|n| n.parse().ok())
        .unwrap_or(0.0)
}

/// The CPU time in seconds, user and system.
pub fn cpu_seconds(pid: u32) -> f64 {
    /// The unit of process times in /proc.
    const TICKS_PER_SECOND: f64 = 100.0;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The process name in parentheses can contain anything. utime and stime are the 12th and 13th word after it.
    let words: Vec<&str> = stat.rsplit(')').next().unwrap_or_default().split_whitespace().collect();
    let ticks = |at: usize| words.get(at).and_then(|t| t.parse::<f64>().ok()).unwrap_or(0.0);
    (ticks(11) + ticks(12)) / TICKS_PER_SECOND
}

/// What a command has used.
#[derive(Clone, Copy, Debug)]
pub struct Cost {
    pub seconds: f64,
    pub cpu_seconds: f64,
    pub peak_mib: f64,
}

impl Cost {
    /// Runs a command that must succeed. `read` gets its stdout, if that is a pipe.
    #[allow(clippy::zombie_processes)] // wait4 reaps the child
    pub fn of(command: &mut std::process::Command, read: impl FnOnce(std::process::ChildStdout)) -> Self {
        let start = std::time::Instant::now();
        let mut child = command.spawn().unwrap_or_else(|e| panic!("{command:?}: {e}"));
        if let Some(stdout) = child.stdout.take() {
            read(stdout);
        }
        let pid = i32::try_from(child.id()).expect("a pid fits i32");
        let mut status = 0;
        // SAFETY: All zeros is a valid value of this plain struct. Nothing else waits for the child.
        let usage = unsafe {
            let mut usage: libc::rusage = std::mem::zeroed();
            assert_eq!(libc::wait4(pid, &raw mut status, 0, &raw mut usage), pid);
            usage
        };
        assert_eq!(status, 0, "{command:?}");
        let seconds = |time: libc::timeval| time.tv_sec as f64 + time.tv_usec as f64 / 1e6;
        Self {
            seconds: start.elapsed().as_secs_f64(),
            cpu_seconds: seconds(usage.ru_utime) + seconds(usage.ru_stime),
            peak_mib: usage.ru_maxrss as f64 / 1024.0,
        }
    }
}
