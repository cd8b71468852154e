package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsumerGroupConfigsIT {
    private static final String SESSION = "consumer.session.timeout.ms";

    @Test
    void aGroupsConfigsReplaceTheServersTimes(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.builder(directory)
                        .setting("kafka.consumer-session-timeout", "1h")
                        .start();
                RawClient client = new RawClient(cluster.config(0).kafka().port())) {
            assertThat(configure(client, SESSION + "=1000"))
                    .contains("is 1000, but must exceed consumer.heartbeat.interval.ms, which is 2000");
            assertThat(configure(client, SESSION + "=1000", "consumer.heartbeat.interval.ms=300"))
                    .isNull();
            assertThat(session(client, "quick")).isEqualTo("1000");
            assertThat(session(client, "plain")).isEqualTo("3600000");

            assertThat(join(client, "plain").heartbeatIntervalMs()).isEqualTo(2000);
            assertThat(join(client, "quick").heartbeatIntervalMs()).isEqualTo(300);

            Await.until(
                    "the silent member is removed", () -> !emptyGroups(client).isEmpty());
            assertThat(emptyGroups(client)).containsExactly("quick");
        }
    }

    private static String configure(RawClient client, String... configs) {
        return client.call(ShareRequests.configure("quick", configs), 1, IncrementalAlterConfigsResponseData.class)
                .responses()
                .get(0)
                .errorMessage();
    }

    private static String session(RawClient client, String group) {
        return client.call(ShareRequests.config(group, SESSION), 4, DescribeConfigsResponseData.class)
                .results()
                .get(0)
                .configs()
                .get(0)
                .value();
    }

    private static ConsumerGroupHeartbeatResponseData join(RawClient client, String group) {
        return client.call(
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId("member")
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of("orders"))
                        .setTopicPartitions(List.of()),
                1,
                ConsumerGroupHeartbeatResponseData.class);
    }

    private static List<String> emptyGroups(RawClient client) {
        return client
                .call(new ListGroupsRequestData().setStatesFilter(List.of("Empty")), 5, ListGroupsResponseData.class)
                .groups()
                .stream()
                .map(ListGroupsResponseData.ListedGroup::groupId)
                .toList();
    }
}
