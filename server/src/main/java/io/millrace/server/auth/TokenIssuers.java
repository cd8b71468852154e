package io.millrace.server.auth;

import com.nimbusds.jwt.SignedJWT;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.server.config.SecurityConfig;
import io.millrace.server.config.TokenSettings;
import java.io.IOException;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** The issuers whose tokens a server accepts. A token is verified only with the keys of the one that it names. Thread-safe. */
public final class TokenIssuers implements AutoCloseable {
    private static final String PROVIDER = "";

    private final Map<String, BearerTokens> byName = new TreeMap<>();

    private TokenIssuers() {}

    /**
     * Starts to fetch the keys of the configured issuers, or returns empty if there are none.
     *
     * @param fetcher runs the tasks that wait for the issuers, at most one at a time for each
     * @throws IOException if a file of trusted certificates cannot be read
     */
    public static Optional<TokenIssuers> of(SecurityConfig config, Environment environment, Executor fetcher)
            throws IOException {
        Map<String, TokenSettings> all = new TreeMap<>(config.issuers());
        if (config.oidc().isEnabled()) {
            all.put(PROVIDER, config.oidc());
        }
        TokenIssuers issuers = new TokenIssuers();
        try {
            for (Map.Entry<String, TokenSettings> one : all.entrySet()) {
                issuers.byName.put(
                        one.getKey(),
                        new BearerTokens(
                                one.getKey(), one.getValue(), config.issuers().keySet(), environment, fetcher));
            }
        } catch (IOException e) {
            issuers.close();
            throw e;
        }
        return all.isEmpty() ? Optional.empty() : Optional.of(issuers);
    }

    /** Returns the issuer of {@code security.oidc}. */
    public Optional<BearerTokens> provider() {
        return Optional.ofNullable(byName.get(PROVIDER));
    }

    /** Returns the URLs of all issuers. */
    List<String> accepted() {
        return byName.values().stream().map(BearerTokens::issuer).toList();
    }

    /** As {@link BearerTokens#owner(String)}. */
    BearerTokens.Owner owner(String token) {
        return issuerOf(token).owner(token);
    }

    /**
     * Returns the issuer that has to verify a token.
     *
     * @throws MillraceException UNAUTHENTICATED if there is none
     */
    BearerTokens issuerOf(String token) {
        for (BearerTokens issuer : byName.values()) {
            if (byName.size() == 1 || issuer.remembers(token)) {
                return issuer;
            }
        }
        String named;
        try {
            named = String.valueOf(SignedJWT.parse(token).getJWTClaimsSet().getIssuer());
        } catch (ParseException | IllegalArgumentException mayQuoteTheToken) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED, "the token is not a signed JWT; get one from one of " + accepted());
        }
        return byName.values().stream()
                .filter(issuer -> issuer.issuer().equals(named))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAUTHENTICATED,
                        "the token's issuer is " + QuotedText.shortened(named, 200) + ", but it must be one of "
                                + accepted()));
    }

    @Override
    public void close() {
        byName.values().forEach(BearerTokens::close);
    }
}
