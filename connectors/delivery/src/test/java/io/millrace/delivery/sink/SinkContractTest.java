package io.millrace.delivery.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.sink.Sink.Traits;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** What deliveries expect of every {@link Sink}. */
abstract class SinkContractTest {

    /** The bucket {@code archive}, which is there. */
    abstract Sink sink();

    /** What others read of an object of that bucket. */
    abstract byte[] read(String key) throws Exception;

    static ObjectBytes bytes(byte[] contents) {
        ObjectBytes bytes = new ObjectBytes();
        bytes.write(contents);
        return bytes;
    }

    static ObjectBytes text(String contents) {
        return bytes(contents.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void writesAndReplaces() throws Exception {
        String key = "logs/2015/05/a-000001.json";
        assertThat(sink().exists(key)).isFalse();

        sink().write(key, text("one, and longer"), Traits.NONE);
        assertThat(sink().exists(key)).isTrue();
        sink().write(key, text("two"), Traits.NONE);

        assertThat(read(key)).asString(StandardCharsets.UTF_8).isEqualTo("two");
    }

    @Test
    void writesLargeObjects() throws Exception {
        byte[] contents = new byte[20_000_001];
        new Random(1).nextBytes(contents);
        String key = "large/object.gz";
        sink().discardInterrupted(key);

        sink().write(key, bytes(contents), new Traits("123456789012", "STANDARD_IA"));

        assertThat(Arrays.equals(read(key), contents)).isTrue();
    }

    @Test
    void listsInOrderAndReads() throws Exception {
        for (String key : new String[] {"bad/2/b", "bad/1/c", "bad/1/a", "bed/d"}) {
            sink().write(key, text(key), Traits.NONE);
        }
        assertThat(sink().list("bad/", "", 10)).containsExactly("bad/1/a", "bad/1/c", "bad/2/b");
        assertThat(sink().list("bad/1", "bad/1/a", 10)).containsExactly("bad/1/c");
        assertThat(sink().list("bad/", "", 1)).containsExactly("bad/1/a");
        assertThat(sink().list("none/", "", 10)).isEmpty();
        assertThat(sink().read("bad/1/c").open().readAllBytes()).isEqualTo("bad/1/c".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void deletesWhatIsThereAndWhatIsNot() {
        sink().write("checks/a", text("a"), Traits.NONE);
        sink().delete("checks/a");
        assertThat(sink().exists("checks/a")).isFalse();
        assertThatCode(() -> sink().delete("checks/a")).doesNotThrowAnyException();
    }
}
