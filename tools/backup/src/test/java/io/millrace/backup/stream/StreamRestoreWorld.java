package io.millrace.backup.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.millrace.backup.MemoryScratch;
import io.millrace.backup.SilentNarrator;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.record.BlockEncoder;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The real command restores a stream of one closed and two open shards, while operators run it again, delete it and write to it. */
final class StreamRestoreWorld implements ClusterCalls.Transport, Environment, TimeSource {
    static final Duration RETENTION = Duration.ofDays(2);

    /** The operator answers for a gap that is too short. */
    static final long CHOSEN_GAP = 100;

    private static final String ORIGINAL = "orders";

    private final Run run;
    private final String name;
    private final ModelCluster cluster;
    private final Path scratch;
    private final BackupPlace place;
    private final Map<String, ModelBackup> backups = new HashMap<>();
    private final RestoredStreams verdict;
    private long millis = 1_800_000_000_000L;
    private long jumpMillis;
    private int records;
    private boolean areProcessesLate;
    private FollowSourceRequest creation;

    StreamRestoreWorld(Run run, StreamRestoreWorlds variant) throws IOException {
        this.run = run;
        name = variant == StreamRestoreWorlds.UNDER_ITS_NAME ? ORIGINAL : "copy";
        cluster = new ModelCluster(this::wallMillis);
        scratch = MemoryScratch.of(run);
        place = new MemoryPlace(new TreeMap<>(), () -> {}, scratch);
        create(ORIGINAL);
        verdict = new RestoredStreams(run, cluster, backups, stream(ORIGINAL).uid(), name);
    }

    void play() {
        put(ORIGINAL);
        put(ORIGINAL);
        split();
        put(ORIGINAL);
        backUp();
        put(ORIGINAL);
        if (name.equals(ORIGINAL)) {
            delete();
        }
        run.allow(Exemption.OFFSETS_REPEAT_AFTER_WRONG_CLOCK);
        offerEvents();
        restore(0);
        run.point("idle");
        run.endFaults();
        boolean isTaken =
                cluster.image().stream(name).filter(verdict::isForeign).isPresent();
        if (!isTaken && !verdict.isRestored()) {
            restore(0);
            if (!verdict.isRestored()) {
                run.violate(Violation.STUCK, "another run does not finish the restore");
            }
        }
    }

    private void offerEvents() {
        run.offer(Event.SECOND_RUN, 2, () -> true, () -> restore(0));
        run.offer(Event.SECOND_RUN, "chosen-gap", 1, () -> true, () -> restore(CHOSEN_GAP));
        run.offer(Event.RECREATE, "delete", 1, this::exists, this::delete);
        run.offer(Event.RECREATE, "by-restore", 1, this::exists, () -> {
            if (verdict.isRestored()) {
                put(name);
            }
            delete();
            restore(0);
        });
        run.offer(Event.RECREATE, "unfinished", 1, () -> creation != null && exists(), () -> {
            delete();
            repeatCreation();
        });
        run.offer(Event.RECREATE, "by-client", 1, this::exists, () -> {
            delete();
            create(name);
        });
        run.offer(Event.UPDATE, "write", 1, verdict::isRestored, () -> {
            put(name);
            put(name);
        });
        run.offer(
                Event.DELAY,
                "copy-of-creation",
                1,
                () -> creation != null && !verdict.isRestored(),
                this::repeatCreation);
        run.offer(Event.LATE_METADATA, 1, () -> true, () -> areProcessesLate = true);
        run.offer(
                Event.CLOCK_AHEAD,
                1,
                () -> true,
                () -> jumpMillis += Duration.ofHours(1).toMillis());
        run.offer(
                Event.CLOCK_BACK,
                1,
                () -> true,
                () -> jumpMillis -= Duration.ofHours(1).toMillis());
        if (!name.equals(ORIGINAL)) {
            run.offer(Event.BACKUP, 1, () -> true, this::backUp);
            run.offer(Event.RESHARD, 1, () -> true, this::split);
        }
    }

    /** The SDK sends a request again after a timeout, and its first copy may arrive much later. */
    private void repeatCreation() {
        try {
            var unused = serve("a late FollowSource", creation);
        } catch (MillraceException e) {
            run.note("nobody hears: " + e.getMessage());
        }
    }

    private boolean exists() {
        return cluster.image().stream(name).isPresent();
    }

    private StreamInfo stream(String stream) {
        return cluster.image().stream(stream).orElseThrow();
    }

    private void create(String stream) {
        cluster.decide(MetadataCommands.createStream(
                stream, 1, RETENTION, 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        cluster.settle();
    }

    private void delete() {
        cluster.settle();
        cluster.decide(UndeleteCommands.keeping(MetadataCommands.deleteStream(name, true)));
        cluster.settle();
    }

    private void split() {
        ShardInfo shard = stream(ORIGINAL).allShards().stream()
                .filter(ShardInfo::isOpen)
                .findFirst()
                .orElseThrow();
        cluster.decide(
                MetadataCommands.splitShard(ORIGINAL, shard.id(), shard.range().middle()));
        cluster.settle();
    }

    /** Writes a record to each open shard. */
    private void put(String stream) {
        cluster.settle();
        for (ShardInfo info : stream(stream).allShards()) {
            if (info.isOpen()) {
                BlockEncoder block = new BlockEncoder(64);
                block.add(Integer.toString(++records).getBytes(UTF_8), null, ByteBuffer.allocate(0));
                ModelCluster.Shard shard = cluster.shard(info);
                long offset = shard.state().getEndOffset();
                shard.blocks().put(offset, ByteString.copyFrom(block.encode(millis)));
                shard.state().setEndOffset(offset + 1);
            }
        }
    }

    private void backUp() {
        backups.put(
                ModelBackup.store(cluster, place, Instant.ofEpochMilli(wallMillis())),
                new ModelBackup(run, cluster, stream(ORIGINAL)));
    }

    private void restore(long gap) {
        run.start("restore", () -> {
            StreamRestore command = new StreamRestore(
                    new StreamRestore.Request(ORIGINAL, 0, "", Optional.empty(), gap, Set.of(), Set.of()),
                    new TargetStream(new ClusterCalls(this), name, Duration.ofMinutes(1), this, run::note),
                    new StreamRestore.Context(
                            new SilentNarrator(this),
                            line -> {},
                            () -> {
                                throw new AssertionError("The stream is not encrypted.");
                            },
                            Runnable::run,
                            scratch,
                            Envelopes.NONE));
            long deletions = verdict.deletedRestores();
            try {
                command.run(
                        place,
                        (stream, erasures, user) ->
                                user.use(backups.get(stream.backup().folder())));
                verdict.reported(deletions);
            } catch (CommandFailure | MillraceException e) {
                run.note("fails: " + e.getMessage());
            }
        });
    }

    @Override
    @SuppressWarnings("unchecked") // The cluster responds with the type of the method.
    public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
        String what = String.valueOf(method.getBareMethodName());
        return (A) run.call(
                what,
                what.startsWith("Describe") || what.startsWith("List") ? Call.READ : Call.SLOW_WRITE,
                () -> serve(what, request),
                () -> new MillraceException(ErrorCode.UNAVAILABLE, "There is no response."));
    }

    private Object serve(String what, Object request) {
        millis++;
        run.note(what);
        if (creation == null && request instanceof FollowSourceRequest first) {
            creation = first;
        }
        Object response = cluster.serve(request);
        if (!areProcessesLate) {
            cluster.settle();
        }
        verdict.check();
        return response;
    }

    @Override
    public void pause(Duration time) {
        millis += time.toMillis();
        cluster.settle();
    }

    @Override
    public long wallMillis() {
        return millis + jumpMillis;
    }

    @Override
    public long monotonicNanos() {
        return Duration.ofMillis(millis).toNanos();
    }

    @Override
    public TimeSource time() {
        return this;
    }

    @Override
    public Timers timers() {
        throw new AssertionError("A restore has no timers.");
    }

    @Override
    public RandomSource random(String component) {
        throw new AssertionError("A restore needs no randomness.");
    }
}
