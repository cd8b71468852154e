package io.millrace.controller.stream.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.PutPolicyCommand;
import io.millrace.proto.storage.v1.TagStreamCommand;
import io.millrace.proto.storage.v1.UntagStreamCommand;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Decides the commands about the tags and resource policies of streams and their consumers. */
public final class TagHandlers {

    private TagHandlers() {}

    /** Adds and overwrites tags of a stream or of a registered consumer. */
    public static Outcome tag(MetadataImage image, Stamp stamp, TagStreamCommand command) {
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

    /** Removes tags of a stream or of a registered consumer; unknown keys are ignored. */
    public static Outcome untag(MetadataImage image, UntagStreamCommand command) {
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

    /** Sets the resource policy of a stream or of a registered consumer, or removes it. */
    public static Outcome putPolicy(MetadataImage image, PutPolicyCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        ConsumerInfo consumer = stream.consumers().get(command.getConsumerName());
        if (consumer == null && !command.getConsumerName().isEmpty()) {
            return CommandRefusals.consumerNotFound(stream.name(), command.getConsumerName());
        }
        String before = consumer == null ? stream.options().policy() : consumer.policy();
        if (before.equals(command.getPolicy())) {
            return command.getPolicy().isEmpty() ? noPolicy(command) : Outcome.UNCHANGED;
        }
        return Outcome.done(
                consumer == null
                        ? MetadataRecords.options(stream.uid(), stream.options().withPolicy(command.getPolicy()))
                        : MetadataRecords.consumer(stream.uid(), consumer.withPolicy(command.getPolicy())));
    }

    private static Outcome noPolicy(PutPolicyCommand command) {
        String resource = command.getConsumerName().isEmpty()
                ? "stream " + command.getStreamName()
                : "consumer " + command.getConsumerName() + " of stream " + command.getStreamName();
        return new Outcome.Refused(ErrorCode.RESOURCE_NOT_FOUND, "No resource policy found for " + resource + ".");
    }
}
