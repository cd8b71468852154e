package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objectstore.ObjectStore.Traits;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract of every {@link ObjectStore}. */
abstract class ObjectStoreContractTest {

    /** The bucket {@code archive}, which is there. */
    abstract ObjectStore objects();

    /** What others read of an object of that bucket. */
    abstract byte[] read(String key) throws Exception;

    static final Remedies REMEDIES = problem -> "fix " + problem;

    static Content text(String contents) {
        return Content.of(contents.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void writesAndReplaces() throws Exception {
        String key = "logs/2015/05/a-000001.json";
        assertThat(objects().exists(key)).isFalse();

        objects().write(key, text("one, and longer"), Traits.NONE);
        assertThat(objects().exists(key)).isTrue();
        objects().write(key, text("two"), Traits.NONE);

        assertThat(read(key)).asString(StandardCharsets.UTF_8).isEqualTo("two");
    }

    @Test
    void writesLargeObjects() throws Exception {
        byte[] contents = new byte[20_000_001];
        new Random(1).nextBytes(contents);
        String key = "large/object.gz";
        objects().discardInterrupted(key);

        objects().write(key, Content.of(contents), new Traits("123456789012", "STANDARD_IA"));

        assertThat(Arrays.equals(read(key), contents)).isTrue();
    }

    @Test
    void listsInOrderAndReads() throws Exception {
        for (String key : new String[] {"bad/2/b", "bad/1/c", "bad/1/a", "bed/d"}) {
            objects().write(key, text(key), Traits.NONE);
        }
        assertThat(objects().list("bad/", "", 10)).containsExactly("bad/1/a", "bad/1/c", "bad/2/b");
        assertThat(objects().list("bad/1", "bad/1/a", 10)).containsExactly("bad/1/c");
        assertThat(objects().list("bad/", "", 1)).containsExactly("bad/1/a");
        assertThat(objects().list("none/", "", 10)).isEmpty();
        assertThat(objects().read("bad/1/c").orElseThrow().readAllBytes())
                .isEqualTo("bad/1/c".getBytes(StandardCharsets.UTF_8));
    }

    private String range(String key, long offset, long length) throws IOException {
        try (InputStream in = objects().read(key, offset, length).orElseThrow()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void readsRanges() throws IOException {
        objects().write("ranges/a", text("0123456789"), Traits.NONE);
        objects().write("ranges/empty", text(""), Traits.NONE);

        assertThat(range("ranges/a", 0, 1)).isEqualTo("0");
        assertThat(range("ranges/a", 2, 3)).isEqualTo("234");
        assertThat(range("ranges/a", 7, 100)).isEqualTo("789");
        assertThat(range("ranges/a", 7, Long.MAX_VALUE)).isEqualTo("789");
        assertThat(range("ranges/a", 10, 1)).isEmpty();
        assertThat(range("ranges/a", 11, 1)).isEmpty();
        assertThat(range("ranges/empty", 0, Long.MAX_VALUE)).isEmpty();
        assertThat(range("ranges/empty", 0, 1)).isEmpty();
    }

    @Test
    void reportsAMissingObject() {
        assertThat(objects().read("missing/a")).isEmpty();
        assertThat(objects().read("missing/a", 1, 1)).isEmpty();
        assertThatThrownBy(() -> objects().readTo("missing/a", OutputStream.nullOutputStream()))
                .hasMessage("the object missing/a does not exist");
    }

    @Test
    void writesAFileInParts(@TempDir Path local) throws Exception {
        byte[] contents = new byte[9_000_001];
        new Random(2).nextBytes(contents);
        Path file = Files.write(local.resolve("file"), contents);

        objects().write("files/a", new FileContent(file, contents.length, Optional.empty()), Traits.NONE);

        assertThat(Arrays.equals(read("files/a"), contents)).isTrue();
    }

    @Test
    void aCopyOutlivesItsSource() throws IOException {
        objects().write("copies/a", text("abc"), Traits.NONE);

        assertThat(objects().copy("copies/a", "copies/b")).isTrue();
        objects().delete("copies/a");

        assertThat(range("copies/b", 0, 10)).isEqualTo("abc");
        assertThat(objects().copy("copies/a", "copies/c")).isFalse();
        assertThat(objects().exists("copies/c")).isFalse();
    }

    @Test
    void listsFoldersAndSizes() {
        for (String key : List.of("tree/b c/deep/1", "tree/a/1", "tree/file")) {
            objects().write(key, text(key), Traits.NONE);
        }
        assertThat(objects().folders("tree/")).containsExactly("a", "b c");
        assertThat(objects().folders("")).contains("tree");
        assertThat(objects().folders("none/")).isEmpty();
        assertThat(objects().entries("tree/a", "", ObjectStore.UNLIMITED))
                .containsExactly(new ObjectStore.Entry("tree/a/1", 8));
    }

    @Test
    void deletesWhatIsThereAndWhatIsNot() {
        objects().write("checks/a", text("a"), Traits.NONE);
        objects().delete("checks/a");
        assertThat(objects().exists("checks/a")).isFalse();
        assertThatCode(() -> objects().delete("checks/a")).doesNotThrowAnyException();
    }
}
