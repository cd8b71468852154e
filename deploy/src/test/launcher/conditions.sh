#!/bin/sh
# Runs a command under a condition of another machine, for LauncherIT. It writes only to the working directory.
# usage: conditions.sh CONDITION FILE_FOR_STANDARD_ERROR COMMAND...
# The exit status is 77 if this machine cannot create the condition.
set -eu

HUGE_PAGES=/sys/kernel/mm/transparent_hugepage

unavailable() {
    echo "This test needs $1."
    exit 77
}

# Runs the shell commands $1 in a mount namespace, which ends with the command that follows them.
with_mounts() {
    mounts=$1
    shift
    unshare --mount sh -ec "$mounts" || unavailable 'Linux, and the privilege to mount file systems'
    exec unshare --mount sh -ec "$mounts; exec \"\$@\"" sh "$@"
}

# Puts a script in place of Java, which runs the shell commands $1 first.
wrap_java() {
    mkdir -p jdk/bin
    cp "$JAVA_HOME/release" jdk
    printf '#!/bin/sh\n%s\nexec "%s/bin/java" "$@"\n' "$1" "$JAVA_HOME" >jdk/bin/java
    chmod +x jdk/bin/java
    JAVA_HOME=$PWD/jdk
}

condition=$1
exec 2>"$2"
shift 2
mkdir -p home tmp
export HOME="$PWD/home" MILLRACE_CLASS_ARCHIVE=off

# The commands in single quotes are for the scripts that replace Java.
# shellcheck disable=SC2016
case $condition in
    not_linux)
        wrap_java 'if { echo "$@"; cat "${1#@}"; } | grep UseTransparentHugePages >&2; then exit 1; fi'
        with_mounts "mount -t tmpfs none $HUGE_PAGES" "$@"
        ;;
    no_huge_pages)
        echo 'always madvise [never]' >enabled
        with_mounts "mount --bind enabled $HUGE_PAGES/enabled" "$@"
        ;;
    busybox_only)
        busybox=$(command -v busybox) || unavailable 'BusyBox (sudo apt install busybox)'
        [ "$1" != /bin/sh ] || exit 0
        mkdir bin
        "$busybox" --install -s bin
        PATH=$PWD/bin exec bin/sh "$@"
        ;;
    jvm_messages) # The JVM has two ways to print: its log, which warns about these sizes, and its console.
        wrap_java 'set -- -Xmx64m -Xmn128m -XX:+PrintFlagsFinal "$@"'
        exec "$@"
        ;;
    noexec_tmp) # This locale has digits of its own.
        export JDK_JAVA_OPTIONS='-Djava.io.tmpdir=tmp -Duser.language=ar -Duser.country=EG'
        with_mounts 'mount -t tmpfs -o noexec none tmp; mount -t tmpfs none home' "$@"
        ;;
    noexec_tmp_and_cache)
        export JDK_JAVA_OPTIONS=-Djava.io.tmpdir=tmp
        with_mounts 'mount -t tmpfs -o noexec none tmp; mount -t tmpfs -o noexec none home' "$@"
        ;;
    unencodable_home) # Java cannot name this directory in the C locale.
        HOME=$PWD/$(printf 'jos\303\251')
        export LC_ALL=C JDK_JAVA_OPTIONS=-Djava.io.tmpdir=tmp
        with_mounts 'mount -t tmpfs -o noexec none tmp' "$@"
        ;;
    another_collector)
        JAVA_TOOL_OPTIONS=-XX:+UseG1GC exec "$@"
        ;;
    another_user)
        nobody='setpriv --reuid=65534 --regid=65534 --clear-groups'
        [ $(($(umask) & 5)) -eq 0 ] || unavailable 'a umask that lets other users read the build'
        $nobody test -x "$JAVA_HOME/bin/java" -a -x "${PWD%/*}" ||
            unavailable 'root privileges, and a JDK and a temporary directory that all users can reach'
        chown -h 65534 . ./*
        # In this locale, the lowercase form of I is not i.
        export JDK_JAVA_OPTIONS=-Duser.language=tr
        exec $nobody "$@"
        ;;
    few_files)
        export JDK_JAVA_OPTIONS=-Djava.io.tmpdir=tmp
        # shellcheck disable=SC3045
        ulimit -n 1024
        exec "$@"
        ;;
    *)
        echo "There is no condition $condition." >&2
        exit 2
        ;;
esac
