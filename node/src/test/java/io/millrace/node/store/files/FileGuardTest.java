package io.millrace.node.store.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileGuardTest {

    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final Set<Path> used = new HashSet<>();
    private StoreFaults faults;
    private FileGuard guard;
    private Path file;

    private final FileGuard.Index<Path> index = new FileGuard.Index<>() {
        @Override
        public Path path(Path of) {
            return of;
        }

        @Override
        public Set<Path> inUse(List<Path> files) {
            return used;
        }

        @Override
        public void flush() {
            calls.add("flush while the file exists: " + Files.exists(file));
        }

        @Override
        public void forget(List<Path> files) {
            calls.add("forget while the file exists: " + Files.exists(file));
        }
    };

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        faults = new StoreFaults(directory, new SimulatedEnvironment(1).time());
        guard = new FileGuard(new StoreDisk(Disk.SYSTEM, faults));
        file = Files.createFile(directory.resolve("file"));
    }

    @Test
    void aFileGoesAfterTheFlushAndBeforeItsRows() throws Exception {
        assertThat(guard.retire(List.of(file), index)).isEmpty();

        assertThat(calls).containsExactly("flush while the file exists: true", "forget while the file exists: false");
    }

    @Test
    void aFileInUseStaysAndIsReported() throws Exception {
        used.add(file);

        assertThat(guard.retire(List.of(file), index)).containsExactly(file);

        assertThat(file).exists();
        assertThat(faults.violations()).isOne();
        assertThat(faults.problems()).singleElement().asString().contains("was kept");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeletionWaitsForReadersAndCheckpoints(boolean pinned) throws Exception {
        FutureTask<Set<Path>> retirement = new FutureTask<>(() -> guard.retire(List.of(file), index));
        Thread thread = new Thread(retirement);
        Lock lock = pinned ? guard.pin() : guard.use();
        lock.lock();
        try {
            thread.start();
            Await.until("it waits or ends", () -> thread.getState() == Thread.State.WAITING || retirement.isDone());
            assertThat(file).exists();
        } finally {
            lock.unlock();
        }

        assertThat(retirement.get()).isEmpty();
        assertThat(file).doesNotExist();
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aReaderCannotWaitForItself() {
        guard.use().lock();

        assertThatThrownBy(() -> guard.retire(List.of(file), index)).isInstanceOf(IllegalStateException.class);
    }
}
