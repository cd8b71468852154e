package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Prints the CPU time that 10,000 members in 100 Kafka groups cost the coordinator, without the network and the log's disk. */
@Tag("long")
class ManyMembersTest {
    private static final int GROUPS = 100;
    private static final int MEMBERS = 100;

    private final KafkaRig rig = new KafkaRig();

    private final class Member {
        private final int number;
        private Set<StreamPartition> assigned = Set.of();
        private int epoch;

        Member(int number) {
            this.number = number;
        }

        void heartbeat() {
            ServerAssignedGroup.Reply reply = rig.answer(rig.coordinator.heartbeat(
                    "group-" + number % GROUPS,
                    new ServerAssignedGroup.Heartbeat(
                            KafkaMemberState.newBuilder()
                                    .setId("member-" + number)
                                    .build(),
                            epoch,
                            Optional.empty(),
                            OptionalInt.of(60_000),
                            Optional.of(List.of("wide")),
                            Optional.empty(),
                            List.of(),
                            Optional.empty(),
                            Optional.of(assigned)),
                    ""));
            epoch = reply.epoch();
            assigned = Set.copyOf(StreamPartition.decode(reply.assignment().orElseThrow()));
        }
    }

    @Test
    void everyMemberGetsAPartitionAndKeepsItAfterAFailover() {
        rig.maxMembers = MEMBERS;
        rig.world.stream("wide", MEMBERS);
        List<Member> members =
                IntStream.range(0, GROUPS * MEMBERS).mapToObj(Member::new).toList();
        Runnable round = () -> {
            members.forEach(Member::heartbeat);
            rig.pass(Duration.ofSeconds(2));
        };

        measure("joining and assigning", () -> IntStream.range(0, 5).forEach(any -> round.run()));
        int entries = rig.entries;
        measure("a failover", rig::failOver);
        measure("one heartbeat of each member", round);

        assertThat(members.stream().map(member -> member.assigned.size()).distinct())
                .containsExactly(1);
        assertThat(rig.entries).isEqualTo(entries);
    }

    private static void measure(String what, Runnable work) {
        long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        work.run();
        System.out.printf(
                "%d ms of CPU time for %s%n",
                (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before) / 1_000_000, what);
    }
}
