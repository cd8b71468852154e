package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.common.file.FileTree;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;

/** An untraced server that is the source of backups. For one thread. */
final class BackedUpServer implements AutoCloseable {
    private static final String OTHER = "other";

    private final Path settings;
    private final RunningServer server;
    private final Ledger ledger = Ledger.untraced(Promises.none());
    private final Load load;

    BackedUpServer(Site site, Random random) throws IOException {
        Path data = site.directory().resolve("backed-up");
        FileTree.delete(data);
        settings = site.single(data);
        server = new RunningServer(settings);
        load = new Load(server, ledger, random);
    }

    /** Writes more records, and backs up a store that has them both in packs and in the log. Returns what the backup must have. */
    Promises writeAndBackUp(Path place) {
        server.awaitReady();
        load.create(Load.KEPT, Load.COMPACTED, OTHER);
        long before = server.metric("millrace_raft_applied_index");
        load.smallBlocks(2.3, Load.COMPACTED, OTHER);
        // A backup is named after its second.
        long second = server.client().environment().time().wallMillis() / 1000;
        server.await(
                "new records are packed",
                () -> server.files().firstUnpacked() > before
                        && server.client().environment().time().wallMillis() / 1000 > second);
        assertThat(Commands.run("cluster", "backup", "--config", settings.toString(), "--to", place.toString()))
                .startsWith("0:");
        return ledger.latest();
    }

    /** Restores the latest backup of a place, and returns the command's exit code and output. */
    static String restore(Path place, Path settings) {
        return Commands.run("cluster", "restore", "--config", settings.toString(), "--from", place.toString());
    }

    @Override
    public void close() {
        server.close();
    }
}
