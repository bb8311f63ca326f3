//! How `kt batch` reads its lines.

use kt_frame::dispatch::batch::parse;

#[test]
fn lines_are_read_as_a_shell_would() {
    crate::support::install_parts();

    let text = "# topics \\\nkt topics create 'a$b' \\ \n  -p 3 # three; no more\n\nkafka-topics.sh --list\n";
    let commands = parse(text).unwrap();
    assert_eq!(
        commands[0],
        (2, ["topics", "create", "a$b", "-p", "3"].map(String::from).into())
    );
    assert_eq!((commands[1].0, commands.len()), (5, 2));
}

#[test]
fn what_would_be_misread_is_refused() {
    crate::support::install_parts();

    for (line, why) in [
        ("topics create $NAME", "only a shell"),
        ("topics create \"`date`\"", "only a shell"),
        ("topics list | wc", "only a shell"),
        ("topics create “a”", "only a shell"),
        ("topics create 'a", "not closed"),
        ("tpoics list", "did you mean"),
        ("broker", "cannot be a part"),
    ] {
        let (number, text) = parse(&format!("topics list\n{line}")).unwrap_err();
        assert!(number == 2 && text.contains(why), "{line}: {text}");
    }
}
