#!/bin/sh
# Starts Millrace from an unpacked distribution or from where install.sh has put it.
#   MILLRACE_JAVA_OPTS   options of the JVM, e.g. "-Xmx4g"; a server has 1 GiB of heap unless they say otherwise
#   MILLRACE_CLASS_ARCHIVE=off   does without the class-data archive, which shortens the start
set -eu

die() {
    echo "millrace: $*" >&2
    exit 1
}

needs_java() {
    die "Java 25 or newer is needed, but $1. Set JAVA_HOME to one, or install one:
  Debian 13, Ubuntu   sudo apt install openjdk-25-jre-headless
  Fedora              sudo dnf install java-25-openjdk-headless
  Other systems       see https://adoptium.net/installation"
}

self=$(readlink -f "$0")
here=$(dirname "$self")
# First where it is installed: beside /usr/bin there is a lib of others.
for lib in "$here/../share/millrace/lib" "$here/../lib"; do
    [ ! -d "$lib" ] || break
done
[ -d "$lib" ] || die "there are no libraries beside $self"

# SQL has an archive of its own.
sql=$(command -v millrace-sql || true)
if [ "${1:-}" = sql ] && [ -n "$sql" ]; then
    shift
    exec "$sql" "$@"
fi

java=${JAVA_HOME:+$JAVA_HOME/bin/}java
command -v "$java" >/dev/null || needs_java "there is no $java"
java_home=$(readlink -f "$(command -v "$java")")
java_home=${java_home%/bin/java}
# The release file spares a start of the JVM. A version manager's wrapper script has none beside it.
version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$java_home/release" 2>/dev/null || true)
if [ -z "$version" ]; then
    properties=$("$java" -XshowSettings:properties -version 2>&1 || true)
    version=$(echo "$properties" | sed -n 's/.* version "\([0-9]*\).*/\1/p' | head -n 1)
    java_home=$(echo "$properties" | sed -n 's/^ *java\.home = //p')
fi
[ "${version:-0}" -ge 25 ] || needs_java "the version of $java is ${version:-unknown}"

# systemd names the cache directory of the service.
cache=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}}
# shellcheck source=deploy/dist/class-archive.sh
. "$lib/class-archive.sh"
use_class_archive "${1:-}" "${CACHE_DIRECTORY:-${cache:+$cache/millrace}}" "$java_home" "$lib/*" "$lib/classes.list" "$lib"/*.jar

# shellcheck source=deploy/dist/compiler.sh
. "$lib/compiler.sh"
choose_compiler "$@"

flags=$compiler_option
# Huge pages speed up memory access. Only JVMs for Linux know the option, and they warn if the kernel has them turned off.
! grep -Eqs '\[(always|madvise)]' /sys/kernel/mm/transparent_hugepage/enabled || flags="$flags -XX:+UseTransparentHugePages"
collector=-XX:+UseSerialGC
case ${1:-} in
    server | bench | demo)
        collector=
        case ${MILLRACE_JAVA_OPTS:-} in *-Xmx* | *-XX:MaxRAMPercentage*) ;; *) flags="$flags -Xmx1g" ;; esac
        options=${MILLRACE_JAVA_OPTS:-}
        ;;
    agent)
        case ${MILLRACE_JAVA_OPTS:-} in *-Xmx* | *-XX:MaxRAMPercentage*) ;; *) flags="$flags -Xmx256m" ;; esac
        options=${MILLRACE_JAVA_OPTS:-}
        ;;
    *) # the options are those of the server
        flags="$flags -XX:-UsePerfData"
        options=
        # Except for those about trust stores and proxies, without which a backup cannot reach its bucket.
        set -f
        for option in ${MILLRACE_JAVA_OPTS:-}; do
            case $option in
                -Djavax.net.* | -Djava.net.* | -Djava.security.* | -Djdk.tls.* | -Dhttp.* | -Dhttps.*) options="$options $option" ;;
            esac
        done
        ;;
esac
# The JVM refuses to start with two collectors.
case "$options ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
    *-XX:+Use*GC*) ;;
    *) flags="$flags $collector" ;;
esac
# As a reader of examples types it here.
program=$0
[ "$(command -v millrace || true)" != "$0" ] || program=millrace

set -f
# Words, not one argument: both are lists of options.
# shellcheck disable=SC2086
exec "$java" "@$lib/jvm.options" $flags ${archive_option:+"$archive_option"} $options \
    -Dmillrace.program="$program" -Dmillrace.sql.launcher="${sql:+$self}" -cp "$lib/*" io.millrace.server.MillraceMain "$@"
