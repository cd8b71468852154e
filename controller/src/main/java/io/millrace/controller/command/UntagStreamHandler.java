package io.millrace.controller.command;

import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.storage.v1.UntagStreamCommand;
import java.util.Map;
import java.util.TreeMap;

/** Removes tags of a stream or of a registered consumer; unknown keys are ignored. */
final class UntagStreamHandler {

    private UntagStreamHandler() {}

    static Outcome handle(MetadataImage image, UntagStreamCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        if (stream.status() == StreamStatus.DELETING) {
            return CommandRefusals.notActive(stream);
        }
        ConsumerInfo consumer = stream.consumers().get(command.getConsumerName());
        if (consumer == null && !command.getConsumerName().isEmpty()) {
            return CommandRefusals.consumerNotFound(stream.name(), command.getConsumerName());
        }
        Map<String, String> before = consumer == null ? stream.tags() : consumer.tags();
        Map<String, String> tags = new TreeMap<>(before);
        tags.keySet().removeAll(command.getKeysList());
        if (tags.equals(before)) {
            return Outcome.UNCHANGED;
        }
        return consumer == null
                ? Outcome.done(StreamHeads.withTags(stream, tags))
                : Outcome.done(MetadataRecords.consumer(stream.uid(), consumer.withTags(tags)));
    }
}
