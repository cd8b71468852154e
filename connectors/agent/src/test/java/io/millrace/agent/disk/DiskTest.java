package io.millrace.agent.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.agent.flow.Journal.Entry;
import io.millrace.agent.flow.Journal.Kept;
import io.millrace.agent.flow.Journal.Shipment;
import io.millrace.agent.follow.FileId;
import io.millrace.agent.follow.FileState;
import io.millrace.agent.follow.Follower.Changes;
import io.millrace.agent.follow.FoundFile;
import io.millrace.agent.follow.Mark;
import io.millrace.agent.follow.OpenLog;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class DiskTest {

    @TempDir
    private Path directory;

    private static FileState state(long number, long position) {
        Mark mark = new Mark(position, 10, 1, 2, Mark.begin(3).state());
        return new FileState(number, new FileId(4, 5), "/log/ä", "/log/a", mark, 7, true, 0);
    }

    private static Changes changes(List<FileState> there, List<Long> gone) {
        return new Changes(there, gone, 77);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    @Test
    void aJournalOutlivesItsProcessAndIsReadWhileItIsWritten() throws IOException {
        Path file = directory.resolve("a").resolve("app.journal");
        try (DiskJournal journal = new DiskJournal(file)) {
            assertThat(journal.load()).isEmpty();
            journal.append(new Entry(
                    changes(List.of(state(1, 10), state(2, 20)), List.of()), new Shipment(bytes("b1"), bytes("r1"))));
            journal.append(new Entry(changes(List.of(state(1, 30)), List.of(2L)), null));
            Kept now = DiskJournal.read(file).orElseThrow();
            assertThat(now.files()).containsExactly(state(1, 30));
            assertThat(now.lookedMillis()).isEqualTo(77);
            assertThat(now.batch()).isEqualTo(bytes("b1"));
            assertThatThrownBy(() -> new DiskJournal(file)).hasMessageContaining("another agent");
        }
        // A crash while a change is written.
        byte[] whole = Files.readAllBytes(file);
        try (DiskJournal journal = new DiskJournal(file)) {
            journal.load();
            journal.append(new Entry(changes(List.of(state(1, 40)), List.of()), Shipment.NONE));
        }
        byte[] longer = Files.readAllBytes(file);
        assertThat(longer.length).isNotEqualTo(whole.length);
        for (int cut = 1; cut < 60; cut++) {
            Files.write(file, java.util.Arrays.copyOf(longer, longer.length - cut));
            try (DiskJournal journal = new DiskJournal(file)) {
                Kept kept = journal.load().orElseThrow();
                assertThat(kept.files()).containsExactly(state(1, 30));
                assertThat(kept.batch()).isEqualTo(bytes("b1"));
                assertThat(kept.rest()).isEqualTo(bytes("r1"));
                journal.append(new Entry(changes(List.of(), List.of()), Shipment.NONE));
            }
            assertThat(DiskJournal.read(file).orElseThrow().batch()).isEmpty();
        }
    }

    /** So no archive is taken for a new one after an upgrade. */
    @Test
    void aJournalOfTheFirstVersionDoesNotKnowTheLastLook() throws IOException {
        String first = "{\"files\": [], \"gone\": []}";
        assertThat(new ObjectMapper()
                        .readValue(first, DiskJournal.FileChanges.class)
                        .lookedMillis())
                .isZero();
    }

    @Test
    void hiddenSeriesAreKeptWhereEarlierVersionsIgnoreThem() throws IOException {
        Path file = directory.resolve("app.journal");
        Map<String, Long> hidden = Map.of("/log/a", 55L);
        try (DiskJournal journal = new DiskJournal(file)) {
            journal.append(new Entry(changes(List.of(state(1, 10)), List.of()), null));
            journal.append(new Entry(new Changes(List.of(), List.of(), 77, hidden), null));
        }
        try (DiskJournal journal = new DiskJournal(file)) {
            assertThat(journal.load().orElseThrow().hiddenSince()).isEqualTo(hidden);
            assertThat(DiskJournal.read(file).orElseThrow().hiddenSince()).isEqualTo(hidden);
            byte[] written = Files.readAllBytes(file);
            assertThat(new ObjectMapper().readValue(written, 20, written.length - 20, DiskJournal.FileChanges.class))
                    .isEqualTo(new DiskJournal.FileChanges(List.of(state(1, 10)), List.of(), 77));
            journal.append(new Entry(changes(List.of(), List.of()), null));
        }
        assertThat(DiskJournal.read(file).orElseThrow().hiddenSince()).isEmpty();
    }

    @Test
    void damageAnywhereInAJournalIsLogged() throws IOException {
        Path file = directory.resolve("damaged.journal");
        try (DiskJournal journal = new DiskJournal(file)) {
            journal.append(new Entry(changes(List.of(state(1, 10)), List.of()), Shipment.NONE));
            journal.append(new Entry(changes(List.of(state(1, 20)), List.of()), Shipment.NONE));
        }
        byte[] whole = Files.readAllBytes(file);
        Logger log = (Logger) LoggerFactory.getLogger(DiskJournal.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        try {
            for (int damaged : List.of(-1, 0, 30, whole.length - 1)) {
                byte[] content = whole.clone();
                if (damaged >= 0) {
                    content[damaged]++;
                }
                Files.write(file, content);
                events.list.clear();
                try (DiskJournal journal = new DiskJournal(file)) {
                    assertThat(journal.load()).isPresent();
                }
                assertThat(events.list)
                        .filteredOn(event -> event.getFormattedMessage().contains(file.toString()))
                        .hasSize(damaged >= 0 ? 1 : 0);
            }
        } finally {
            log.detachAppender(events);
        }
    }

    @Test
    void saysWherePositionsCannotBeKept() throws IOException {
        Path noDirectory = Files.createFile(directory.resolve("positions"));
        assertThatThrownBy(() -> new DiskJournal(noDirectory.resolve("app.journal")))
                .hasMessageStartingWith("positions cannot be kept in " + noDirectory + " by the user ")
                .hasMessageEndingWith("; set checkpointFile to another directory");
    }

    @Test
    void aLongJournalIsWrittenAnew() throws IOException {
        Path file = directory.resolve("app.journal");
        try (DiskJournal journal = new DiskJournal(file)) {
            byte[] batch = new byte[3 * 1024 * 1024];
            for (int i = 0; i < 5; i++) {
                journal.append(new Entry(changes(List.of(state(i, i)), List.of()), new Shipment(batch, bytes(""))));
                journal.append(new Entry(changes(List.of(), List.of()), Shipment.NONE));
            }
        }
        assertThat(Files.size(file)).isLessThan(10_000);
        assertThat(DiskJournal.read(file).orElseThrow().files()).hasSize(5);
    }

    @Test
    void aFileIsMissingOnlyIfItsDirectorySaysSo() throws IOException {
        Path logs = Files.createDirectory(directory.resolve("logs"));
        String path = Files.createFile(logs.resolve("app.log")).toString();
        DiskFiles files = new DiskFiles(path, new SimulatedEnvironment(1).time());
        FileId id = files.matching().get(0).id();
        assertThat(files.mayBeAt(path, id)).isTrue();
        assertThat(files.mayBeAt(path, new FileId(id.device(), id.inode() + 1))).isFalse();

        Files.move(logs, directory.resolve("moved"));
        assertThat(files.mayBeAt(path, id)).isFalse();

        // Unlike a permission, a loop of links also stops the superuser.
        Files.createSymbolicLink(logs, logs);
        assertThat(files.matching()).isEmpty();
        assertThat(files.mayBeAt(path, id)).isTrue();
    }

    @Test
    void wildcardsInDirectoriesAndLinks() throws IOException {
        for (String name :
                List.of("a/logs/app.log", "a/logs/app.log.1", "b/logs/app.log", "b/logs/.app.log.swp", "b/other")) {
            Path file = directory.resolve(name);
            Files.createDirectories(file.getParent());
            Files.writeString(file, name);
        }
        Files.createSymbolicLink(directory.resolve("a/logs/app.log.link"), directory.resolve("b/other"));
        Files.createSymbolicLink(directory.resolve("a/logs/app.log.nowhere"), directory.resolve("c"));
        try (SystemEnvironment environment = new SystemEnvironment()) {
            DiskFiles files = new DiskFiles(directory + "/*/logs/*app.log*", environment.time());
            assertThat(files.matching())
                    .extracting(
                            file -> directory.relativize(Path.of(file.path())).toString())
                    .containsExactly("a/logs/app.log", "a/logs/app.log.1", "a/logs/app.log.link", "b/logs/app.log");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "**/*.log; a.log x/b.log x/y/z/c.log",
                "x/**; x/b.log x/y/z/c.log x/y/z/c.txt",
                "**/z/c.{log,txt}; x/y/z/c.log x/y/z/c.txt",
                "*/[!a].l?g; x/b.log",
                ".*/[a-d].log; .hidden/d.log"
            })
    void wildcards(String pattern, String expected) throws IOException {
        for (String name : List.of("a.log", "x/b.log", "x/y/z/c.log", "x/y/z/c.txt", ".hidden/d.log")) {
            Files.createDirectories(directory.resolve(name).getParent());
            Files.createFile(directory.resolve(name));
        }
        Files.createSymbolicLink(directory.resolve("x/y/loop"), directory);
        try (SystemEnvironment environment = new SystemEnvironment()) {
            DiskFiles files = new DiskFiles(directory + "/" + pattern, environment.time());
            assertThat(files.matching())
                    .extracting(
                            file -> file.path().substring(directory.toString().length() + 1))
                    .containsExactly(expected.split(" "));
        }
    }

    @Test
    void aNameThatTheLocaleCannotDecodeIsFoundAndOpened() throws IOException {
        Path city = Files.createDirectory(Path.of(URI.create(directory.toUri() + "k%C3%B6ln")));
        Files.writeString(Path.of(URI.create(city.toUri() + "m%C3%BCnchen.log")), "UTF-8");
        Files.writeString(Path.of(URI.create(city.toUri() + "m%FCnchen.log")), "ISO-8859-1");
        try (SystemEnvironment environment = new SystemEnvironment()) {
            DiskFiles files = new DiskFiles(directory + "/köln/m?nchen.log", environment.time());
            assertThat(files.matching()).extracting(FoundFile::size).containsExactlyInAnyOrder(5L, 10L);
            for (FoundFile found : files.matching()) {
                try (OpenLog log = files.open(found).orElseThrow()) {
                    assertThat(log.size()).isEqualTo(found.size());
                }
            }
            assertThat(new DiskFiles(directory + "/*/münchen.log", environment.time()).matching())
                    .extracting(FoundFile::path)
                    .containsExactly(directory + "/köln/münchen.log");
        }
    }

    @Test
    void aCompressedFileReadsAsItWas() throws IOException {
        byte[] text = bytes("0123456789\n".repeat(50_000));
        Path file = directory.resolve("app.log.1.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write(text);
        }
        try (SystemEnvironment environment = new SystemEnvironment()) {
            DiskFiles files = new DiskFiles(directory + "/*", environment.time());
            FoundFile found = files.matching().get(0);
            assertThat(found.isCompressed()).isTrue();
            try (OpenLog log = files.open(found).orElseThrow()) {
                assertThat(log.size()).isEqualTo(text.length);
                Files.move(file, directory.resolve("app.log.2.gz"));
                Files.writeString(file, "the next one");
                long position = 0;
                byte[] into = new byte[10_000];
                while (position < text.length) {
                    int length = log.read(position, into, into.length);
                    assertThat(java.util.Arrays.copyOf(into, length))
                            .isEqualTo(java.util.Arrays.copyOfRange(text, (int) position, (int) position + length));
                    position += Math.max(1, length - 1024);
                }
                assertThat(log.read(3, into, 4)).isEqualTo(4);
                assertThat(into).startsWith('3', '4', '5', '6');
            }
        }
    }

    @Test
    void aFileThatCannotBeSyncedIsReportedOnce() throws IOException {
        Path file = Files.write(directory.resolve("app.log"), bytes("line\n"));
        PlainLog closed = new PlainLog(FileChannel.open(file), file);
        closed.close();
        Logger log = (Logger) LoggerFactory.getLogger(PlainLog.class);
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        try {
            closed.sync();
            closed.sync();
        } finally {
            log.detachAppender(events);
        }
        assertThat(events.list)
                .singleElement()
                .satisfies(event -> assertThat(event.getFormattedMessage()).startsWith(file + " cannot be synced"));
    }

    @Test
    void programsReadWhatIsHeldOpen() throws IOException {
        byte[] text = bytes("0123456789\n".repeat(50_000));
        Path file = Files.write(directory.resolve("app.log"), text);
        try (PlainLog log = new PlainLog(FileChannel.open(file), file)) {
            Files.delete(file);
            try (InputStream same = new ProgramOutput(log.stream(), "cat")) {
                assertThat(same.readAllBytes()).isEqualTo(text);
            }
            try (InputStream none = new ProgramOutput(log.stream(), "false")) {
                assertThatThrownBy(none::readAllBytes).hasMessage("false cannot read it");
            }
        }
    }
}
