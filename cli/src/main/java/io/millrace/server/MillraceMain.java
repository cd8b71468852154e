package io.millrace.server;

import io.millrace.cli.ClientCommands;
import io.millrace.cli.MillraceCommand;
import io.millrace.common.file.NativeLibraries;
import io.millrace.common.net.NameCache;

/** Entry point of the command line. Its name stands in scripts and images, so it stays. */
public final class MillraceMain {

    private MillraceMain() {}

    public static void main(String[] args) {
        NameCache.configure();
        int status = execute(args);
        // Commands that go on, such as a server, return only when they end.
        if (args.length > 0 && ClientCommands.contains(args[0])) {
            GrpcEventLoops.stop();
        }
        System.exit(status);
    }

    /** An uncaught error would end only this thread, and those that the command has started would keep the process alive. */
    private static int execute(String[] args) {
        try {
            NativeLibraries.configure();
            return MillraceCommand.commandLine(args).execute(args);
        } catch (Error e) {
            e.printStackTrace();
            System.err.println("millrace: stopped: " + OpenFileLimit.advice(e).orElseGet(e::toString));
            return HaltingFatalHandler.EXIT_STATUS;
        }
    }
}
