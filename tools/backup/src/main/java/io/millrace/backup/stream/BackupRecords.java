package io.millrace.backup.stream;

import io.millrace.backup.stream.BackupGroups.RecordFile;
import io.millrace.backup.stream.SourceShard.Part;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.tier.ObjectNames;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Reads the committed records of one stream from a backup.
 *
 * <p>A record file holds a period of many shards, so reading one shard after another would fetch it once for each. Instead, the work
 * goes in rounds. {@link #prepare} fetches the file with the oldest records that are due, and every shard then {@linkplain #read reads}
 * as far as the present files reach.
 */
final class BackupRecords implements StreamRecords {

    /** What becomes of a tiered object that is missing or corrupt. */
    enum Losses {
        FAIL,
        ACCEPT
    }

    private final BackupGroups groups;
    private final TieredObjects objects;
    private final StreamKeys keys;
    private final StreamErasures erasures;
    private final Losses losses;
    private final Consumer<String> warnings;
    private final List<SourceShard> shards;
    /** For each record file, the offset at which each shard leaves it for the last time, by the shard's index in the list. */
    private final Map<RecordFile, Map<Integer, Long>> lastUses = new HashMap<>();

    private final AtomicLong givenUp = new AtomicLong();

    /** Fetches the indexes of the stream's groups. */
    BackupRecords(
            BackedUpStream stream,
            BackupGroups groups,
            TieredObjects objects,
            StreamKeys keys,
            StreamErasures erasures,
            Losses losses,
            Consumer<String> warnings)
            throws IOException {
        this.groups = groups;
        this.objects = objects;
        this.keys = keys;
        this.erasures = erasures;
        this.losses = losses;
        this.warnings = warnings;
        List<SourceShard> all = new ArrayList<>();
        for (LayoutShard shard : stream.layout().getShardsList()) {
            int owner = stream.info()
                    .shard(new ShardId(shard.getNumber()))
                    .orElseThrow()
                    .group()
                    .value();
            all.add(SourceShard.locate(shard, owner, groups));
        }
        all.sort(Comparator.comparingInt(SourceShard::number));
        shards = SourceShard.withoutRemnants(all);
        for (int index = 0; index < shards.size(); index++) {
            for (Part part : shards.get(index).from(0)) {
                if (part.file().isPresent()) {
                    lastUses.computeIfAbsent(part.file().get(), file -> new HashMap<>())
                            .put(index, part.extent().to());
                }
            }
        }
    }

    @Override
    public List<SourceShard> shards() {
        return shards;
    }

    @Override
    public void requireObjects(ToLongFunction<SourceShard> positions) {
        if (losses == Losses.ACCEPT) {
            return;
        }
        List<ObjectRow> missing = shards.stream()
                .flatMap(shard -> shard.from(positions.applyAsLong(shard)).stream())
                .flatMap(part -> Optional.ofNullable(part.extent().object()).stream())
                .filter(objects::isMissing)
                .toList();
        if (!missing.isEmpty()) {
            throw CommandFailure.refused(
                    "The tier " + objects.place() + " lacks "
                            + Human.count(missing.size(), "object") + " of the stream, including "
                            + ObjectNames.key(missing.get(0)) + ". The cluster was to keep them until "
                            + objects.tier().keptUntil()
                            + ". Correct --tier-place, put the objects back, or restore a backup that has copies of them. To go on without their records, add --accept-missing-records.");
        }
    }

    @Override
    public List<SourceShard> prepare(List<SourceShard> due, ToLongFunction<SourceShard> positions) throws IOException {
        Map<Integer, Part> next = new HashMap<>();
        due.forEach(shard -> shard.from(positions.applyAsLong(shard)).stream()
                .findFirst()
                .ifPresent(part -> next.put(shard.number(), part)));
        Predicate<SourceShard> ready = shard -> Optional.ofNullable(next.get(shard.number()))
                .map(this::isAtHand)
                .orElse(true);
        if (due.stream().noneMatch(ready)) {
            Part oldest = next.values().stream()
                    .min(Comparator.comparingLong(part -> part.extent().arrivalMillis()))
                    .orElseThrow();
            groups.fetch(
                    oldest.file().orElseThrow(),
                    file -> lastUses.getOrDefault(file, Map.of()).entrySet().stream()
                            .anyMatch(use -> positions.applyAsLong(shards.get(use.getKey())) < use.getValue()));
        }
        return due.stream().filter(ready).toList();
    }

    private boolean isAtHand(Part part) {
        return part.file().map(groups::has).orElse(true);
    }

    @Override
    public void read(SourceShard shard, ImportPages pages, LongConsumer progress) {
        for (Part part : shard.from(pages.position())) {
            if (!isAtHand(part)) {
                break;
            }
            new Reading(shard, part, pages).run();
            progress.accept(part.extent().bytes());
        }
        pages.flush();
    }

    @Override
    public long givenUpOffsets() {
        return givenUp.get();
    }

    @Override
    public long fetchedBytes() {
        return groups.fetchedBytes() + objects.fetchedBytes();
    }

    /** The read of one part. */
    private final class Reading {
        private final ShardId id;
        private final long uid;
        private final Part part;
        private final long end;
        private final ImportPages pages;
        private final Predicate<StoredBlock> hidden;

        Reading(SourceShard shard, Part part, ImportPages pages) {
            this.part = part;
            this.pages = pages;
            id = new ShardId(shard.number());
            uid = shard.layout().getShardUid();
            end = part.extent().to();
            hidden = part.store().hidden(uid);
        }

        void run() {
            ObjectRow object = part.extent().object();
            if (object != null) {
                readObject(object);
                return;
            }
            while (pages.position() < end) {
                take(part.store().read(uid, new OffsetRange(pages.position(), end)));
            }
        }

        private void readObject(ObjectRow object) {
            try {
                objects.read(object, pages.position(), this::take);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
                if (losses == Losses.FAIL) {
                    throw CommandFailure.refused(
                            e.getMessage() + " Put it back, or add --accept-missing-records to go on without it.", e);
                }
                warnings.accept(e.getMessage() + " The offsets " + pages.position() + " to " + (end - 1) + " of " + id
                        + " are left out.");
                pages.loseUpTo(end, object.getLastArrivalMillis());
            }
        }

        private void add(StoredBlock plain, long arrivalMillis) {
            if (!plain.header().hasRecords()) {
                pages.skipTo(Math.min(plain.endOffset(), end), arrivalMillis);
            } else if (plain.endOffset() > pages.position()) {
                pages.add(plain, arrivalMillis);
            }
        }

        private void take(List<StoredBlock> blocks) {
            for (StoredBlock block : blocks) {
                if (block.endOffset() <= pages.position() || pages.position() >= end) {
                    continue;
                }
                long arrival = part.store().arrivalMillis(uid, block);
                if (block.header().isGap() || hidden.test(block)) {
                    pages.skipTo(Math.min(block.endOffset(), end), arrival);
                } else if (block.header().hasRecords()) {
                    erasures.without(id.number(), keys.decrypt(uid, block)).forEach(kept -> add(kept, arrival));
                } else {
                    givenUp.addAndGet(Math.min(block.endOffset(), end) - pages.position());
                    pages.skipTo(Math.min(block.endOffset(), end), arrival);
                }
            }
        }
    }
}
