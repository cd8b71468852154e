package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.backup.Narrator;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.ScratchDirectory;
import io.millrace.backup.stream.TargetStream.State;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.mirror.Parallel;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.StreamLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * Restores one stream from a backup into a running cluster (ADR 0145). It checks what it can before it creates anything, lets a
 * {@link StreamImport} store the {@link BackupRecords}, and tells the operator what differs from the original. One thread.
 */
public final class StreamRestore {

    /** What the operator has asked for or accepted. */
    public enum Option {
        DRY_RUN,
        ACCEPT_MISSING_RECORDS,
        ALLOW_EMPTY,
        WITHOUT_POLICY,
        WITHOUT_SCHEMAS,
        WITH_OFFSETS
    }

    /**
     * What to restore.
     *
     * @param stream the name in the backup
     * @param uid chooses among streams that had this name, or is 0
     * @param keyId the master key of the restored stream, or empty for that of the original
     * @param tier replaces the tier that the backup names
     * @param gap the number of offsets that each open shard skips, or 0 to skip what is needed
     * @param keptLeases the lease tables that the operator wants left as they are
     */
    public record Request(
            String stream,
            long uid,
            String keyId,
            Optional<Place> tier,
            long gap,
            Set<String> keptLeases,
            Set<Option> options) {}

    /**
     * What a restore needs from the outside.
     *
     * @param masterKeys is called only for a stream that has data keys
     * @param threads read and import shards side by side
     * @param scratch the directory in which the files of the backup are kept while they are read
     * @param envelopes opens failure records, which may contain erased ones
     */
    public record Context(
            Narrator narrator,
            Consumer<String> warnings,
            Supplier<MasterKeys> masterKeys,
            Executor threads,
            Path scratch,
            Envelopes envelopes) {}

    private final Request request;
    private final TargetStream target;
    private final Context context;
    private final Narrator narrator;

    public StreamRestore(Request request, TargetStream target, Context context) {
        this.request = request;
        this.target = target;
        this.context = context;
        narrator = context.narrator();
    }

    /**
     * Restores the stream, or continues its restore.
     *
     * @throws CommandFailure unless the stream then has all committed records of the backup
     */
    public void run(BackupPlace place) throws IOException {
        run(place, this::open);
    }

    void run(BackupPlace place, StreamRecords.Opener opener) throws IOException {
        Optional<StreamLayout> existing = target.find();
        Optional<RestoreMark> earlier =
                existing.map(found -> RestoreMark.of(found).orElseThrow(() -> exists("")));
        boolean unfinished = existing.filter(RestoreMark::isUnfinished).isPresent();
        Backup backup = unfinished ? backupOf(earlier.orElseThrow(), place) : Backup.open(place);
        BackedUpStream stream = BackedUpStream.find(backup, request.stream(), request.uid());
        RestoreMark mark =
                earlier.orElseGet(() -> RestoreMark.of(backup, stream.info().uid(), nowMillis()));
        if (!mark.manifestHash().equals(backup.manifestHash())
                || mark.streamUid() != stream.info().uid()) {
            throw unfinished ? belongsToAnother(mark) : exists("");
        }
        StreamErasures erasures = new StreamErasures(stream, () -> target.erasures(0), context.envelopes());
        if (earlier.isEmpty()) {
            requirePolicyDecision(stream);
            requireSchemas(stream, erasures, opener);
        }
        existing.ifPresent(this::requireChosenKey);
        opener.open(stream, erasures, records -> {
            Optional<State> state = earlier.map(target::state);
            if (state.isPresent() && !RestoreMark.isUnfinished(state.get().layout())) {
                confirm(stream, records, state.get());
            } else {
                restore(stream, records, erasures, mark, state);
            }
        });
    }

    private void open(BackedUpStream stream, StreamErasures erasures, StreamRecords.User user) throws IOException {
        StreamKeys keys = new StreamKeys(stream, context.masterKeys());
        keys.check();
        try (ScratchDirectory scratch = ScratchDirectory.in(context.scratch());
                BackupGroups groups = new BackupGroups(stream, scratch.path(), narrator);
                TieredObjects objects =
                        new TieredObjects(stream.backup(), request.tier(), scratch.path(), narrator.environment())) {
            BackupRecords.Losses losses =
                    has(Option.ACCEPT_MISSING_RECORDS) ? BackupRecords.Losses.ACCEPT : BackupRecords.Losses.FAIL;
            user.use(new BackupRecords(stream, groups, objects, keys, erasures, losses, context.warnings()));
        }
    }

    /** A place may have got a newer backup since the restore began. */
    private static Backup backupOf(RestoreMark mark, BackupPlace place) throws IOException {
        Backup newest = Backup.open(place);
        return !newest.folder().isEmpty() && place.folders().contains(mark.backupName())
                ? Backup.open(place, mark.backupName())
                : newest;
    }

    private CommandFailure exists(String detail) {
        return CommandFailure.refused("Stream '" + target.name() + "' already exists" + detail
                + ". A restore never overwrites a stream, so choose another name with --as.");
    }

    private CommandFailure belongsToAnother(RestoreMark mark) {
        return CommandFailure.refused("Stream '" + target.name()
                + "' belongs to an unfinished restore of the stream with the UID " + mark.streamUid()
                + " from the backup " + mark.backupName()
                + ". Name that stream and backup to continue, or choose another name with --as.");
    }

    /** Only a new stream takes a key, and the records that it has already are not encrypted again. */
    private void requireChosenKey(StreamLayout existing) {
        String keyId = existing.getSettings().getEncryptionKeyId();
        if (!request.keyId().isEmpty() && !request.keyId().equals(keyId)) {
            throw CommandFailure.refused("Stream '" + target.name() + "' already exists "
                    + (keyId.isEmpty() ? "without encryption" : "with the master key " + keyId) + ", so --key "
                    + request.keyId() + " cannot apply to it. Leave out --key, or choose another name with --as.");
        }
    }

    private void requirePolicyDecision(BackedUpStream stream) throws IOException {
        if (stream.hasDeny() && !has(Option.WITHOUT_POLICY) && !target.keepsDenies()) {
            throw CommandFailure.refused("Stream '" + stream.name()
                    + "' had a resource policy with a Deny, which this cluster cannot keep until its upgrade is finalized:\n"
                    + stream.info().options().policy() + "\nDeny the same access to '" + target.name()
                    + "' in the policies of its users or with an ACL, and add --without-policy.");
        }
    }

    /** It opens the records for itself, because they count what has been read. */
    private void requireSchemas(BackedUpStream stream, StreamErasures erasures, StreamRecords.Opener opener)
            throws IOException {
        SchemaCheck check = new SchemaCheck(stream, target);
        if (!has(Option.WITHOUT_SCHEMAS) && check.needsRecords()) {
            opener.open(stream, erasures, records -> {
                records.requireObjects(shard -> 0);
                read(
                        "finding schema IDs",
                        records,
                        shard -> 0,
                        page -> page.getBlocksList().forEach(check::add));
            });
            check.requireSameSchemas();
        }
    }

    /** A run may have been killed after its last step. */
    private void confirm(BackedUpStream stream, StreamRecords records, State state) {
        if (!records.shards().stream().allMatch(shard -> StreamImport.hasRecords(state, shard))) {
            throw exists(", and has deleted records since it was restored from this backup");
        }
        if (isCleaned(state.layout()) && !isCleaned(stream.layout())) {
            throw exists(", and has become a compacted topic since it was restored from this backup");
        }
        requireFinalSettings(stream, state);
        requireNoLoss(state);
        if (has(Option.WITH_OFFSETS)) {
            context.warnings()
                    .accept(
                            "Only the run that finishes a restore stores offsets. If that run had no --with-offsets, move the"
                                    + " consumer groups with 'millrace group reset'.");
        }
        narrator.result(
                "Stream '" + target.name() + "' has already been restored from this backup, so nothing was changed."
                        + " To get records that were compacted since then, choose another name with --as.");
    }

    private static boolean isCleaned(StreamLayout stream) {
        return TopicInfo.NONE.withConfigs(stream.getSettings().getConfigsMap()).isCompacted()
                && !stream.getSettings().getCleaningUnconfirmed();
    }

    private void restore(
            BackedUpStream stream,
            StreamRecords records,
            StreamErasures erasures,
            RestoreMark mark,
            Optional<State> begun)
            throws IOException {
        ToLongFunction<SourceShard> start =
                shard -> begun.map(state -> state.end(shard)).orElse(0L);
        if (begun.isEmpty()) {
            requireRecords(stream, records);
        }
        if (target.name().equals(stream.name())) {
            requireNoStaleLeases(stream);
        }
        records.requireObjects(start);
        RestorePlan plan = new RestorePlan(stream, records.shards(), target.name(), has(Option.WITH_OFFSETS));
        plan.lines().forEach(has(Option.DRY_RUN) ? narrator::result : narrator::say);
        if (erasures.count() > 0) {
            narrator.say("The records of " + Human.count(erasures.count(), "later erasure") + " are left out.");
        }
        plan.warnings(target.keepsDenies()).forEach(context.warnings());
        if (has(Option.DRY_RUN)) {
            plan.settings(nowMillis()).notes().forEach(narrator::result);
            rehearse(records, start);
            return;
        }
        String keyId = request.keyId().isEmpty() ? stream.keyId() : request.keyId();
        StreamImport steps = new StreamImport(stream, records, target, mark, keyId);
        if (begun.isEmpty()) {
            create(steps);
        } else {
            narrator.say("Continuing the restore that began at " + Instant.ofEpochMilli(mark.startedMillis()) + ".");
        }
        State finished;
        try {
            try (Progress progress = new Progress("restoring", records, start)) {
                steps.fill(context.threads(), progress);
            }
            erasures.catchUp(target, records.shards(), mark, begun.isPresent());
            RestoredSettings settings = plan.settings(nowMillis());
            finished = steps.finish(settings.settings(), request.gap(), has(Option.WITH_OFFSETS), nowMillis());
            settings.notes().forEach(narrator::result);
        } catch (CommandFailure | MillraceException | ObjectStoreException | UncheckedIOException | IOException e) {
            throw CommandFailure.refused(
                    e.getMessage() + "\nThe restore of stream '" + target.name()
                            + "' is unfinished. Run the same command again to continue it, or restore another backup under another name.",
                    e);
        }
        warnOfGivenUp(records);
        requireFinalSettings(stream, finished);
        requireNoLoss(finished);
        narrator.result(
                "Stream '" + target.name() + "' is restored and accepts writes. " + cost(records) + " New records skip "
                        + Human.count(finished.layout().getLineage().getGap(), "offset") + ".");
    }

    private void requireNoStaleLeases(BackedUpStream stream) {
        List<String> tables = target.staleLeaseTables(stream).stream()
                .filter(table -> !request.keptLeases().contains(table))
                .toList();
        if (!tables.isEmpty()) {
            throw CommandFailure.refused("These lease tables have followed a reshard that the backup of stream '"
                    + stream.name()
                    + "' lacks, so the KCL would take restored shards for finished and skip their records: "
                    + String.join(", ", tables)
                    + ". Stop each application, delete its table or its leases of this stream,"
                    + " and start it at TRIM_HORIZON after the restore. If a table serves another stream, add --keep-positions "
                    + String.join(",", tables) + ".");
        }
    }

    /** The cluster would explain a name that was taken meanwhile in the terms of mirrors. */
    private void create(StreamImport steps) {
        try {
            steps.create();
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.RESOURCE_IN_USE && target.find().isPresent()) {
                throw exists(", because a client or another restore has just created it");
            }
            throw e;
        }
    }

    /** The newest backup is often from after the accident. */
    private void requireRecords(BackedUpStream stream, StreamRecords records) {
        if (records.shards().stream().allMatch(SourceShard::isEmpty) && !has(Option.ALLOW_EMPTY)) {
            throw CommandFailure.refused("Stream '" + stream.name() + "' has no records in the backup "
                    + stream.backup().location() + ", which was made at "
                    + stream.backup().manifest().created()
                    + ". To use an earlier backup, add its folder to --from."
                    + (stream.namesakes().isEmpty()
                            ? ""
                            : " To restore a deleted stream with that name, add "
                                    + BackedUpStream.options(stream.namesakes()) + ".")
                    + " To restore only the shards and settings, add --allow-empty.");
        }
    }

    /** Reads, verifies and decrypts all that a restore would import. */
    private void rehearse(StreamRecords records, ToLongFunction<SourceShard> start) throws IOException {
        AtomicBoolean lost = new AtomicBoolean();
        read(
                "verifying",
                records,
                start,
                page -> lost.compareAndSet(false, page.getSourcePosition().equals(ImportPages.INCOMPLETE)));
        warnOfGivenUp(records);
        if (lost.get()) {
            throw CommandFailure.refused("The restored stream would lack records. Nothing was changed.");
        }
        narrator.result("The records are intact. " + cost(records) + " Nothing was changed.");
    }

    /** Passes the pages that a restore would import to a reader, on several threads. */
    private void read(
            String label,
            StreamRecords records,
            ToLongFunction<SourceShard> start,
            Consumer<ImportBlocksRequest.Builder> reader)
            throws IOException {
        Map<Integer, Long> ends = new ConcurrentHashMap<>();
        ToLongFunction<SourceShard> end = shard -> ends.getOrDefault(shard.number(), start.applyAsLong(shard));
        try (Progress progress = new Progress(label, records, start)) {
            for (List<SourceShard> due = behind(records, end); !due.isEmpty(); due = behind(records, end)) {
                Parallel.each(records.prepare(due, end), context.threads(), shard -> {
                    ImportPages pages = new ImportPages(end.applyAsLong(shard), shard.first(), page -> {
                        ends.put(shard.number(), page.getToOffset());
                        reader.accept(page);
                    });
                    records.read(shard, pages, progress);
                });
            }
        }
    }

    private static List<SourceShard> behind(StreamRecords records, ToLongFunction<SourceShard> end) {
        return records.shards().stream()
                .filter(shard -> end.applyAsLong(shard) < shard.end())
                .toList();
    }

    private void warnOfGivenUp(StreamRecords records) {
        if (records.givenUpOffsets() > 0) {
            context.warnings()
                    .accept("The restored stream has gaps at " + Human.count(records.givenUpOffsets(), "offset")
                            + ", whose lost records were skipped before the backup.");
        }
    }

    /** The request that creates the stream has no UID to name, so a copy of it may still arrive just before the promotion. */
    private void requireFinalSettings(BackedUpStream stream, State state) {
        MirroredSettings original = stream.layout().getSettings();
        MirroredSettings present = state.layout().getSettings();
        long forever = TopicInfo.FOREVER.toMillis();
        if ((present.getRetentionMillis() == forever && original.getRetentionMillis() != forever)
                || (present.getCleaningUnconfirmed() && !original.getCleaningUnconfirmed())) {
            throw CommandFailure.refused("Stream '" + target.name()
                    + "' accepts writes, but unlike in the backup, it removes no records. Unless you have set that, a late"
                    + " request has, so delete the stream and restore it again.");
        }
    }

    private void requireNoLoss(State state) {
        String shards = state.shards().values().stream()
                .filter(shard -> shard.getSourcePosition().equals(ImportPages.INCOMPLETE))
                .map(shard -> String.valueOf(shard.getShardNumber()))
                .collect(Collectors.joining(", "));
        if (!shards.isEmpty()) {
            throw CommandFailure.refused("Stream '" + target.name()
                    + "' accepts writes, but it lacks the records of missing or corrupt objects in these shards: "
                    + shards + ".");
        }
    }

    private static String cost(StreamRecords records) {
        return "This run has read " + Human.bytes(records.fetchedBytes()) + " of files and objects.";
    }

    private boolean has(Option option) {
        return request.options().contains(option);
    }

    private long nowMillis() {
        return narrator.environment().time().wallMillis();
    }

    /** Shows how many of the stream's bytes are done. Thread-safe. */
    private final class Progress implements LongConsumer, AutoCloseable {
        private final ProgressDisplay display;
        private final long total;
        private long done;

        Progress(String label, StreamRecords records, ToLongFunction<SourceShard> start) {
            display = narrator.bytes(label);
            total = records.shards().stream()
                    .mapToLong(shard -> shard.bytesFrom(0))
                    .sum();
            done = total
                    - records.shards().stream()
                            .mapToLong(shard -> shard.bytesFrom(start.applyAsLong(shard)))
                            .sum();
        }

        @Override
        public synchronized void accept(long bytes) {
            done += bytes;
            display.update(Math.min(done, total), total, "");
        }

        @Override
        public void close() {
            display.close();
        }
    }
}
