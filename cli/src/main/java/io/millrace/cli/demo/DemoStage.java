package io.millrace.cli.demo;

import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.Verbosity;
import io.millrace.common.env.TimeSource;
import java.time.Duration;

/** Tells on {@code err} what the demo is doing, with a bar while it writes if somebody looks on. For one thread. */
final class DemoStage implements AutoCloseable {

    private final Terminal terminal;
    private final TimeSource time;
    private final long startedNanos;
    private ProgressDisplay writing = ProgressDisplay.NONE;

    DemoStage(Terminal terminal, TimeSource time) {
        this.terminal = terminal;
        this.time = time;
        this.startedNanos = time.monotonicNanos();
    }

    /** A new part begins. */
    void step(String what) {
        endOfWriting();
        terminal.err().println(clock() + "  " + what);
    }

    /** Something happens within a part. */
    void event(String what) {
        writing.close();
        terminal.err().println(clock() + "    " + what);
        writing = terminal.progress("        writing", ProgressDisplay.Unit.ITEMS, Verbosity.NORMAL, time);
    }

    /** How far the writing is. */
    void written(int lines, int total) {
        writing.update(lines, total, "");
    }

    void endOfWriting() {
        writing.close();
        writing = ProgressDisplay.NONE;
    }

    private String clock() {
        Duration elapsed = Duration.ofNanos(time.monotonicNanos() - startedNanos);
        return String.format("%4d s", elapsed.toSeconds());
    }

    @Override
    public void close() {
        endOfWriting();
    }
}
