package io.millrace.controller.delivery.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.World;
import io.millrace.proto.storage.v1.CreateStreamCommand;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.TagDefinitionCommand;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Every rule and every refusal of the commands about definitions. */
class DefinitionCommandsTest {

    private static final String KIND = "delivery";

    private final World world = World.withGroups().stream("s", 1);

    private static PutDefinitionCommand.Builder definition(String name, String spec) {
        return PutDefinitionCommand.newBuilder()
                .setKind(KIND)
                .setName(name)
                .setId("id-" + name)
                .setStreamName("s")
                .setSpec(ByteString.copyFromUtf8(spec));
    }

    private static MetadataEntry put(PutDefinitionCommand.Builder definition) {
        return MetadataCommands.putDefinition(definition.build());
    }

    private static MetadataEntry move(String name, DefinitionStage stage) {
        return report(name, "", 0, stage, "");
    }

    private static MetadataEntry report(String name, String id, long version, DefinitionStage stage, String reason) {
        return MetadataCommands.moveDefinition(MoveDefinitionCommand.newBuilder()
                .setKind(KIND)
                .setName(name)
                .setId(id)
                .setVersion(version)
                .setStage(stage)
                .setReason(reason)
                .build());
    }

    private DefinitionState present(String name) {
        return world.image().definitions().find(KIND, name).orElseThrow();
    }

    private void stands(DefinitionStage stage, long version) {
        assertThat(present("d"))
                .returns(stage, DefinitionState::getStage)
                .returns(version, DefinitionState::getVersion);
    }

    @Test
    void versionsGrowWithEachSpecification() {
        long made = world.nowMillis();
        assertThat(world.accept(put(definition("d", "one").putTags("team", "ads"))))
                .isEqualTo(new Response.Defined(DefinitionState.newBuilder()
                        .setKind(KIND)
                        .setName("d")
                        .setId("id-d")
                        .setVersion(1)
                        .setCreatedMillis(made)
                        .setUpdatedMillis(made)
                        .setSpec(ByteString.copyFromUtf8("one"))
                        .putTags("team", "ads")
                        .setStage(DefinitionStage.DEFINITION_STAGE_CREATING)
                        .setStreamName("s")
                        .build()));
        world.accept(report("d", "id-d", 1, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        world.wait(Duration.ofSeconds(5));
        world.accept(put(definition("d", "two").setSeenVersion(1).setId("other")));
        stands(DefinitionStage.DEFINITION_STAGE_UPDATING, 2);
        assertThat(present("d"))
                .returns("id-d", DefinitionState::getId)
                .returns(made, DefinitionState::getCreatedMillis)
                .returns(world.nowMillis(), DefinitionState::getUpdatedMillis)
                .returns("two", it -> it.getSpec().toStringUtf8());
        world.refuse(
                put(definition("d", "three").setSeenVersion(1)), ErrorCode.RESOURCE_IN_USE, "is at version 2, not 1");
        world.accept(put(definition("d", "two").setSeenVersion(2)));
        stands(DefinitionStage.DEFINITION_STAGE_UPDATING, 2);
        world.refuse(
                put(definition("d", "two").setSeenVersion(2).setStreamName("t")),
                ErrorCode.INVALID_ARGUMENT,
                "reads stream s; create another one for t");
    }

    @Test
    void whatIsNotThereOrTooMuchIsRefused() {
        world.refuse(put(definition("d", "x").setStreamName("t")), ErrorCode.RESOURCE_NOT_FOUND, "Stream t ");
        world.refuse(put(definition("d", "x").setSeenVersion(1)), ErrorCode.RESOURCE_NOT_FOUND, "no delivery d");
        world.refuse(put(definition("d", "x".repeat(65_537))), ErrorCode.INVALID_ARGUMENT, "65537 bytes");
        world.refuse(put(definition("d", "x").putTags("a!", "")), ErrorCode.INVALID_ARGUMENT, "invalid characters");
        world.refuse(move("d", DefinitionStage.DEFINITION_STAGE_PAUSED), ErrorCode.RESOURCE_NOT_FOUND, "no delivery d");
        world.accept(put(definition("d", "x")));
        world.refuse(put(definition("d", "x")), ErrorCode.RESOURCE_IN_USE, "The delivery d already exists.");
        for (int i = 1; i < 10; i++) {
            world.accept(put(definition("d" + i, "x")));
        }
        world.refuse(put(definition("e", "x")), ErrorCode.LIMIT_EXCEEDED, "Stream s is read by 10 definitions");
        for (int i = 10; i < 500; i++) {
            world.accept(put(definition("d" + i, "x").setStreamName("")));
        }
        world.refuse(
                put(definition("e", "x").setStreamName("")),
                ErrorCode.LIMIT_EXCEEDED,
                "500 definitions of kind delivery");
        world.accept(put(definition("e", "").setKind("function")));
    }

    @Test
    void reportsCountForTheVersionThatTheyAreAbout() {
        world.accept(put(definition("d", "one")));
        world.accept(report("d", "id-d", 1, DefinitionStage.DEFINITION_STAGE_FAILED, "no such bucket"));
        stands(DefinitionStage.DEFINITION_STAGE_FAILED, 1);
        assertThat(present("d").getStageReason()).isEqualTo("no such bucket");
        world.accept(put(definition("d", "two").setSeenVersion(1)));
        stands(DefinitionStage.DEFINITION_STAGE_UPDATING, 2);
        assertThat(present("d").getStageReason()).isEmpty();
        world.accept(report("d", "id-d", 1, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        world.accept(report("d", "id-of-one-before", 2, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        stands(DefinitionStage.DEFINITION_STAGE_UPDATING, 2);
        world.accept(report("d", "id-d", 2, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        stands(DefinitionStage.DEFINITION_STAGE_ACTIVE, 2);
    }

    @Test
    void whatUsersHaveStoppedStaysSo() {
        world.accept(put(definition("d", "one")));
        world.accept(move("d", DefinitionStage.DEFINITION_STAGE_PAUSED));
        world.accept(report("d", "id-d", 1, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        world.accept(put(definition("d", "two").setSeenVersion(1)));
        stands(DefinitionStage.DEFINITION_STAGE_PAUSED, 2);
        world.accept(move("d", DefinitionStage.DEFINITION_STAGE_UPDATING));
        stands(DefinitionStage.DEFINITION_STAGE_UPDATING, 2);
        world.accept(report("d", "id-d", 2, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        world.accept(move("d", DefinitionStage.DEFINITION_STAGE_UPDATING));
        stands(DefinitionStage.DEFINITION_STAGE_ACTIVE, 2);
    }

    @Test
    void aDeletedOneGoesWhenItsWorkersHaveStopped() {
        world.accept(put(definition("d", "one")));
        world.ignore(MetadataCommands.deleteDefinition(KIND, "d"));
        world.accept(move("d", DefinitionStage.DEFINITION_STAGE_DELETING));
        world.refuse(put(definition("d", "two").setSeenVersion(1)), ErrorCode.RESOURCE_IN_USE, "is being deleted");
        world.refuse(move("d", DefinitionStage.DEFINITION_STAGE_PAUSED), ErrorCode.RESOURCE_IN_USE, "is being deleted");
        world.refuse(move("d", DefinitionStage.DEFINITION_STAGE_UPDATING), ErrorCode.RESOURCE_IN_USE, "being deleted");
        world.accept(report("d", "id-d", 1, DefinitionStage.DEFINITION_STAGE_ACTIVE, ""));
        stands(DefinitionStage.DEFINITION_STAGE_DELETING, 1);
        world.refuse(
                MetadataCommands.deleteStream("s", true),
                ErrorCode.RESOURCE_IN_USE,
                "is read by delivery d; delete it");
        world.accept(MetadataCommands.deleteDefinition(KIND, "d"));
        world.ignore(MetadataCommands.deleteDefinition(KIND, "d"));
        assertThat(world.image().definitions().byKey()).isEmpty();
        world.accept(MetadataCommands.deleteStream("s", true));
    }

    private static MetadataEntry putWithStream(String name) {
        return put(definition(name, "x")
                .setStreamName("firehose." + name)
                .setOwnStream(CreateStreamCommand.newBuilder()
                        .setName("firehose." + name)
                        .setShardCount(1)
                        .setRetentionMillis(Duration.ofHours(24).toMillis())
                        .setMaxRecordKib(1024)
                        .setOnDemand(true)));
    }

    @Test
    void aStreamOfItsOwnComesAndGoesWithADefinition() {
        world.accept(putWithStream("d"));
        assertThat(present("d").getOwnsStream()).isTrue();
        StreamInfo stream = world.image().stream("firehose.d").orElseThrow();
        assertThat(stream.status()).isEqualTo(StreamStatus.CREATING);

        world.accept(move("d", DefinitionStage.DEFINITION_STAGE_DELETING));
        world.refuse(MetadataCommands.deleteDefinition(KIND, "d"), ErrorCode.RESOURCE_IN_USE, "firehose.d");
        assertThat(world.image().definitions().find(KIND, "d")).isPresent();
        world.accept(MetadataCommands.streamOpened(world.process("firehose.d").id()));
        world.accept(MetadataCommands.deleteDefinition(KIND, "d"));
        assertThat(world.stream("firehose.d").status()).isEqualTo(StreamStatus.DELETING);
        world.ignore(MetadataCommands.deleteDefinition(KIND, "d"));
        world.accept(MetadataCommands.streamDropped(world.process("firehose.d").id()));
        world.accept(MetadataCommands.deleteDefinition(KIND, "d"));
        assertThat(world.image().definitions().byKey()).isEmpty();

        world.stream("firehose.e", 1);
        world.refuse(putWithStream("e"), ErrorCode.RESOURCE_IN_USE, "firehose.e");
        assertThat(world.image().definitions().byKey()).isEmpty();
    }

    @Test
    void aStreamThatOthersReadKeepsItsDefinition() {
        world.accept(putWithStream("d"));
        world.accept(MetadataCommands.streamOpened(world.process("firehose.d").id()));
        world.accept(put(definition("e", "x").setStreamName("firehose.d")));
        world.refuse(
                move("d", DefinitionStage.DEFINITION_STAGE_DELETING),
                ErrorCode.RESOURCE_IN_USE,
                "delivery e reads it; delete that first");
        world.accept(move("e", DefinitionStage.DEFINITION_STAGE_DELETING));
    }

    @Test
    void tagsAreAddedOverwrittenAndRemoved() {
        world.accept(put(definition("d", "x").putTags("team", "ads").putTags("stage", "test")));
        world.accept(MetadataCommands.tagDefinition(TagDefinitionCommand.newBuilder()
                .setKind(KIND)
                .setName("d")
                .putTags("stage", "live")
                .addRemovedKeys("team")
                .build()));
        assertThat(present("d").getTagsMap()).containsExactly(Map.entry("stage", "live"));
        stands(DefinitionStage.DEFINITION_STAGE_CREATING, 1);
        TagDefinitionCommand.Builder many =
                TagDefinitionCommand.newBuilder().setKind(KIND).setName("d");
        for (int i = 0; i < 50; i++) {
            many.putTags("k" + i, "");
        }
        world.refuse(MetadataCommands.tagDefinition(many.build()), ErrorCode.INVALID_ARGUMENT, "50");
    }
}
