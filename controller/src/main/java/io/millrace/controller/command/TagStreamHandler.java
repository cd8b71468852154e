package io.millrace.controller.command;

import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.proto.storage.v1.TagStreamCommand;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Adds and overwrites tags of a stream or of a registered consumer. */
final class TagStreamHandler {

    private TagStreamHandler() {}

    static Outcome handle(MetadataImage image, Stamp stamp, TagStreamCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        if (stream.status() == StreamStatus.DELETING) {
            return CommandRefusals.notActive(stream);
        }
        Optional<Refused> refusal = Rules.tags(command.getTagsMap());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        ConsumerInfo consumer = stream.consumers().get(command.getConsumerName());
        if (consumer == null && !command.getConsumerName().isEmpty()) {
            return CommandRefusals.consumerNotFound(stream.name(), command.getConsumerName());
        }
        Map<String, String> before = consumer == null ? stream.tags() : consumer.tags();
        Map<String, String> tags = new TreeMap<>(before);
        tags.putAll(command.getTagsMap());
        if (tags.size() > stamp.quotas().tagsPerStream()) {
            return Rules.tooManyTags(
                    consumer == null ? "stream " + stream.name() : "consumer " + consumer.name(),
                    stamp.quotas().tagsPerStream());
        }
        if (tags.equals(before)) {
            return Outcome.UNCHANGED;
        }
        return consumer == null
                ? Outcome.done(StreamHeads.withTags(stream, tags))
                : Outcome.done(MetadataRecords.consumer(stream.uid(), consumer.withTags(tags)));
    }
}
