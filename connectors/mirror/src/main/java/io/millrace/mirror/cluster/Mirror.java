package io.millrace.mirror.cluster;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.UnmatchedKeys;
import io.millrace.mirror.schemas.SchemaMirror;
import io.millrace.proto.api.v1.DescribeOriginsRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamOrigins;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/** A mirror from a source into this cluster. All its lasting state is in the two clusters, so any number may run at once. Thread-safe. */
public final class Mirror {
    /**
     * What is mirrored.
     *
     * @param streams selects streams by name
     * @param followDeletions selects the streams whose copies give up the records that the source has deleted
     * @param keyId the master key for copies of encrypted streams; empty for the source's key ID
     * @param kclStreams the streams of KCL applications whose lease tables fit several, by application
     * @param schemas whether the schema registry is copied
     * @param deletionDelay how long a copy keeps its limits after its source has got stricter ones
     */
    public record Settings(
            MirrorName name,
            Predicate<String> streams,
            Predicate<String> followDeletions,
            String keyId,
            Map<String, String> kclStreams,
            boolean schemas,
            Duration deletionDelay) {}

    /**
     * What a mirror runs on.
     *
     * @param streams copies streams in parallel; its tasks wait for those of {@code shards}
     * @param notices receives sentences for the operator, from any thread
     * @param saveErasures saves the ledger of erasures in a place of this cluster's backups, and returns why it could not
     */
    public record Context(
            TimeSource time,
            Executor streams,
            Executor shards,
            Consumer<String> notices,
            Function<String, Optional<String>> saveErasures) {

        /** Creates a context that cannot write to backups. */
        public Context(TimeSource time, Executor streams, Executor shards, Consumer<String> notices) {
            this(time, streams, shards, notices, place -> Optional.of("The erasure was not saved in " + place + "."));
        }
    }

    final Site source;
    final Site destination;
    final Settings settings;
    final Context context;
    final DeletionDelay delay;
    final ErasureMirror erasures;
    private final GroupConfigMirror groupConfigs;
    private final SchemaMirror schemas;
    private final UpgradeWatch upgrade;
    private final ConfigWatch configs;
    private final Semaphore auditRoom = UnmatchedKeys.room();
    private final Map<String, TombstoneAudit> audits = new ConcurrentHashMap<>();

    public Mirror(ClusterCalls source, ClusterCalls destination, Settings settings, Context context) {
        this.source = new Site(source);
        this.destination = new Site(destination);
        this.settings = settings;
        this.context = context;
        groupConfigs = new GroupConfigMirror(source, destination);
        schemas = new SchemaMirror(source, destination);
        erasures = new ErasureMirror(source, destination, context);
        upgrade = new UpgradeWatch(source, destination, context);
        configs = new ConfigWatch(context.time());
        delay = new DeletionDelay(settings.deletionDelay(), context);
    }

    StreamLayout original(String stream) {
        return source.find(stream)
                .orElseThrow(() -> new MirrorException("The source has no stream " + stream + ". " + lastCopy(stream)));
    }

    private String lastCopy(String stream) {
        return MirrorStreams.KEEP_THE_COPY + " To make it writable, run 'millrace mirror promote " + settings.name()
                + " --force --streams " + stream + "'.";
    }

    /** Returns the selected streams that the source writes, and of which this cluster has no copy. */
    List<String> uncopied() {
        return source.streams(settings.streams()).stream()
                .filter(name -> destination
                        .find(name)
                        .filter(copy -> !copy.getOwner().isEmpty())
                        .isEmpty())
                .filter(name -> source.find(name)
                        .filter(original -> original.getOwner().isEmpty())
                        .isPresent())
                .toList();
    }

    /**
     * Returns whether records flow from the source to this cluster. They do not while this cluster has the stream's writer.
     *
     * @throws MirrorException if they should, but cannot
     */
    boolean follows(StreamLayout original, Optional<StreamLayout> found) {
        if (found.isEmpty()) {
            // A stream that was deleted here must not return from its own copy.
            return original.getOwner().isEmpty();
        }
        StreamLayout copy = found.get();
        String stream = "Stream " + copy.getStreamName();
        if (copy.getClusterId().equals(original.getClusterId()) && copy.getStreamUid() == original.getStreamUid()) {
            throw new MirrorException(
                    stream + " would be its own source. Give --from the address of the other cluster.");
        }
        if (!Histories.areRelated(original, copy)) {
            throw new MirrorException(stream
                    + " is not a copy of the source's stream, or one of them was restored or created again. "
                    + (copy.getOwner().isEmpty() ? "Exclude it with --streams." : lastCopy(copy.getStreamName())));
        }
        if (copy.getOwner().equals(settings.name().forcedOwner())) {
            throw new MirrorException(stream + " is in a forced promotion. To finish it, run 'millrace mirror promote "
                    + settings.name() + " --force'.");
        }
        if (Histories.isNewer(original, copy)) {
            if (copy.getOwner().isEmpty()) {
                throw diverged(copy);
            }
            return true;
        }
        return !copy.getOwner().isEmpty() && copy.getSuccessor().isEmpty();
    }

    /** Takes a step for a stream that this cluster {@link #follows}. Returns empty while either side changes. */
    Optional<StreamCopy.Step> step(StreamLayout original, Optional<StreamLayout> copy) {
        if (!original.getReady()) {
            return Optional.empty();
        }
        FollowSourceRequest.Builder request =
                StreamCopy.request(original, settings.name().owner());
        if (copy.isEmpty()) {
            request.getSettingsBuilder().setEncryptionKeyId(keyId(original));
            CopiedPositions.trackNew(destination, original);
        } else if (!copy.get().getLineage().equals(original.getLineage()) && !Histories.isNewer(copy.get(), original)) {
            Optional<StreamState> state = destination.state(copy.get());
            if (state.isEmpty()) {
                return Optional.empty();
            }
            if (!Histories.canFollow(state.get(), original)) {
                throw diverged(copy.get());
            }
        }
        if (!original.getSettings().getEncryptionKeyId().isEmpty()) {
            copy.ifPresent(ShardCopy::requireEncryption);
        }
        addDenies(original, copy, request);
        erasures.step(original, copy);
        copy.ifPresent(own ->
                request.setSettings(delay.apply(own.getStreamName(), original.getSettings(), own.getSettings())));
        return StreamCopy.step(
                        new StreamCopy.Route(
                                source,
                                destination,
                                Map.of(),
                                settings.followDeletions().test(original.getStreamName()),
                                configs.steadySinceMillis(original),
                                context.shards(),
                                context.time(),
                                context.notices()),
                        original,
                        copy,
                        request.build())
                .map(this::audit);
    }

    /** Adds the Denies on the source unless the copy has them. No record is copied while they cannot be read. */
    private void addDenies(StreamLayout original, Optional<StreamLayout> copy, FollowSourceRequest.Builder request) {
        String stream = original.getStreamName();
        String known = copy.map(StreamLayout::getMirroredOriginsDigest).orElse("");
        if ((original.hasOriginsDigest() && original.getOriginsDigest().equals(known))
                || upgrade.precedesOrigins(!original.hasOriginsDigest())) {
            return;
        }
        if (!original.hasOriginsDigest()) {
            throw new MirrorException(
                    "The source cannot tell who is denied reading stream " + stream + ". Upgrade its servers.");
        }
        try {
            request.setOrigins(
                    original.getOriginsDigest().isEmpty()
                            ? StreamOrigins.newBuilder().setDigest("").build()
                            : source.calls()
                                    .call(
                                            OriginServiceGrpc.getDescribeOriginsMethod(),
                                            DescribeOriginsRequest.newBuilder()
                                                    .setStreamName(stream)
                                                    .setForMirror(true)
                                                    .build()));
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.ACCESS_DENIED
                    ? new MirrorException("The Denies on stream " + stream + " must be copied before its records. Allow"
                            + " the mirror's user millrace:DescribeOrigins at the source. " + e.getMessage())
                    : e;
        }
    }

    /** Works on the doubt of a copy that has caught up. Once that is settled, the next step finds the copy without it. */
    private StreamCopy.Step audit(StreamCopy.Step step) {
        StreamState copy = step.copy();
        TombstoneAudit known = audits.get(copy.name());
        if (known != null && known.doubtMillis() != copy.doubtMillis()) {
            audits.remove(copy.name());
            known.release();
        }
        if (copy.doubtMillis() == 0 || !step.hasAllRecords()) {
            return step;
        }
        TombstoneAudit audit = audits.computeIfAbsent(copy.name(), name -> {
            context.notices()
                    .accept(
                            "Stream " + name
                                    + " was compacted at the source while the copy was behind, so its keys are being compared with the source's.");
            return new TombstoneAudit(this, auditRoom, copy.doubtMillis());
        });
        if (audit.advance(step.source(), copy)) {
            copy.open().stream()
                    .map(copy::state)
                    .filter(state -> ShardCopy.doubtMillis(state) > 0)
                    .forEach(state -> destination.append(
                            copy.layout(),
                            state.getShardNumber(),
                            ImportBlocksRequest.newBuilder()
                                    .setFromOffset(state.getEndOffset())
                                    .setSourcePosition(ShardCopy.withoutDoubt(state))));
        }
        return step;
    }

    /** Reads the positions of the consumers of some copies' sources. */
    HeldPositions readPositions(List<StreamState> copies) {
        return new HeldPositions(
                new Positions(source, destination, settings.kclStreams(), copies, false),
                context.time().monotonicNanos());
    }

    /** Copies the positions of sources that are read-only and complete, and returns what has failed, by stream. */
    Map<String, String> copyLastPositions(List<StreamState> copies) {
        return new Positions(source, destination, settings.kclStreams(), copies, true)
                .store(copies, groupConfigs, context.notices());
    }

    /** Stores positions that wait for no stream, and returns what has failed, by stream. */
    Map<String, String> store(HeldPositions held, List<StreamState> copies, Consumer<String> notices) {
        return held.positions().store(copies, groupConfigs, notices);
    }

    /**
     * Copies the schemas, and returns what has failed, as a problem of the first stream.
     *
     * @param thorough whether the texts of all schemas are compared, which finds an ID that both clusters have given out
     */
    Map<String, String> copySchemas(List<StreamState> copies, boolean thorough) {
        if (copies.isEmpty() || !settings.schemas()) {
            return Map.of();
        }
        return schemas.copy(thorough).stream()
                .findFirst()
                .map(problem -> Map.of(copies.get(0).name(), problem + " Resolve this, or add --skip-schemas."))
                .orElse(Map.of());
    }

    /** A stream that is copied again after a rejoin keeps the key that it had in this cluster. */
    private String keyId(StreamLayout original) {
        String theirs = original.getSettings().getEncryptionKeyId();
        return destination
                .find(Rejoin.savedName(original))
                .map(saved -> saved.getSettings().getEncryptionKeyId())
                .filter(key -> !key.isEmpty())
                .orElse(theirs.isEmpty() || settings.keyId().isEmpty() ? theirs : settings.keyId());
    }

    private MirrorException diverged(StreamLayout copy) {
        return new MirrorException("The source of stream " + copy.getStreamName()
                + " was promoted by force, and may lack records of this cluster. Run 'millrace mirror rejoin "
                + settings.name() + "' here.");
    }
}
