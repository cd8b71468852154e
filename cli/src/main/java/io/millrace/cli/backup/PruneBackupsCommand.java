package io.millrace.cli.backup;

import io.millrace.backup.Narrator;
import io.millrace.backup.PruneJob;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Verbosity;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace cluster prune-backups}. */
@Command(
        name = "prune-backups",
        description = "Delete all but the newest backups, and the shared files that only they need.",
        footer = {
            "",
            "The command deletes nothing if a backup that it would keep lacks a file. It is safe while a backup runs, and does not need a running cluster.",
            "",
            "Examples:",
            "  millrace cluster prune-backups --from s3://backups/orders --keep 14"
        })
public final class PruneBackupsCommand implements Callable<Integer> {

    private final CommandContext context;

    @Option(
            names = "--from",
            paramLabel = "PLACE",
            required = true,
            description = "A place of backups: a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX.")
    private String from = "";

    @Option(
            names = "--keep",
            paramLabel = "NUMBER",
            required = true,
            description = "The number of complete backups to keep, at least 1.")
    private int keep;

    @Option(
            names = "--delete-unfinished",
            description =
                    "Also delete the unfinished backups that are older than a complete one. If one of them is still running, it fails.")
    private boolean deleteUnfinished;

    @Option(names = "--dry-run", description = "Show what would be deleted, and delete nothing.")
    private boolean dryRun;

    @Mixin
    private final PlaceOptions places = new PlaceOptions();

    @Option(names = "--verbose", description = "Show the stack trace of a failure.")
    private boolean verbose;

    public PruneBackupsCommand(CommandContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws IOException {
        Narrator narrator = new TerminalNarrator(context, verbose ? Verbosity.VERBOSE : Verbosity.NORMAL);
        try (BackupPlace place = places.waiting(narrator.patience()).open(from)) {
            PruneJob.Result result =
                    new PruneJob(place, dryRun, narrator::say).run(keep, deleteUnfinished, Optional.empty());
            narrator.result(result.summary(dryRun));
            if (!result.unfinished().isEmpty()) {
                String left = result.leftovers()
                        + (deleteUnfinished ? "" : ". If their commands were killed, add --delete-unfinished");
                if (result.overtaken() && !deleteUnfinished) {
                    throw CommandFailure.refused(left);
                }
                narrator.result(left);
            }
            return ExitCode.OK;
        }
    }
}
