package io.millrace.cli.erasure;

import io.millrace.backup.LedgerCalls;
import io.millrace.backup.LedgerSaver;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.mirror.ClusterCalls;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace erasure save}. */
@Command(
        name = "save",
        description = "Save the ledger of erasures with the backups, so that a restore applies it.",
        footer = {
            "",
            "Every backup does this too. The place must have backups of this cluster, or of the one from which it was restored.",
            "",
            "Examples:",
            "  millrace erasure save --to s3://backups/orders --s3-endpoint https://store:9000"
        })
public final class ErasureSaveCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Option(
            names = "--to",
            paramLabel = "PLACE",
            required = true,
            description = "A place of backups: a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX.")
    private String to = "";

    @Mixin
    private final PlaceOptions places = new PlaceOptions();

    public ErasureSaveCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
    }

    @Override
    public Integer call() throws IOException {
        return connection.run(cluster -> {
            try (BackupPlace place = places.openBackup(to)) {
                String name = new LedgerSaver(LedgerCalls.of(ClusterCalls.of(cluster.client()))).save(place);
                connection.terminal().out().println("Saved the erasures in " + name + ".");
                return ExitCode.OK;
            }
        });
    }
}
