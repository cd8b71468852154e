package io.millrace.controller.coordination.job;

import io.millrace.common.function.Functions;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.group.session.GroupReports;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends definitions that users have deleted: once no worker is left their consumer group goes, then a stream of their own, then they. So one that is made again has
 * nothing of the old one. The coordinator's thread, on the leading controller.
 */
final class DefinitionEnds {

    private static final Logger LOG = LoggerFactory.getLogger(DefinitionEnds.class);

    private final GroupReports reports;
    private final MetadataProposer proposer;
    private CompletableFuture<?> step = CompletableFuture.completedFuture(null);

    DefinitionEnds(GroupReports reports, MetadataProposer proposer) {
        this.reports = reports;
        this.proposer = proposer;
    }

    /**
     * Takes the next step, if the one before is done.
     *
     * @param groups finds a consumer group
     * @param term in which this controller leads
     */
    void look(MetadataImage image, Function<String, Optional<ConsumerGroup>> groups, long term) {
        if (!step.isDone()) {
            return;
        }
        for (DefinitionState definition : image.definitions().byKey().values()) {
            if (definition.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING || waits(image, definition)) {
                continue;
            }
            String name = Definitions.group(definition.getKind(), definition.getName());
            // Queues and schemas have none; any other of that name is somebody's own.
            Optional<ConsumerGroup> group = (definition.getStreamName().isEmpty()
                                    && !definition.getKind().equals(Functions.KIND))
                            || definition.getKind().equals(Queues.KIND)
                    ? Optional.empty()
                    : groups.apply(name);
            if (group.isEmpty()) {
                begin(proposer.propose(MetadataCommands.deleteDefinition(definition.getKind(), definition.getName())));
                return;
            }
            if (!group.get().isHeld() && reports.workers(name).isEmpty()) {
                begin(proposer.propose(
                        CoordinationEntry.newBuilder().setDeleteGroup(name).build(), term));
                return;
            }
        }
    }

    /** Its stream is on its way out. */
    private static boolean waits(MetadataImage image, DefinitionState definition) {
        return definition.getOwnsStream()
                && image.stream(definition.getStreamName())
                        .map(StreamInfo::status)
                        .filter(StreamStatus.DELETING::equals)
                        .isPresent();
    }

    private void begin(CompletableFuture<?> proposal) {
        step = proposal.exceptionally(failure -> {
            LOG.info("The deletion of a definition will be retried: {}", failure.toString());
            return null;
        });
    }
}
