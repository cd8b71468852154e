package io.millrace.controller.origin.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.CopyOrigins.Kind;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.delivery.FunctionCommands;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.QueueCommand;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OriginCommandsTest {

    private World world = World.withGroups().stream("orders", 1).stream("failed", 1);

    @Test
    void whicheverStreamHasTheNameOfAFailureDestinationRemembersTheSource() {
        function("orders", "failed");
        function("orders", "later");
        world.stream("later", 1);
        world.accept(UndeleteCommands.keeping(MetadataCommands.deleteStream("failed", false)));
        world.stream("failed", 1);

        assertThat(origins("failed")).containsExactly(origin(Kind.FUNCTION_FAILURES, "orders"));
        assertThat(world.image().streams().values())
                .filteredOn(stream -> !CopyOrigins.stored(stream).isEmpty())
                .extracting(stream -> stream.isDeleted())
                .containsExactly(false, false, true);
    }

    @Test
    void aCopyKeepsTheRulesAndTheOriginsOfAPurgedOrigin() {
        world.stream("last", 1);
        world.accept(record("failed", "orders"));
        world.ignore(record("failed", "orders"));
        world.ignore(record("failed", "failed"));
        world.accept(record("last", "failed"));
        world.accept(record("failed", "last"));
        world.accept(MetadataCommands.tagStream("failed", "", Map.of("class", "secret")));
        world.accept(MetadataCommands.putPolicy("failed", "", "{}"));
        Origin purged = origin(Kind.GROUP_DEAD_LETTERS, "failed");

        world.accept(MetadataCommands.deleteStream("failed", false));
        world.accept(MetadataCommands.streamDropped(world.process("failed").id()));
        world.stream("failed", 1);

        assertThat(origins("last")).containsExactly(purged, origin(Kind.GROUP_DEAD_LETTERS, "orders"));
        assertThat(CopyOrigins.stored(world.stream("last")).getFirst().getKept())
                .satisfies(kept -> assertThat(kept.getTagsMap()).containsEntry("class", "secret"))
                .satisfies(kept -> assertThat(kept.getResourcePolicy()).isEqualTo("{}"));
        assertThat(origins("failed")).isEmpty();
    }

    @Test
    void aLateRequestDoesNotReachANewStreamOfTheName() {
        MetadataEntry.Builder late = record("failed", "orders").toBuilder();
        late.getRecordOriginBuilder().setStreamUid(world.stream("orders").uid());

        world.refuse(late.build(), ErrorCode.RESOURCE_NOT_FOUND, "failed");
    }

    @Test
    void theUpgradeCoversTheCopiesThatDefinitionsAndLineagesTell() {
        world = World.withGroups(FeatureLevels.COPY_ORIGINS - 1).stream("orders", 1).stream("failed", 1);
        long uid = world.stream("orders").uid();
        function("orders", "failed");
        queue("dead", QueueSpec.newBuilder());
        queue("jobs", QueueSpec.newBuilder().setDeadLetterQueue("dead"));
        copy("orders.diverged-1", "saved/cluster-1/" + uid);
        copy("restored", "backup/" + "0".repeat(64) + "/" + uid + "/1/b");
        assertThat(world.image().streams().values())
                .allMatch(stream -> CopyOrigins.stored(stream).isEmpty());

        world.accept(MetadataCommands.raiseLevel(FeatureLevels.COPY_ORIGINS));

        assertThat(origins("failed")).containsExactly(origin(Kind.FUNCTION_FAILURES, "orders"));
        assertThat(origins("queue.dead")).containsExactly(origin(Kind.QUEUE_DEAD_LETTERS, "queue.jobs"));
        assertThat(origins("orders.diverged-1")).containsExactly(origin(Kind.DIVERGED, "orders"));
        assertThat(origins("restored")).containsExactly(origin(Kind.RESTORE, "orders"));
    }

    @Test
    void theStreamOfARejoinRemembersItsOriginFromItsCreation() {
        copy("orders.diverged-1", "saved/cluster-1/" + world.stream("orders").uid());

        assertThat(origins("orders.diverged-1")).containsExactly(origin(Kind.DIVERGED, "orders"));
    }

    @Test
    void aFullStreamRejectsFurtherOrigins() {
        MetadataEntry.Builder full = following("full", "other/1").toBuilder();
        for (int i = 0; i < CopyOrigins.MAX_ORIGINS; i++) {
            full.getFollowSourceBuilder()
                    .getOriginsBuilder()
                    .addOrigins(StreamOrigin.newBuilder()
                            .setKind(Kind.RESTORE.stored())
                            .setStreamName("s" + i));
        }
        world.accept(full.build());

        world.refuse(record("full", "orders"), ErrorCode.LIMIT_EXCEEDED, "--forget");
    }

    private List<Origin> origins(String stream) {
        return CopyOrigins.stored(world.stream(stream)).stream()
                .map(origin ->
                        new Origin(Kind.of(origin.getKind()), origin.getStreamName(), CopyOrigins.localUid(origin)))
                .distinct()
                .toList();
    }

    private record Origin(Kind kind, String streamName, long streamUid) {}

    private Origin origin(Kind kind, String stream) {
        return new Origin(kind, stream, world.stream(stream).uid());
    }

    private static MetadataEntry record(String copy, String origin) {
        return MetadataEntry.newBuilder()
                .setRecordOrigin(RecordOriginRequest.newBuilder()
                        .setStreamName(copy)
                        .setKind(Kind.GROUP_DEAD_LETTERS.stored())
                        .setOriginName(origin))
                .build();
    }

    private void function(String source, String onFailure) {
        world.accept(FunctionCommands.put(
                FunctionSpec.newBuilder()
                        .setStreamName(source)
                        .setOnFailure(FailureDestination.newBuilder().setStreamName(onFailure))
                        .build(),
                PutDefinitionCommand.newBuilder().setName(onFailure).setId(onFailure)));
    }

    private void queue(String name, QueueSpec.Builder spec) {
        world.accept(MetadataEntry.newBuilder()
                .setQueue(QueueCommand.newBuilder()
                        .setName(name)
                        .setId(name)
                        .setCreate(spec.build().toByteString()))
                .build());
    }

    private void copy(String name, String lineage) {
        world.accept(following(name, lineage));
        world.accept(MetadataCommands.streamOpened(world.process(name).id()));
    }

    private MetadataEntry following(String name, String lineage) {
        return MetadataEntry.newBuilder()
                .setFollowSource(FollowSourceRequest.newBuilder()
                        .setStreamName(name)
                        .setOwner("a test")
                        .setLineage(Lineage.newBuilder().setOrigin(lineage))
                        .addAllShards(
                                MirrorStreamApi.layout(world.image(), "orders").getShardsList()))
                .build();
    }
}
