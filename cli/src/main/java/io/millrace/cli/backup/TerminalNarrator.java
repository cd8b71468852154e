package io.millrace.cli.backup;

import io.millrace.backup.Narrator;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.env.Environment;

/** Shows the progress of a backup or a restore on the terminal. */
final class TerminalNarrator implements Narrator {

    private final CommandContext context;
    private final Verbosity verbosity;

    TerminalNarrator(CommandContext context, Verbosity verbosity) {
        this.context = context;
        this.verbosity = verbosity;
    }

    @Override
    public Environment environment() {
        return context.environment();
    }

    @Override
    public void say(String line) {
        if (verbosity != Verbosity.QUIET) {
            context.terminal().err().println(line);
        }
    }

    @Override
    public void result(String line) {
        context.terminal().out().println(line);
    }

    @Override
    public ProgressDisplay bytes(String label) {
        return context.terminal()
                .progress(
                        label,
                        ProgressDisplay.Unit.BYTES,
                        verbosity,
                        context.environment().time());
    }
}
