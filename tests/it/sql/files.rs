//! Files as tables. No cluster is asked.

use kt_formats::text::spellings;

use crate::support::user::User;

#[test]
fn a_file_reads_the_same_however_it_was_saved() {
    let user = User::of("127.0.0.1:1");
    let texts = [
        ("csv", "City,zip,n\n\"Köln, Süd\",01067,2\nWien,1010,\n"),
        ("csv", "City;zip;n\nKöln, Süd;01067;2\nWien;1010;\n;;\n"),
        ("csv", "sep=|\nCity|zip|n\nKöln, Süd|01067|2\nWien|1010|\n"),
        ("tsv", "City\tzip\tn\nKöln, Süd\t01067\t2\nWien\t1010\t\n"),
        (
            "jsonl",
            "{\"City\":\"Köln, Süd\",\"zip\":\"01067\",\"n\":2}\n{\"City\":\"Wien\",\"zip\":\"1010\"}\n",
        ),
        (
            "json",
            "[\n{\n\"City\":\"Köln, Süd\",\n\"zip\":\"01067\",\"n\":2},\n{\"City\":\"Wien\",\"zip\":\"1010\"}\n]\n",
        ),
    ];
    let (mut script, mut count) = (String::new(), 0);
    for (ending, text) in texts {
        let windows_1252 = text.chars().map(|c| c as u8).collect();
        for (how, bytes) in spellings::of(text)
            .into_iter()
            .chain([("1252".to_owned(), windows_1252)])
        {
            count += 1;
            let name = format!("{count} [{}].{ending}", how.replace(['/', '\''], " "));
            user.write(&name, bytes);
            script += &format!("select city, zip, n from '{name}';\n");
        }
    }
    assert_eq!(
        user.sql("", &script),
        ["Köln, Süd|01067|2", "Wien|1010|null"].repeat(count)
    );
}

#[test]
fn a_script_reads_the_same_however_it_was_saved() {
    let user = User::of("127.0.0.1:1");
    for (how, bytes) in spellings::of("-- a comment\nselect 'Köln'\n  as city;\n") {
        user.write("q.sql", bytes);
        assert_eq!(user.succeed("kt sql -f q.sql -o csv"), "city\nKöln\n", "{how}");
    }
}

#[test]
fn what_is_copied_comes_back() {
    let user = User::of("127.0.0.1:1");
    for name in ["a.parquet", "a.csv", "a.tsv", "a.jsonl"] {
        let script =
            format!("copy (select 1 as n, 'a,\"b\"' || chr(10) || 'c' as text) to '{name}'; select * from '{name}'");
        assert_eq!(user.sql("", &script), ["1|a,\"b\"\nc"], "{name}");
    }
    user.write("numbers.csv", "a;b;c\n4.000;5E-01;1.25\n");
    assert_eq!(
        user.sql("", "describe 'numbers.csv'"),
        ["a|VARCHAR", "b|DOUBLE", "c|DOUBLE"]
    );
    user.write("title.csv", "Report,,\na,b,c\n1,2,3\n");
    assert_eq!(user.sql("", "select a, c from 'title.csv'"), ["1|3"]);
    user.write("unclear.csv", "Report, January\nsku,n\n1,2\n");
    user.sql_fails("", "select * from 'unclear.csv'", "remove a title");
    user.write("ragged.csv", "a,b\n1,2\n3\n");
    user.sql_fails("", "select * from 'ragged.csv'", "line: 3");
    user.sql_fails("", "select * from 'none.parquet'", "none.parquet: No such file");
    user.sql_fails("", "copy (select 1) to 'none/a.csv'", "cannot write none/a.csv");
    user.sql_fails("", "copy (select 1) to 'a.xlsx'", "must end in .parquet");
}
