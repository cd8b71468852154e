package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.kafkagroup.state.ConsumerProtocol;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.SessionTimeouts;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaProtocolState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Groups whose members use both protocols. All subscribe to the four partitions of the topic a. */
class MixedGroupTest {

    private KafkaRig rig = new KafkaRig();

    private enum Kind {
        EAGER,
        COOPERATIVE,
        CONSUMER
    }

    /** A consumer that has one request in flight at a time. It gives partitions up only just before it reports that. */
    private final class Client {
        final String name;
        final Kind kind;
        final Set<Integer> reading = new TreeSet<>();
        List<Integer> assigned = List.of();
        String instance = "";
        String protocolType = KafkaGroup.CONSUMER;
        String assignor = "sticky";
        String id = "";
        int epoch;
        GroupError error = GroupError.NONE;
        Supplier<CompletableFuture<?>> next = this::join;
        CompletableFuture<?> pending = CompletableFuture.completedFuture(null);

        Client(String name, Kind kind) {
            this.name = name;
            this.kind = kind;
        }

        void step() {
            if (pending.isDone()) {
                pending = CompletableFuture.completedFuture(this)
                        .thenCompose(it ->
                                kind == Kind.CONSUMER ? reconcile() : next.get().thenRun(() -> {}))
                        .whenComplete((done, failure) -> answered(failure));
            }
            rig.settle();
        }

        private void answered(Throwable failure) {
            error = GroupError.NONE;
            if (failure != null && GrpcErrors.unwrap(failure) instanceof GroupException rejection) {
                error = rejection.error();
                next = this::join;
                if (error != GroupError.REBALANCE_IN_PROGRESS) {
                    reading.clear();
                    epoch = 0;
                    id = error == GroupError.ILLEGAL_GENERATION ? id : "";
                }
            }
        }

        private CompletableFuture<Void> reconcile() {
            reading.retainAll(assigned);
            id = name;
            Set<StreamPartition> owned =
                    reading.stream().map(number -> rig.partition("a", number)).collect(Collectors.toSet());
            return rig.coordinator
                    .heartbeat(
                            KafkaRig.GROUP,
                            new ServerAssignedGroup.Heartbeat(
                                    identity().build(),
                                    epoch,
                                    Optional.empty(),
                                    OptionalInt.of(20_000),
                                    Optional.of(List.of("a")),
                                    Optional.empty(),
                                    List.of(),
                                    Optional.empty(),
                                    Optional.of(owned)),
                            "")
                    .thenAccept(reply -> {
                        epoch = reply.epoch();
                        take(reply.assignment().orElseThrow().stream()
                                .flatMap(set -> set.getPartitionsList().stream())
                                .toList());
                    });
        }

        private CompletableFuture<?> join() {
            reading.retainAll(kind == Kind.EAGER ? List.<Integer>of() : assigned);
            ByteBuffer subscription = ByteBuffer.allocate(100)
                    .putShort((short) 1)
                    .putInt(1)
                    .putShort((short) 1)
                    .put((byte) 'a')
                    .putInt(-1);
            subscription.putInt(1).putShort((short) 1).put((byte) 'a').putInt(reading.size());
            reading.forEach(subscription::putInt);
            KafkaMemberState member = identity()
                    .setSessionTimeoutMillis(30_000)
                    .setRebalanceTimeoutMillis(20_000)
                    .addProtocols(KafkaProtocolState.newBuilder()
                            .setName(assignor)
                            .setMetadata(ByteString.copyFrom(subscription.flip())))
                    .build();
            id = name;
            return rig.coordinator
                    .join(KafkaRig.GROUP, new ClassicGroup.Join(member, protocolType, false, true), name, "")
                    .thenAccept(answer -> answer.ifPresent(joined -> {
                        epoch = joined.header().getGeneration();
                        next = () -> sync(joined.members());
                    }));
        }

        private CompletableFuture<?> sync(List<KafkaMemberState> members) {
            return rig.coordinator
                    .sync(
                            KafkaRig.GROUP,
                            new ClassicGroup.Sync(id, instance, epoch, protocolType, assignor, assign(members)))
                    .thenAccept(answer -> answer.ifPresent(synced -> {
                        take(ConsumerProtocol.assignedPartitions(identity()
                                        .setAssignment(synced.assignment())
                                        .build())
                                .getOrDefault("a", List.of()));
                        next = assigned.containsAll(reading) ? this::heartbeat : this::join;
                    }));
        }

        private CompletableFuture<?> heartbeat() {
            rig.coordinator.heartbeat(KafkaRig.GROUP, id, instance, epoch);
            return CompletableFuture.completedFuture(null);
        }

        private void take(List<Integer> partitions) {
            assigned = partitions;
            reading.addAll(partitions);
        }

        KafkaMemberState.Builder identity() {
            return KafkaMemberState.newBuilder().setId(id).setInstanceId(instance);
        }
    }

    /** Deals the partitions out as a cooperative leader does, which withholds those that another member still has. */
    private static Map<String, ByteString> assign(List<KafkaMemberState> members) {
        Map<Integer, String> owners = new HashMap<>();
        members.forEach(member -> ConsumerProtocol.ownedPartitions(member)
                .get("a")
                .forEach(number -> owners.put(number, member.getId())));
        return members.stream()
                .collect(Collectors.toMap(
                        KafkaMemberState::getId,
                        member -> ConsumerProtocol.assignment(Map.of(
                                "a",
                                IntStream.range(0, 4)
                                        .filter(number -> members.get(number % members.size())
                                                        .equals(member)
                                                && owners.getOrDefault(number, member.getId())
                                                        .equals(member.getId()))
                                        .boxed()
                                        .toList()))));
    }

    private void converge(List<Client> clients) {
        for (int round = 0; round < 30; round++) {
            clients.forEach(Client::step);
            rig.pass(Duration.ofMillis(100));
        }
    }

    @Test
    void noPartitionHasTwoOwnersWhileAGroupChangesItsProtocolBackAndForth() {
        for (int seed = 0; seed < 200; seed++) {
            rig = new KafkaRig();
            SplittableRandom random = new SplittableRandom(seed);
            List<Client> clients = new ArrayList<>();
            for (int step = 0; step < 300; step++) {
                int action = random.nextInt(30);
                if (clients.isEmpty() || (action < 2 && clients.size() < 4)) {
                    clients.add(new Client("m" + step, Kind.values()[random.nextInt(3)]));
                } else if (action == 2 && clients.size() > 1) {
                    Client leaving = clients.remove(random.nextInt(clients.size()));
                    rig.answer(rig.coordinator.leave(
                            KafkaRig.GROUP, List.of(leaving.identity().build())));
                } else if (action == 3) {
                    rig.failOver();
                } else if (action < 8) {
                    rig.pass(Duration.ofMillis(250));
                } else {
                    clients.get(random.nextInt(clients.size())).step();
                }
                assertThat(clients.stream().flatMap(client -> client.reading.stream()))
                        .as("seed %d, step %d", seed, step)
                        .doesNotHaveDuplicates();
                assertThat(clients)
                        .as("seed %d, step %d", seed, step)
                        .extracting(client -> client.error)
                        .isSubsetOf(GroupError.NONE, GroupError.REBALANCE_IN_PROGRESS);
            }
            converge(clients);
            assertThat(clients.stream().flatMap(client -> client.reading.stream()))
                    .as("seed %d", seed)
                    .containsExactlyInAnyOrder(0, 1, 2, 3);
            assertThat(rig.group().header().getServerAssigned())
                    .isEqualTo(clients.stream().anyMatch(client -> client.kind == Kind.CONSUMER));
        }
    }

    @Test
    void aStaticMemberKeepsItsPartitionsWhenItRestartsWithTheOtherProtocol() {
        Client before = new Client("ann", Kind.EAGER);
        Client after = new Client("ann2", Kind.CONSUMER);
        before.instance = "pod";
        after.instance = "pod";
        converge(List.of(before, new Client("bob", Kind.EAGER)));

        after.step();

        assertThat(after.reading).hasSize(2).isEqualTo(before.reading);
        before.step();
        assertThat(before.error).isEqualTo(GroupError.FENCED_INSTANCE_ID);
    }

    @Test
    void aClassicMemberCommitsUntilItHasGivenPartitionsUpAndIsRemovedIfItNeverDoes() {
        Client ann = new Client("ann", Kind.COOPERATIVE);
        Client bob = new Client("bob", Kind.CONSUMER);
        converge(List.of(ann));
        bob.step();
        assertThat(rig.commit("ann", 1, 5)).isEqualTo(GroupError.NONE);
        converge(List.of(ann, bob));
        assertThat(rig.commit("ann", 1, 6)).isEqualTo(GroupError.ILLEGAL_GENERATION);

        new Client("cat", Kind.CONSUMER).step();
        ann.step();
        rig.pass(Duration.ofSeconds(20));

        assertThat(rig.group().members()).containsOnlyKeys("bob", "cat");
    }

    @Test
    void aGroupStaysClassicIfItIsNotOneOfConsumers() {
        Client ann = new Client("ann", Kind.EAGER);
        Client bob = new Client("bob", Kind.CONSUMER);
        ann.protocolType = "connect";

        converge(List.of(ann, bob));

        assertThat(bob.error).isEqualTo(GroupError.GROUP_ID_NOT_FOUND);
        assertThat(ann.reading).hasSize(4);
    }

    @ParameterizedTest
    @CsvSource({"cooperative-sticky, NONE, 2", "custom, GROUP_ID_NOT_FOUND, 0"})
    void dataInAnAssignmentKeepsAGroupClassicOnlyIfItsAssignorMayNeedIt(String assignor, GroupError error, int share) {
        Client ann = new Client("ann", Kind.COOPERATIVE);
        Client bob = new Client("bob", Kind.CONSUMER);
        ann.assignor = assignor;
        ann.step();
        rig.pass(Duration.ofSeconds(1));
        ByteString plain = ConsumerProtocol.assignment(Map.of("a", List.of(0, 1, 2, 3)));
        ByteString withData = plain.substring(0, plain.size() - Integer.BYTES)
                .concat(ByteString.copyFrom(new byte[] {0, 0, 0, 1, 42}));
        rig.answer(rig.coordinator.sync(
                KafkaRig.GROUP, new ClassicGroup.Sync("ann", "", ann.epoch, "", "", Map.of("ann", withData))));

        converge(List.of(ann, bob));

        assertThat(bob.error).isEqualTo(error);
        assertThat(bob.reading).hasSize(share);
        assertThat(ann.reading).hasSize(4 - share);
    }

    @Test
    void sessionTimeoutsFollowTheSettings() {
        rig.sessions = new SessionTimeouts(Duration.ofSeconds(1), Duration.ofSeconds(29), Duration.ofSeconds(7));
        rig.failOver();
        Client ann = new Client("ann", Kind.EAGER);
        ann.step();
        new Client("bob", Kind.CONSUMER).step();

        rig.pass(Duration.ofSeconds(7));

        assertThat(ann.error).isEqualTo(GroupError.INVALID_SESSION_TIMEOUT);
        assertThat(rig.group().members()).isEmpty();
    }
}
