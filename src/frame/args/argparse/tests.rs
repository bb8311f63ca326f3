use super::*;
use crate::Invocation;
use crate::args::opts;

crate::options! {
    ALPHA = Opt::value("alpha", "A"),
    ALPS = Opt::value("alps", "A"),
    FLAG = Opt::flag("flag").short('f'),
    MANY = Opt::value("many", "M").short('m'),
    OTHER = Opt::value("other", "O").short('o'),
}

const SPEC: Spec = Spec {
    prog: "p",
    usage: &["p [-h]", "--a A"],
    opts: opt::TABLE,
    many: &[opt::MANY],
    numbers: &[(opt::ALPHA, Number::Double)],
    required: &[opt::ALPHA],
    one_of: &[opt::FLAG, opt::OTHER],
    ..Spec::DEFAULT
};

mod global {
    use super::*;
    crate::options! {
        BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "S"),
        BOOTSTRAP_CONTROLLER = Opt::value("bootstrap-controller", "S"),
    }
}

mod add {
    use super::*;
    crate::options! {
        ID = Opt::value("id", "ID").short('i'),
        FEATURE = Opt::value("feature", "F"),
        DRY_RUN = Opt::flag("dry-run"),
    }
}

const PROGRAM: Program = Program {
    global: Spec {
        prog: "kafka-p",
        usage: &["kafka-p [-h]"],
        opts: global::opt::TABLE,
        one_of: &[global::opt::BOOTSTRAP_SERVER, global::opt::BOOTSTRAP_CONTROLLER],
        ..Spec::DEFAULT
    },
    commands: &[
        Command {
            name: "add-controller",
            about: "Adds.",
            spec: Spec {
                prog: "kafka-p",
                usage: &["kafka-p add-controller [-h]"],
                opts: add::opt::TABLE,
                numbers: &[(add::opt::ID, Number::Integer)],
                required: &[add::opt::ID],
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "describe",
            about: "Describes.",
            spec: Spec::DEFAULT,
        },
        Command {
            name: "describe-all",
            about: "Describes all.",
            spec: Spec::DEFAULT,
        },
    ],
    help_exit: 0,
    expand_files: true,
    terse_errors: false,
};

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(String::from).collect()
}

fn read(line: &str) -> Result<Namespace, String> {
    let end = SPEC.parse(&words(line)).map(Option::unwrap_or_default);
    end.map_err(|e| e.to_string().replace("usage: p [-h]\n       --a A\np: error: ", ""))
}

fn invoke(invocation: Invocation, line: &str) -> Result<Invoked, String> {
    PROGRAM.parse(invocation, &words(line)).map_err(|stop| match stop {
        Stop::Error(e) => e.to_string(),
        other => format!("{other:?}"),
    })
}

#[test]
fn values_prefixes_short_names_and_negative_numbers_are_parsed() {
    let ns = read("--alpha -1 -m a=1 b=2 --fl").unwrap();
    assert_eq!(ns.number::<f64>(opt::ALPHA), Some(-1.0));
    assert_eq!(ns.values(opt::MANY).unwrap(), ["a=1", "b=2"]);
    assert!(ns.has(opt::FLAG));
    assert_eq!(read("-fma=1 --alpha=2").unwrap().value(opt::MANY), Some("a=1"));
}

#[test]
fn errors_match_argparse4js() {
    for (line, text) in [
        ("--alpha", "argument --alpha: expected one argument"),
        ("--many --flag", "argument --many/-m: expected 1 argument(s)"),
        ("--flag", "argument --alpha is required"),
        ("--flag=x", "argument --flag/-f: ignore implicit argument 'x'"),
        ("--help=x", "argument -h/--help: ignore implicit argument 'x'"),
        ("--alpha 1", "one of the arguments --flag/-f --other/-o is required"),
        (
            "--flag --other x",
            "argument --other/-o: not allowed with argument --flag/-f",
        ),
        ("--al x", "ambiguous option: --al could match --alpha, --alps"),
        ("--frobnicate x", "unrecognized arguments: '--frobnicate'"),
        (
            "--alphas",
            "unrecognized arguments: '--alphas'\n\nDid you mean:\n\t--alpha",
        ),
        ("x y", "unrecognized arguments: 'x y'"),
        ("-- --flag", "unrecognized arguments: '--flag'"),
        (
            "--alpha x",
            "argument --alpha:  could not  convert 'x'  to Double  (For input\nstring: \"x\")",
        ),
    ] {
        let error = read(line).unwrap_err();
        let squeezed = |text: &str| text.split(' ').filter(|w| !w.is_empty()).collect::<Vec<_>>().join(" ");
        assert_eq!(
            squeezed(&error).replace('\n', " "),
            squeezed(text).replace('\n', " "),
            "{line}"
        );
    }
}

#[test]
fn a_command_and_its_options_may_be_abbreviated() {
    let line = "--bootstrap-s=x add -i 5 --feature a=1 --feature b=2 --dry";
    let invoked = invoke(Invocation::Script, line).unwrap();
    assert_eq!(
        (invoked.command, invoked.options.number(add::opt::ID)),
        ("add-controller", Some(5))
    );
    assert_eq!(
        invoked.options.all(add::opt::FEATURE).collect::<Vec<_>>(),
        ["a=1", "b=2"]
    );
    assert_eq!(invoked.global.value(global::opt::BOOTSTRAP_SERVER), Some("x"));
    assert_eq!(invoked.connection.value(opts::BOOTSTRAP_SERVER), Ok(Some("x")));
}

#[test]
fn errors_of_commands_match_argparse4js() {
    let choose = "(choose from 'add-controller', 'describe', 'describe-all')";
    for (line, text) in [
        ("--bootstrap-server x", "too few arguments".to_owned()),
        (
            "descr",
            "ambiguous command: descr could match describe, describe-all".to_owned(),
        ),
        (
            "descriebe",
            format!("invalid choice: 'descriebe' {choose}\n\nDid you mean:\n\tdescribe"),
        ),
        (
            "remove-everything",
            format!("invalid choice: 'remove-everything' {choose}"),
        ),
        // Missing options are reported last, those of the program first.
        (
            "add-controller",
            "one of the arguments --bootstrap-server --bootstrap-controller is required".to_owned(),
        ),
        (
            "--bootstrap-server x add-controller",
            "argument --id/-i is required".to_owned(),
        ),
        (
            "add-controller --id x",
            "argument --id/-i: could not convert 'x' to Integer (For input string: \"x\")".to_owned(),
        ),
        (
            "describe --bootstrap-server x",
            "unrecognized arguments: '--bootstrap-server'".to_owned(),
        ),
    ] {
        assert_eq!(invoke(Invocation::Script, line).unwrap_err(), text, "{line}");
    }
    assert!(
        invoke(Invocation::Script, "add-controller --help")
            .unwrap_err()
            .starts_with("Help(Some(")
    );
}

#[test]
fn kt_takes_global_options_anywhere_and_needs_no_servers() {
    let invoked = invoke(Invocation::Kt, "describe --bootstrap-server x -o json --yes").unwrap();
    assert_eq!(invoked.connection.value(opts::BOOTSTRAP_SERVER), Ok(Some("x")));
    assert_eq!(invoked.connection.value(opts::OUTPUT), Ok(Some("json")));
    assert!(invoked.connection.has(opts::YES) && invoke(Invocation::Kt, "describe").is_ok());
}

#[test]
fn words_can_come_from_a_file() {
    let dir = tempfile::tempdir().unwrap();
    let (file, endless) = (dir.path().join("args"), dir.path().join("endless"));
    std::fs::write(&file, "--bootstrap-server\nx\ndescribe\n--frobnicate\n").unwrap();
    std::fs::write(&endless, format!("@{}", endless.display())).unwrap();
    let read = |file: &std::path::Path| invoke(Invocation::Script, &format!("@{}", file.display())).unwrap_err();
    assert_eq!(
        read(&file),
        "unrecognized arguments: '--frobnicate'\nChecking trailing white spaces or new lines in @file may help."
    );
    assert!(read(&endless).starts_with("Could not read arguments from file"));
}
