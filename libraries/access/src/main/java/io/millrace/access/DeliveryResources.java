package io.millrace.access;

import com.google.protobuf.Message;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.BeginOutputRequest;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.CommitOutputRequest;
import io.millrace.proto.api.v1.DeleteGroupRequest;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Optional;

/** The consumer groups and streams that servers keep for deliveries and functions. Others with such names are ordinary ones. */
public final class DeliveryResources {
    private static final String GROUP_PREFIX = Deliveries.group("");
    private static final String STREAM_PREFIX = Deliveries.ownStream("");

    private DeliveryResources() {}

    /** The delivery that keeps the records put into it in this stream. */
    public static Optional<DefinitionState> ownerOfStream(MetadataImage image, String stream) {
        return deliveryNamedBy(stream)
                .flatMap(name -> image.definitions().find(Deliveries.KIND, name))
                .filter(DefinitionState::getOwnsStream);
    }

    /** Name of the delivery that would own a stream of this name. */
    public static Optional<String> deliveryNamedBy(String stream) {
        return after(STREAM_PREFIX, stream);
    }

    /** Why only servers may make this call, whatever policies say; empty if others may. */
    public static Optional<String> refusal(MetadataImage image, Message request) {

        String group = changedGroup(request);
        Optional<DefinitionState> function = Functions.ownerOfGroup(image, group);
        if (function.isPresent()) {
            return Optional.of("Consumer group " + group + " belongs to function "
                    + function.get().getName()
                    + ", and only servers may join or change it. Give an application a group with another name;"
                    + " control the function with `millrace function`.");
        }
        return after(GROUP_PREFIX, group)
                .filter(name -> image.definitions().find(Deliveries.KIND, name).isPresent())
                .map(name -> "Consumer group " + group + " belongs to delivery " + name
                        + ", and only servers may join or change it. Give an application a group with another name;"
                        + " control the delivery with `millrace delivery`.");
    }

    private static String changedGroup(Message request) {
        if (request instanceof WorkerMessage worker) {
            return worker.getJoin().getGroupName();
        }
        if (request instanceof CheckpointRequest checkpoint) {
            return checkpoint.getGroupName();
        }
        if (request instanceof BeginOutputRequest begin) {
            return begin.getGroupName();
        }
        if (request instanceof CommitOutputRequest commit) {
            return commit.getGroupName();
        }
        if (request instanceof ResetGroupOffsetsRequest reset) {
            return reset.getGroupName();
        }
        return request instanceof DeleteGroupRequest delete ? delete.getGroupName() : "";
    }

    private static Optional<String> after(String prefix, String name) {
        return name.startsWith(prefix) ? Optional.of(name.substring(prefix.length())) : Optional.empty();
    }
}
