package io.millrace.controller.stream;

import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.DeleteResourcePolicyRequest;
import io.millrace.proto.api.v1.DeleteStreamRequest;
import io.millrace.proto.api.v1.DeregisterConsumerRequest;
import io.millrace.proto.api.v1.MergeShardsRequest;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.RegisterConsumerRequest;
import io.millrace.proto.api.v1.SplitShardRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.api.v1.UntagStreamRequest;
import io.millrace.proto.api.v1.UpdateRetentionRequest;
import io.millrace.proto.api.v1.UpdateShardCountRequest;
import io.millrace.proto.api.v1.UpdateStreamModeRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RetentionChange;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;

/** Requests of the admin API as commands. Throws MillraceException for what cannot even be a command. */
public final class AdminCommands {

    private static final Duration DEFAULT_RETENTION = Duration.ofHours(24);
    private static final int DEFAULT_RECORD_KIB = 1024;

    /** What an on-demand stream of the real service begins with. */
    private static final int ON_DEMAND_SHARDS = 4;

    /** Far beyond any limit, and far below overflow. */
    private static final long MAX_RETENTION_SECONDS = Duration.ofDays(365_000).toSeconds();

    /** Characters of a policy, as the real service has it. */
    private static final int MAX_POLICY = 20_480;

    private static final String HASH_KEY = "0|([1-9]\\d{0,38})";

    private AdminCommands() {}

    public static MetadataEntry createStream(CreateStreamRequest request) {
        StreamMode mode = createMode(request);
        return MetadataCommands.createStream(
                request.getStreamName(),
                request.getShardCount() == 0 ? defaultShards(mode) : atMostInt(request.getShardCount()),
                request.getRetentionSeconds() == 0 ? DEFAULT_RETENTION : retention(request.getRetentionSeconds()),
                request.getMaxRecordSizeKib() == 0 ? DEFAULT_RECORD_KIB : atMostInt(request.getMaxRecordSizeKib()),
                tags(request.getTagsMap()),
                mode,
                StreamOptions.NONE
                        .withWarmThroughput(atMostInt(request.getWarmThroughputMibps()))
                        .withDistribution(StreamOptionMessages.distribution(request.getRecordDistribution())));
    }

    private static int defaultShards(StreamMode mode) {
        return mode == StreamMode.ON_DEMAND ? ON_DEMAND_SHARDS : 1;
    }

    private static StreamMode createMode(CreateStreamRequest request) {
        return switch (request.getMode()) {
            case STREAM_MODE_UNSPECIFIED, PROVISIONED -> StreamMode.PROVISIONED;
            case ON_DEMAND -> StreamMode.ON_DEMAND;
            case UNRECOGNIZED -> throw unknownMode(request.getModeValue());
        };
    }

    static MetadataEntry updateStreamMode(UpdateStreamModeRequest request) {
        StreamMode mode = switch (request.getMode()) {
            case PROVISIONED -> StreamMode.PROVISIONED;
            case ON_DEMAND -> StreamMode.ON_DEMAND;
            case STREAM_MODE_UNSPECIFIED, UNRECOGNIZED -> throw unknownMode(request.getModeValue());
        };
        return MetadataCommands.updateStreamMode(request.getStreamName(), mode);
    }

    private static MillraceException unknownMode(int value) {
        return CommandRefusals.constraint(
                        value == 0 ? "" : value,
                        "streamModeDetails.streamMode",
                        "satisfy enum value set: [PROVISIONED, ON_DEMAND]")
                .exception();
    }

    static MetadataEntry deleteStream(DeleteStreamRequest request) {
        return MetadataCommands.deleteStream(request.getStreamName(), request.getEnforceConsumerDeletion());
    }

    /** @param image knows the shard's range, which the refusal of a key that is above all hash keys names */
    static MetadataEntry splitShard(SplitShardRequest request, MetadataImage image) {
        ShardId shard = Queries.shardId(request.getStreamName(), request.getShardId());
        return MetadataCommands.splitShard(request.getStreamName(), shard, splitKey(request, shard, image));
    }

    static MetadataEntry mergeShards(MergeShardsRequest request) {
        return MetadataCommands.mergeShards(
                request.getStreamName(),
                Queries.shardId(request.getStreamName(), request.getShardId()),
                Queries.shardId(request.getStreamName(), request.getAdjacentShardId()));
    }

    static MetadataEntry updateShardCount(UpdateShardCountRequest request) {
        return MetadataCommands.updateShardCount(request.getStreamName(), atMostInt(request.getTargetShardCount()));
    }

    static MetadataEntry updateRetention(UpdateRetentionRequest request) {
        return MetadataCommands.updateRetention(
                request.getStreamName(), retention(request.getRetentionSeconds()), direction(request));
    }

    static MetadataEntry tagStream(TagStreamRequest request) {
        return MetadataCommands.tagStream(
                request.getStreamName(), request.getConsumerName(), tags(request.getTagsMap()));
    }

    static MetadataEntry untagStream(UntagStreamRequest request) {
        return MetadataCommands.untagStream(request.getStreamName(), request.getConsumerName(), request.getKeysList());
    }

    static MetadataEntry registerConsumer(RegisterConsumerRequest request) {
        return MetadataCommands.registerConsumer(
                request.getStreamName(), request.getConsumerName(), tags(request.getTagsMap()));
    }

    static MetadataEntry deregisterConsumer(DeregisterConsumerRequest request) {
        return MetadataCommands.deregisterConsumer(request.getStreamName(), request.getConsumerName());
    }

    static MetadataEntry putPolicy(PutResourcePolicyRequest request) {
        if (request.getPolicy().isBlank() || request.getPolicy().length() > MAX_POLICY) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The policy has " + request.getPolicy().length() + " characters; it must have 1 to " + MAX_POLICY
                            + ".");
        }
        PolicyDocument.checkNew(PolicyType.RESOURCE, request.getPolicy());
        return MetadataCommands.putPolicy(
                request.getResource().getStreamName(), request.getResource().getConsumerName(), request.getPolicy());
    }

    static MetadataEntry deletePolicy(DeleteResourcePolicyRequest request) {
        return MetadataCommands.putPolicy(
                request.getResource().getStreamName(), request.getResource().getConsumerName(), "");
    }

    private static RetentionChange direction(UpdateRetentionRequest request) {
        return switch (request.getDirection()) {
            case ANY_DIRECTION -> RetentionChange.RETENTION_CHANGE_ANY;
            case INCREASE -> RetentionChange.RETENTION_CHANGE_INCREASE;
            case DECREASE -> RetentionChange.RETENTION_CHANGE_DECREASE;
            case UNRECOGNIZED ->
                throw new MillraceException(
                        ErrorCode.VALIDATION, "retention direction " + request.getDirectionValue() + " is not known");
        };
    }

    private static HashKey splitKey(SplitShardRequest request, ShardId shard, MetadataImage image) {
        String decimal = request.getNewStartingHashKey();
        try {
            return HashKey.parse(decimal);
        } catch (MillraceException notAKey) {
            if (!decimal.matches(HASH_KEY)) {
                throw CommandRefusals.constraint(
                                decimal, "newStartingHashKey", "satisfy regular expression pattern: " + HASH_KEY)
                        .exception();
            }
            StreamInfo stream = Queries.stream(image, request.getStreamName());
            throw stream.shard(shard)
                    .map(known -> CommandRefusals.badSplitKey(stream.name(), known, decimal))
                    .orElseGet(() -> CommandRefusals.shardNotFound(stream.name(), shard.toString()))
                    .exception();
        }
    }

    /** The rule in the log lets tabs and ends of lines through, and must go on to decide as it did; here they are refused. */
    public static Map<String, String> tags(Map<String, String> tags) {
        if (Stream.concat(tags.keySet().stream(), tags.values().stream()).anyMatch(AdminCommands::hasControl)) {
            throw CommandRefusals.badTagCharacters().exception();
        }
        return tags;
    }

    /** Whether a text has characters that nobody can see, and terminals obey. */
    static boolean hasControl(String text) {
        return text.chars().anyMatch(Character::isISOControl);
    }

    /** Unsigned on the wire; what does not fit is refused by the limits. */
    static int atMostInt(int unsigned) {
        return unsigned < 0 ? Integer.MAX_VALUE : unsigned;
    }

    private static Duration retention(long unsignedSeconds) {
        boolean huge = unsignedSeconds < 0 || unsignedSeconds > MAX_RETENTION_SECONDS;
        return Duration.ofSeconds(huge ? MAX_RETENTION_SECONDS : unsignedSeconds);
    }
}
