package io.millrace.controller.queue.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.queue.Queues;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.proto.api.v1.DeadLetterSources;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.QueueStart;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import org.junit.jupiter.api.Test;

class QueueCommandsTest {

    private static final QueueSpec.Builder NONE = QueueSpec.newBuilder();

    private final World world = World.withGroups().stream("s", 2);

    private static MetadataEntry entry(String name, QueueCommand.Builder command) {
        return MetadataEntry.newBuilder()
                .setQueue(command.setName(name).setId("id-" + name))
                .build();
    }

    private static MetadataEntry create(String name, QueueSpec.Builder spec) {
        return entry(name, QueueCommand.newBuilder().setCreate(spec.build().toByteString()));
    }

    private static MetadataEntry update(String name, QueueSpec.Builder spec) {
        return entry(name, QueueCommand.newBuilder().setUpdate(spec.build().toByteString()));
    }

    private static MetadataEntry delete(String name) {
        return entry(name, QueueCommand.newBuilder().setDelete(true));
    }

    private static QueueSpec.Builder over(String stream) {
        return QueueSpec.newBuilder().setStreamName(stream);
    }

    private QueueSpec spec(String name) {
        return Queues.spec(Queues.find(world.image().definitions(), name).orElseThrow());
    }

    @Test
    void aStandaloneQueueKeepsItsStreamInternalUntilBothAreGone() {
        world.accept(create("q", QueueSpec.newBuilder().setEncryptionKeyId("key")));
        world.accept(MetadataCommands.streamOpened(world.process("queue.q").id()));
        assertThat(world.stream("queue.q").options().encryptionKeyId()).isEqualTo("key");
        world.refuse(create("q", NONE), ErrorCode.RESOURCE_IN_USE, "already");
        world.refuse(create("spy", over("queue.q")), ErrorCode.RESOURCE_NOT_FOUND, "queue.q");

        world.accept(delete("q"));
        world.refuse(update("q", NONE), ErrorCode.RESOURCE_NOT_FOUND, "no queue q");
        assertThat(Queues.isOwnStream(world.image(), "queue.q")).isTrue();
        world.accept(MetadataCommands.streamDropped(world.process("queue.q").id()));
        world.accept(MetadataCommands.deleteDefinition(Queues.KIND, "q"));
        world.accept(create("q", NONE));
    }

    @Test
    void queuesStayInTheirGroups() {
        world.accept(create("q", NONE));
        world.accept(MetadataCommands.streamOpened(world.process("queue.q").id()));
        world.stream("source", 1).accept(create("jobs", over("source")));

        world.refuse(
                BalanceCommands.move(world.stream("queue.q").uid(), 0, 3),
                ErrorCode.RESOURCE_IN_USE,
                "standalone queue");
        assertThat(MoveObstacles.queues(world.image()))
                .containsOnlyKeys(
                        world.shard("queue.q", 0).group(),
                        world.shard("source", 0).group());
    }

    @Test
    void aQueueDoesNotTakeOverAUsersStream() {
        world.stream("queue.mine", 1);
        world.refuse(create("mine", NONE), ErrorCode.INVALID_ARGUMENT, "already exists");
    }

    @Test
    void aStreamCannotBeDeletedUnderItsQueue() {
        long now = world.nowMillis();
        world.accept(create("q", over("s").setStart(QueueStart.QUEUE_START_LATEST)));
        assertThat(spec("q").getStartMillis()).isEqualTo(now);
        assertThat(world.stream("s").allShards())
                .anyMatch(shard -> shard.group().value() == spec("q").getReplicaGroup());
        world.refuse(MetadataCommands.deleteStream("s", true), ErrorCode.RESOURCE_IN_USE, "queue q");
        world.accept(delete("q"));
        world.accept(MetadataCommands.deleteStream("s", false));
    }

    @Test
    void anUpdateChangesOnlyWhatItSets() {
        world.accept(create(
                "q",
                QueueSpec.newBuilder()
                        .setDelaySeconds(5)
                        .setVisibilityTimeoutSeconds(30)
                        .putSqsAttributes("a", "1")));
        world.accept(update(
                "q",
                QueueSpec.newBuilder()
                        .setDelaySeconds(0)
                        .setPolicy("p")
                        .setOrdered(true)
                        .putSqsAttributes("a", "")));
        assertThat(spec("q"))
                .isEqualTo(QueueSpec.newBuilder()
                        .setDelaySeconds(0)
                        .setVisibilityTimeoutSeconds(30)
                        .setPolicy("p")
                        .build());
        assertThat(world.stream("queue.q").options().policy()).isEqualTo("p");
    }

    @Test
    void aDeadLetterQueueMustFitAndAgree() {
        world.accept(create(
                "dead",
                QueueSpec.newBuilder()
                        .setDeadLetterSources(DeadLetterSources.newBuilder()
                                .setRestricted(true)
                                .addQueueNames("a"))));
        world.accept(create("reader", over("s")));
        world.accept(create("b", NONE));
        world.refuse(
                create("a", QueueSpec.newBuilder().setDeadLetterQueue("dead").setOrdered(true)),
                ErrorCode.INVALID_ARGUMENT,
                "same type");
        world.refuse(
                create("a", QueueSpec.newBuilder().setDeadLetterQueue("reader")),
                ErrorCode.INVALID_ARGUMENT,
                "does not exist");
        world.refuse(
                update("b", QueueSpec.newBuilder().setDeadLetterQueue("b")), ErrorCode.INVALID_ARGUMENT, "its own");
        world.refuse(
                update("b", QueueSpec.newBuilder().setDeadLetterQueue("dead")),
                ErrorCode.INVALID_ARGUMENT,
                "does not accept");
        world.accept(create("a", QueueSpec.newBuilder().setDeadLetterQueue("dead")));
    }
}
