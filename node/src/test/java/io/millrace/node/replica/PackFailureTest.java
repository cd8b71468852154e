package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What goes wrong with one file or job is reported, and does not affect the others. */
class PackFailureTest {

    private static final long PACK_BYTES = 1 << 20;
    private static final long ARRIVAL_MILLIS = 1_767_225_600_000L;
    private static final long SHARD = PackingReplica.uid(1, 0);

    @TempDir
    Path directory;

    @Test
    void anUnreadableLogFileIsReportedWhileTheOthersArePacked() throws IOException {
        try (PackingReplica replica = replica("a")) {
            append(replica, 200, 4000);
            List<String> written = replica.rig.payloads(SHARD, 0);
            Path file = replica.files("entries").get(0);
            Path aside = makeUnreadable(file);
            replica.settle();
            assertThat(replica.files("entries")).isEmpty();
            assertStaysStalled(replica);

            Files.delete(file);
            Files.move(aside, file);
            replica.settle();
            assertThat(replica.metric("reclaim_stalled")).isZero();
            assertThat(replica.metric("unpacked_bytes")).isZero();
            assertThat(replica.rig.payloads(SHARD, 0).equals(written)).isTrue();
        }
    }

    @Test
    void anUnreadablePackDoesNotKeepTheOthersFromBeingMerged() throws IOException {
        try (PackingReplica replica = replica("a")) {
            for (int i = 0; i < 16; i++) {
                append(replica, 1, 100);
                replica.settle();
                if (i == 0) {
                    makeUnreadable(replica.files("packs").get(0));
                }
            }
            assertThat(replica.files("packs")).hasSize(1);
            assertThat(replica.rig.payloads(SHARD, 1)).hasSize(15);
        }
    }

    @Test
    void aLogFileThatKeepsACorruptBlockIsReported() throws IOException {
        try (PackingReplica replica = replica("a")) {
            append(replica, 50, 4000);
            Path file = replica.files("entries").get(0);
            byte[] bytes = Files.readAllBytes(file);
            bytes[2000] ^= 1;
            Files.write(file, bytes);
            replica.settle();
            assertThat(replica.files("entries")).containsExactly(file);
            assertStaysStalled(replica);
        }
    }

    @Test
    void anUnexpectedExceptionIsReportedAndRetried() {
        AtomicBoolean failing = new AtomicBoolean(true);
        try (PackingReplica replica = new PackingReplica(directory, 1, PACK_BYTES, stream -> {
            if (failing.get()) {
                throw new IllegalStateException("planted");
            }
            return TopicInfo.FOREVER;
        })) {
            replica.rig.apply(PackingReplica.open(SHARD));
            append(replica, 10, 4000);
            assertStaysStalled(replica);
            failing.set(false);
            replica.settle();
            assertThat(replica.metric("reclaim_stalled")).isZero();
            assertThat(replica.files("entries")).isEmpty();
        }
    }

    @Test
    void aCopyKeepsItsOwnPacksIfTheSenderHasLostAll() throws Exception {
        try (PackingReplica sender = replica("sender");
                PackingReplica away = replica("away")) {
            for (PackingReplica replica : List.of(sender, away)) {
                append(replica, 50, 4000);
                replica.settle();
            }
            for (Path pack : sender.files("packs")) {
                Files.delete(pack);
            }
            away.copyFrom(sender, Integer.MAX_VALUE, staging -> {});
            assertThat(away.rig.payloads(SHARD, 0)).hasSize(50);
        }
    }

    @Test
    void theTrimmedPartOfARunIsDeletedWhenTheRestIsReplaced() {
        try (PackingReplica replica = replica("a")) {
            append(replica, 10, 4000);
            replica.settle();
            Path pack = replica.files("packs").get(0);
            replica.rig.apply(Commands.trim(SHARD, 9));
            replica.settle();
            replica.rig.apply(Commands.gap(SHARD, 0, 9, 10, ARRIVAL_MILLIS));
            replica.settle();
            assertThat(pack).doesNotExist();
        }
    }

    /** The replacement of a partly trimmed block begins within it, and so does not overwrite its row. */
    @ParameterizedTest
    @CsvSource({"false,false,false", "false,true,true", "true,false,false", "true,false,true", "true,true,true"})
    void aPurgeRemovesAPartlyTrimmedBlockThatWasReplaced(
            boolean inDatabase, boolean packsBlock, boolean packsReplacement) {
        try (PackingReplica replica = replica("a")) {
            if (inDatabase) {
                replica.rig.storingWhole();
            }
            replica.allowed = packsBlock;
            replica.rig.append(ARRIVAL_MILLIS, Commands.block(SHARD, Commands.records("expired", "erased-record")));
            append(replica, 3, 100);
            replica.rig.apply(Commands.trim(SHARD, 1));
            replica.rig.persist();
            replica.settle();
            assertThat(FileSearch.filesWith(directory, "erased-record")).isNotEmpty();

            replica.rig.apply(Commands.gap(SHARD, 0, 1, 2, ARRIVAL_MILLIS));
            replica.allowed = packsReplacement;
            replica.settle();
            PurgedStore purged = replica.purge(1, entry -> true);
            Await.until("the old files are gone", () -> purged.remaining().isEmpty());
            assertThat(FileSearch.filesWith(directory, "erased-record")).isEmpty();
            assertThat(replica.rig.payloads(SHARD, 2)).hasSize(3);
        }
    }

    private static void assertStaysStalled(PackingReplica replica) {
        replica.settle();
        for (int round = 0; round < 4; round++) {
            replica.finishRound();
            assertThat(replica.metric("reclaim_stalled")).isOne();
        }
    }

    /** Puts a link to itself in the place of a file, so that opening it fails. Returns where the file is now. */
    private Path makeUnreadable(Path file) throws IOException {
        Path aside = Files.move(file, directory.resolve("aside"));
        Files.createSymbolicLink(file, file);
        return aside;
    }

    private PackingReplica replica(String name) {
        PackingReplica replica =
                new PackingReplica(directory.resolve(name), name.hashCode(), PACK_BYTES, stream -> TopicInfo.FOREVER);
        replica.rig.apply(PackingReplica.open(SHARD));
        return replica;
    }

    private static void append(PackingReplica replica, int blocks, int bytes) {
        for (int i = 0; i < blocks; i++) {
            replica.rig.append(ARRIVAL_MILLIS, Commands.block(SHARD, Commands.random(i, 1, bytes)));
        }
    }
}
