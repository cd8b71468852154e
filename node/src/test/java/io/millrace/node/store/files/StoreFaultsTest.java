package io.millrace.node.store.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class StoreFaultsTest {

    private static final IOException ERROR = new IOException("Input/output error");

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final StoreFaults faults = new StoreFaults(Path.of("group-1"), environment.time());

    @Test
    void oneBadSectorIsReportedForAWhileAndDoesNotRecur() {
        faults.readFailed("db/packs/a.pack", ERROR);
        faults.readFailed("checkpoints/1/packs/a.pack", ERROR);

        assertThat(faults.isFailing()).isFalse();
        assertThat(faults.problems()).singleElement().asString().contains("a.pack", "Check the disk");
        environment.runFor(StoreFaults.WINDOW);
        assertThat(faults.problems()).isEmpty();
        faults.readFailed("db/packs/b.pack", ERROR);
        assertThat(faults.isFailing()).isFalse();
    }

    @Test
    void theLimitOfOpenFilesIsNotTheDisksFault() {
        Path file = Path.of("a.pack");

        assertThat(faults.openFailed(file, new FileSystemException("a.pack", null, "Too many open files")))
                .isFalse();
        assertThat(faults.problems()).isEmpty();
        assertThat(faults.openFailed(file, new FileSystemException("a.pack", null, "Input/output error")))
                .isTrue();
        assertThat(faults.badFiles()).containsExactly("a.pack");
    }

    @Test
    void errorsRecurInASecondFile() {
        faults.readFailed("a.pack", ERROR);
        faults.readFailed("b.pack", ERROR);

        assertThat(faults.isFailing()).isTrue();
        environment.runFor(StoreFaults.WINDOW);
        assertThat(faults.isFailing()).isFalse();
    }

    @Test
    void errorsRecurIfNoRepairEndsThem() {
        faults.readFailed("a.sst", ERROR);
        environment.runFor(StoreFaults.REPAIR_TIME.plusSeconds(1));
        faults.readFailed("a.sst", ERROR);

        assertThat(faults.isFailing()).isTrue();
    }
}
