package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.access.StoredPasswords;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.limits.Limits;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.Identity;
import io.millrace.proto.api.v1.PutIdentityRequest;
import io.millrace.proto.api.v1.ScramCredential;
import io.millrace.proto.storage.v1.PasswordState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The password methods of AccessService on real controllers. */
class PasswordApiTest {
    private static final ScramCredential CREDENTIAL = ScramMechanism.SHA_256.derive("pencil", new byte[16], 4096);

    private ControllerCluster cluster;

    @BeforeEach
    void create(@TempDir Path directory) throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aPasswordSurvivesRepetitionsNewPoliciesAndANewSealingKey() {
        cluster.ready();
        set("alice", CREDENTIAL);
        PasswordState first = stored();
        set("alice", CREDENTIAL);
        var unused = access().putIdentity(PutIdentityRequest.newBuilder()
                .setIdentity(Identity.newBuilder().setName("user/alice").addPolicies("Producer"))
                .build());
        assertThat(stored()).isEqualTo(first);

        SealingKeys next = SealingKeys.of(List.of("new"));
        assertThat(StoredPasswords.open("user/alice", first, next)).isEmpty();
        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(StoredPasswords.open("user/alice", stored(), next)).contains(CREDENTIAL);
        assertThat(StoredPasswords.open("user/bob", stored(), next)).isEmpty();
        assertThat(stored().getUid()).isEqualTo(first.getUid());
    }

    @Test
    void reservedNamesAndUnusableCredentialsAreRejected() {
        cluster.ready();
        for (String name : List.of("kafka/admin", "", "*", "ANONYMOUS", "CN=app", "group/ops")) {
            assertThatThrownBy(() -> set(name, CREDENTIAL))
                    .hasMessageContaining("'" + name + "' cannot have a password");
        }
        assertThatThrownBy(() -> set(
                        "alice", CREDENTIAL.toBuilder().setIterations(1_000_000).build()))
                .hasMessageContaining("1000000 iterations");
        assertThatThrownBy(() ->
                        set("alice", CREDENTIAL.toBuilder().clearStoredKey().build()))
                .hasMessageContaining("32 bytes");
    }

    private PasswordState stored() {
        return StoredPasswords.find(
                        cluster.controllers.get(0).image().access(), "user/alice", CREDENTIAL.getMechanism())
                .orElseThrow();
    }

    private void set(String user, ScramCredential credential) {
        var unused = access().alterPasswords(AlterPasswordsRequest.newBuilder()
                .setUser(user)
                .addSet(credential)
                .build());
    }

    private AccessServiceGrpc.AccessServiceBlockingStub access() {
        return AccessServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }
}
