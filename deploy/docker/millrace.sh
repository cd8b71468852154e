#!/bin/sh
# The command line inside of a container: docker exec NAME millrace cluster status
# shellcheck source=deploy/dist/compiler.sh
. "${0%/*}/millrace-compiler.sh"
choose_compiler "$@"
# What the container says of the JVM is meant for the server, except for trust stores and proxies, which a restore needs too.
set -- @/opt/millrace/app/classes.options io.millrace.server.MillraceMain "$@"
rest=" ${JDK_JAVA_OPTIONS:-}" option='' quote=''
unset JDK_JAVA_OPTIONS
# Splits at white space outside quotes, as Java does. It reads from the end, so that the options keep their order.
while [ -n "$rest" ]; do
    character=${rest#"${rest%?}"}
    rest=${rest%?}
    case $quote$character in
        \" | \') quote=$character ;;
        \"\" | \'\') quote= ;;
        [[:space:]])
            case $option in
                -Djavax.net.* | -Djava.net.* | -Djava.security.* | -Djdk.tls.* | -Dhttp.* | -Dhttps.*) set -- "$option" "$@" ;;
            esac
            option=
            ;;
        *) option=$character$option ;;
    esac
done
exec java @/opt/millrace/app/jvm.options ${compiler_option:+"$compiler_option"} -XX:+UseSerialGC -XX:-UsePerfData "$@"
