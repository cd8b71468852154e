# shellcheck shell=sh
# Decides for all launchers, which source this file, whether a command gets the JVM's optimizing compiler. A short command is done
# before that compiler pays. Without it, encryption and checksums do not use the processor's instructions, and are many times slower.

# Sets compiler_option to the JVM option that turns the optimizing compiler off, or to nothing.
#   choose_compiler ARGUMENT...
# shellcheck disable=SC2034
choose_compiler() {
    case "${1:-} ${2:-}" in
        'mirror status') compiler_option=-XX:TieredStopAtLevel=1 ;;
        'server '* | 'dev '* | 'demo '* | 'bench '* | 'agent '* | 'migrate '* | 'mirror '* | \
            'cluster backup' | 'cluster verify-backup' | 'cluster restore' | 'stream restore' | 'topic restore' | 'tier check')
            compiler_option=
            ;;
        *) compiler_option=-XX:TieredStopAtLevel=1 ;;
    esac
}
