package io.millrace.controller.stream.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.World;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.RetentionChange;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamSettingsTest {

    private final World world = World.withGroups().stream("s", 1);

    private static MetadataEntry retention(int hours, RetentionChange change) {
        return MetadataCommands.updateRetention("s", Duration.ofHours(hours), change);
    }

    @Test
    void retentionGoesTheWayItIsMeant() {
        world.accept(retention(48, RetentionChange.RETENTION_CHANGE_INCREASE));
        world.ignore(retention(48, RetentionChange.RETENTION_CHANGE_INCREASE));
        world.ignore(retention(48, RetentionChange.RETENTION_CHANGE_DECREASE));
        world.refuse(
                retention(47, RetentionChange.RETENTION_CHANGE_INCREASE),
                ErrorCode.INVALID_ARGUMENT,
                "Requested retention period (47 hours) for stream s can not be shorter than existing retention period"
                        + " (48 hours). Use DecreaseRetentionPeriod API.");
        world.refuse(
                retention(49, RetentionChange.RETENTION_CHANGE_DECREASE),
                ErrorCode.INVALID_ARGUMENT,
                "can not be longer than existing retention period (48 hours). Use IncreaseRetentionPeriod API.");
        world.accept(retention(30, RetentionChange.RETENTION_CHANGE_DECREASE));
        world.accept(retention(40, RetentionChange.RETENTION_CHANGE_ANY));
        assertThat(world.stream("s").retention()).isEqualTo(Duration.ofHours(40));
    }

    @Test
    void retentionStaysInTheProfile() {
        world.refuse(
                retention(23, RetentionChange.RETENTION_CHANGE_ANY),
                ErrorCode.INVALID_ARGUMENT,
                "(23 hours) is too short");
        world.limits(Limits.CLASSIC)
                .refuse(
                        retention(169, RetentionChange.RETENTION_CHANGE_ANY),
                        ErrorCode.INVALID_ARGUMENT,
                        "Maximum allowed retention period is 168 hours.");
    }

    @Test
    void retentionNeedsAnActiveStream() {
        world.accept(World.create("t", 1));
        world.refuse(
                MetadataCommands.updateRetention("t", Duration.ofHours(25), RetentionChange.RETENTION_CHANGE_ANY),
                ErrorCode.RESOURCE_IN_USE,
                "instead in state CREATING");
        world.refuse(
                MetadataCommands.updateRetention("u", Duration.ofHours(25), RetentionChange.RETENTION_CHANGE_ANY),
                ErrorCode.RESOURCE_NOT_FOUND,
                "Stream u");
    }

    @Test
    void tagsAreAddedOverwrittenAndRemoved() {
        world.accept(MetadataCommands.tagStream("s", "", Map.of("a", "1", "b", "2")));
        world.accept(MetadataCommands.tagStream("s", "", Map.of("b", "3", "c", "")));
        assertThat(world.stream("s").tags()).isEqualTo(Map.of("a", "1", "b", "3", "c", ""));
        world.ignore(MetadataCommands.tagStream("s", "", Map.of("a", "1")));
        world.accept(MetadataCommands.untagStream("s", "", List.of("a", "unknown")));
        world.ignore(MetadataCommands.untagStream("s", "", List.of("a")));
        assertThat(world.stream("s").tags()).isEqualTo(Map.of("b", "3", "c", ""));
    }

    @Test
    void atMostFiftyTags() {
        Map<String, String> fifty = new HashMap<>();
        for (int i = 0; i < 50; i++) {
            fifty.put("k" + i, "v");
        }
        world.accept(MetadataCommands.tagStream("s", "", fifty));
        world.accept(MetadataCommands.tagStream("s", "", Map.of("k0", "again")));
        world.refuse(
                MetadataCommands.tagStream("s", "", Map.of("one", "more")),
                ErrorCode.INVALID_ARGUMENT,
                "Failed to add tags to stream s under account 000000000000 because a given stream cannot have more than"
                        + " 50 tags associated with it.");
        Map<String, String> more = new HashMap<>(fifty);
        more.put("one", "more");
        world.refuse(
                MetadataCommands.createStream(
                        "t", 1, World.DAY, 1024, more, StreamMode.PROVISIONED, StreamOptions.NONE),
                ErrorCode.INVALID_ARGUMENT,
                "more than 50 tags");
    }

    @Test
    void malformedTagsAreRefused() {
        world.refuse(MetadataCommands.tagStream("s", "", Map.of("", "v")), ErrorCode.VALIDATION, "Map keys");
        world.refuse(
                MetadataCommands.tagStream("s", "", Map.of("k".repeat(129), "v")), ErrorCode.VALIDATION, "Map keys");
        world.refuse(
                MetadataCommands.tagStream("s", "", Map.of("k", "v".repeat(257))), ErrorCode.VALIDATION, "Map value");
        world.refuse(
                MetadataCommands.tagStream("s", "", Map.of("k", "a;b")),
                ErrorCode.INVALID_ARGUMENT,
                "Some tags contain invalid characters.");
        world.accept(MetadataCommands.tagStream("s", "", Map.of("Schlüssel 1", "_./=+-%@: ")));
    }

    @Test
    void tagsNeedAStreamThatStays() {
        world.refuse(MetadataCommands.tagStream("t", "", Map.of()), ErrorCode.RESOURCE_NOT_FOUND, "Stream t");
        world.refuse(MetadataCommands.untagStream("t", "", List.of()), ErrorCode.RESOURCE_NOT_FOUND, "Stream t");
        world.accept(MetadataCommands.deleteStream("s", false));
        world.refuse(MetadataCommands.tagStream("s", "", Map.of()), ErrorCode.RESOURCE_IN_USE, "DELETING");
        world.refuse(MetadataCommands.untagStream("s", "", List.of()), ErrorCode.RESOURCE_IN_USE, "DELETING");
    }

    @Test
    void consumersAreUniqueAndLimited() {
        world.limits(Limits.CLASSIC);
        Response response = world.accept(MetadataCommands.registerConsumer("s", "c0", Map.of()));
        assertThat(response)
                .isEqualTo(new Response.ConsumerRegistered(
                        world.stream("s").consumers().get("c0")));
        world.refuse(
                MetadataCommands.registerConsumer("s", "c0", Map.of()), ErrorCode.RESOURCE_IN_USE, "already exists");
        for (int i = 1; i < 5; i++) {
            world.accept(MetadataCommands.registerConsumer("s", "c" + i, Map.of()));
        }
        world.refuse(
                MetadataCommands.registerConsumer("s", "c5", Map.of()), ErrorCode.LIMIT_EXCEEDED, "the limit is 5");
        world.accept(MetadataCommands.deregisterConsumer("s", "c0"));
        world.accept(MetadataCommands.registerConsumer("s", "c5", Map.of()));
    }

    @Test
    void consumersNeedANameAndAStreamInUse() {
        world.refuse(MetadataCommands.registerConsumer("s", "a b", Map.of()), ErrorCode.VALIDATION, "'consumerName'");
        world.refuse(MetadataCommands.registerConsumer("t", "c", Map.of()), ErrorCode.RESOURCE_NOT_FOUND, "Stream t");
        world.refuse(MetadataCommands.deregisterConsumer("t", "c"), ErrorCode.RESOURCE_NOT_FOUND, "Stream t");
        world.refuse(MetadataCommands.deregisterConsumer("s", "c"), ErrorCode.RESOURCE_NOT_FOUND, "Consumer c");
        world.accept(World.create("t", 1));
        world.refuse(MetadataCommands.registerConsumer("t", "c", Map.of()), ErrorCode.RESOURCE_IN_USE, "CREATING");
    }
}
