package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.RocksGroupReplica;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.store.GroupStore;
import io.millrace.raft.log.StoppedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * This version decides the log entries of each released version as that version did. Otherwise, a replica that applies an old
 * entry after an upgrade would differ from one that applied it before. Each test applies a whole log to an empty state, and
 * compares the result with the state that the release stored.
 */
class ReleasedLogsTest {

    private static final String DATA = "data.zip";
    private static final HexFormat HEX = HexFormat.of();

    /** The first bytes of the rows that describe a replica's own files. */
    private static final String LOCAL_ROWS = "ln";

    @TempDir
    Path stored;

    @TempDir
    Path replayed;

    @AutoClose
    private final SystemEnvironment system = new SystemEnvironment();

    /** In {@code continued.zip}, the logs go on with commands that a later level decides differently. */
    static Stream<Arguments> archives() {
        return Stream.concat(
                Stream.of(Release.values()).map(release -> Arguments.of(release, DATA)),
                EnumSet.range(Release.THIRD, Release.SIXTH).stream()
                        .map(release -> Arguments.of(release, "continued.zip")));
    }

    @ParameterizedTest
    @MethodSource("archives")
    void theMetadataLogGivesTheStoredSnapshot(Release release, String archive) throws IOException {
        release.unpack(archive, stored);
        byte[] expected = Files.readAllBytes(stored.resolve("metadata").resolve(MetadataStateMachine.FILE));

        try (MetadataStateMachine metadata = new MetadataStateMachine(replayed, (records, image) -> {})) {
            replay(new GroupId(0), metadata);

            assertSame(records(metadata.snapshot()), records(MetadataSnapshot.decode(expected)));
            assertThat(metadata.snapshot().encode()).isEqualTo(expected);
        }
    }

    /** Only the log of group 2 is whole in every archive, because packs have replaced the beginning of the others. */
    static Stream<Arguments> wholeLogs() {
        return archives().map(Arguments::get).flatMap(archive -> {
            boolean hasAll = archive[1].equals(DATA) && !((Release) archive[0]).hasPacks();
            return (hasAll ? IntStream.of(1, 2, 3) : IntStream.of(2))
                    .mapToObj(group -> Arguments.of(archive[0], archive[1], new GroupId(group)));
        });
    }

    @ParameterizedTest
    @MethodSource("wholeLogs")
    void theLogOfAGroupGivesTheStoredReplica(Release release, String archive, GroupId group) throws IOException {
        release.unpack(archive, stored);
        Path copy = replayed.resolve("copy");
        Path fresh = replayed.resolve("fresh");

        try (NodeStorage storage = NodeStorage.forTool(system)) {
            try (RocksGroupReplica replica = storage.replica(group, fresh, new OfflineReplica.ThrownAnyway())) {
                replay(group, replica);
                replica.flush();
            }
            new OfflineReplica(group, copy, storage)
                    .adoptStopped(stored.resolve("groups/group-" + group.value()), log(group));

            assertSame(contents(group, fresh, storage), contents(group, copy, storage));
        }
    }

    private static <T> void assertSame(List<T> replayed, List<T> stored) {
        assertThat(Sets.symmetricDifference(Set.copyOf(replayed), Set.copyOf(stored)))
                .as("what only one of the two states has")
                .isEmpty();
        assertThat(replayed).isNotEmpty().isEqualTo(stored);
    }

    private void replay(GroupId group, ReplicatedStateMachine<?> empty) throws IOException {
        assertThat(empty.open()).isEqualTo(LogPosition.NONE);
        assertThat(log(group).replay(empty, LogPosition.NONE, replayed).fault()).isEmpty();
    }

    private StoppedLog log(GroupId group) throws IOException {
        return StoppedLog.of(stored.resolve("raft"), List.of(), ReleasedServers.CLUSTER, group);
    }

    /** Unlike bytes, these show what differs. */
    private static List<Object> records(MetadataSnapshot snapshot) {
        List<Object> records = new ArrayList<>();
        snapshot.image().records().forEachRemaining(records::add);
        snapshot.coordination().forEachRecord(records::add);
        return records;
    }

    /** Returns the digests of the records, and the rows of shards, producers, transactions, queues, share groups and the tier. */
    private static List<String> contents(GroupId group, Path directory, NodeStorage storage) {
        List<String> lines = new ArrayList<>();
        new OfflineReplica(group, directory, storage)
                .digests()
                .forEach(digest -> lines.add("records " + digest.view().uid() + " " + HEX.formatHex(digest.sha256())));
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            store.queueRows().scan(new byte[0], new byte[] {-1}, Integer.MAX_VALUE).stream()
                    .filter(row -> LOCAL_ROWS.indexOf(row.key()[0]) < 0)
                    .forEach(row -> lines.add(HEX.formatHex(row.key()) + " " + HEX.formatHex(row.value())));
        }
        return lines;
    }
}
