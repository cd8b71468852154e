package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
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
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Team A may do everything on streams with its tag. Each stream that has or had the name "orders" is judged by its own tags. */
class ReusedNamesTest {
    private static final Caller ALICE =
            Caller.newBuilder().setPrincipal("user/alice").build();
    private static final String POLICY = """
            {"Version": "2012-10-17", "Statement": [
              {"Effect": "Allow", "NotAction": "kinesis:CreateStream", "Resource": "*", "Condition": {"StringEquals": {"aws:ResourceTag/team": "a"}}},
              {"Effect": "Allow", "Action": "kinesis:CreateStream", "Resource": "*", "Condition": {"StringEquals": {"aws:RequestTag/team": "a"}}}]}""";
    private static final List<String> ALL = List.of("undelete", "undelete as", "purge", "erase", "layout", "ends");

    private final List<MetadataRecord> records = new ArrayList<>(List.of(
            MetadataRecords.policy("team-a", POLICY),
            MetadataRecords.identity(IdentityState.newBuilder()
                    .setName(ALICE.getPrincipal())
                    .addPolicies("team-a")
                    .build())));

    @Test
    void aTeamManagesItsOwnDeletedStream() {
        deleted(1, Map.of("team", "a"));

        assertThat(allowed(0)).isEqualTo(ALL.subList(0, 4));
        assertThat(allowed(1)).isEqualTo(ALL);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewStreamGivesNothingOnADeletedOne(boolean tagged) {
        deleted(1, tagged ? Map.of("team", "b") : Map.of());
        live(2, "a");
        records.add(MetadataRecords.options(2, StreamOptions.NONE.withPolicy("""
                {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "*", "Resource": "*"}}""")));

        assertThat(allowed(0)).isEmpty();
        assertThat(allowed(1)).isEmpty();
        assertThat(allowed(7)).as("a stream that this server does not know").isEmpty();
    }

    @Test
    void aUidSelectsAmongTheStreamsOfSeveralTeams() {
        deleted(1, Map.of("team", "b"));
        deleted(2, Map.of("team", "a"));

        assertThat(allowed(0)).isEmpty();
        assertThat(allowed(2)).containsExactly("undelete", "undelete as", "purge", "layout", "ends");
    }

    /** The controller may already have deleted the other team's stream. */
    @Test
    void aPurgeWithoutAUidAlsoNeedsTheStreamThatHasTheName() {
        deleted(1, Map.of("team", "a"));
        live(2, "b");

        assertThat(allowed(0)).containsExactly("undelete", "undelete as");
        assertThat(allowed(2)).isEmpty();
    }

    private void deleted(long uid, Map<String, String> tags) {
        records.add(MetadataRecords.stream(
                stream(uid, "~00000000000000%d~%d~orders".formatted(uid, uid)).putAllTags(tags)));
    }

    private void live(long uid, String team) {
        records.add(MetadataRecords.stream(stream(uid, "orders").putTags("team", team)));
    }

    private static StreamState.Builder stream(long uid, String name) {
        return StreamState.newBuilder().setUid(uid).setName(name).setStage(MetadataRecords.stage(StreamStatus.ACTIVE));
    }

    private List<String> allowed(long uid) {
        MetadataImage image = MetadataDelta.next(GuardedPort.cluster(FeatureLevels.KNOWN), 2, records);
        UndeleteStreamRequest undelete = UndeleteStreamRequest.newBuilder()
                .setStreamName("orders")
                .setStreamUid(uid)
                .build();
        List<String> methods = List.of(
                "OperationsService/UndeleteStream",
                "OperationsService/UndeleteStream",
                "OperationsService/PurgeStream",
                "ErasureService/EraseKeys",
                "MirrorStreamService/DescribeLayout",
                "ImportService/DescribeImports");
        List<Message> requests = List.of(
                undelete,
                undelete.toBuilder().setNewName("found").build(),
                PurgeStreamRequest.newBuilder()
                        .setStreamName("orders")
                        .setStreamUid(uid)
                        .build(),
                EraseKeysRequest.newBuilder().setStreamName("orders").build(),
                DescribeLayoutRequest.newBuilder()
                        .setStreamName("orders")
                        .setDeletedUid(uid)
                        .build(),
                DescribeImportsRequest.newBuilder()
                        .setStreamName("orders")
                        .setStreamUid(uid)
                        .setDeleted(true)
                        .build());
        try (CallerAuthorization authorization = new CallerAuthorization(
                ConfigLoader.of(Map.of()).gateway(),
                () -> image,
                () -> ResourcePolicyRule.ENFORCE,
                new SimulatedEnvironment(1),
                new CollectorRegistry())) {
            // The last two calls concern a deleted stream only with its UID.
            return IntStream.range(0, ALL.size() - (uid == 0 ? 2 : 0))
                    .filter(i -> authorization.allows(ALICE, "millrace.api.v1." + methods.get(i), requests.get(i)))
                    .mapToObj(ALL::get)
                    .toList();
        }
    }
}
