package io.millrace.common.function;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Optional;

/** How functions are stored among the definitions, and how the public API shows them. */
public final class Functions {

    /** The kind of their definitions. */
    public static final String KIND = "function";

    /** The prefix of the names of their consumer groups. */
    public static final String GROUP_PREFIX = KIND + ".";

    /** The longest reason that a server may report, in characters. */
    public static final int MAX_REASON = 500;

    /** The largest state of a tumbling window, in bytes of JSON. */
    public static final int MAX_WINDOW_STATE = 64 << 10;

    /** The largest stored progress of a shard, in bytes. */
    public static final int MAX_PROGRESS = MAX_WINDOW_STATE + (32 << 10);

    private Functions() {}

    /** Returns the name in {@code delivery.functions} to which a name or the ARN of a Lambda function refers, with or without a version. */
    public static String handlerName(String function) {
        return function.replaceFirst(".*:function:", "").replaceFirst(":.*", "");
    }

    /** Finds a function by its name or, failing that, by its ID. */
    public static Optional<DefinitionState> find(Definitions definitions, String nameOrId) {
        return definitions
                .find(KIND, nameOrId)
                .or(() -> definitions.of(KIND).stream()
                        .filter(definition -> definition.getId().equals(nameOrId))
                        .findFirst());
    }

    /** Returns all functions with their stored settings, in the order of their names. */
    public static List<FunctionInfo> in(MetadataImage image) {
        return image.definitions().of(KIND).stream().map(Functions::info).toList();
    }

    /** Returns the name of the consumer group that holds a function's positions and counts. */
    public static String group(String function) {
        return GROUP_PREFIX + function;
    }

    /** Returns the function to which a consumer group belongs. A user's group can have such a name too. */
    public static Optional<DefinitionState> ownerOfGroup(MetadataImage image, String group) {
        return group.startsWith(GROUP_PREFIX)
                ? image.definitions().find(KIND, group.substring(GROUP_PREFIX.length()))
                : Optional.empty();
    }

    /** Returns the ARN by which policies and Lambda's API name a function. */
    public static String arn(String region, String account, String name) {
        return "arn:aws:lambda:" + region + ":" + account + ":event-source-mapping:" + name;
    }

    /** Returns the stored settings, which include secrets. */
    public static FunctionSpec spec(DefinitionState definition) {
        try {
            return FunctionSpec.parseFrom(definition.getSpec());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the definition of function " + definition.getName() + " is unreadable", e);
        }
    }

    /** Returns a function with its stored settings, and without counts. */
    public static FunctionInfo info(DefinitionState definition) {
        return FunctionInfo.newBuilder()
                .setName(definition.getName())
                .setId(definition.getId())
                .setVersion(definition.getVersion())
                .setCreatedMillis(definition.getCreatedMillis())
                .setUpdatedMillis(definition.getUpdatedMillis())
                .setSpec(spec(definition))
                .setStatus(status(definition))
                .setStatusReason(definition.getStageReason())
                .putAllTags(definition.getTagsMap())
                .build();
    }

    private static FunctionStatus status(DefinitionState definition) {
        return switch (definition.getStage()) {
            case DEFINITION_STAGE_CREATING -> FunctionStatus.FUNCTION_CREATING;
            case DEFINITION_STAGE_ACTIVE -> FunctionStatus.FUNCTION_ACTIVE;
            case DEFINITION_STAGE_PAUSED -> FunctionStatus.FUNCTION_PAUSED;
            case DEFINITION_STAGE_UPDATING -> FunctionStatus.FUNCTION_UPDATING;
            case DEFINITION_STAGE_DELETING -> FunctionStatus.FUNCTION_DELETING;
            case DEFINITION_STAGE_FAILED -> FunctionStatus.FUNCTION_FAILED;
            case DEFINITION_STAGE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "definition stage " + definition.getStageValue() + " is not supported by this version");
        };
    }

    /** Returns the ARN of the Lambda function for which a handler stands. One with a URL has the function's own name. */
    public static String handlerArn(String region, String account, FunctionInfo function) {
        String handler = function.getSpec().getHandler();
        return handler.startsWith("arn:")
                ? handler
                : "arn:aws:lambda:" + region + ":" + account + ":function:"
                        + (handler.isEmpty() ? function.getName() : handler.replaceFirst(".*:function:", ""));
    }

    /** Returns the queue that a function reads, or the empty string. */
    public static String queueName(DefinitionState function) {
        return spec(function).getQueueName();
    }

    /**
     * Returns the age beyond which a function needs no record, or 0 if it has none or the definition is of another kind. A function with a
     * failure destination still has to write its old records there.
     */
    public static long maxAgeMillis(DefinitionState definition) {
        FunctionSpec spec = definition.getKind().equals(KIND) ? spec(definition) : FunctionSpec.getDefaultInstance();
        return spec.hasOnFailure() ? 0 : spec.getMaxAgeSeconds() * 1000L;
    }
}
