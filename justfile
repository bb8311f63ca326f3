# Everyday commands. `just --list` shows them.

# Build target/release/kt.
build:
    cargo build --release

# Build the packages in target/dist, then install and run them. All ten BUILDS take hours; x86_64-linux alone is enough.
dist *BUILDS:
    src/support/dist/release.sh package {{BUILDS}}
    python3 src/support/dist/test_dist.py

# Write target/dist/kt-image.tar, a container image of a static kt binary. Needs Debian's busybox-static and bash-static.
image BINARY:
    python3 src/support/dist/licenses.py target/dist
    src/support/image/build {{BINARY}}

# Build the manual as a site with search, in target/manual/book. Needs mdBook.
docs:
    docs/build

# Run the tests that need only the toolchain.
test *ARGS:
    cargo test {{ARGS}}

# Run the tests against Apache Kafka and other programs, those of SQL, and the long ones. Needs Java and Maven.
test-extended *NAMES:
    tests/extended {{NAMES}}

# Test the kits for other languages (python, node, go, java; by default all) with the debug build. Needs the network.
test-kits *KITS:
    cargo build
    src/testing/run {{KITS}}

# Run kt.exe under Wine (system, golden, kits; by default all). Needs Wine, MinGW, CMake and micromamba.
test-wine *PARTS:
    tests/platforms/wine {{PARTS}}

# Check formatting and run clippy. Warnings are errors.
lint:
    cargo fmt --check
    cargo clippy --workspace --features sql --all-targets -- -D warnings

# Run what CI runs.
ci:
    .ci/run

# Write completions, man pages and docs/output.md.
generate:
    cargo run -- generate .

# Write src/messages/{api,record} from the definitions in Kafka's jars. Needs Java and Maven.
messages:
    cargo run -p kt-messages-generator --example generate

# Follow a release of Kafka: record it, generate its messages, and list what differs. Needs Java and Maven.
follow-kafka VERSION:
    tests/kafka/follow {{quote(VERSION)}}

# Record matching scenarios again, with Kafka's own tools on real Kafka. Needs Java and Maven.
golden-record PICK='':
    KT_GOLDEN_RECORD=1 KT_GOLDEN='{{PICK}}' cargo test --test it golden::record -- --ignored --nocapture

# Play matching scenarios and compare with the recordings. CORNER: kt_on_kt_broker, kt_on_kafka, kafka_tools_on_kt_broker.
golden-replay PICK='' CORNER='kt_on_kt_broker':
    KT_GOLDEN='{{PICK}}' cargo test --test it golden::{{CORNER}} -- --nocapture $(tests/kafka/kafka available && echo --include-ignored)

# Compare kt with Apache Kafka and kcat: prints tables and writes target/bench*.json. Needs Java and Maven.
bench:
    cargo bench --bench ratios --bench console --bench control --bench copies --bench crowd --bench distance --bench proxy

# Measure many connections, topics, partitions and groups on one broker: a table and target/bench-crowd.json.
bench-crowd:
    cargo bench --bench crowd

# Measure the tools on three nodes of Apache Kafka with thousands of topics: a table and target/bench-control.json.
bench-control:
    cargo bench --bench control

# Start a broker on port 9092 with temporary data.
broker *ARGS:
    cargo run --release -- broker --port 9092 {{ARGS}}

# Run the everyday tools against a temporary broker.
tour:
    cargo run -- tour

# Run another client's tests against a kt broker. NAME is a directory of tests/compat, or all. Needs the network.
compat NAME *ARGS:
    tests/compat/run {{NAME}} {{ARGS}}
