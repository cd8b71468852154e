package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.auth.CallSignature;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.console.IdentityProvider.Attempt;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.EndSessionRequest;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class SessionsTest {

    private static final String ID = "MRAK2ZJ3QWERTYUIOPAS";

    private final KnownKeys guard = new KnownKeys(Map.of(ID, "of the key"));
    private long now = 1_800_000_000_000L;
    private final TimeSource time = new TimeSource() {
        @Override
        public long wallMillis() {
            return now;
        }

        @Override
        public long monotonicNanos() {
            return 0;
        }
    };
    private final RandomSource random = new SimulatedEnvironment(1).random("nonces");
    private final Sessions sessions = server(session -> guard.ended.add(session.getId()));

    private Sessions server(Consumer<EndSessionRequest> cluster) {
        return new Sessions(guard, new EndedSessions(guard, cluster), time, random);
    }

    private String signedIn() {
        return sent(sessions.ofKey(
                CallSignature.of(ID, "of the key", Sessions.SIGN_IN, now / 1000).text(), true));
    }

    /** What the browser sends after it was told to set a cookie. */
    private static String sent(String cookie) {
        assertThat(cookie).contains("; HttpOnly; SameSite=Strict; ").endsWith("; Secure");
        assertThat(cookie.length()).isLessThan(4096);
        return "theme=dark; " + cookie.substring(0, cookie.indexOf(';'));
    }

    @Test
    void whoHasSignedInIsKnownForSomeHours() {
        String cookies = signedIn();
        now += Sessions.LIFE.toMillis() - 1000;
        assertThat(sessions.caller(cookies)).map(Caller::getAccessKeyId).contains(ID);
        now += 2000;
        assertThatThrownBy(() -> sessions.caller(cookies)).hasMessageContaining("sign in again");
    }

    @Test
    void signingOutEndsThatSessionOnEveryServer() {
        Sessions otherServer = server(session -> {});
        String earlierVersion = "millrace-session="
                + CallSignature.of(ID, "of the key", "millrace.console/Session", now / 1000)
                        .text()
                        .replace(' ', '|');
        for (String cookies : List.of(signedIn(), sent(sessions.ofPerson(bea(List.of()), true)), earlierVersion)) {
            assertThat(otherServer.caller(cookies)).isPresent();

            sessions.end(cookies, true);

            for (String spelling :
                    List.of(cookies, cookies.replace('|', ' '), cookies.replace(":" + now / 1000, ":0" + now / 1000))) {
                assertThatThrownBy(() -> otherServer.caller(spelling)).hasMessageContaining("signed out");
            }
        }
        assertThat(otherServer.caller(signedIn())).isPresent();
        assertThat(otherServer.caller(sent(sessions.ofPerson(bea(List.of()), true))))
                .isPresent();
    }

    @Test
    void theServerThatEndedASessionRefusesItBeforeItHearsOfTheRecord() {
        Sessions behind = server(session -> {});
        String cookies = signedIn();

        behind.end(cookies, true);

        assertThat(guard.ended).isEmpty();
        assertThatThrownBy(() -> behind.caller(cookies)).hasMessageContaining("signed out");
    }

    @Test
    void aSignOutThatTheClusterCannotRecordFails() {
        Sessions cutOff = server(session -> {
            throw new MillraceException(ErrorCode.NO_LEADER, "no leader");
        });
        String cookies = signedIn();

        assertThatThrownBy(() -> cutOff.end(cookies, true)).hasMessage("no leader");
        assertThat(cutOff.caller(cookies)).isPresent();
    }

    @Test
    void aSessionEndsWithItsKey() {
        String cookies = signedIn();
        guard.forget(ID);
        assertThatThrownBy(() -> sessions.caller(cookies)).hasMessage("no such key");
    }

    @Test
    void whatSignsInIsNoSession() {
        String signature =
                CallSignature.of(ID, "of the key", Sessions.SIGN_IN, now / 1000).text();
        assertThatThrownBy(() -> sessions.caller("millrace-session=" + signature.replace(' ', '|')))
                .hasMessageContaining("does not belong to this cluster");
        assertThatThrownBy(() -> sessions.ofKey(
                        CallSignature.of(ID, "another", Sessions.SIGN_IN, now / 1000)
                                .text(),
                        true))
                .hasMessage("wrong secret");
    }

    @Test
    void withoutTheCookieThereIsNoSession() {
        assertThat(sessions.caller("theme=dark")).isEmpty();
        assertThat(sessions.caller(sessions.end("", true))).isEmpty();
    }

    private static Caller bea(List<String> groups) {
        return Caller.newBuilder()
                .setPrincipal("oidc/login.example.com/bea")
                .addAllGroups(groups)
                .build();
    }

    @Test
    void whomTheProviderKnowsIsKnownWithItsGroups() {
        Caller bea = bea(List.of("shops", "ops"));
        String cookies = sent(sessions.ofPerson(bea, true));
        assertThat(sessions.caller(cookies)).contains(bea);
        assertThat(sessions.attempt(cookies)).isEmpty();
        now += Sessions.LIFE.toMillis() + 1000;
        assertThatThrownBy(() -> sessions.caller(cookies)).hasMessageContaining("sign in again");
    }

    @Test
    void nobodyMakesAnotherOfHimself() {
        String bea = sent(sessions.ofPerson(bea(List.of()), true));
        String otto = sent(sessions.ofPerson(
                Caller.newBuilder().setPrincipal("oidc/login.example.com/otto").build(), true));
        String mixed = otto.substring(0, otto.lastIndexOf('/')) + bea.substring(bea.lastIndexOf('/'));
        assertThatThrownBy(() -> sessions.caller(mixed)).hasMessageContaining("does not belong to this cluster");
        String attempt = sent(sessions.ofAttempt(new Attempt("s", "n", "v", "https://x/signed-in"), true));
        assertThatThrownBy(() -> sessions.caller(attempt.replace("attempt/", "person/")))
                .hasMessageContaining("does not belong to this cluster");
    }

    @Test
    void ofVeryManyGroupsThoseStayThatHavePolicies() {
        List<String> groups = new ArrayList<>(List.of("shops"));
        for (int i = 0; i < 500; i++) {
            groups.add("mailing-list-" + i);
        }
        assertThat(sessions.caller(sent(sessions.ofPerson(bea(groups), true)))).contains(bea(List.of("shops")));
    }

    @Test
    void whoComesBackFromTheProviderBringsWhatHeWasGiven() {
        Attempt attempt = new Attempt("a-state", "a-nonce", "a-verifier", "https://streams.example.com/signed-in");
        String cookies = sent(sessions.ofAttempt(attempt, true));
        assertThat(sessions.attempt(cookies)).contains(attempt);
        assertThat(sessions.caller(cookies)).isEmpty();
        now += Sessions.AWAY.toMillis() + 1000;
        assertThatThrownBy(() -> sessions.attempt(cookies)).hasMessageContaining("sign in again");
    }
}
