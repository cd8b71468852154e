package io.millrace.controller.kafkagroup.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.Partitions;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ServerAssignedGroupTest {

    private static final int SEEDS = 150;
    private static final int STEPS = 300;
    private static final List<List<String>> SUBSCRIPTIONS =
            List.of(List.of("a"), List.of("b"), List.of("a", "b"), List.of("a", "b", "late"));

    private KafkaRig rig = new KafkaRig();

    /** A consumer that follows the protocol, but may take its time to give partitions up. */
    private final class Client {

        final String id;
        final String instance;
        final Set<StreamPartition> reading = new HashSet<>();
        Set<StreamPartition> assigned = Set.of();
        List<String> topics;
        Optional<String> assignor = Optional.empty();
        int epoch;

        Client(String id, String instance, List<String> topics) {
            this.id = id;
            this.instance = instance;
            this.topics = topics;
        }

        CompletableFuture<ServerAssignedGroup.Reply> send(int sentEpoch) {
            return rig.coordinator.heartbeat(
                    KafkaRig.GROUP,
                    new ServerAssignedGroup.Heartbeat(
                            KafkaMemberState.newBuilder()
                                    .setId(id)
                                    .setInstanceId(instance)
                                    .build(),
                            sentEpoch,
                            Optional.empty(),
                            OptionalInt.of(20_000),
                            Optional.of(topics),
                            Optional.empty(),
                            List.of(),
                            assignor,
                            Optional.of(Set.copyOf(reading))),
                    "");
        }

        GroupError heartbeat() {
            return rig.errorOf(() -> send(epoch).thenAccept(this::receive));
        }

        void receive(ServerAssignedGroup.Reply reply) {
            epoch = reply.epoch();
            assigned = StreamPartition.decode(reply.assignment().orElseThrow());
            reading.addAll(assigned);
        }

        void release() {
            reading.retainAll(assigned);
        }

        void startOver() {
            reading.clear();
            assigned = Set.of();
            epoch = 0;
        }
    }

    private Client joined(String id, String instance, String... topics) {
        Client client = new Client(id, instance, List.of(topics));
        assertThat(client.heartbeat()).isEqualTo(GroupError.NONE);
        return client;
    }

    private static void converge(List<Client> clients) {
        for (int round = 0; round < 6; round++) {
            for (Client client : clients) {
                if (client.heartbeat() != GroupError.NONE) {
                    client.startOver();
                }
                client.release();
            }
        }
    }

    @Test
    void noPartitionHasTwoOwnersAndEveryPartitionFindsOne() {
        for (int seed = 0; seed < SEEDS; seed++) {
            rig = new KafkaRig();
            SplittableRandom random = new SplittableRandom(seed);
            List<Client> clients = new ArrayList<>();
            for (int step = 0; step < STEPS; step++) {
                act(random, clients, step);
                assertThat(clients.stream().filter(this::isMember).flatMap(client -> client.reading.stream()))
                        .as("seed %d, step %d", seed, step)
                        .doesNotHaveDuplicates();
            }
            rig.settle();
            rig.pass(Duration.ofMinutes(1));
            clients.forEach(Client::startOver);
            converge(clients);
            Set<StreamPartition> wanted = clients.stream()
                    .flatMap(client -> client.topics.stream())
                    .flatMap(topic -> IntStream.range(0, Partitions.count(rig.world.stream(topic)))
                            .mapToObj(n -> rig.partition(topic, n)))
                    .collect(Collectors.toSet());
            assertThat(clients.stream().flatMap(client -> client.reading.stream()))
                    .as("seed %d", seed)
                    .containsExactlyInAnyOrderElementsOf(wanted);
            assertThat(rig.group().isSettled()).as("seed %d", seed).isTrue();
        }
    }

    private boolean isMember(Client client) {
        return rig.state()
                .kafkaGroups()
                .group(KafkaRig.GROUP)
                .filter(group -> group.members().containsKey(client.id))
                .isPresent();
    }

    private void act(SplittableRandom random, List<Client> clients, int step) {
        if (step == STEPS / 2) {
            rig.world.stream("late", 5);
        }
        int action = random.nextInt(20);
        if (clients.isEmpty() || (action < 2 && clients.size() < KafkaRig.MAX_MEMBERS)) {
            String instance = "pod" + random.nextInt(3);
            boolean isStatic = random.nextBoolean() && clients.stream().noneMatch(it -> it.instance.equals(instance));
            Client client = new Client(
                    "m" + step, isStatic ? instance : "", SUBSCRIPTIONS.get(random.nextInt(SUBSCRIPTIONS.size())));
            client.assignor = random.nextInt(4) == 0 ? Optional.of("range") : Optional.empty();
            clients.add(client);
            return;
        }
        Client client = clients.get(random.nextInt(clients.size()));
        switch (action) {
            case 2 -> rig.pass(Duration.ofSeconds(random.nextInt(15)));
            case 3 -> client.topics = SUBSCRIPTIONS.get(random.nextInt(SUBSCRIPTIONS.size()));
            case 4 -> {
                clients.remove(client);
                rig.errorOf(() -> client.send(client.instance.isEmpty() ? -1 : -2));
            }
            case 5 -> rig.errorOf(() -> client.send(client.epoch)); // The response is lost.
            case 6 -> {
                try {
                    var unused = client.send(client.epoch).thenAccept(client::receive);
                } catch (GroupException fenced) {
                    client.startOver();
                }
                rig.failOver();
            }
            case 7 -> {
                rig.failing = true;
                client.heartbeat();
                rig.failing = false;
            }
            case 8, 9, 10, 11 -> client.release();
            default -> {
                if (client.heartbeat() != GroupError.NONE) {
                    client.startOver();
                }
            }
        }
    }

    @Test
    void aPartitionMovesOnlyAfterItsOwnerHasGivenItUp() {
        Client ann = joined("ann", "", "a");
        Client bob = joined("bob", "", "a");
        ann.heartbeat();
        bob.heartbeat();
        assertThat(ann.assigned).hasSize(2);
        assertThat(bob.assigned).isEmpty();
        assertThat(rig.group().kafkaState()).isEqualTo("Reconciling");
        assertThat(rig.commit("ann", 1, 5)).isEqualTo(GroupError.NONE);

        converge(List.of(ann, bob));

        assertThat(bob.reading).hasSize(2);
        assertThat(rig.commit("ann", 1, 6)).isEqualTo(GroupError.STALE_MEMBER_EPOCH);
        assertThat(rig.commit("ann", 2, 6)).isEqualTo(GroupError.NONE);
        assertThat(rig.errorOf(() -> ann.send(7))).isEqualTo(GroupError.FENCED_MEMBER_EPOCH);
    }

    @Test
    void aMemberThatKeepsItsPartitionsTooLongIsRemoved() {
        Client ann = joined("ann", "", "a");
        Client bob = joined("bob", "", "a");
        ann.heartbeat();
        rig.pass(Duration.ofSeconds(20));

        assertThat(ann.heartbeat()).isEqualTo(GroupError.UNKNOWN_MEMBER_ID);
        bob.heartbeat();
        assertThat(bob.reading).hasSize(4);
    }

    @Test
    void aNewMemberTakesItsShareAndNothingElseMoves() {
        rig.world.stream("wide", 12);
        List<Client> clients = new ArrayList<>(
                List.of(joined("ann", "", "wide"), joined("bob", "", "wide"), joined("cat", "", "wide")));
        converge(clients);
        List<Set<StreamPartition>> before =
                clients.stream().map(client -> Set.copyOf(client.reading)).toList();
        clients.add(joined("dan", "", "wide"));
        converge(clients);

        assertThat(clients).allSatisfy(client -> assertThat(client.reading).hasSize(3));
        for (int i = 0; i < before.size(); i++) {
            assertThat(before.get(i)).containsAll(clients.get(i).reading);
        }
    }

    @Test
    void rangesKeepTheSamePartitionsOfTwoTopicsTogether() {
        rig.world.stream("c", 4);
        List<Client> clients = List.of(joined("ann", "", "a", "c"), joined("bob", "", "a", "c"));
        clients.get(0).assignor = Optional.of("range");
        converge(clients);

        assertThat(clients.get(1).reading)
                .containsExactlyInAnyOrder(
                        rig.partition("a", 2), rig.partition("a", 3), rig.partition("c", 2), rig.partition("c", 3));
        clients.get(0).assignor = Optional.of("own");
        assertThat(clients.get(0).heartbeat()).isEqualTo(GroupError.UNSUPPORTED_ASSIGNOR);
    }

    @Test
    void neitherAStaticRestartNorAFailoverChangesTheEpoch() {
        Client ann = joined("ann", "pod", "a");
        Client bob = joined("bob", "", "a");
        converge(List.of(ann, bob));
        assertThat(new Client("twin", "pod", List.of("a")).heartbeat()).isEqualTo(GroupError.UNRELEASED_INSTANCE_ID);

        rig.answer(ann.send(-2));
        rig.failOver();
        bob.heartbeat();
        Client restarted = joined("ann2", "pod", "a");

        assertThat(restarted.reading).isEqualTo(ann.reading);
        assertThat(List.of(restarted.epoch, bob.epoch)).containsOnly(2);
        assertThat(ann.heartbeat()).isEqualTo(GroupError.FENCED_INSTANCE_ID);
    }
}
