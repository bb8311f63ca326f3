# Gives GitLab CI jobs kt, Kafka's scripts, and a broker whose address is in BOOTSTRAP_SERVERS:
#
#   include:
#     - remote: @URL@/gitlab.yml
#   test:
#     extends: .kafka
#     variables: { KT_BROKER: "--topic orders:3" }
#     script: ./integration-tests.sh
.kafka:
  variables:
    KT_DOWNLOAD_URL: "@URL@"
    # Options of `kt broker`.
    KT_BROKER: ""
    KT_INSTALL_DIR: /tmp/kt-$CI_JOB_ID
  before_script:
    - mkdir -p "$KT_INSTALL_DIR"
    - export PATH="$KT_INSTALL_DIR:$PATH"
    - (curl -fsSL "$KT_DOWNLOAD_URL/install.sh" || wget -qO- "$KT_DOWNLOAD_URL/install.sh") > "$KT_INSTALL_DIR/install.sh"
    - sh "$KT_INSTALL_DIR/install.sh"
    - kt install-links "$KT_INSTALL_DIR"
    - kt broker --detach --owner $$ --env-file "$KT_INSTALL_DIR/kt-broker" $KT_BROKER
    - set -a; . "$KT_INSTALL_DIR/kt-broker"; set +a
    - echo "$KT_BROKER_PID" > "$KT_INSTALL_DIR/kt-broker.pid"
  # The broker ends with the shell of the job's script. This prints its warnings.
  after_script:
    - export PATH="$KT_INSTALL_DIR:$PATH"
    - test ! -e "$KT_INSTALL_DIR/kt-broker" || kt broker --stop --env-file "$KT_INSTALL_DIR/kt-broker"
    # A directory that the job has chosen may have other files.
    - rm -rf "/tmp/kt-$CI_JOB_ID"
