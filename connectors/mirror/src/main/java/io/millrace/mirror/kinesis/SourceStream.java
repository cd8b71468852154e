package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.millrace.access.ArnScope;
import io.millrace.access.policy.PolicyDocument;
import io.millrace.access.policy.PolicyType;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.LayoutShard;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Describes the stream in Kinesis and its shards. Calls block.
 *
 * @param kinesis the service
 * @param name the name of the stream
 */
record SourceStream(AwsCalls kinesis, String name) {
    /** Emulators of Kinesis lack the operation. */
    private static final Pattern NO_POLICY =
            Pattern.compile("failed with (ResourceNotFound|UnknownOperation)Exception");

    JsonNode summary() {
        return kinesis.call("DescribeStreamSummary", Map.of("StreamName", name)).path("StreamDescriptionSummary");
    }

    /** Returns a sentence if the stream's resource policy may keep somebody from reading it. */
    Optional<String> denies(String arn) {
        String subject = "The resource policy of stream " + name;
        String policy;
        try {
            policy = kinesis.call("GetResourcePolicy", Map.of("ResourceARN", arn))
                    .path("Policy")
                    .asText("");
        } catch (MigrationException e) {
            return NO_POLICY.matcher(String.valueOf(e.getMessage())).find()
                    ? Optional.empty()
                    : Optional.of(subject + " may deny reading it, and looking at it needs kinesis:GetResourcePolicy ("
                            + e.getMessage() + ").");
        }
        return mayDeny(policy, arn)
                ? Optional.of(subject + " has a Deny that may cover reading it.")
                : Optional.empty();
    }

    /** Amazon accepts documents that Millrace does not, and returns an empty one if there is none. */
    private static boolean mayDeny(String policy, String arn) {
        try {
            return PolicyDocument.parse(PolicyType.RESOURCE, policy).mayDeny(ArnScope.readActions(false), arn);
        } catch (MillraceException unsupported) {
            return policy.contains("\"Deny\"");
        }
    }

    /** Returns all shards in the order of their numbers. */
    List<LayoutShard> listShards() {
        List<LayoutShard> listed = new ArrayList<>();
        Map<String, String> request = Map.of("StreamName", name);
        while (true) {
            JsonNode page = kinesis.call("ListShards", request);
            page.path("Shards").forEach(shard -> listed.add(shard(shard)));
            if (!page.hasNonNull("NextToken")) {
                listed.sort(Comparator.comparingInt(LayoutShard::getNumber));
                return listed;
            }
            request = Map.of("NextToken", page.get("NextToken").asText());
        }
    }

    private static LayoutShard shard(JsonNode shard) {
        JsonNode range = shard.path("HashKeyRange");
        LayoutShard.Builder result = LayoutShard.newBuilder()
                .setNumber(number(shard.path("ShardId").asText()))
                .setStartingHashKey(ByteString.copyFrom(
                        HashKey.parse(range.path("StartingHashKey").asText()).toBytes()))
                .setEndingHashKey(ByteString.copyFrom(
                        HashKey.parse(range.path("EndingHashKey").asText()).toBytes()))
                .setClosed(shard.path("SequenceNumberRange").hasNonNull("EndingSequenceNumber"));
        for (String parent : List.of("ParentShardId", "AdjacentParentShardId")) {
            if (shard.hasNonNull(parent)) {
                result.addParents(number(shard.get(parent).asText()));
            }
        }
        return result.build();
    }

    static int number(String shardId) {
        return Integer.parseInt(shardId.substring(shardId.indexOf('-') + 1));
    }

    static String id(int number) {
        return new ShardId(number).toString();
    }
}
