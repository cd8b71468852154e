package io.millrace.controller.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.ConsumerCommand;

/** Removes a registered consumer at once. */
final class DeregisterConsumerHandler {

    private DeregisterConsumerHandler() {}

    static Outcome handle(MetadataImage image, ConsumerCommand command) {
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
