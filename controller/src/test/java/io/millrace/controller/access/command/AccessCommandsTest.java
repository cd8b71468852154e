package io.millrace.controller.access.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.StoredSecret;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

class AccessCommandsTest {

    private static final StoredSecret SECRET = new StoredSecret.Clear("secret");

    private final World world = new World();

    @Test
    void usersHavePoliciesAndKeys() {
        world.accept(MetadataCommands.putIdentityPolicy("own", "{}"));
        world.accept(MetadataCommands.putIdentity(identity("group/shops", List.of("own"), List.of())));
        world.accept(MetadataCommands.putIdentity(identity("user/alice", List.of(), List.of("shops"))));
        world.accept(MetadataCommands.createAccessKey("ID", SECRET, "alice", ""));
        assertThat(world.image().access().identities()).containsOnlyKeys("group/shops", "user/alice");
        assertThat(world.image().accessKey("ID"))
                .hasValueSatisfying(key -> assertThat(key.user()).isEqualTo("alice"));
    }

    @Test
    void nothingIsTakenFromUnderOthers() {
        world.accept(MetadataCommands.putIdentityPolicy("own", "{}"));
        world.accept(MetadataCommands.putIdentity(identity("group/shops", List.of("own"), List.of())));
        world.accept(MetadataCommands.putIdentity(identity("user/alice", List.of(), List.of("shops"))));
        world.accept(MetadataCommands.createAccessKey("ID", SECRET, "alice", ""));
        world.refuse(MetadataCommands.deleteIdentityPolicy("own"), ErrorCode.RESOURCE_IN_USE, "group/shops");
        world.refuse(MetadataCommands.deleteIdentity("group/shops"), ErrorCode.RESOURCE_IN_USE, "user/alice");
        world.refuse(MetadataCommands.deleteIdentity("user/alice"), ErrorCode.RESOURCE_IN_USE, "access keys");
        world.accept(MetadataCommands.deleteAccessKey("ID"));
        world.accept(MetadataCommands.deleteIdentity("user/alice"));
        world.accept(MetadataCommands.deleteIdentity("group/shops"));
        world.accept(MetadataCommands.deleteIdentityPolicy("own"));
        assertThat(world.image().access().identities()).isEmpty();
        assertThat(world.image().access().policies()).isEmpty();
    }

    @Test
    void whatIsNotThereIsNamed() {
        world.refuse(
                MetadataCommands.putIdentity(identity("user/alice", List.of(), List.of("shops"))),
                ErrorCode.RESOURCE_NOT_FOUND,
                "group shops");
        world.refuse(MetadataCommands.deleteIdentity("user/bob"), ErrorCode.RESOURCE_NOT_FOUND, "user/bob");
        world.refuse(MetadataCommands.deleteIdentityPolicy("none"), ErrorCode.RESOURCE_NOT_FOUND, "policy none");
        world.refuse(
                MetadataCommands.createAccessKey("ID", SECRET, "bob", ""), ErrorCode.RESOURCE_NOT_FOUND, "user bob");
    }

    @Test
    void endedSessionsAreLimitedPerOwnerAndForgottenWhenTheyExpire() {
        world.accept(endSession("expired", "ID", 1));
        for (int i = 0; i < AccessHandlers.MAX_PER_OWNER; i++) {
            world.accept(endSession("s" + i, "ID", Long.MAX_VALUE));
        }
        world.refuse(endSession("one more", "ID", Long.MAX_VALUE), ErrorCode.LIMIT_EXCEEDED, "delete the access key");
        world.accept(endSession("other", "OTHER", Long.MAX_VALUE));

        MetadataImage restored =
                MetadataDelta.next(MetadataImage.EMPTY, 1, world.image().toRecords());
        assertThat(restored.access().endedSessions())
                .containsKeys("s0", "other")
                .doesNotContainKey("expired");
    }

    private static MetadataEntry endSession(String id, String owner, long expiresMillis) {
        return MetadataCommands.endSession(EndedSessionState.newBuilder()
                .setId(id)
                .setOwner(owner)
                .setExpiresMillis(expiresMillis)
                .build());
    }

    private static IdentityState identity(String name, List<String> policies, List<String> groups) {
        return IdentityState.newBuilder()
                .setName(name)
                .addAllPolicies(policies)
                .addAllGroups(groups)
                .build();
    }
}
