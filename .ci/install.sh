# shellcheck shell=bash
# Installs the JDK and the programs that the system tests need, as far as a Debian or Ubuntu machine lacks them, and starts Docker.
# Scripts source this file in the root of the repository, because it unsets a JAVA_HOME that is too old, and extends PATH.

as_root() {
    if [ "$(id -u)" -eq 0 ]; then "$@"; else sudo "$@"; fi
}

has_jdk() {
    local javac version
    javac=${JAVA_HOME:+$JAVA_HOME/bin/javac}
    javac=${javac:-$(command -v javac || true)}
    [ -x "$javac" ] || return 1
    version=$("$javac" -version 2>&1)
    version=${version#javac }
    [ "${version%%[!0-9]*}" -ge 17 ]
}

# Reads all that apt-cache says: it would fail at a reader who has left.
has_candidate() {
    [ -n "$(apt-cache policy "$1" | sed -n 's/^  Candidate: \([0-9].*\)/\1/p')" ]
}

# The oldest JDK we support, if the distribution still has it.
jdk_package() {
    local package
    for package in openjdk-17-jdk-headless openjdk-21-jdk-headless openjdk-25-jdk-headless; do
        if has_candidate "$package"; then
            echo "$package"
            return
        fi
    done
    echo default-jdk-headless
}

install_missing() {
    local missing=()
    command -v curl >/dev/null || missing+=(curl ca-certificates)
    command -v git >/dev/null || missing+=(git)
    command -v openssl >/dev/null || missing+=(openssl)
    # The smallest shell and tools with which the launcher must work.
    command -v busybox >/dev/null || missing+=(busybox)
    # Compiles the library that traces a server's files.
    { command -v gcc >/dev/null && [ -e /usr/include/stdio.h ]; } || missing+=(gcc libc6-dev)
    # Compile librdkafka's own tests.
    { command -v g++ >/dev/null && command -v make >/dev/null; } || missing+=(g++ make)
    { [ -e /usr/include/openssl/ssl.h ] && [ -e /usr/include/zlib.h ] && [ -e /usr/include/zstd.h ]; } ||
        missing+=(libssl-dev zlib1g-dev libzstd-dev)
    # The reference for the queries of deliveries.
    command -v jq >/dev/null || missing+=(jq)
    # A destination of deliveries.
    command -v initdb >/dev/null || [ -d /usr/lib/postgresql ] || missing+=(postgresql)
    # What rotates the files that the agent follows.
    [ -x /usr/sbin/logrotate ] || missing+=(logrotate)
    # The MQTT broker to which the agent subscribes.
    [ -x /usr/sbin/mosquitto ] || missing+=(mosquitto)
    # Clients that the tests drive (endpoints/gateway/src/it/clients), and the lease store of the KCL.
    node --version >/dev/null 2>&1 || missing+=(nodejs)
    npm --version >/dev/null 2>&1 || missing+=(npm)
    python3 -c 'import boto3' >/dev/null 2>&1 || missing+=(python3-boto3)
    # Kafka clients that the tests drive.
    command -v kcat >/dev/null || missing+=(kcat)
    /usr/bin/python3 -c 'import confluent_kafka' >/dev/null 2>&1 || missing+=(python3-confluent-kafka)
    /usr/bin/python3 -c 'import kafka' >/dev/null 2>&1 || missing+=(python3-kafka)
    if has_jdk && [ ${#missing[@]} -eq 0 ] && [ -x /usr/bin/aws ] && command -v chromium >/dev/null; then
        return
    fi
    as_root apt-get update -qq
    # Some Ubuntu releases have no package of the AWS CLI. Another installation is used there.
    if [ ! -x /usr/bin/aws ] && { has_candidate awscli || ! command -v aws >/dev/null; }; then
        missing+=(awscli)
    fi
    # The browser that looks at the console; Ubuntu has it as a snap only.
    if ! command -v chromium >/dev/null && has_candidate chromium; then
        missing+=(chromium)
        ! has_candidate chromium-headless-shell || missing+=(chromium-headless-shell)
    fi
    if ! has_jdk; then
        missing+=("$(jdk_package)")
        unset JAVA_HOME
    fi
    as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}"
}

# Debian and Ubuntu have no package of Helm, and often none of a recent kubectl, so these come from conda-forge.
install_kubernetes_clients() {
    local home=${XDG_CACHE_HOME:-$HOME/.cache}/millrace/kubernetes
    PATH=$PATH:$home/bin
    if ! { command -v helm && command -v kubectl; } >/dev/null && command -v micromamba >/dev/null; then
        micromamba create --quiet --yes --prefix "$home" --override-channels --channel conda-forge kubernetes-helm=4.2 kubernetes-client=1.34
    fi
}

install_missing
"${JAVA_HOME:+$JAVA_HOME/bin/}javac" -version
.ci/docker
.ci/tools
install_kubernetes_clients
