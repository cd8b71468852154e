package io.millrace.cli.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Lets a test look into a place of backups. */
final class TestPlaces {
    private TestPlaces() {}

    /** Opens a place as a command with these options would. */
    static BackupPlace open(String location, List<String> arguments) {
        PlaceOptions options = new PlaceOptions();
        new CommandLine(CommandSpec.create().addMixin("places", CommandSpec.forAnnotatedObject(options)))
                .parseArgs(arguments.toArray(String[]::new));
        return options.open(location);
    }
}
