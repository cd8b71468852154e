package io.millrace.controller.coordination.job;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.group.lag.UndeliveredRecords;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.stream.command.StreamFences;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands draining deliveries to {@link DefinitionEnds} once no record waits for them. Their streams are fenced first, so that no
 * node with late metadata stores a record after the count. The coordinator's thread, on the leading controller.
 */
final class DeliveryDrains {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDrains.class);

    /** The pause between two rounds. */
    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final UndeliveredRecords undelivered;
    private final MetadataProposer proposer;
    private final TimeSource time;
    private CompletableFuture<?> round = CompletableFuture.completedFuture(null);

    /** By the ID of a draining delivery, the lowest epoch of a fence that is known to be later than its deletion. */
    private Map<String, Long> neededEpochs = Map.of();

    private long nextNanos;

    DeliveryDrains(UndeliveredRecords undelivered, MetadataProposer proposer, TimeSource time) {
        this.undelivered = undelivered;
        this.proposer = proposer;
        this.time = time;
        nextNanos = time.monotonicNanos();
    }

    /** Begins the next round, if it is due. */
    void look(MetadataImage image) {
        if (!round.isDone() || time.monotonicNanos() - nextNanos < 0) {
            return;
        }
        nextNanos = time.monotonicNanos() + INTERVAL.toNanos();
        List<DefinitionState> draining = image.definitions().of(Deliveries.KIND).stream()
                .filter(it -> it.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING && Deliveries.isDraining(it))
                .toList();
        neededEpochs = draining.stream()
                .map(DefinitionState::getId)
                .collect(Collectors.toMap(
                        id -> id,
                        id -> neededEpochs.getOrDefault(id, image.cluster().nextUid())));
        round = CompletableFuture.allOf(draining.stream()
                .map(it -> step(it, image).exceptionally(failure -> {
                    LOG.debug("The deletion of a delivery will be retried: {}", failure.toString());
                    return null;
                }))
                .toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<?> step(DefinitionState delivery, MetadataImage image) {
        StreamInfo stream = image.stream(delivery.getStreamName()).orElse(null);
        if (stream == null) {
            return endIfDrained(delivery, image);
        }
        if (stream.status() != StreamStatus.ACTIVE) {
            return CompletableFuture.completedFuture(null); // It is not ACTIVE while it is being fenced either.
        }
        return stream.mirror().getFenceEpoch() < neededEpochs.getOrDefault(delivery.getId(), Long.MAX_VALUE)
                ? proposer.propose(StreamFences.command(stream.uid()))
                : endIfDrained(delivery, image);
    }

    private CompletableFuture<?> endIfDrained(DefinitionState delivery, MetadataImage image) {
        return undelivered
                .count(delivery, image)
                .thenCompose(count -> count.equals(OptionalLong.of(0))
                        ? proposer.propose(MetadataCommands.moveDefinition(MoveDefinitionCommand.newBuilder()
                                .setKind(Deliveries.KIND)
                                .setName(delivery.getName())
                                .setId(delivery.getId())
                                .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                                .build()))
                        : CompletableFuture.completedFuture(null));
    }
}
