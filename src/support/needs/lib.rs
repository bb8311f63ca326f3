//! Attributes for tests that need more than the Rust toolchain, or much time. They go above `#[test]`.
//!
//! `cargo test` ignores these tests on every machine, so its result does not depend on what is installed. Each attribute
//! also appends a suffix such as `__needs_java` to the test's name, by which `tests/extended` selects it.

use proc_macro::{Ident, TokenStream, TokenTree};

/// The test runs Apache Kafka, or another Java program.
#[proc_macro_attribute]
pub fn java(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("java", test)
}

/// The test starts MIT's KDC and Apache Kafka.
#[proc_macro_attribute]
pub fn kerberos(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("kerberos", test)
}

/// The test runs shell commands with `jq` and `curl`.
#[proc_macro_attribute]
pub fn jq(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("jq", test)
}

/// The test compares `kt` with jq 1.8, which is installed as `jq-1.8`.
#[proc_macro_attribute]
pub fn reference_jq(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("reference_jq", test)
}

/// The test needs a `kt` with the feature `sql`.
#[proc_macro_attribute]
pub fn sql(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("sql", test)
}

/// The test starts an S3 server.
#[proc_macro_attribute]
pub fn s3(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("s3", test)
}

/// The test starts a bastion.
#[proc_macro_attribute]
pub fn tunnels(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("tunnels", test)
}

/// The test runs kcat, and Apache Kafka.
#[proc_macro_attribute]
pub fn kcat(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("kcat", test)
}

/// The test opens a page.
#[proc_macro_attribute]
pub fn browser(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("browser", test)
}

/// The test builds the image and runs it.
#[proc_macro_attribute]
pub fn containers(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("containers", test)
}

/// The test needs no other program, but is too long for `cargo test`: a soak test, a sweep over old releases, or a test of
/// an extra beyond its main journeys. The tests of the tools and the broker do not get this attribute otherwise.
#[proc_macro_attribute]
pub fn time(_: TokenStream, test: TokenStream) -> TokenStream {
    extended_test("time", test)
}

/// Makes two tests of a function `fn name(with_java: bool)`, and takes the place of `#[test]`. `cargo test` runs the one
/// without Java, and `tests/extended` the one with it.
#[proc_macro_attribute]
pub fn with_and_without_java(_: TokenStream, function: TokenStream) -> TokenStream {
    let mut tokens: Vec<TokenTree> = function.into_iter().collect();
    let name = function_name(&mut tokens).to_string();

    tokens.extend(parse(&format!("#[test] fn {name}_without_java() {{ {name}(false) }}")));
    tokens.extend(extended_test(
        "java",
        parse(&format!("#[test] fn {name}() {{ {name}(true) }}")),
    ));

    tokens.into_iter().collect()
}

fn extended_test(requirement: &str, test: TokenStream) -> TokenStream {
    let mut tokens: Vec<TokenTree> = test.into_iter().collect();
    let name = function_name(&mut tokens);
    *name = Ident::new(&format!("{name}__needs_{requirement}"), name.span());

    let mut marked = parse(r#"#[ignore = "tests/extended runs it"] #[allow(non_snake_case)]"#);
    marked.extend(tokens);
    marked
}

fn function_name(tokens: &mut [TokenTree]) -> &mut Ident {
    let mut from_keyword = tokens.iter_mut().skip_while(|token| token.to_string() != "fn");

    match from_keyword.nth(1) {
        Some(TokenTree::Ident(name)) => name,
        _ => panic!("this attribute belongs on a function"),
    }
}

fn parse(code: &str) -> TokenStream {
    code.parse().expect("valid Rust")
}
