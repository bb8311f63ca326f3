name: kt
description: Starts a Kafka broker for the job, and installs Apache Kafka's shell scripts as one binary
branding:
  icon: server
  color: gray-dark
inputs:
  broker:
    description: Options of `kt broker`, such as `--topic orders:3 --nodes 3`, on one line or several
    default: ""
  port:
    description: Port of the (first) broker. By default 9092, or a free one if another job on the host has that.
    default: ""
  time-limit:
    description: Stops the broker after this time, such as 12h. By default it ends with the job, or after 6h where the job's process cannot be seen.
    default: ""
  start-broker:
    description: With `false`, only installs kt and Kafka's scripts, for a job that uses a real cluster
    default: "true"
  download-url:
    description: Where the files of the release are, if not on GitHub
    default: ""
outputs:
  bootstrap-servers:
    description: Address of the brokers. Later steps also get the variables of `kt dev`, such as BOOTSTRAP_SERVERS.
    value: ${{ steps.broker.outputs.bootstrap-servers }}
runs:
  using: composite
  steps:
    - id: broker
      shell: bash
      env:
        BROKER: ${{ inputs.broker }}
        PORT: ${{ inputs.port }}
        TIME_LIMIT: ${{ inputs.time-limit }}
        START_BROKER: ${{ inputs.start-broker }}
        DOWNLOAD_URL: ${{ inputs.download-url }}
        RELEASES: ${{ github.server_url }}/${{ github.action_repository || github.repository }}/releases
      run: |
        source=$GITHUB_ACTION_PATH
        path_entry=$RUNNER_TEMP/kt
        export KT_INSTALL_DIR=$path_entry

        # The runner needs Windows paths, but the colon of a drive letter would split an entry of Git Bash's PATH.
        if [ "${RUNNER_OS:-}" = Windows ]; then
          source=$(cygpath --unix "$source")
          path_entry=$RUNNER_TEMP\\kt
          KT_INSTALL_DIR=$(cygpath --unix "$path_entry")
        fi

        version=$(sed -n 's/^version = "\(.*\)".*/\1/p' "$source/Cargo.toml" | head -1)
        export KT_DOWNLOAD_URL=${DOWNLOAD_URL:-$RELEASES/download/v$version}
        sh "$source/src/support/dist/install.sh"
        PATH=$KT_INSTALL_DIR:$PATH
        kt install-links --force "$KT_INSTALL_DIR"
        echo "$path_entry" >> "$GITHUB_PATH"

        case ${START_BROKER:-true} in
          true) ;;
          false) exit 0 ;;
          *) echo "start-broker must be true or false, not '$START_BROKER'" >&2; exit 1 ;;
        esac

        # A job may use the action again, for a second cluster.
        env_file=$KT_INSTALL_DIR/kt-broker
        [ ! -e "$env_file" ] || env_file=$env_file-$$

        # All lines. Without a delimiter, `read` ends with 1.
        read -rd '' -a options <<< "$BROKER" || true

        # This process runs all steps of the job. Steps in a container or on Windows cannot see it.
        case $(ps -o comm= -p "$PPID" 2> /dev/null || true) in
          *Runner.Worker) options+=(--owner "$PPID") ;;
          *) TIME_LIMIT=${TIME_LIMIT:-6h} ;;
        esac

        status=0
        kt broker --detach --env-file "$env_file" ${PORT:+--port "$PORT"} ${TIME_LIMIT:+--time-limit "$TIME_LIMIT"} \
          "${options[@]}" 2> "$env_file.err" || status=$?

        # Nobody opens the log of a step that has passed, but annotations are on the run's page.
        sed 's/^warning: /::warning title=kt::/' "$env_file.err"
        rm "$env_file.err"
        [ "$status" = 0 ] || exit "$status"

        # The runner would keep the quotes around a value.
        . "$env_file"
        while IFS='=' read -r name _; do echo "$name=${!name}"; done < "$env_file" >> "$GITHUB_ENV"
        echo "bootstrap-servers=$BOOTSTRAP_SERVERS" >> "$GITHUB_OUTPUT"
        echo "$KT_BROKER_PID" > "$env_file.pid"
