# shellcheck shell=sh
# Maintains the class-data archive for the launchers, which source this file. The archive holds the classes of classes.list,
# already parsed and verified, and about halves the time that a JVM needs to start. Nothing here fails: without
# an archive, Millrace only starts more slowly.
#   MILLRACE_CLASS_ARCHIVE=off   neither creates nor uses an archive

# After a failed or killed attempt, the next one is made this many minutes later.
CLASS_ARCHIVE_RETRY_MINUTES=10

# Prints a checksum of the names, sizes and times of the given files, with GNU's or BSD's stat.
fingerprint() {
    if stat -c %n / >/dev/null 2>&1; then
        stat -L -c '%n %s %Y' "$@"
    else
        stat -L -f '%N %z %m' "$@"
    fi 2>/dev/null | cksum
}

# Writes the archive under a temporary name, because a JVM can crash on an incomplete one. Only one process at a time does so.
#   create_class_archive JAVA_HOME CLASS_PATH CLASS_LIST NICENESS
create_class_archive() {
    set +e
    attempt=$archive.attempt
    find "$attempt" -mmin "+$CLASS_ARCHIVE_RETRY_MINUTES" -exec rm -f {} +
    (set -C && : >"$attempt") || return 0
    [ ! -e "$archive" ] || { rm -f "$attempt"; return 0; }
    # Remove what was made for earlier jars of this installation, and for installations that may be gone.
    find "${archive%/*}" -type f -name 'classes-*.jsa*' ! -name "${attempt##*/}" \
        \( -name "classes-$installation-*" -o -mtime +90 \) -exec rm -f {} +
    # Agents and collectors that the environment chooses are meant for the server.
    unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
    partial=$archive.$$.partial
    if nice -n "$4" "$1/bin/java" -Xshare:dump -Xmx512m -XX:+UseG1GC -XX:-UsePerfData -XX:ErrorFile=/dev/null -XX:-CreateCoredumpOnCrash \
        "-XX:SharedClassListFile=$3" "-XX:SharedArchiveFile=$partial" -cp "$2"; then
        sync "$partial"
        mv -f "$partial" "$archive" && rm -f "$attempt"
    fi
    rm -f "$partial"
}

# Sets archive_option to the JVM option that selects the archive, or to nothing while there is none. A missing archive is
# created in the background. A benchmark waits for it, because that work would distort its figures.
#   use_class_archive COMMAND DIRECTORY JAVA_HOME CLASS_PATH CLASS_LIST JAR...
use_class_archive() {
    archive_option=
    [ "${MILLRACE_CLASS_ARCHIVE:-}" != off ] || return 0
    # The JVM reads a colon as a separator between two archives.
    case $2 in '' | *:*) return 0 ;; esac
    [ -d "$2" ] || (umask 077 && mkdir -p "$2") 2>/dev/null || return 0
    # An archive is code, so the directory of another user is not trusted.
    # shellcheck disable=SC3067
    [ -O "$2" ] || return 0
    installation=$(printf '%s\n' "$3" "$4" | cksum)
    installation=${installation%% *}
    contents=$(java_files=$3/lib && shift 4 && fingerprint "$java_files/modules" "$java_files"/server/libjvm.* "$@")
    archive=$2/classes-$installation-${contents%% *}.jsa
    if [ ! -e "$archive" ] && [ -w "$2" ]; then
        case $1 in
            bench) [ ! -t 2 ] || [ -e "$archive.attempt" ] || echo 'Preparing a class-data archive, which shortens every later start.' >&2 ;;
        esac
        # The job must not hold the caller's pipes and locks open, nor remain a child of the JVM.
        (
            exec </dev/null >/dev/null 2>&1 3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
            case $1 in
                bench) create_class_archive "$3" "$4" "$5" 0 & wait ;;
                *) create_class_archive "$3" "$4" "$5" 10 & ;;
            esac
        ) || true
    fi
    [ ! -e "$archive" ] || archive_option=-XX:SharedArchiveFile=$archive
}
