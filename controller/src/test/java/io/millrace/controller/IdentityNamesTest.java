package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.PutIdentityRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What users and groups may be called. */
class IdentityNamesTest {

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
        cluster.ready();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Keycloak's groups lie in each other. */
    @Test
    void groupsHaveTheNamesThatProvidersGiveThem() {
        assertThat(put("group/shops/berlin").getName()).isEqualTo("group/shops/berlin");
        assertThat(put("user/alice", "shops/berlin").getGroupsList()).containsExactly("shops/berlin");
    }

    @Test
    void whatNamesNothingIsRefused() {
        for (String name : List.of("alice", "user/role/berlin", "group/", "group/two words")) {
            assertThat(refusal(() -> put(name)))
                    .returns(ErrorCode.INVALID_ARGUMENT, MillraceException::code)
                    .hasMessageStartingWith("'" + name + "' is not a valid name");
        }
        assertThat(refusal(() -> put("user/alice", "group/shops")))
                .returns(ErrorCode.INVALID_ARGUMENT, MillraceException::code)
                .hasMessageContaining("without group/ before it");
    }

    private Identity put(String name, String... groups) {
        return AccessServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .putIdentity(PutIdentityRequest.newBuilder()
                        .setIdentity(Identity.newBuilder().setName(name).addAllGroups(List.of(groups)))
                        .build());
    }

    private static MillraceException refusal(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run));
    }
}
