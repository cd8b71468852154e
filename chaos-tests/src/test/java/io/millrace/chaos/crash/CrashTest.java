package io.millrace.chaos.crash;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.crash.Operation.Call;
import io.millrace.chaos.crash.Operation.Name;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each crash must reach all states that its model allows, and no others. */
class CrashTest {
    private static final int DIRECTORY = 1;
    private static final int FILE = 2;
    private static final int OTHER_FILE = 3;

    private final List<Operation> operations = new ArrayList<>();

    @Test
    void onlyASyncOfTheDirectoryKeepsAName() {
        names(Call.CREATE, new Name(Image.ROOT, "a", FILE));
        sync(FILE);
        assertThat(states(Crash.KILL, CrashTest::listing)).containsOnly("a");
        assertThat(states(Crash.JOURNAL, CrashTest::listing)).containsOnly("", "a");
        assertThat(states(Crash.SYNCED, CrashTest::listing)).containsOnly("");

        sync(Image.ROOT);
        assertThat(states(Crash.PAGES, CrashTest::listing)).containsOnly("a");
    }

    @Test
    void directoriesAreIndependentWithoutAJournal() {
        directory();
        names(Call.CREATE, new Name(DIRECTORY, "a", FILE));
        names(Call.CREATE, new Name(Image.ROOT, "b", OTHER_FILE));

        assertThat(states(Crash.JOURNAL, CrashTest::listing)).containsOnly("d", "d d/a", "b d d/a");
        assertThat(states(Crash.DIRECTORIES, CrashTest::listing)).containsOnly("d", "d d/a", "b d", "b d d/a");
    }

    @Test
    void aRenameIsAtomicAndFollowsTheEarlierChangesOfBothDirectories() {
        directory();
        names(Call.CREATE, new Name(DIRECTORY, "a", FILE));
        names(Call.RENAME, new Name(DIRECTORY, "a", Name.REMOVED), new Name(Image.ROOT, "b", FILE));
        names(Call.CREATE, new Name(DIRECTORY, "c", OTHER_FILE));

        assertThat(states(Crash.DIRECTORIES, CrashTest::listing)).containsOnly("d", "d d/a", "b d", "b d d/c");
    }

    @Test
    void unsyncedPagesSurviveAsAPrefixOrInAnyOrder() {
        names(Call.CREATE, new Name(Image.ROOT, "a", FILE));
        sync(Image.ROOT);
        writePage(0, "x");
        sync(FILE);
        writePage(1, "y");
        writePage(2, "z");

        assertThat(states(Crash.DIRECTORIES, CrashTest::pages)).containsOnly("x", "xy", "xyz");
        assertThat(states(Crash.HALF, CrashTest::pages)).containsOnly("xy");
        assertThat(states(Crash.PAGES, CrashTest::pages)).containsOnly("x", "x0", "xy", "x00", "x0z", "xy0", "xyz");
    }

    @Test
    void whatAKilledProcessDidNotSyncCanStillBeLost() {
        names(Call.CREATE, new Name(Image.ROOT, "a", FILE));
        Trace next = Crash.KILL.survivor(new Trace(Image.EMPTY, operations, 0), new Random(1));

        assertThat(listing(Crash.KILL.leave(next, new Random(1)))).isEqualTo("a");
        assertThat(listing(Crash.SYNCED.leave(next, new Random(1)))).isEmpty();
    }

    @Test
    void hardLinksAreWrittenAsSuch(@TempDir Path directory) throws IOException {
        names(Call.CREATE, new Name(Image.ROOT, "a", FILE));
        names(Call.LINK, new Name(Image.ROOT, "b", FILE));
        Image image = Crash.KILL.leave(new Trace(Image.EMPTY, operations, 0), new Random(1));
        image.write(directory);
        assertThat(image.differences(Image.read(directory))).isEmpty();

        Files.delete(directory.resolve("b"));
        Files.createFile(directory.resolve("b"));
        assertThat(image.differences(Image.read(directory))).containsExactly("b");
    }

    private Set<String> states(Crash crash, Function<Image, String> description) {
        Random random = new Random(1);
        return IntStream.range(0, 500)
                .mapToObj(i -> description.apply(crash.leave(new Trace(Image.EMPTY, operations, 0), random)))
                .collect(Collectors.toSet());
    }

    private static String listing(Image image) {
        return String.join(" ", image.paths().keySet()).strip();
    }

    /** Returns the first character of each page. */
    private static String pages(Image image) {
        byte[] bytes = image.files().get(FILE);
        return IntStream.range(0, bytes.length / Contents.PAGE)
                .map(page -> bytes[page * Contents.PAGE])
                .mapToObj(first -> first == 0 ? "0" : Character.toString(first))
                .collect(Collectors.joining());
    }

    private void directory() {
        names(Call.MKDIR, new Name(Image.ROOT, "d", DIRECTORY));
        sync(Image.ROOT);
    }

    private void names(Call type, Name... names) {
        operations.add(new Operation(type, names[names.length - 1].file(), "", "", 0, new byte[0], List.of(names), 0));
    }

    private void writePage(int page, String letter) {
        byte[] data = letter.repeat(Contents.PAGE).getBytes(US_ASCII);
        operations.add(new Operation(Call.WRITE, FILE, "", "", page * Contents.PAGE, data, List.of(), 0));
    }

    private void sync(int file) {
        operations.add(new Operation(Call.SYNC, file, "", "", 0, new byte[0], List.of(), 0));
    }
}
