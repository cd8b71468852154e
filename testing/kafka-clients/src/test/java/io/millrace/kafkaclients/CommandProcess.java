package io.millrace.kafkaclients;

import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.ProductJvm;
import java.nio.file.Path;
import java.util.List;

/** Runs the command line in a JVM of its own, with the options that {@code millrace} gives a client command. */
public final class CommandProcess {
    private CommandProcess() {}

    public static Program start(Path directory, String heap, List<String> arguments) {
        List<String> command = ProductJvm.command("-Xmx" + heap, ProductJvm.MAIN_CLASS);
        command.addAll(arguments);
        return Program.start(directory.resolve("command.log"), directory, command);
    }
}
