package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.Backup;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.StoredFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Two backups into a directory, the second of which links files of the first. Every folder that passes as a backup must be
 * complete, and the latest must restore all that the last finished command has promised.
 */
final class BackupScenario implements Scenario {
    private static final String PLACE = "backups";

    @Override
    public Set<Step> covers() {
        return Set.of(Step.REUSED_BACKUP_FILE, Step.FINISHED_BACKUP);
    }

    @Override
    public Recording record(Site site, Optional<Recording> previous, Random random) throws IOException {
        TraceRecorder recorder = new TraceRecorder(Trace.of(Image.EMPTY));
        Ledger ledger = new Ledger(Promises.none(), recorder::position);
        try (BackedUpServer source = new BackedUpServer(site, random)) {
            for (int i = 0; i < 2; i++) {
                Promises saved = source.writeAndBackUp(recorder.root().resolve(PLACE));
                ledger.milestone(
                        promises -> promises.records().putAll(saved.copy().records()));
            }
        }
        return new Recording(recorder.finish(), ledger);
    }

    @Override
    public boolean check(Site site, Path state, Promises promises) throws IOException {
        Path place = state.resolve(PLACE);
        for (Path folder : folders(place)) {
            if (Files.exists(folder.resolve(BackupPlace.MANIFEST))
                    || !folder.toString().endsWith(".partial")) {
                verifyFiles(folder);
            }
        }
        Path settings = site.single(state.resolve(DATA));
        String result = BackedUpServer.restore(place, settings);
        if (promises.records().isEmpty() && result.contains("there is no complete backup")) {
            return false;
        }
        assertThat(result).startsWith("0:");
        try (RunningServer server = new RunningServer(settings)) {
            RecoveryCheck.run(server, promises);
        }
        return true;
    }

    private static List<Path> folders(Path place) throws IOException {
        if (!Files.exists(place)) {
            return List.of();
        }
        try (Stream<Path> folders = Files.list(place)) {
            return folders.filter(Files::isDirectory).toList();
        }
    }

    /** A user may also name a folder directly, even an unfinished one. Copying a file checks its hash. */
    private static void verifyFiles(Path folder) throws IOException {
        try (BackupPlace place = new PlaceOptions().open(folder.toString())) {
            Backup backup = Backup.open(place, "");
            for (StoredFile file : backup.files()) {
                backup.copy(file, OutputStream.nullOutputStream());
            }
        }
    }
}
