package io.millrace.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A server in JavaScript, in a process of its own; npm brings it ({@link NpmPackage}). */
public final class NpmServer implements AutoCloseable {

    private final Program program;

    private NpmServer(Program program) {
        this.program = program;
    }

    /**
     * Starts one and waits until it listens.
     *
     * @param name of the package, and of the folder of its lock file
     * @param script below the package's own folder; Node.js' own options may stand before it
     * @param sign what it prints when it listens
     */
    public static NpmServer start(String name, List<String> script, String sign, List<String> arguments) {
        Path home = NpmPackage.install(name);
        List<String> command = new ArrayList<>(List.of("node"));
        command.addAll(script.subList(0, script.size() - 1));
        command.add("node_modules/" + name + "/" + script.get(script.size() - 1));
        command.addAll(arguments);
        NpmServer server = new NpmServer(Program.start(Path.of("target", name + ".log"), home, command));
        Await.until(
                name + " listens",
                () -> server.program.output().contains(sign) || !server.program.isAlive(),
                server::logTail);
        if (!server.program.isAlive()) {
            throw new IllegalStateException(name + " has ended" + server.logTail());
        }
        return server;
    }

    /** The last lines it printed, for failures. */
    public String logTail() {
        return program.logTail();
    }

    @Override
    public void close() {
        program.close();
    }
}
