package io.millrace.chaos.whole;

import io.millrace.testkit.Program;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.cluster.ProductJvm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts Java programs with options that suit a small machine. */
final class Jvm {
    private Jvm() {}

    static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }

    /** Starts a command of this version. */
    static Program millrace(Path log, String... arguments) {
        return millrace(log, List.of(), ProductJvm.options(), arguments);
    }

    /** Starts a command of the version whose class path is in the options. */
    static Program millrace(Path log, List<String> environment, List<String> version, String... arguments) {
        List<String> command = new ArrayList<>(version);
        S3Proxy.CREDENTIALS.forEach((name, value) -> command.add("-D" + name + "=" + value));
        command.add("io.millrace.server.MillraceMain");
        command.addAll(List.of(arguments));
        return start(log, environment, command);
    }

    /** The environment has only the given variables, so that no settings or credentials of the user reach the program. */
    static Program start(Path log, List<String> environment, List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("env", "-i"));
        command.addAll(environment);
        command.addAll(List.of(
                tool("java"),
                "-Xms256m",
                "-XX:MetaspaceSize=192m",
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=240m",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:NativeMemoryTracking=summary",
                "-Daws.disableEc2Metadata=true",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED"));
        command.addAll(arguments);
        return Program.start(log, log.getParent(), command);
    }
}
