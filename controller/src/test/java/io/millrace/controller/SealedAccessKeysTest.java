package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.SealingKeys;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.limits.Limits;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.CreateAccessKeyResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How the secrets of access keys lie in the metadata of three controllers. */
class SealedAccessKeysTest {

    @TempDir
    Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aNewClusterSealsThemFromTheBeginning() {
        cluster.ready();
        long term = cluster.logs.term();
        CreateAccessKeyResponse created = create();
        assertThat(created.getSecret()).hasSize(40);
        assertThat(stored(created)).isInstanceOf(StoredSecret.Sealed.class);
        assertThat(opened(created)).isEqualTo(created.getSecret());
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(cluster.logs.term()).isEqualTo(term);
    }

    @Test
    void secretsThatWereStoredInClearAreSealedAndTheOldLogFileIsLeft() {
        cluster.ready();
        long term = cluster.logs.term();
        CreateAccessKeyResponse.Builder old =
                CreateAccessKeyResponse.newBuilder().setSecret("secret");
        old.getKeyBuilder().setId("OLD");
        cluster.logs.commit(
                cluster.env.time().wallMillis(),
                MetadataCommands.createAccessKey("OLD", new StoredSecret.Clear("secret"), "", "").toBuilder()
                        .setFeatureLevel(1)
                        .build());

        cluster.heartbeats();
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(stored(old.build())).isInstanceOf(StoredSecret.Sealed.class);
        assertThat(opened(old.build())).isEqualTo("secret");
        assertThat(cluster.logs.term()).as("one new term").isEqualTo(term + 1);
    }

    @Test
    void aNewSealingKeySealsThemAnewAndTheTermGoesOn() {
        cluster.ready();
        CreateAccessKeyResponse created = create();
        StoredSecret before = stored(created);
        long term = cluster.logs.term();
        cluster.sealing = SealingKeys.of(List.of("new", "old"));
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(stored(created)).isNotEqualTo(before);
        assertThat(SealingKeys.of(List.of("new")).open(created.getKey().getId(), stored(created)))
                .contains(created.getSecret());
        assertThat(cluster.logs.term()).isEqualTo(term);
    }

    @Test
    void whatNoKeyOpensStaysAsItIs() {
        cluster.ready();
        CreateAccessKeyResponse created = create();
        StoredSecret before = stored(created);
        cluster.sealing = SealingKeys.of(List.of("new"));
        cluster.env.runFor(Duration.ofSeconds(5));
        assertThat(stored(created)).isEqualTo(before);
    }

    private CreateAccessKeyResponse create() {
        return AccountServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .createAccessKey(CreateAccessKeyRequest.getDefaultInstance());
    }

    /** The same on all controllers. */
    private StoredSecret stored(CreateAccessKeyResponse created) {
        List<StoredSecret> stored = cluster.controllers.stream()
                .map(controller -> controller
                        .image()
                        .accessKey(created.getKey().getId())
                        .orElseThrow()
                        .secret())
                .distinct()
                .toList();
        assertThat(stored).hasSize(1);
        return stored.get(0);
    }

    private String opened(CreateAccessKeyResponse created) {
        return cluster.sealing.open(created.getKey().getId(), stored(created)).orElseThrow();
    }
}
