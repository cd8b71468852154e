package io.millrace.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.env.RandomSource;
import io.millrace.proto.api.v1.ScramCredential;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** SASL SCRAM (RFC 5802) without channel binding, with a user's password or an access key. */
final class Scram implements Mechanism {

    private static final Pattern FIRST =
            Pattern.compile("(?<header>[ny],(?:a=(?<as>[^,]*))?,)(?<bare>n=(?<user>[^,]+),r=(?<nonce>[^,]+)(?:,.*)?)");
    private static final Pattern FINAL =
            Pattern.compile("(?<signed>c=(?<header>[^,]*+),r=(?<nonce>[^,]++)(?:,.*)?),p=(?<proof>[^,]++)");
    private static final int NONCE_BYTES = 18;

    private final Authenticator authenticator;
    private final Peer peer;
    private final ScramKeys keys;
    private final RandomSource random;
    private @Nullable Started started;

    /** @param transcript the messages so far, as they are signed */
    private record Started(
            String user, Optional<Authenticator.Account> account, String header, String nonce, String transcript) {}

    Scram(Authenticator authenticator, Peer peer, ScramKeys keys, RandomSource random) {
        this.authenticator = authenticator;
        this.peer = peer;
        this.keys = keys;
        this.random = random;
    }

    @Override
    public Mechanism.Step evaluate(String message) {
        return started == null ? start(match(FIRST, message)) : finish(started, match(FINAL, message));
    }

    private Mechanism.Step start(Matcher first) {
        String as = first.group("as");
        if (as != null && !as.isEmpty() && !as.equals(first.group("user"))) {
            throw Mechanism.refused("the authorization ID must be empty or equal to the user name");
        }
        String user = first.group("user").replace("=2C", ",").replace("=3D", "=");
        byte[] own = new byte[NONCE_BYTES];
        random.nextBytes(own);
        String nonce = first.group("nonce") + HexFormat.of().formatHex(own);
        Optional<Authenticator.Account> account = authenticator.secret(user).isPresent()
                ? Optional.empty()
                : authenticator.account(peer, user, keys.mechanism());
        Optional<ScramCredential> stored = account.map(Authenticator.Account::credential);
        byte[] salt = stored.map(it -> it.getSalt().toByteArray())
                .orElseGet(() -> authenticator.decoySalt(user, keys.mechanism()));
        int iterations = stored.map(ScramCredential::getIterations).orElse(ScramMechanism.MIN_ITERATIONS);
        String challenge = "r=" + nonce + ",s=" + base64(salt) + ",i=" + iterations;
        started = new Started(user, account, first.group("header"), nonce, first.group("bare") + "," + challenge);
        return new Mechanism.Step(challenge.getBytes(UTF_8), Optional.empty());
    }

    private Mechanism.Step finish(Started exchange, Matcher last) {
        // librdkafka before 2.6.1 puts its own nonce in front once more.
        if (!last.group("nonce").endsWith(exchange.nonce())
                || !last.group("header").equals(base64(exchange.header().getBytes(UTF_8)))) {
            throw Mechanism.refused("the final SCRAM message does not belong to this exchange");
        }
        Authenticator.Account account = exchange.account().orElseGet(() -> ofKey(exchange.user()));
        byte[] storedKey = account.credential().getStoredKey().toByteArray();
        byte[] serverKey = account.credential().getServerKey().toByteArray();
        String transcript = exchange.transcript() + "," + last.group("signed");
        byte[] clientKey = keys.mechanism().hmac(storedKey, transcript);
        byte[] proof = proof(last.group("proof"), clientKey.length);
        for (int i = 0; i < clientKey.length; i++) {
            clientKey[i] = (byte) (clientKey[i] ^ proof[i]);
        }
        if (!MessageDigest.isEqual(keys.mechanism().hash(clientKey), storedKey)) {
            throw Mechanism.refused(WRONG_KEY);
        }
        return new Mechanism.Step(
                ("v=" + base64(keys.mechanism().hmac(serverKey, transcript))).getBytes(UTF_8),
                Optional.of(account.session()));
    }

    private Authenticator.Account ofKey(String id) {
        String secret = authenticator.secret(id).orElseThrow(() -> Mechanism.refused(WRONG_KEY));
        return new Authenticator.Account(
                keys.of(secret, authenticator.decoySalt(id, keys.mechanism())), authenticator.ofKey(peer, id));
    }

    private static byte[] proof(String text, int length) {
        try {
            return Arrays.copyOf(Base64.getDecoder().decode(text), length);
        } catch (IllegalArgumentException e) {
            throw Mechanism.refused(WRONG_KEY);
        }
    }

    private static Matcher match(Pattern pattern, String message) {
        Matcher matcher = pattern.matcher(message);
        if (!matcher.matches()) {
            throw Mechanism.refused("the SCRAM message is malformed");
        }
        return matcher;
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}
