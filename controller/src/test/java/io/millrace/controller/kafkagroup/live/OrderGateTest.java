package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.Partitions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The stream has one shard with 100 offsets, which is split into the partitions 0 and 1. */
class OrderGateTest {

    private static final String TOPIC = "s";
    private static final StartSearches.Client CLIENT = new StartSearches.Client("user/ann", "10.0.0.1", "rdkafka");
    private static final Duration STEP = Duration.ofSeconds(5);

    private final KafkaRig rig = new KafkaRig();
    private final Map<String, Member> members = new HashMap<>();

    /** The offset after the last record of each closed shard. */
    private long recordsEnd = 100;

    private boolean available = true;

    private record Member(StartSearches.Client client, int epoch) {}

    OrderGateTest() {
        rig.world.stream(TOPIC, 1);
        rig.world.accept(MetadataCommands.updateShardCount(TOPIC, 2));
        rig.world.finish(TOPIC, shard -> 100);
    }

    @Test
    void aWaitingCallEndsWithTheCommitOfTheParent() {
        join("g", CLIENT);
        commit("g", 0, 99);
        CompletableFuture<OrderGate.Answer> call = ask(CLIENT, 1, 0);
        pass(Duration.ofSeconds(1));
        assertThat(call).isNotDone();
        assertThat(note("g", 1)).contains("is held", "offset 100 in partition 0");
        assertThat(ask(CLIENT, 0, 100))
                .as("the child in the parent's partition")
                .isDone();

        commit("g", 0, 100);
        pass(Duration.ZERO);

        assertThat(call.getNow(null).readable()).containsExactly(0);
        assertThat(note("g", 1)).isEmpty();
    }

    @Test
    void offsetsWithoutRecordsNeedNoCommit() {
        join("g", CLIENT);
        commit("g", 0, 90);
        assertThat(isReadWithin(CLIENT, STEP)).isFalse();
        recordsEnd = 90;
        assertThat(isReadWithin(CLIENT, STEP)).isTrue();
        assertThat(note("g", 1)).isEmpty();
    }

    @Test
    void aSlowGroupIsNeverReleasedAndOneThatStopsCommittingIs() {
        join("g", CLIENT);
        for (int offset = 1; offset < 5; offset++) {
            commit("g", 0, offset);
            assertThat(isReadWithin(CLIENT, Duration.ofMinutes(4))).isFalse();
        }
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(2))).isTrue();
        assertThat(note("g", 1)).contains("was released", "no new offset in partition 0 for 5 min");
        assertThat(rig.coordinator.order().releases().count(OrderReleases.Cause.NO_COMMITS))
                .isEqualTo(1);
    }

    @Test
    void aGroupThatWorksThroughAnotherTopicFirstIsHeldForHalfAnHour() {
        rig.world.stream("tail", 1);
        join("g", CLIENT);
        lookUp("g", KafkaStartPosition.KAFKA_START_EARLIEST);
        for (int offset = 1; offset <= 7; offset++) {
            assertThat(isReadWithin(CLIENT, Duration.ofMinutes(1))).isFalse();
            commit("g", "tail", 0, offset);
            assertThat(isReadWithin(CLIENT, Duration.ofMinutes(3))).isFalse();
        }
        commit("g", "tail", 0, 8);
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(3))).isTrue();
        assertThat(note("g", 1)).contains("was released", "for 30 min");
    }

    @Test
    void progressInOneParentKeepsTheGroupWaitingForTheOther() {
        for (int shards : List.of(4, 2, 1)) {
            rig.world.accept(MetadataCommands.updateShardCount(TOPIC, shards));
            rig.world.finish(TOPIC, shard -> 100);
        }
        join("g", CLIENT);
        commit("g", 1, 1);
        for (int offset = 101; offset < 105; offset++) {
            commit("g", 0, offset);
            assertThat(isReadWithin(
                            CLIENT,
                            Partitions.all(rig.world.stream(TOPIC)).stream()
                                    .filter(partition -> !partition.isIdle())
                                    .findFirst()
                                    .orElseThrow()
                                    .number(),
                            Duration.ofMinutes(4)))
                    .isFalse();
        }
        assertThat(rig.coordinator.order().releases().count(OrderReleases.Cause.NO_COMMITS))
                .isZero();
    }

    @Test
    void anUnavailableParentIsNotGivenUp() {
        available = false;
        join("g", CLIENT);
        commit("g", 0, 1);
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(20))).isFalse();
    }

    @Test
    void aGroupThatBeganAtTheEndSkipsOlderRecords() {
        join("g", CLIENT);
        lookUp("g", KafkaStartPosition.KAFKA_START_LATEST);
        assertThat(isReadWithin(CLIENT, STEP)).isTrue();
        assertThat(note("g", 1)).isEmpty();
    }

    @Test
    void aGroupThatBeganAtTheStartHasFiveMinutesForItsFirstCommit() {
        join("g", CLIENT);
        lookUp("g", KafkaStartPosition.KAFKA_START_EARLIEST);
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(4))).isFalse();
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(2))).isTrue();
    }

    @Test
    void aGroupThatMayHaveSkippedTheParentWaitsAMinute() {
        join("g", CLIENT);
        assertThat(isReadWithin(CLIENT, Duration.ofSeconds(50))).isFalse();
        assertThat(isReadWithin(CLIENT, Duration.ofSeconds(20))).isTrue();
    }

    @Test
    void anotherUsersGroupHoldsNothingBack() {
        join("g", CLIENT);
        join("other", new StartSearches.Client("user/eve", CLIENT.host(), CLIENT.id()));
        commit("other", 0, 1);
        commit("g", 0, 100);
        assertThat(isReadWithin(CLIENT, STEP)).isTrue();
    }

    @Test
    void groupsThatLookAlikeWaitForEachOtherButNotForever() {
        join("fast", CLIENT);
        join("slow", CLIENT);
        commit("fast", 0, 100);
        for (int offset = 1; offset < 5; offset++) {
            commit("slow", 0, offset);
            assertThat(isReadWithin(CLIENT, Duration.ofMinutes(1))).isFalse();
        }
        assertThat(note("fast", 1)).contains("is held for another group");
        assertThat(isReadWithin(CLIENT, Duration.ofMinutes(2))).isTrue();
        assertThat(note("slow", 1)).contains("was released", "client.id");
    }

    @Test
    void aGroupThatIsWithinTheShardIsToldFromOneThatReplaysTheStream() {
        join("ahead", CLIENT);
        join("replay", CLIENT);
        commit("ahead", 0, 100);
        commit("ahead", 1, 40);
        assertThat(ask(CLIENT, 1, 40)).isDone();
        for (int offset = 1; offset < 5; offset++) {
            commit("replay", 0, offset);
            assertThat(isReadWithin(CLIENT, Duration.ofMinutes(4))).isFalse();
        }
    }

    @Test
    void aReaderFromAnotherAddressIsReportedUnlessItsClientIdNamesTheGroup() {
        join("g", CLIENT);
        assertThat(ask(new StartSearches.Client(CLIENT.principal(), "10.0.0.2", CLIENT.id()), 1, 0))
                .isDone();
        assertThat(note("g", 1)).contains("was released", "10.0.0.2");

        join("java", new StartSearches.Client(CLIENT.principal(), "10.0.0.1", "consumer-java-1"));
        assertThat(isReadWithin(new StartSearches.Client(CLIENT.principal(), "10.0.0.2", "consumer-java-1"), STEP))
                .isFalse();
    }

    @Test
    void aNewLeaderHoldsAMemberThatItHasNotHeardYet() {
        join("g", CLIENT);
        CompletableFuture<OrderGate.Answer> before = ask(CLIENT, 1, 0);
        rig.failOver();
        assertThat(before).isCompletedExceptionally();
        assertThat(ask(CLIENT, 1, 0)).isNotDone();
    }

    private void lookUp(String group, KafkaStartPosition position) {
        long uid = rig.world.stream(TOPIC).uid();
        rig.coordinator.searches().begin(group, uid, CLIENT);
        rig.coordinator.searches().lookedUp(CLIENT, Map.of(uid, Set.of(position)));
    }

    /** Asks for the start of partition 1 as a broker does. */
    private boolean isReadWithin(StartSearches.Client client, Duration time) {
        return isReadWithin(client, 1, time);
    }

    private boolean isReadWithin(StartSearches.Client client, int partition, Duration time) {
        for (Duration left = time; left.compareTo(Duration.ZERO) > 0; left = left.minus(STEP)) {
            CompletableFuture<OrderGate.Answer> call = ask(client, partition, 0);
            for (int second = 0; second < STEP.toSeconds(); second++) {
                pass(Duration.ofSeconds(1));
            }
            if (!call.getNow(null).readable().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private CompletableFuture<OrderGate.Answer> ask(StartSearches.Client client, int partition, long offset) {
        ShardId shard = Partitions.get(rig.world.stream(TOPIC), partition)
                .orElseThrow()
                .openLink()
                .orElseThrow()
                .shard();
        return rig.coordinator.awaitAncestors(
                client, List.of(new OrderGate.Fetch(TOPIC, shard.number(), offset)), this::measure);
    }

    /** All records are older than any group. */
    private void measure(
            GroupId group, Map<Long, LeasePosition> positions, Consumer<Map<Long, ShardMeter.Measure>> answer) {
        Map<Long, ShardMeter.Measure> measures = new HashMap<>();
        positions.forEach((shard, position) -> {
            long offset = position instanceof LeasePosition.Processed processed
                    ? processed.nextOffset()
                    : position instanceof LeasePosition.AtTimestamp ? 100 : 0;
            measures.put(shard, new ShardMeter.Measure(offset >= recordsEnd ? 100 : offset, 100, 0, 0));
        });
        answer.accept(available ? measures : Map.of());
    }

    private void pass(Duration time) {
        rig.pass(time);
        members.forEach((group, member) -> heartbeat(group, member.client(), member.epoch()));
        rig.coordinator.order().tick(this::measure);
    }

    private void join(String group, StartSearches.Client client) {
        members.put(group, new Member(client, heartbeat(group, client, 0)));
    }

    private int heartbeat(String group, StartSearches.Client client, int epoch) {
        ServerAssignedGroup.Reply reply = rig.answer(rig.coordinator.heartbeat(
                group,
                new ServerAssignedGroup.Heartbeat(
                        KafkaMemberState.newBuilder()
                                .setId("m")
                                .setClientId(client.id())
                                .setClientHost(client.host())
                                .build(),
                        epoch,
                        Optional.empty(),
                        OptionalInt.of(20_000),
                        Optional.of(List.of(TOPIC)),
                        Optional.empty(),
                        List.of(),
                        Optional.empty(),
                        epoch == 0 ? Optional.of(Set.of()) : Optional.empty()),
                ""));
        rig.coordinator.order().heard(group, "m", client.principal());
        return reply.epoch();
    }

    private void commit(String group, int partition, long offset) {
        commit(group, TOPIC, partition, offset);
    }

    private void commit(String group, String topic, int partition, long offset) {
        assertThat(rig.write(
                        KafkaRig.commitOf("m", members.get(group).epoch(), rig.partition(topic, partition), offset)
                                .toBuilder()
                                .setGroup(group)
                                .build()))
                .isEqualTo(GroupError.NONE);
    }

    private String note(String group, int partition) {
        return new KafkaGroupReports(rig.coordinator)
                .view(rig.groups().group(group).orElseThrow(), rig.image())
                .partitions()
                .get(partition)
                .orderNote();
    }
}
