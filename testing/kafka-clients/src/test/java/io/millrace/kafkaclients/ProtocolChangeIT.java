package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group that is reading changes its protocol and back, one member at a time. MixedGroupTest has the faults. */
class ProtocolChangeIT {

    private static final int PARTITIONS = 4;

    @SharedCluster
    private static TestCluster cluster;

    private final List<String> sent = new ArrayList<>();
    private final List<GroupMember> members = new ArrayList<>();

    @AfterEach
    void stop() {
        members.forEach(GroupMember::close);
    }

    @ParameterizedTest
    @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
    void everyRecordIsReadOnce(String name) throws Exception {
        Map<String, ?> classic = Map.of(
                "group.id",
                name,
                "heartbeat.interval.ms",
                100,
                "partition.assignment.strategy",
                "org.apache.kafka.clients.consumer." + name);
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(name, PARTITIONS, (short) 1)))
                    .all()
                    .get();
            GroupMember first = join(name, classic);
            share(name, first);

            GroupMember upgraded = join(name, Map.of("group.id", name, "group.protocol", "consumer"));
            share(name, first, upgraded);
            assertThat(describe(admin, name).members())
                    .extracting(member -> member.upgraded().orElseThrow())
                    .containsExactlyInAnyOrder(true, false);

            first.close();
            GroupMember rolledBack = join(name, classic);
            share(name, upgraded, rolledBack);

            upgraded.close();
            share(name, rolledBack);
            Await.until("the group is classic", () -> describe(admin, name).type() == GroupType.CLASSIC);
            share(name, rolledBack);
        }
    }

    private GroupMember join(String topic, Map<String, ?> settings) {
        GroupMember member = new GroupMember(
                cluster.kafka().consumer(settings),
                (consumer, listener) -> consumer.subscribe(List.of(topic), listener));
        members.add(member);
        return member;
    }

    /** Waits until the members have equal shares, and checks that they read a new record of each partition and no old one. */
    private void share(String topic, GroupMember... running) {
        for (GroupMember member : running) {
            member.awaitPartitions(PARTITIONS / running.length);
        }
        try (var producer = cluster.kafka().producer(Map.of())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                String value = "v" + sent.size();
                sent.add(value);
                producer.send(new ProducerRecord<>(topic, partition, "k", value));
            }
        }
        running[0].await("all records are read", () -> read().containsAll(sent));
        assertThat(read()).doesNotHaveDuplicates();
    }

    private List<String> read() {
        return members.stream().flatMap(member -> member.values.stream()).toList();
    }

    private static ConsumerGroupDescription describe(Admin admin, String group) {
        return admin.describeConsumerGroups(List.of(group))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .get(group);
    }
}
