package io.millrace.cli.input;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Terminal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Asks before an action that cannot be undone. Scripts, whose input is not a terminal, are not asked. */
public final class Confirmation {

    /** The options of a command that say where it acts. */
    public interface Target {

        /** Names the cluster for a person. */
        String cluster();
    }

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec command;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation.")
    private boolean yes;

    /** Throws a {@link CommandFailure} with the message {@code declined} unless the user agrees. */
    public void ask(Terminal terminal, String question, String declined) throws IOException {
        if (yes || !terminal.traits().inIsTerminal()) {
            return;
        }
        if (command != null) {
            for (CommandSpec mixin : command.mixins().values()) {
                if (mixin.userObject() instanceof Target target) {
                    terminal.err().println("This changes the cluster " + target.cluster() + ".");
                }
            }
        }
        terminal.err().print(question + " [y/N] ");
        terminal.err().flush();
        byte[] line = new LineReader(terminal.in()).next();
        String answer = line == null ? "" : new String(line, StandardCharsets.UTF_8).strip();
        if (!answer.equalsIgnoreCase("y") && !answer.equalsIgnoreCase("yes")) {
            throw CommandFailure.refused(declined);
        }
    }
}
