package io.millrace.node.share;

import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.batch.RecordCursor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.partition.BatchChecks;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.PartitionException;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.sharestate.ShareRules;
import io.millrace.node.sharestate.ShareWindow;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Writes the dead letters of share groups. A record is first stored as discarded, then its letter is appended, and only then is it
 * finished. A change of leader can therefore repeat a letter, but not lose one. It blocks. One thread.
 *
 * <p>A backup may copy the dead-letter topic before the share group's progress. It holds all replica groups before it copies any, so no
 * record is finished during a hold.
 */
final class DeadLetters {
    static final Duration IDLE_PAUSE = Duration.ofMillis(200);

    private static final int READ_BYTES = 1 << 20;

    private final ServingContext context;
    private final ShareDefinitions definitions;
    private final LedShares shares;
    private final ShardReader reader;
    private final DeadLetterTopics topics;
    private final ReadDenials denials;
    private final JobFailures<LedShare> failures;

    /** The discarded records that still exist below an offset. */
    private record Originals(Map<Long, BatchRecord> byOffset, long below) {}

    DeadLetters(
            ServingContext context,
            ShareDefinitions definitions,
            LedShares shares,
            ShardReader reader,
            DeadLetterTopics topics,
            ReadDenials denials,
            JobFailures<LedShare> failures) {
        this.context = context;
        this.definitions = definitions;
        this.shares = shares;
        this.reader = reader;
        this.topics = topics;
        this.denials = denials;
        this.failures = failures;
    }

    /** Writes one batch for each partition that has dead letters, and returns the pause before the next step. */
    Duration step() {
        Set<LedShare> pending = shares.all().stream()
                .filter(share -> !share.discarded().isEmpty())
                // Waiting for a backup counts as a failure only if the consumers wait too.
                .filter(share -> !isHeld(share) || share.isFull())
                .collect(Collectors.toSet());
        failures.retain(pending);
        for (LedShare share : pending) {
            failures.attempt(
                    share,
                    () -> "Writing the dead letters of share group " + share.group() + " for " + share.partition(),
                    () -> {
                        try {
                            write(share);
                        } catch (RuntimeException e) {
                            throw GrpcErrors.unwrap(e) instanceof PartitionException moved
                                    ? new MillraceException(ErrorCode.UNAVAILABLE, moved.text(), e)
                                    : e;
                        }
                    });
        }
        return pending.stream().allMatch(failures::isFailing) ? IDLE_PAUSE : Duration.ZERO;
    }

    private void write(LedShare share) {
        ShareDefinition group =
                definitions.get(share.group(), failures.isFailing(share)).join();
        ShareDefinition.Key key = ShareDefinition.Key.of(share.partition());
        Optional<LedPartition> led = LedPartition.ifLed(context.view(), key.streamUid(), key.partition())
                .filter(share::serves);
        if (led.isEmpty() || group.isObsolete(key, share.epoch())) {
            share.retire();
            return;
        }
        requireNoBackup(share);
        List<ShareWindow.Discarded> discarded = share.discarded();
        share.whenStored().join();
        GroupConfigs configs = group.configs(led.get());
        long below = configs.deadLetterTopic()
                .map(name -> append(share, group, led.get(), discarded, topics.find(name)))
                .orElse(Long.MAX_VALUE);
        finish(share, window -> {
            window.setRules(ShareRules.of(configs));
            discarded.forEach(range -> window.finishDiscarded(new OffsetRange(
                    range.offsets().from(), Math.min(range.offsets().to(), below))));
        });
    }

    /** A backup that has begun since the letters were sent may lack them, so they are written again when it has ended. */
    private static void finish(LedShare share, Consumer<ShareWindow> step) {
        requireNoBackup(share);
        share.update(step);
    }

    private static void requireNoBackup(LedShare share) {
        if (isHeld(share)) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "They wait for a running backup, and count toward share.partition.max.record.locks. Let the backup end,"
                            + " stop it, or raise that config.");
        }
    }

    private static boolean isHeld(LedShare share) {
        return !share.partition().replica().holds().backups().isEmpty();
    }

    /** Returns the offset below which the letters are written. */
    private long append(
            LedShare share,
            ShareDefinition group,
            LedPartition source,
            List<ShareWindow.Discarded> discarded,
            StreamInfo topic) {
        // The records are copied on behalf of whoever asked for that, and of whoever chose the topic.
        Optional<Caller> denied = group.configs().authors().values().stream()
                .filter(author -> group.configs().copiesRecords()
                        && denials.isDenied(author, source.stream().name()))
                .findFirst();
        boolean copies = group.configs().copiesRecords() && denied.isEmpty();
        String withoutCopy = denied.map(author -> " The record is not copied, because " + author.getPrincipal()
                        + " set the group's dead-letter configs and is denied reading its topic.")
                .orElse(copies ? " The record no longer exists." : "");
        Originals originals = copies
                ? read(source, discarded, group.configs().readsUncommitted())
                : new Originals(Map.of(), Long.MAX_VALUE);
        var partitions = DeadLetterTopics.partitions(topic, source.info().number());
        Map<Integer, DeadLetterBatch> batches = new TreeMap<>();
        Map<Integer, List<Long>> offsets = new HashMap<>();
        long below = originals.below();
        for (ShareWindow.Discarded range : discarded) {
            for (long offset = range.offsets().from();
                    offset < Math.min(range.offsets().to(), below);
                    offset++) {
                BatchRecord original = originals.byOffset().get(offset);
                int number = partitions.applyAsInt(original == null ? null : original.key());
                DeadLetterBatch batch = batches.computeIfAbsent(
                        number,
                        partition -> new DeadLetterBatch(
                                group.name(),
                                source.stream().name(),
                                source.info().number(),
                                BatchChecks.maxBytes(topic),
                                context.env().time().wallMillis()));
                if (batch.add(offset, range, original, original == null ? withoutCopy : "")) {
                    offsets.computeIfAbsent(number, partition -> new ArrayList<>())
                            .add(offset);
                } else {
                    below = offset;
                }
            }
        }
        if (copies) {
            topics.remember(topic, source.stream());
        }
        StreamOptions options = source.stream().options();
        Optional<String> keyId = Optional.of(options.encryptionKeyId()).filter(key -> copies && options.isEncrypted());
        batches.forEach((partition, batch) -> {
            topics.append(topic, partition, batch.build(), keyId);
            if (batches.size() > 1) {
                // Otherwise each attempt would repeat these letters for as long as a later partition fails.
                finish(
                        share,
                        window -> offsets.getOrDefault(partition, List.of())
                                .forEach(offset -> window.finishDiscarded(new OffsetRange(offset, offset + 1))));
            }
        });
        return below;
    }

    private Originals read(LedPartition source, List<ShareWindow.Discarded> discarded, boolean uncommitted) {
        long from = discarded.get(0).offsets().from();
        long start = source.startOffset();
        if (from < start) {
            return new Originals(Map.of(), start);
        }
        PartitionInfo.Link link = source.info().linkAt(from).orElseThrow();
        int span = (int) Math.min(
                Integer.MAX_VALUE, discarded.get(discarded.size() - 1).offsets().to() - from);
        Page page = reader.read(
                        source.replica(),
                        source.shard(link).uid(),
                        from - link.baseOffset(),
                        new ReadLimit(span, READ_BYTES, uncommitted, false).unpacking())
                .join();
        if (link.baseOffset() + page.next() <= from) {
            throw PartitionException.retry("Offset " + from + " cannot be read until a transaction has ended.");
        }
        Set<Long> wanted = discarded.stream()
                .flatMap(range -> LongStream.range(
                                range.offsets().from(), range.offsets().to())
                        .boxed())
                .collect(Collectors.toSet());
        Map<Long, BatchRecord> found = new HashMap<>();
        for (BlockSlice slice : page.slices()) {
            StoredBlock block = slice.block();
            RecordCursor records = RecordBatch.of(BatchBlocks.asBatch(block.header(), block.bytes()))
                    .records();
            while (records.next()) {
                long offset = link.baseOffset() + block.baseOffset() + records.index();
                if (wanted.contains(offset)) {
                    found.put(offset, records.record(records.timestampMillis()));
                }
            }
        }
        return new Originals(found, link.baseOffset() + page.next());
    }
}
