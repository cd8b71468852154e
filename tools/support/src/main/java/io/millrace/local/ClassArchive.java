package io.millrace.local;

import java.util.List;

/** Passes the class-data archive that the launcher gave this JVM on to the servers that this JVM starts. */
final class ClassArchive {

    private static final List<String> OPTION_PREFIXES = List.of("-XX:SharedArchiveFile=", "-Xlog:cds*=off");

    private ClassArchive() {}

    /** Returns those of the given JVM options that select the archive and silence the messages about it. */
    static List<String> inherit(List<String> jvmOptions) {
        return jvmOptions.stream()
                .filter(option -> OPTION_PREFIXES.stream().anyMatch(option::startsWith))
                .toList();
    }
}
