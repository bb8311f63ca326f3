//! The query page.

use super::{Console, command};
use crate::support::user::User;

fn page(sql: &str) -> String {
    format!(
        "query?sql={}",
        String::from_iter(sql.bytes().map(|byte| format!("%{byte:02X}")))
    )
}

#[test]
fn it_answers_like_the_command_and_only_asks() {
    let (user, _broker) = User::with_broker("--topic orders:3 --topic configs:1");
    user.send_orders(0..1200);
    user.succeed(
        r#"echo 'connector-c|{"properties":{"name":"c","db.password":"hunter2"}}' | kt produce configs -K '|'"#,
    );
    user.write("secret.csv", "a\nhunter2\n");
    let console = Console::of(&user, "");
    assert!(console.page(&page("SHOW tables;")).contains("orders"));

    let sums = page("select userId, sum(total) from orders group by 1 order by 1");
    assert_eq!(
        console.json(&sums),
        serde_json::Value::from(user.rows(&command(&console.page(&sums))))
    );
    assert!(
        console
            .page(&page("select id from orders"))
            .contains("The first 1,000 rows")
    );
    for sql in ["select * from configs", "select * from raw(configs)"] {
        let shown = console.page(&page(sql));
        assert!(shown.contains("db.password") && !shown.contains("hunter2"), "{shown}");
    }
    for sql in [
        "select * from 'secret.csv'",
        "copy orders to 'out.csv'",
        "explain analyze copy (select 1) to 'out.csv'",
        "explain create external table e stored as csv location 'secret.csv'",
        "insert into orders (id) values (1)",
        "select 1; create stream s as select * from orders",
        "select * from orders emit changes",
    ] {
        assert_eq!(console.ask("GET", &page(sql), "").status, 400, "{sql}");
    }
    assert!(!user.path("out.csv").exists());
}
