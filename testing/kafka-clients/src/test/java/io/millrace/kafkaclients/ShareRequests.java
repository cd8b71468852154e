package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;

/** Builds the requests that configure and administer share groups. */
final class ShareRequests {
    private static final byte GROUP_RESOURCE = 32;

    private ShareRequests() {}

    /** @param configs entries such as {@code name=value} */
    static IncrementalAlterConfigsRequestData configure(String group, String... configs) {
        var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                .setResourceType(GROUP_RESOURCE)
                .setResourceName(group);
        for (String config : configs) {
            String[] parts = config.split("=", 2);
            resource.configs()
                    .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                            .setName(parts[0])
                            .setValue(parts[1]));
        }
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        return request;
    }

    /** Sets configs, which must be valid. */
    static void setConfigs(int port, String group, String... configs) {
        try (RawClient client = new RawClient(port)) {
            assertThat(client.call(configure(group, configs), 1, IncrementalAlterConfigsResponseData.class)
                            .responses())
                    .allMatch(response -> response.errorCode() == 0);
        }
    }

    static DescribeConfigsRequestData config(String group, String name) {
        DescribeConfigsRequestData request = Requests.describeConfigs(group, name);
        request.resources().get(0).setResourceType(GROUP_RESOURCE);
        return request;
    }

    static String value(RawClient client, String group, String name) {
        return client.call(config(group, name), 4, DescribeConfigsResponseData.class)
                .results()
                .get(0)
                .configs()
                .get(0)
                .value();
    }

    static ShareGroupHeartbeatRequestData heartbeat(String group, String member, int epoch, String... topics) {
        return new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(member)
                .setMemberEpoch(epoch)
                .setSubscribedTopicNames(topics.length == 0 ? null : List.of(topics));
    }

    /** @param topic null for all */
    static DescribeShareGroupOffsetsRequestData offsets(String group, String topic) {
        return new DescribeShareGroupOffsetsRequestData()
                .setGroups(List.of(new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId(group)
                        .setTopics(
                                topic == null
                                        ? null
                                        : List.of(
                                                new DescribeShareGroupOffsetsRequestData
                                                                .DescribeShareGroupOffsetsRequestTopic()
                                                        .setTopicName(topic)
                                                        .setPartitions(List.of(0))))));
    }

    static AlterShareGroupOffsetsRequestData alter(String group, String topic, int partition, long offset) {
        AlterShareGroupOffsetsRequestData request = new AlterShareGroupOffsetsRequestData().setGroupId(group);
        request.topics()
                .add(new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic()
                        .setTopicName(topic)
                        .setPartitions(
                                List.of(new AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition()
                                        .setPartitionIndex(partition)
                                        .setStartOffset(offset))));
        return request;
    }

    static DeleteShareGroupOffsetsRequestData delete(String group, String topic) {
        return new DeleteShareGroupOffsetsRequestData()
                .setGroupId(group)
                .setTopics(List.of(new DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic()
                        .setTopicName(topic)));
    }
}
