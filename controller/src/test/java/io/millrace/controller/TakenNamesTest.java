package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.PutPolicyRequest;
import io.millrace.proto.api.v1.PutSchemaRequest;
import io.millrace.proto.api.v1.RegisterSchemaRequest;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.SchemaServiceGrpc;
import io.millrace.proto.api.v1.SchemaSource;
import io.millrace.proto.api.v1.SchemaSpec;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A call that creates something leaves an existing thing of that name as it is. */
class TakenNamesTest {

    private static final String POLICY =
            "{\"Statement\": {\"Effect\": \"Allow\", \"Action\": \"%s\", \"Resource\": \"*\"}}";

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {FeatureLevels.FLOOR, FeatureLevels.KNOWN})
    void aUserAndAPolicyStay(int level) throws IOException {
        var access = AccessServiceGrpc.newBlockingStub(start(level));
        var unusedUser = access.putIdentity(user("user/ops", "Administrator"));
        var unusedPolicy = access.putPolicy(policy("kinesis:ListStreams"));

        assertThatThrownBy(() -> access.putIdentity(user("user/ops"))).hasMessageContaining("user/ops already exists");
        assertThatThrownBy(() -> access.putPolicy(policy("*"))).hasMessageContaining("Policy looks already exists");
        assertThat(image().access().identity("user/ops").orElseThrow().getPoliciesList())
                .containsExactly("Administrator");
        assertThat(image().access().policies().get("looks")).contains("ListStreams");
    }

    @Test
    void theLogDecidesBetweenTwoCallsThatFoundTheNameFree() throws IOException {
        var unused = AccessServiceGrpc.newBlockingStub(start(FeatureLevels.KNOWN))
                .putIdentity(user("user/ops", "Administrator"));
        MetadataEntry late =
                MetadataCommands.putIdentity(
                                IdentityState.newBuilder().setName("user/ops").build())
                        .toBuilder()
                        .setOnlyNew(true)
                        .build();

        assertThatThrownBy(
                        () -> cluster.controllers.get(0).backend().propose(late).join())
                .hasMessageContaining("already exists");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nobodyReplacesTheAdministrator(boolean onlyNew) throws IOException {
        var access = AccessServiceGrpc.newBlockingStub(start(FeatureLevels.KNOWN));

        assertThatThrownBy(() -> access.putIdentity(user("user/admin", "ReadOnly").toBuilder()
                        .setOnlyNew(onlyNew)
                        .build()))
                .hasMessageContaining("user/admin already exists");
    }

    @Test
    void aSchemaGetsNoNewVersion() throws IOException {
        Channel channel = start(FeatureLevels.KNOWN);
        var lists = SchemaServiceGrpc.newBlockingStub(channel);
        var registry = RegistryServiceGrpc.newBlockingStub(channel);
        var unusedList = lists.putSchema(columns("id string"));
        var unusedSubject = registry.registerSchema(subject("\"int\""));

        assertThatThrownBy(() -> lists.putSchema(columns("id string, total int")))
                .hasMessageContaining("already exists");
        assertThatThrownBy(() -> registry.registerSchema(subject("\"long\""))).hasMessageContaining("already exists");
    }

    private Channel start(int level) throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED)
                .madeAtLevel(level)
                .ready();
        return cluster.channel(cluster.endpoint("c2"));
    }

    private MetadataImage image() {
        return cluster.controllers.get(0).image();
    }

    private static PutIdentityRequest user(String name, String... policies) {
        return PutIdentityRequest.newBuilder()
                .setIdentity(Identity.newBuilder().setName(name).addAllPolicies(List.of(policies)))
                .setOnlyNew(true)
                .build();
    }

    private static PutPolicyRequest policy(String action) {
        return PutPolicyRequest.newBuilder()
                .setName("looks")
                .setDocument(POLICY.formatted(action))
                .setOnlyNew(true)
                .build();
    }

    private static PutSchemaRequest columns(String columns) {
        return PutSchemaRequest.newBuilder()
                .setName("orders")
                .setSpec(SchemaSpec.newBuilder().setColumns(columns))
                .setOnlyNew(true)
                .build();
    }

    private static RegisterSchemaRequest subject(String avro) {
        return RegisterSchemaRequest.newBuilder()
                .setSubject("totals-value")
                .setSource(SchemaSource.newBuilder().setText(avro))
                .setOnlyNew(true)
                .build();
    }
}
