package io.millrace.cli.migrate;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.env.TimeSource;
import io.millrace.mirror.migration.MigrationRun;
import io.millrace.mirror.migration.Progress;
import java.time.Duration;

/** Shows the progress of a migration: as a bar on a terminal, and otherwise as a line every ten seconds. One thread. */
final class MigrationDisplay implements MigrationRun.Listener, AutoCloseable {
    private static final Duration LINE_INTERVAL = Duration.ofSeconds(10);

    private final ConnectionOptions connection;
    private final TimeSource time;
    private ProgressDisplay bar;
    private long lineNanos;
    private String lastLine = "";

    MigrationDisplay(ConnectionOptions connection) {
        this.connection = connection;
        time = connection.context().environment().time();
        lineNanos = time.monotonicNanos();
        bar = newBar();
    }

    @Override
    public void copying(Progress progress, long unverified) {
        show(
                progress.records(),
                "records copied (" + Human.bytes(progress.bytes()) + "), "
                        + (progress.isCaughtUp() ? "caught up" : progress.behind() + " behind")
                        + (unverified == 0 ? "" : ", " + Human.count(unverified, "offset") + " to verify"));
    }

    @Override
    public void notice(String text) {
        bar.close();
        connection.remark(text);
        bar = newBar();
    }

    @Override
    public void close() {
        bar.close();
    }

    private void show(long records, String remark) {
        bar.update(records, 0, remark);
        if (bar.equals(ProgressDisplay.NONE) && time.monotonicNanos() - lineNanos >= LINE_INTERVAL.toNanos()) {
            String line = Human.count(records) + " " + remark;
            if (!line.equals(lastLine)) {
                connection.remark(line);
            }
            lastLine = line;
            lineNanos = time.monotonicNanos();
        }
    }

    private ProgressDisplay newBar() {
        return connection.terminal().progress("migrating", ProgressDisplay.Unit.ITEMS, connection.verbosity(), time);
    }
}
