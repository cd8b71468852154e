package io.millrace.controller.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.ConsumerInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.PutPolicyCommand;

/** Sets the resource policy of a stream or of a registered consumer, or removes it. */
final class PutPolicyHandler {

    private PutPolicyHandler() {}

    static Outcome handle(MetadataImage image, PutPolicyCommand command) {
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
