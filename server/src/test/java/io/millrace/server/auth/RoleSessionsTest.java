package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.gateway.operation.AwsException;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.RoleSession;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ResourcePolicyRule;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoleSessionsTest {
    private static final Duration LIFE = Duration.ofMinutes(15);
    private static final RoleSession WANTED = RoleSession.newBuilder()
            .setRole("role/reader")
            .setOwner(Caller.newBuilder().setPrincipal(Callers.ADMIN).setAccessKeyId("ADMIN"))
            .build();

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private MetadataImage image = MetadataDelta.next(
            GuardedPort.cluster(FeatureLevels.KNOWN),
            2,
            List.of(MetadataRecords.identity(
                    IdentityState.newBuilder().setName("role/reader").build())));
    private SealingKeys sealing = SealingKeys.of(List.of("old", ""));
    private final RoleSessions sessions = new RoleSessions(
            () -> image,
            new SessionTokens(() -> sealing, () -> image),
            new AccessKeys(Map.of(), () -> image, () -> sealing),
            Optional.empty(),
            new CallerAuthorization(
                    ConfigLoader.of(Map.of()).gateway(),
                    () -> image,
                    () -> ResourcePolicyRule.REPORT,
                    env,
                    new CollectorRegistry()),
            "000000000000",
            env);
    private final SessionTokens.Signed signed = sessions.start(WANTED, LIFE);

    @Test
    void aSessionEndsAtItsExpiry() {
        env.runFor(LIFE.minusSeconds(1));
        assertThat(secret(signed)).contains(signed.secret());
        env.runFor(Duration.ofSeconds(1));
        assertThatThrownBy(() -> secret(signed))
                .isInstanceOfSatisfying(
                        AwsException.class, e -> assertThat(e.code()).isEqualTo("ExpiredTokenException"));
    }

    @Test
    void aSessionLastsAsLongAsItsSealingKeyAndThePublicKeyCannotSignOne() {
        sealing = SealingKeys.of(List.of(""));
        SessionTokens.Signed withPublicKey = sessions.start(WANTED, LIFE);
        sealing = SealingKeys.of(List.of("new", "old", ""));
        assertThat(secret(signed)).contains(signed.secret());
        assertThat(secret(withPublicKey)).isEmpty();
        sealing = SealingKeys.of(List.of("new", ""));
        assertThat(secret(signed)).isEmpty();
    }

    @Test
    void aRestoreEndsAllSessions() {
        image = MetadataDelta.next(
                image,
                3,
                List.of(MetadataRecords.cluster(new ClusterInfo(
                        "restored", "00", 1, FeatureLevels.KNOWN, ClusterTime.UNKNOWN, FeatureLevels.KNOWN))));
        assertThat(secret(signed)).isEmpty();
    }

    @Test
    void aTrustPolicyThatCannotBeReadTrustsNobody() {
        image = MetadataDelta.next(
                image,
                3,
                List.of(MetadataRecords.identity(IdentityState.newBuilder()
                        .setName("role/reader")
                        .setTrustPolicy("{}")
                        .build())));

        assertThatThrownBy(() -> secret(signed)).hasMessageContaining("a policy denies it");
    }

    @Test
    void aSessionEndsWithItsIssuer() {
        assertThatThrownBy(() -> secret(sessions.start(
                        WANTED.toBuilder().setIssuer("https://gone.example").build(), LIFE)))
                .hasMessageContaining("was removed");
    }

    @Test
    void aChangedTokenOrThatOfAnotherKeyIsRejected() {
        String id = signed.session().getAccessKeyId();
        byte[] token = Base64.getDecoder().decode(signed.token());
        for (int i = 0; i < token.length; i++) {
            byte[] changed = token.clone();
            changed[i]++;
            assertThat(sessions.secret(id, Base64.getEncoder().encodeToString(changed)))
                    .isEmpty();
        }
        for (String other : List.of("", "?", sessions.start(WANTED, LIFE).token())) {
            assertThat(sessions.secret(id, other)).isEmpty();
        }
    }

    private Optional<String> secret(SessionTokens.Signed session) {
        return sessions.secret(session.session().getAccessKeyId(), session.token());
    }
}
