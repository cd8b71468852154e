package io.millrace.backup;

import io.millrace.common.erasure.ErasureBounds;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.job.erase.ErasedCopies;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the erasures whose records the streams of a backup may still have. It does no I/O, and is not thread-safe.
 *
 * <p>An entry concerns the stream that has its UID and creation time, or its origin. The backup may also have streams that were purged
 * before an erasure, and so have no entries: those with the erased stream's name, and copies. They get what the erasure would have given
 * them.
 */
public final class BackupErasures {

    private final BackupManifest manifest;
    private final MetadataImage cut;
    private final MetadataImage restored;
    private final Map<String, List<StreamInfo>> byName;
    private final Map<String, List<StreamInfo>> byOrigin;

    /** The entries of each erasure, by its {@link #family}. */
    private final Map<Long, Family> families = new LinkedHashMap<>();

    /**
     * The entries of one erasure in the first cluster that has any. Later clusters have limited them to what they had restored or copied.
     *
     * @param sharesNames whether a name in that cluster stands for the streams that had it in the backup
     */
    private record Family(String clusterId, boolean sharesNames, Map<Key, ErasureEntry> entries) {}

    private record Key(long streamUid, long id) {
        static Key of(Erasure erasure) {
            return new Key(erasure.getStreamUid(), erasure.getId());
        }
    }

    /**
     * @param cut the metadata from before the records were copied
     * @param later that from after it
     * @param restored that with which a restored cluster begins
     * @param saved the ledgers in the backup's place
     * @param others the ledgers of clusters that may have nothing to do with the backup
     */
    public BackupErasures(
            BackupManifest manifest,
            MetadataImage cut,
            MetadataImage later,
            MetadataImage restored,
            List<ListErasuresResponse> saved,
            List<ListErasuresResponse> others) {
        this.manifest = manifest;
        this.cut = cut;
        this.restored = restored;
        List<StreamInfo> streams = restored.streams().values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING
                        && !stream.allShards().isEmpty())
                .toList();
        byName = streams.stream().collect(Collectors.groupingBy(DeletedStreams::publicName));
        byOrigin = streams.stream()
                .collect(Collectors.groupingBy(
                        stream -> MirrorStreams.lineage(cut.cluster(), stream).getOrigin()));
        String own = manifest.clusterId();
        List<ErasureEntry> entries = new ArrayList<>();
        Stream.of(cut, later).forEach(image -> image.erasures().all().forEach(row -> entries.add(row.entry())));
        Stream.concat(saved.stream(), others.stream())
                .filter(ledger -> ledger.getClusterId().equals(own))
                .forEach(ledger -> entries.addAll(ledger.getEntriesList()));
        entries.sort((one, other) -> Long.compare(one.getNumber(), other.getNumber()));
        add(own, true, entries);
        saved.forEach(ledger -> add(ledger.getClusterId(), true, ledger.getEntriesList()));
        others.forEach(ledger -> add(ledger.getClusterId(), false, ledger.getEntriesList()));
    }

    /** The entries for copies have the ID of their erasure, or its complement. */
    private static long family(Erasure erasure) {
        return Math.max(erasure.getId(), ~erasure.getId());
    }

    private void add(String clusterId, boolean sharesNames, List<ErasureEntry> entries) {
        for (ErasureEntry entry : entries) {
            Family family = families.computeIfAbsent(
                    family(entry.getErasure()), first -> new Family(clusterId, sharesNames, new LinkedHashMap<>()));
            if (family.clusterId().equals(clusterId)) {
                family.entries().putIfAbsent(Key.of(entry.getErasure()), entry);
            }
        }
    }

    /** Returns the erasures with the UIDs of the backup's streams. They may cover offsets and shards that the backup lacks. */
    public List<Erasure> find() {
        Map<Key, Erasure> found = new LinkedHashMap<>();
        Map<List<Object>, ErasedCopies> copies = new HashMap<>();
        for (Family family : families.values()) {
            Set<Long> searched = new HashSet<>();
            for (ErasureEntry entry : family.entries().values()) {
                for (StreamInfo stream : streams(family, entry.getErasure())) {
                    searched.add(stream.uid());
                    // The metadata of a lost cluster's remains can be newer than the records.
                    if (isMissed(family, entry) || (manifest.salvaged() && isOwn(family))) {
                        Erasure own = entry.getErasure().toBuilder()
                                .setStreamUid(stream.uid())
                                .build();
                        found.putIfAbsent(Key.of(own), own);
                    }
                }
            }
            // An erasure begins with a stream that it was asked for.
            ErasureEntry first = family.entries().values().iterator().next();
            if (isMissed(family, first)) {
                derive(family, first.getErasure(), copies)
                        .filter(erasure -> !searched.contains(erasure.getStreamUid())
                                && stream(erasure).createdMillis() <= erasure.getRecordedMillis())
                        .forEach(erasure -> found.putIfAbsent(Key.of(erasure), erasure));
            }
        }
        return List.copyOf(found.values());
    }

    private boolean isOwn(Family family) {
        return family.clusterId().equals(manifest.clusterId());
    }

    /** An entry is stored after the records are gone, unless it is imported or restored. */
    private boolean isMissed(Family family, ErasureEntry entry) {
        if (!isOwn(family)) {
            return SavedLedger.mayFollow(
                    entry.getErasure(), Instant.parse(manifest.created()).toEpochMilli());
        }
        return entry.getNumber() >= cut.cluster().nextUid()
                || cut.erasures().unappliedOf(entry.getErasure().getStreamUid()).stream()
                        .anyMatch(row -> row.number() == entry.getNumber());
    }

    private List<StreamInfo> streams(Family family, Erasure erasure) {
        return Stream.concat(
                        restored.stream(erasure.getStreamUid())
                                .filter(stream -> stream.status() != StreamStatus.DELETING
                                        && (isOwn(family)
                                                || stream.createdMillis() == erasure.getStreamCreatedMillis()))
                                .stream(),
                        byOrigin.getOrDefault(erasure.getOrigin(), List.of()).stream())
                .toList();
    }

    private Stream<Erasure> derive(Family family, Erasure erasure, Map<List<Object>, ErasedCopies> known) {
        List<StreamInfo> namesakes = family.sharesNames()
                ? byName.getOrDefault(erasure.getStreamName(), List.of()).stream()
                        .filter(stream -> Queues.isOwnStream(restored, stream.name()) == erasure.getQueue())
                        .toList()
                : List.of();
        List<StreamInfo> roots = Stream.concat(streams(family, erasure).stream(), namesakes.stream())
                .toList();
        if (roots.isEmpty() && !family.sharesNames()) {
            return Stream.empty();
        }
        String name = family.sharesNames() ? erasure.getStreamName() : DeletedStreams.publicName(roots.getFirst());
        ErasedCopies copies = known.computeIfAbsent(
                List.of(name, roots.stream().map(StreamInfo::uid).toList()),
                first -> new ErasedCopies(restored, cut.cluster(), name, roots));
        return Stream.concat(
                namesakes.stream()
                        .map(stream -> ErasureBounds.forCopy(
                                erasure,
                                stream.uid(),
                                Set.of(MirrorStreams.lineage(cut.cluster(), stream)
                                        .getOrigin()))),
                copies.erasures(erasure).stream());
    }

    private StreamInfo stream(Erasure erasure) {
        return restored.stream(erasure.getStreamUid()).orElseThrow();
    }

    /**
     * Returns the entries that keep a restored cluster from serving the erased records, and cover no record that it will get. New ones
     * have higher numbers than its followers have confirmed.
     */
    List<ErasureEntry> entries() {
        Map<List<Long>, Long> shardEnds = new HashMap<>();
        manifest.groups()
                .forEach(group -> group.shards()
                        .forEach(shard ->
                                shardEnds.put(List.of((long) group.group(), shard.uid()), shard.nextOffset())));
        Map<Key, Long> numbers = cut.erasures()
                .all()
                .collect(Collectors.toMap(row -> new Key(row.streamUid(), row.id()), ErasureLedger.Row::number));
        Map<Long, Map<Integer, Long>> ends = new HashMap<>();
        List<ErasureEntry> entries = new ArrayList<>();
        long next = restored.cluster().nextUid();
        for (Erasure erasure : find()) {
            StreamInfo stream = stream(erasure);
            Map<Integer, Long> open = ends.computeIfAbsent(
                    stream.uid(),
                    first -> Stream.concat(stream.allShards().stream(), planned(stream))
                            .filter(ShardInfo::isOpen)
                            .collect(Collectors.toMap(
                                    shard -> shard.id().number(),
                                    shard -> shardEnds.getOrDefault(
                                            List.of((long) shard.group().value(), shard.uid()), 0L),
                                    Math::max)));
            Long known = numbers.get(Key.of(erasure));
            long number = known == null ? next++ : known;
            entries.add(ErasureEntry.newBuilder()
                    .setNumber(number)
                    .setNeededNumber(number)
                    .setState(ErasureEntry.State.STATE_RESTORED)
                    .setErasure(ErasureBounds.within(erasure, stream.nextShardNumber(), open).toBuilder()
                            .setStreamName(DeletedStreams.publicName(stream))
                            .setStreamCreatedMillis(stream.createdMillis())
                            .setOrigin(
                                    MirrorStreams.lineage(cut.cluster(), stream).getOrigin()))
                    .build());
        }
        return entries;
    }

    /** Returns the shards that the restored cluster is about to open. They keep the records that the backup has of them. */
    private Stream<ShardInfo> planned(StreamInfo stream) {
        return restored.processes().values().stream()
                .filter(process -> process.streamUid() == stream.uid())
                .flatMap(process -> switch (process) {
                    case ProcessInfo.Creating creating -> creating.shards().stream();
                    case ProcessInfo.Resharding round ->
                        round.steps().stream().flatMap(step -> step.children().stream());
                    default -> Stream.empty();
                });
    }
}
