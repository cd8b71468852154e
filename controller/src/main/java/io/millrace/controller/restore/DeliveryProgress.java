package io.millrace.controller.restore;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps the progress that deliveries made while the backup ran, so that they do not send those records again. Other groups
 * return to the first copy of the metadata, because their output may be in streams or queues that were copied before it.
 */
final class DeliveryProgress {

    private final MetadataImage image;
    private final Map<Long, Long> shardEnds;

    /**
     * @param image the restored metadata
     * @param shardEnds the offset of the next record of every shard in the backup, by UID
     */
    DeliveryProgress(MetadataImage image, Map<Long, Long> shardEnds) {
        this.image = image;
        this.shardEnds = shardEnds;
    }

    /** Returns the groups of the first copy, with the leases that deliveries have in the later one. */
    CoordinationState advance(CoordinationState cut, CoordinationState later) {
        List<CoordinationRecord> changes = new ArrayList<>();
        for (DefinitionState delivery : image.definitions().of(Deliveries.KIND)) {
            Optional<ConsumerGroup> group = later.group(Deliveries.group(delivery.getName()));
            if (group.isEmpty() || delivery.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING) {
                continue;
            }
            changes.add(CoordinationCodec.encode(group.get()));
            for (Lease lease : group.get().leases().values()) {
                withinBackup(lease)
                        .ifPresent(kept ->
                                changes.add(CoordinationCodec.encode(group.get().name(), kept)));
            }
        }
        return cut.apply(changes).withEpochsFrom(later.nextEpoch());
    }

    /** Returns the lease without its progress in records that the backup lacks, or empty if none remains. */
    private Optional<Lease> withinBackup(Lease lease) {
        Optional<ShardInfo> shard = image.stream(lease.streamUid()).flatMap(stream -> stream.shard(lease.shard()));
        long end = shardEnds.getOrDefault(lease.shardUid(), 0L);
        if (shard.isEmpty() || end == 0) {
            return Optional.empty();
        }
        LeasePosition last = new LeasePosition.Processed(
                new SequenceNumber(shard.get().epochSeconds(), lease.shard().number(), end - 1),
                LeasePosition.Processed.WHOLE);
        boolean finished = lease.isFinished() && !shard.get().isOpen();
        return Optional.of(new Lease(
                lease.shardUid(),
                lease.streamUid(),
                lease.shard(),
                Lease.NOBODY,
                lease.epoch(),
                !finished && last.isBefore(lease.position()) ? last : lease.position(),
                lease.positionMillis(),
                lease.prepared().filter(range -> !last.isBefore(range.end()))));
    }
}
