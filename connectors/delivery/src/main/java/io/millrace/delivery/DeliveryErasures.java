package io.millrace.delivery;

import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.ErasedLines;
import io.millrace.delivery.format.ErasedLines.Fate;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.retry.ErrorEraser;
import io.millrace.delivery.shard.DeliveryWorker;
import io.millrace.delivery.shard.Safeguards;
import io.millrace.delivery.shard.StagedCopy;
import io.millrace.delivery.shard.Target;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.workers.WorkInProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Connects the deliveries of one server to the ledger of erasures. Thread-safe.
 *
 * @param image returns the latest metadata that this server knows
 * @param work gets the workers and the retries of errors
 */
public record DeliveryErasures(Supplier<MetadataImage> image, Envelopes envelopes, WorkInProgress work) {

    /** Notes work that is about to read the records of a delivery. */
    WorkInProgress.Work begin(Delivery delivery) {
        return work.begin(delivery.getSpec().getStreamName(), "delivery " + delivery.getName());
    }

    Safeguards safeguards(Target target, String stream) {
        return new Safeguards() {
            @Override
            public byte[] secret() {
                return image.get().cluster().tokenKey();
            }

            @Override
            public boolean seals() {
                return image.get().cluster().allows(FeatureLevels.ERASURE_LEDGER);
            }

            @Override
            public Optional<ErasedLines> erased() {
                MetadataImage now = image.get();
                return now.stream(stream)
                        .filter(info -> !now.erasures().of(info.uid()).isEmpty())
                        .map(info -> lines(now, info, target, position -> Fate.UNKNOWN));
            }
        };
    }

    /** Returns what a table needs to publish errors. */
    BiFunction<String, ObjectBytes, ObjectBytes> withoutErased(Target target, String stream) {
        Safeguards safeguards = safeguards(target, stream);
        return (key, contents) -> ErrorEraser.withoutErased(key, contents, target.errorCompression(), safeguards);
    }

    /** All entries count, so that two erasures that replace one object at the same time write the same. */
    private ErasedLines lines(
            MetadataImage now, StreamInfo stream, Target target, Function<SequenceNumber, Fate> fates) {
        return new ErasedLines(stream, now.erasures().from(stream.uid(), 0), envelopes, target.steps(), fates);
    }

    /** Returns whether a delivery may have been given a shard. One that has failed its first check may not even have a bucket. */
    static boolean hasRun(Delivery delivery, Supplier<MillraceClient> client) {
        return (delivery.getStatus() != DeliveryStatus.DELIVERY_CREATING
                        && delivery.getStatus() != DeliveryStatus.DELIVERY_FAILED)
                || leases(delivery, client).stream().anyMatch(lease -> lease.epoch() > 0);
    }

    private static List<GroupDescription.Lease> leases(Delivery delivery, Supplier<MillraceClient> client) {
        try {
            return client.get()
                    .groups()
                    .describeGroup(Deliveries.group(delivery.getName()))
                    .leases();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
            return List.of();
        }
    }

    /** Returns the sweeps of all places in which a delivery stores records. A table's errors come first, because they move on. */
    List<ObjectSweep> sweeps(Target target, String streamName, Lineage lineage, DeliveryWorker.Parts parts) {
        MetadataImage now = image.get();
        StreamInfo stream = now.stream(streamName)
                .orElseThrow(() -> new IllegalArgumentException("stream " + streamName + " no longer exists"));
        StoredOffsets offsets = new StoredOffsets(
                parts.client(),
                stream,
                stream.topic().isCompacted()
                        || !now.cluster().restore().equals(RestoreInfo.NONE)
                        || lineage.getPromotions() > 0);
        ObjectStore bucket = parts.places().sink(target.route().bucket());
        ErrorEraser eraser = new ErrorEraser(
                target,
                bucket,
                lines(now, stream, target, offsets::fate),
                now.cluster().tokenKey(),
                parts.environment().random("delivery-erasures"),
                label -> isLeftover(label, offsets, parts.client()));
        List<ObjectSweep> sweeps = new ArrayList<>();
        parts.table(target, streamName, withoutErased(target, streamName))
                .ifPresent(table -> sweeps.add(new ObjectSweep(
                        "the table of delivery " + target.name(),
                        () -> table.pendingFolder().map(it -> new ObjectSweep.Folder(it.store(), it.key())),
                        eraser)));
        String title = "the error output of delivery " + target.name() + " (bucket "
                + target.route().bucket() + ")";
        for (String prefix : target.errorBeginnings(streamName)) {
            sweeps.add(new ObjectSweep(title, () -> Optional.of(new ObjectSweep.Folder(bucket, prefix)), eraser));
        }
        return sweeps;
    }

    /** A holder reads a copy only for a range after the checkpoint that still has records. */
    private boolean isLeftover(StagedCopy.Label label, StoredOffsets offsets, Supplier<MillraceClient> client) {
        int shard = label.first().shardNumber();
        Optional<Delivery> owner = Deliveries.in(image.get()).stream()
                .filter(delivery -> delivery.getId().equals(label.deliveryId()))
                .findFirst();
        if (owner.isEmpty()) {
            return true;
        }
        boolean isBehindCheckpoint = leases(owner.get(), client).stream()
                .filter(lease -> lease.shardId().equals(new ShardId(shard).toString()))
                .anyMatch(lease -> lease.position() == GroupDescription.Position.SHARD_END
                        || lease.sequenceNumber()
                                .filter(number -> SequenceNumber.parse(number).offset()
                                        > label.first().offset())
                                .isPresent());
        return isBehindCheckpoint || !offsets.hasAny(shard, label.first().offset(), label.lastOffset());
    }
}
