package io.millrace.controller.stream.command;

import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.ConsumerCommand;
import java.util.List;
import java.util.Optional;

/** Decides the commands about a stream's registered consumers. */
public final class ConsumerHandlers {

    private ConsumerHandlers() {}

    /** Registers a consumer, which is usable at once. */
    public static Outcome register(MetadataImage image, Stamp stamp, ConsumerCommand command) {
        Optional<Refused> malformed = Rules.name(command.getConsumerName(), "consumerName")
                .or(() -> Rules.tags(command.getTagsMap()))
                .or(() -> tooManyTags(command, stamp.quotas().tagsPerStream()));
        if (malformed.isPresent()) {
            return malformed.get();
        }
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        return switch (stream.status()) {
            case CREATING, DELETING -> CommandRefusals.notActive(stream);
            case ACTIVE, UPDATING -> register(stamp, stream, command);
        };
    }

    private static Optional<Refused> tooManyTags(ConsumerCommand command, int limit) {
        return command.getTagsMap().size() <= limit
                ? Optional.empty()
                : Optional.of(Rules.tooManyTags("consumer " + command.getConsumerName(), limit));
    }

    private static Outcome register(Stamp stamp, StreamInfo stream, ConsumerCommand command) {
        String name = command.getConsumerName();
        if (stream.consumers().containsKey(name)) {
            return CommandRefusals.inUse("Consumer " + name + " of stream " + stream.name() + " under account "
                    + CommandRefusals.ACCOUNT + " already exists.");
        }
        int limit = stamp.quotas().consumersPerStream();
        if (stream.consumers().size() >= limit) {
            return CommandRefusals.limit("Stream " + stream.name() + " under account " + CommandRefusals.ACCOUNT
                    + " has " + stream.consumers().size() + " registered consumers; the limit is " + limit + ".");
        }
        ConsumerInfo consumer = new ConsumerInfo(name, stamp.nowMillis(), command.getTagsMap(), "");
        return new Outcome.Accepted(
                List.of(MetadataRecords.consumer(stream.uid(), consumer)), new Response.ConsumerRegistered(consumer));
    }

    /** Removes a registered consumer at once. */
    public static Outcome deregister(MetadataImage image, ConsumerCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        if (!stream.consumers().containsKey(command.getConsumerName())) {
            return CommandRefusals.consumerNotFound(stream.name(), command.getConsumerName());
        }
        return Outcome.done(MetadataRecords.consumerGone(stream.uid(), command.getConsumerName()));
    }
}
