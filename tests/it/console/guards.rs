//! What the server refuses, whatever its pages offer.

use super::*;

#[test]
fn only_the_token_and_the_own_origin_are_admitted() {
    let (user, _broker) = User::with_broker("");
    let mut console = Console::of(&user, "");
    let ask = |request: &str, headers: &str| ask_with(&console.url, request, headers, "").unwrap();
    for request in [
        "GET /",
        "GET /?token=wrong",
        "GET /c/cluster/topics?format=json",
        "POST /c/cluster/topics/create",
    ] {
        assert_eq!(ask(request, "Cookie: kt_theme=dark\r\n").status, 401, "{request}");
    }
    let welcome = ask(&format!("GET //example.org?token={}&q=a", console.token), "");
    assert_eq!(all(r"location: (\S+)", &welcome.head), ["/example.org?q=a"]);
    let cookie = format!(
        "Cookie: {}\r\n",
        all(r"set-cookie: ([^;]+); Path=/; HttpOnly; SameSite=Lax", &welcome.head)[0]
    );
    let page = ask("GET /c/cluster/connectors", &cookie);
    assert!(
        page.status == 200 && page.head.contains("content-security-policy: default-src 'none'"),
        "{}",
        page.head
    );
    assert_eq!(
        ask(
            "POST /c/cluster/topics/create",
            &format!("{cookie}Origin: http://127.0.0.1:1\r\n")
        )
        .status,
        403
    );
    console.process.signal(libc::SIGINT);
    assert_eq!(console.process.finish().0, 0);
}

#[test]
fn read_only_and_protection_are_the_servers_business() {
    let (user, _broker) = User::with_broker("");
    let (status, page) = Console::of(&user, "--read-only").post("topics/create", "topic=t");
    assert!(status == 403 && page.contains("--read-only"), "{page}");

    let console = Console::of(&user, "");
    let planned = plan(&console.post("topics/create", "topic=t").1);
    // It is recognized however the console addresses it, and also after the plan was made.
    user.succeed("kt context add prod --bootstrap-server $KT_BOOTSTRAP_SERVER --protected");
    let (status, page) = console.post("topics/create", &planned);
    assert!(status == 403 && page.contains("start kt ui with --yes"), "{page}");
    assert!(!console.post("topics/create", "topic=t").1.contains("name=\"plan\""));
    assert_eq!(user.succeed("kt topics list").trim(), "");

    let console = Console::of(&user, "--yes");
    let planned = plan(&console.post("topics/create", "topic=t").1);
    assert_eq!([0, 1].map(|_| console.post("topics/create", &planned).0), [200, 400]);
    assert_eq!(user.rows("kt log")[0]["summary"], "+ topic t");
}

#[test]
fn each_plans_command_does_the_same_and_then_the_plan_is_refused() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("seq 9 | kt produce t -p 0; kt consumer-groups reset-offsets g --topic t --to-latest --execute");
    let console = Console::of(&user, "");
    let senseless = console.post(
        "acls/add",
        "principal=User:a&permission=DENY&operation=WRITE&type=GROUP&name=g",
    );
    assert!(senseless.1.contains("has only these operations"), "{senseless:?}");
    for (page, form) in [
        (
            "topics/create",
            "topic=new&partitions=2&configs=retention.ms%3D99999999",
        ),
        (
            "topic/change",
            "topic=new&count=2&partitions=3&shown=retention.ms%3D99999999&configs=cleanup.policy%3Dcompact,delete",
        ),
        ("group/reset", "group=g&to=shift&at=-2&topic=t&partition=0"),
        (
            "acls/add",
            "principal=User:o'x&permission=DENY&operation=TWO_PHASE_COMMIT&type=TRANSACTIONAL_ID&name=a+b&prefixed=on",
        ),
        ("group/delete", "group=g"),
        ("topic/delete", "topic=new"),
    ] {
        let shown = console.post(page, form).1;
        user.succeed(&command(&shown));
        let (status, answer) = console.post(page, &plan(&shown));
        assert!(
            status == 400 && answer.contains("has changed since"),
            "{page}: {answer}"
        );
    }
    for (page, form) in [
        ("records/produce", "topic=t&key=k&value=it's&headers=a%3Db&partition=1"),
        ("record/send", "topic=t&partition=1&offset=0"),
    ] {
        let shown = console.post(page, form).1;
        user.succeed(&command(&shown));
        assert_eq!(console.post(page, &plan(&shown)).0, 200);
    }
    assert_eq!(user.succeed("kt consume t -p 1 -K : -H"), "a:b:k:it's\n".repeat(4));
}

#[test]
fn an_old_value_is_not_sent_again_over_a_newer_one() {
    let (user, _broker) = User::with_broker("--topic t:1:1:cleanup.policy=compact");
    user.succeed("printf '%s\\n' ann:old bob:only ann:new | kt produce t -K :");
    let console = Console::of(&user, "");

    let (status, page) = console.post("record/send", "topic=t&partition=0&offset=0");
    assert!(status == 409 && page.contains("overwritten-values"), "{page}");

    for offset in [1, 1, 2] {
        let shown = console
            .post("record/send", &format!("topic=t&partition=0&offset={offset}"))
            .1;
        assert_eq!(console.post("record/send", &plan(&shown)).0, 200);
    }
    assert_eq!(user.succeed("kt consume t --latest"), "new\nonly\n");
}
