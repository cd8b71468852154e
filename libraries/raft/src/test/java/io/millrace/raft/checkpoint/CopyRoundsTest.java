package io.millrace.raft.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Copies that take hours. The receiver's clock advances by a minute with each file that it gets. */
class CopyRoundsTest {
    private static final GroupId GROUP = new GroupId(4);
    private static final int FILE_BYTES = 100;

    private final SystemEnvironment system = new SystemEnvironment();
    private final AtomicLong nanos = new AtomicLong();
    private final List<String> read = new CopyOnWriteArrayList<>();
    private final List<String> released = new CopyOnWriteArrayList<>();
    private final List<CopyStatus> statuses = new CopyOnWriteArrayList<>();

    /** For each checkpoint, whether the log was held when it was taken. */
    private final List<Boolean> held = new CopyOnWriteArrayList<>();

    private final AtomicInteger open = new AtomicInteger();
    private final AtomicInteger files = new AtomicInteger(40);
    private volatile IntUnaryOperator newFilesAfterRead = reads -> reads % 4 == 0 ? 1 : 0;
    private volatile Duration preparation = Duration.ZERO;
    private CheckpointServer service;
    private CheckpointFetcher fetcher;
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start(@TempDir Path staging) throws IOException {
        service = new CheckpointServer("test", new Sender(), system, 1L << 40, Duration.ofMinutes(5));
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(service)
                .build()
                .start();
        channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .build();
        TimeSource time = new TimeSource() {
            @Override
            public long wallMillis() {
                return 0;
            }

            @Override
            public long monotonicNanos() {
                return nanos.get();
            }
        };
        Environment environment = Reflection.newProxy(
                Environment.class,
                (proxy, method, arguments) ->
                        method.getName().equals("time") ? time : method.invoke(system, arguments));
        fetcher = new CheckpointFetcher(
                new NodeId("me"),
                staging,
                SpaceBudget.UNLIMITED,
                environment,
                endpoint -> channel,
                Duration.ofMillis(1),
                Duration.ofMinutes(10));
    }

    @AfterEach
    void stop() {
        fetcher.close();
        channel.shutdownNow();
        server.shutdownNow();
        service.close();
        system.close();
    }

    @Test
    void onlyTheFirstAndTheLastRoundHoldTheLogAndNoFileIsSentTwice() {
        try (Checkpoint fetched = fetch()) {
            assertThat(fetched.files())
                    .hasSize((int) fetched.position().index())
                    .hasSizeGreaterThan(50);
        }

        assertThat(read).doesNotHaveDuplicates();
        assertThat(held).containsExactly(true, false, false, false, false, false, true);
        assertThat(service.neededLog().isHeld(GROUP))
                .as("until the installation has ended")
                .isTrue();
        assertThat(open).hasValue(0);
        assertThat(statuses).noneMatch(CopyStatus::stalled);
    }

    @Test
    void reportsWritersThatAreAsFastAsTheCopyAndEndsWhenTheyStop() {
        newFilesAfterRead = reads -> reads < 50 ? 1 : 0;

        fetch().close();

        assertThat(statuses)
                .anyMatch(status -> status.stalled() && status.activity().contains("raise raft.copy-rate"));
        assertThat(statuses.subList(statuses.size() - 10, statuses.size())).noneMatch(CopyStatus::stalled);
    }

    @Test
    void roundsGrowWithTheTimeThatTheirPreparationTakes() {
        preparation = Duration.ofMinutes(11);

        fetch().close();

        assertThat(held).hasSize(1);
    }

    @Test
    void aBackupHoldsNoLogAndReleasesFilesThatNobodyElseNeeds() {
        try (RemoteCheckpoint backup = RemoteCheckpoint.reaching(channel, GROUP, 0)) {
            try (RemoteCheckpoint other = RemoteCheckpoint.reaching(channel, GROUP, 0)) {
                other.release(other.files().subList(0, 1));
            }
            backup.release(backup.files().subList(1, 2));
            assertThat(released).containsExactly(backup.files().get(1).name());

            RemoteCheckpoint.reaching(channel, GROUP, 0).close();

            assertThat(held).as("a checkpoint that lacks files is not joined").containsExactly(false, false);
            assertThat(service.neededLog().isHeld(GROUP)).isFalse();
        }
    }

    @Test
    void aMemberDoesNotJoinTheOldCheckpointOfABackup() {
        try (RemoteCheckpoint backup = RemoteCheckpoint.reaching(channel, GROUP, 0)) {
            files.incrementAndGet();
            try (RemoteCheckpoint member = RemoteCheckpoint.forReplica(channel, GROUP, new NodeId("me"), 0, true)) {
                assertThat(member.position().index())
                        .isGreaterThan(backup.position().index());
            }
        }
    }

    @Test
    void aMemberNamedBackupHoldsTheLogWhateverBackupsDo() {
        RemoteCheckpoint.forReplica(channel, GROUP, new NodeId("backup"), 0, true)
                .close();
        RemoteCheckpoint.reaching(channel, GROUP, 0).close();

        assertThat(service.neededLog().isHeld(GROUP)).isTrue();
    }

    @Test
    void aCheckpointThatIsRefusedLeavesNoHold() {
        assertThatThrownBy(() -> RemoteCheckpoint.forReplica(channel, GROUP, new NodeId("me"), 1000, true))
                .hasMessageContaining("not yet at 1000");

        assertThat(service.neededLog().isHeld(GROUP)).isFalse();
        assertThat(open).hasValue(0);
    }

    @Test
    void theRateCanChange() {
        SendRate rate = new SendRate(new SimulatedEnvironment(1).time(), 1 << 30);
        rate.limit(() -> 1000);

        rate.sent(2100);

        assertThat(rate.nanosToWait()).isEqualTo(2_000_000_000L);
    }

    private Checkpoint fetch() {
        FileReuse reuse = new FileReuse() {
            @Override
            public Plan prepare(List<Checkpoint.File> offered, Path staging) {
                nanos.addAndGet(preparation.toNanos());
                return new Plan(
                        Set.copyOf(read),
                        offered.stream()
                                .filter(file -> !read.contains(file.name()))
                                .toList());
            }

            @Override
            public boolean holdsRecords(String name) {
                return true;
            }
        };
        return fetcher.fetch(GROUP, () -> Optional.of("there:1"), 0, reuse, statuses::add)
                .join()
                .checkpoint();
    }

    private final class Sender implements Replicas {
        @Override
        public Checkpoint checkpoint(GroupId group) {
            held.add(service.neededLog().isHeld(group));
            open.incrementAndGet();
            return new Image(IntStream.range(0, files.get())
                    .mapToObj(i -> new Checkpoint.File("file-" + i, FILE_BYTES))
                    .toList());
        }

        @Override
        public CompletableFuture<Long> barrier(GroupId group) {
            throw new UnsupportedOperationException();
        }

        @Override
        public DescribeReplicaResponse describe(GroupId group) {
            return DescribeReplicaResponse.getDefaultInstance();
        }

        @Override
        public void addEmptyEntry(GroupId group) {}
    }

    private final class Image implements Checkpoint {
        private final List<Checkpoint.File> contents;

        Image(List<Checkpoint.File> contents) {
            this.contents = contents;
        }

        @Override
        public LogPosition position() {
            return new LogPosition(1, contents.size());
        }

        @Override
        public List<Checkpoint.File> files() {
            return contents;
        }

        @Override
        public InputStream read(String name, long offset) {
            read.add(name);
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            files.addAndGet(newFilesAfterRead.applyAsInt(read.size()));
            return new ByteArrayInputStream(new byte[FILE_BYTES]);
        }

        @Override
        public void release(String name) {
            released.add(name);
        }

        @Override
        public void close() {
            open.decrementAndGet();
        }
    }
}
