package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CreateFunctionRequest;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StreamState;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ResourcePolicyRule;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A Deny on a stream covers every way to its records. Each stream has a queue and a consumer. */
class StreamDenyTest {
    private static final Caller ALICE =
            Caller.newBuilder().setPrincipal("user/alice").build();
    private static final String ALLOW_ALL = """
            {"Effect": "Allow", "Action": "*", "Resource": "*"}""";
    private static final String BY_NAME = """
            {"Effect": "Deny", "Action": "kinesis:*", "Resource": "arn:aws:kinesis:*:*:stream/secret"}""";
    private static final String BY_TAG = """
            {"Effect": "Deny", "Action": ["kinesis:GetRecords", "kinesis:SubscribeToShard"], "Resource": "*",
             "Condition": {"StringEquals": {"aws:ResourceTag/class": "secret"}}}""";
    private static final List<String> ALL = List.of("receive", "dead letters", "peek", "function", "subscribe");

    private String streamPolicy = "";
    private ResourcePolicyRule rule = ResourcePolicyRule.ENFORCE;

    @ParameterizedTest
    @ValueSource(strings = {BY_NAME, BY_TAG})
    void aDenyCoversItsStreamAndNoOther(String deny) {
        assertThat(allowed(ALLOW_ALL + "," + deny, "secret")).isEmpty();
        assertThat(allowed(ALLOW_ALL + "," + deny, "open")).isEqualTo(ALL);
    }

    @Test
    void aQueueNeedsNoAllowOnItsStream() {
        assertThat(allowed("""
                {"Effect": "Allow", "Action": "kinesis:*", "Resource": "arn:aws:kinesis:*:*:queue/*"}""", "secret")).containsExactly("receive", "dead letters", "peek");
    }

    @Test
    void theStreamsOwnPolicyCountsOnceItIsEnforced() {
        streamPolicy = """
                {"Version": "2012-10-17", "Statement": {"Effect": "Deny", "Principal": "*", "Action": "kinesis:*",
                 "Resource": "arn:aws:kinesis:us-east-1:000000000000:stream/secret"}}""";
        assertThat(allowed(ALLOW_ALL, "secret")).isEmpty();

        rule = ResourcePolicyRule.REPORT;
        assertThat(allowed(ALLOW_ALL, "secret")).isEqualTo(ALL);
    }

    /** The server that handles the call may already know the queue. */
    @Test
    void anUnknownQueueMayReadAnyStream() {
        assertThat(allowed(ALLOW_ALL + "," + BY_TAG, "new")).containsExactly("subscribe");
        assertThat(allowed(ALLOW_ALL, "new")).isEqualTo(ALL);
    }

    @Test
    void aDenyByTagStillCoversADeletedStream() {
        MetadataImage live = image(ALLOW_ALL + "," + BY_TAG.replace("kinesis:GetRecords", "millrace:PurgeStream"));
        MetadataImage image = MetadataDelta.next(
                live,
                live.version() + 1,
                live.streams().values().stream()
                        .map(stream -> MetadataRecords.stream(
                                MetadataRecords.state(stream).setName(DeletedStreams.reservedName(stream, 1))))
                        .toList());
        try (CallerAuthorization authorization = new CallerAuthorization(
                ConfigLoader.of(Map.of()).gateway(),
                () -> image,
                () -> rule,
                new SimulatedEnvironment(1),
                new CollectorRegistry())) {
            assertThat(List.of("secret", "open"))
                    .filteredOn(name -> authorization.allows(
                            ALICE,
                            "millrace.api.v1.OperationsService/PurgeStream",
                            PurgeStreamRequest.newBuilder().setStreamName(name).build()))
                    .containsExactly("open");
        }
    }

    @Test
    void aCallerWhoMayNotReadCanStillChangeOtherTags() {
        TagStreamRequest.Builder tagging =
                TagStreamRequest.newBuilder().setStreamName("secret").putTags("cost", "7");

        assertThat(allows(BY_TAG, ALICE, "AdminService/TagStream", tagging)).isTrue();
        assertThat(allows(BY_TAG, ALICE, "AdminService/TagStream", tagging.putTags("class", "secret")))
                .isTrue();
        assertThat(allows(BY_TAG, ALICE, "AdminService/TagStream", tagging.putTags("class", "open")))
                .isFalse();
    }

    @Test
    void aDenyOfPollingAllowsSubscriptionsAsInAws() {
        String deny = BY_NAME.replace("kinesis:*\",", "kinesis:GetRecords\",");

        assertThat(allowed(ALLOW_ALL + "," + deny, "secret")).containsExactly("subscribe");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"arn:aws:sts::000000000000:assumed-role/reader/night", "arn:aws:iam::000000000000:group/shops"})
    void aStreamsPolicyCanDenyASessionOrAGroup(String principal) {
        streamPolicy = """
                {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "*", "Resource": "*"},
                               {"Effect": "Deny", "Principal": {"AWS": "%s"}, "Action": "*", "Resource": "*"}]}""".formatted(principal);
        Caller.Builder other = Caller.newBuilder()
                .setPrincipal("role/reader")
                .setAssumedBy("user/alice")
                .setSessionName("day");
        Caller named = other.clone().setSessionName("night").addGroups("shops").build();
        SubscribeRequest.Builder subscription = SubscribeRequest.newBuilder().setStreamName("secret");

        assertThat(allows(ALLOW_ALL, other.build(), "StreamService/Subscribe", subscription))
                .isTrue();
        assertThat(allows(ALLOW_ALL, named, "StreamService/Subscribe", subscription))
                .isFalse();
    }

    private boolean allows(String statement, Caller caller, String method, Message.Builder request) {
        MetadataImage image = image(ALLOW_ALL + "," + statement);
        try (CallerAuthorization authorization = new CallerAuthorization(
                ConfigLoader.of(Map.of()).gateway(),
                () -> image,
                () -> rule,
                new SimulatedEnvironment(1),
                new CollectorRegistry())) {
            return authorization.allows(caller, "millrace.api.v1." + method, request.build());
        }
    }

    private List<String> allowed(String statements, String stream) {
        MetadataImage image = image(statements);
        List<String> allowed = new ArrayList<>();
        try (CallerAuthorization authorization = new CallerAuthorization(
                ConfigLoader.of(Map.of()).gateway(),
                () -> image,
                () -> rule,
                new SimulatedEnvironment(1),
                new CollectorRegistry())) {
            List<String> methods = new ArrayList<>();
            List<Message> requests = new ArrayList<>();
            BiConsumer<String, Message.Builder> call = (method, request) -> {
                methods.add("millrace.api.v1." + method);
                requests.add(request.build());
            };
            String queue = "over-" + stream;
            ReceiveMessagesRequest.Builder receive =
                    ReceiveMessagesRequest.newBuilder().setQueueName(queue);
            call.accept("QueueService/ReceiveMessages", receive);
            call.accept("QueueService/ReceiveMessages", receive.setDeadLetters(true));
            call.accept(
                    "QueueService/PeekMessages",
                    PeekMessagesRequest.newBuilder().setQueueName(queue));
            call.accept(
                    "FunctionService/CreateFunction",
                    CreateFunctionRequest.newBuilder()
                            .setSpec(FunctionSpec.newBuilder().setQueueName(queue)));
            call.accept(
                    "StreamService/Subscribe",
                    SubscribeRequest.newBuilder().setStreamName(stream).setConsumerName("c"));
            for (int i = 0; i < ALL.size(); i++) {
                if (authorization.allows(ALICE, methods.get(i), requests.get(i))) {
                    allowed.add(ALL.get(i));
                }
            }
        }
        return allowed;
    }

    private MetadataImage image(String statements) {
        List<MetadataRecord> records = new ArrayList<>();
        records.add(
                MetadataRecords.policy("own", "{\"Version\": \"2012-10-17\", \"Statement\": [" + statements + "]}"));
        records.add(MetadataRecords.identity(IdentityState.newBuilder()
                .setName(ALICE.getPrincipal())
                .addPolicies("own")
                .build()));
        List<String> streams = List.of("secret", "open");
        for (String name : streams) {
            records.add(MetadataRecords.stream(StreamState.newBuilder()
                    .setUid(900 + streams.indexOf(name))
                    .setName(name)
                    .setStage(MetadataRecords.stage(StreamStatus.ACTIVE))
                    .putTags("class", name)));
            records.add(MetadataRecords.definition(DefinitionState.newBuilder()
                    .setKind(Queues.KIND)
                    .setName("over-" + name)
                    .setId("id-" + name)
                    .setStage(DefinitionStage.DEFINITION_STAGE_ACTIVE)
                    .setStreamName(name)
                    .setSpec(QueueSpec.newBuilder().setStreamName(name).build().toByteString())
                    .build()));
        }
        records.add(MetadataRecords.options(900, StreamOptions.NONE.withPolicy(streamPolicy)));
        MetadataImage cluster = GuardedPort.cluster(FeatureLevels.KNOWN);
        return MetadataDelta.next(cluster, cluster.version() + 1, records);
    }
}
