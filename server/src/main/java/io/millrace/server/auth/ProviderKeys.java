package io.millrace.server.auth;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import io.millrace.server.config.TokenSettings;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys with which a provider signs its tokens, as it publishes them. Nobody waits for a provider that does not answer: they are
 * fetched in the background, and those that are known serve on meanwhile. Thread-safe.
 */
final class ProviderKeys implements AutoCloseable {

    /** A key that the provider has withdrawn serves no longer than that. */
    static final Duration RENEWAL = Duration.ofMinutes(5);

    /** Tokens with unknown keys make the provider be asked no more often. */
    static final Duration PAUSE = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ProviderKeys.class);
    private static final int CONNECT_MILLIS = 3_000;
    private static final int READ_MILLIS = 5_000;
    private static final int MAX_BYTES = 1 << 20;

    private final TokenSettings config;
    private final DefaultResourceRetriever http;
    private final TimeSource time;
    private final Executor fetcher;
    private final Timers.Timer renewal;

    /** Written under the lock, as the others are. */
    private volatile KeyRing latest = new KeyRing(new JWKSet());

    private boolean reached;
    private boolean underWay;
    private long askedNanos;

    /**
     * Begins to fetch them.
     *
     * @param fetcher gets one task at a time, which waits for the provider
     * @throws IOException when the file of trusted certificates cannot be read
     */
    ProviderKeys(TokenSettings config, String section, Environment environment, Executor fetcher) throws IOException {
        this.config = config;
        this.fetcher = fetcher;
        time = environment.time();
        http = new DefaultResourceRetriever(
                CONNECT_MILLIS,
                READ_MILLIS,
                MAX_BYTES,
                true,
                TrustedAuthorities.of(config.trustedCertificates(), section, time)
                        .map(SSLContext::getSocketFactory)
                        .orElse(null));
        askedNanos = time.monotonicNanos() - PAUSE.toNanos();
        renew();
        renewal = environment.timers().every(RENEWAL, this::renew);
    }

    /** Those that are known now. */
    KeyRing latest() {
        return latest;
    }

    /**
     * Newer ones than those, in which a token's key is missing; the same when the provider has said a moment ago that it has no others.
     *
     * @throws MillraceException NO_LEADER while the provider has not answered. Of all codes this one says that nothing was done, so that
     *     clients try every kind of call again, at another server first
     */
    synchronized KeyRing after(KeyRing known) {
        if (latest != known) {
            return latest;
        }
        long now = time.monotonicNanos();
        if (!underWay && now - askedNanos >= PAUSE.toNanos()) {
            askedNanos = now;
            renew();
        }
        if (underWay || !reached) {
            throw new MillraceException(
                    ErrorCode.NO_LEADER,
                    "this server does not have the token's signing key and is waiting for a response from "
                            + config.issuer() + "; try again");
        }
        return latest;
    }

    /** Returns when nothing is being fetched any more. Only for who may wait for the provider. */
    synchronized void awaitAnswer() throws InterruptedException {
        while (underWay) {
            wait();
        }
    }

    private synchronized void renew() {
        if (!underWay) {
            underWay = true;
            fetcher.execute(this::fetch);
        }
    }

    private void fetch() {
        KeyRing fetched = null;
        try {
            fetched = new KeyRing(JWKSet.parse(get(config.jwks().isEmpty() ? discover() : config.jwks())));
        } catch (IOException | ParseException | RuntimeException e) {
            LOG.warn(
                    "Cannot fetch the keys of {}; tokens signed with new keys are rejected: {}",
                    config.issuer(),
                    e.toString());
        }
        synchronized (this) {
            latest = fetched == null ? latest : fetched;
            reached = fetched != null;
            underWay = false;
            notifyAll();
        }
    }

    private String discover() throws IOException, ParseException {
        String issuer = config.issuer();
        return ProviderMetadata.read(issuer, get(ProviderMetadata.url(issuer))).needed("jwks_uri");
    }

    private String get(String url) throws IOException {
        if (config.tokenFile().isPresent()) {
            http.setHeaders(Map.of(
                    "Authorization",
                    List.of("Bearer " + token(config.tokenFile().get()))));
        }
        return http.retrieveResource(URI.create(url).toURL()).getContent();
    }

    /** The HTTP client would quote an invalid header in its error. */
    private static String token(Path file) throws IOException {
        String token;
        try {
            token = TextFile.read(file).strip();
        } catch (UnreadableTextException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        if (!token.matches("[!-~]+")) {
            throw new IOException(file + " must contain one token and nothing else");
        }
        return token;
    }

    @Override
    public void close() {
        renewal.cancel();
    }
}
