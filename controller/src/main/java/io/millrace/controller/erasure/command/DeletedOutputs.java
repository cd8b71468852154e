package io.millrace.controller.erasure.command;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.ErasureRecord;
import io.millrace.proto.storage.v1.FormerOutputs;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Notes the deleted deliveries and functions of a stream. What they have written stays, so its erasures must still name them. */
public final class DeletedOutputs {
    private static final int MAX_NAMED = 20;

    private DeletedOutputs() {}

    /** Adds the note to an outcome that removes a definition. */
    public static Outcome follow(MetadataImage image, MetadataEntry entry, Outcome outcome) {
        if (entry.getFeatureLevel() < FeatureLevels.ERASURE_LEDGER || !(outcome instanceof Outcome.Accepted accepted)) {
            return outcome;
        }
        List<MetadataRecord> notes = accepted.records().stream()
                .filter(MetadataRecord::hasDefinitionGone)
                .map(MetadataRecord::getDefinitionGone)
                .filter(gone ->
                        gone.getKind().equals(Deliveries.KIND) || gone.getKind().equals(Functions.KIND))
                .flatMap(gone -> image.definitions().find(gone.getKind(), gone.getName()).stream())
                .flatMap(definition -> note(image, definition).stream())
                .toList();
        return notes.isEmpty()
                ? outcome
                : new Outcome.Accepted(
                        Stream.concat(notes.stream(), accepted.records().stream())
                                .toList(),
                        accepted.response());
    }

    private static Optional<MetadataRecord> note(MetadataImage image, DefinitionState definition) {
        String title = definition.getKind() + " " + definition.getName();
        return image.stream(source(image, definition)).map(stream -> {
            FormerOutputs.Builder outputs = image.erasures().formerOutputsOf(stream.uid()).toBuilder();
            if (!outputs.getTitlesList().contains(title)) {
                if (outputs.getTitlesCount() < MAX_NAMED) {
                    outputs.addTitles(title);
                } else {
                    outputs.setMore(outputs.getMore() + 1);
                }
            }
            return ErasureLedger.recordOf(
                    ErasureRecord.newBuilder().setFormerOutputs(outputs.setStreamUid(stream.uid())));
        });
    }

    /** A function can read a stream through a queue. */
    private static String source(MetadataImage image, DefinitionState definition) {
        return definition.getKind().equals(Functions.KIND)
                ? Queues.find(image.definitions(), Functions.queueName(definition))
                        .orElse(definition)
                        .getStreamName()
                : definition.getStreamName();
    }
}
