# shellcheck shell=sh
# Sourced by the launchers and by the image's build.

# Prints the options that the lines "# Java FIRST-LAST: OPTION" of jvm.options give to one version of Java, one on each line.
#   version_options FILE MAJOR_VERSION
version_options() {
    while read -r mark word range option; do
        case "$mark $word $range" in '# Java '[0-9]*-*:) ;; *) continue ;; esac
        range=${range%:}
        last=${range#*-}
        if [ "$2" -ge "${range%-*}" ] && [ "$2" -le "${last:-$2}" ]; then
            printf '%s\n' "$option"
        fi
    done <"$1"
}
