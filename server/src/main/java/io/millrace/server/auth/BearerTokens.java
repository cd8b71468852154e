package io.millrace.server.auth;

import com.nimbusds.jose.Algorithm;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jwt.JWT;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.JWTParser;
import com.nimbusds.jwt.SignedJWT;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.policy.RequiredClaims;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.server.config.TokenSettings;
import java.io.IOException;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/**
 * Whose token a call bears: one that the identity provider has issued for this cluster (OpenID Connect Core 1.0, RFC 7519). No refusal
 * shows the token. Thread-safe.
 */
public final class BearerTokens implements AutoCloseable {

    /** How far the clocks of the provider and of the cluster may be apart. */
    private static final Duration SKEW = Duration.ofSeconds(60);

    private static final List<JWSAlgorithm> ALGORITHMS = List.of(JWSAlgorithm.RS256, JWSAlgorithm.ES256);

    private static final int MAX_QUOTED = 200;
    private static final String EXPIRED = "the token expired at ";
    private static final Pattern LEADING_SLASH = Pattern.compile("^/");

    /** As the names of identities are. */
    private static final Pattern NAME = Pattern.compile("\\S{1,512}");

    private final TokenSettings config;
    private final String section;
    private final String issuerName;
    private final String groupPrefix;
    private final Set<String> furtherIssuers;
    private final RequiredClaims required;
    private final TimeSource time;
    private final ProviderKeys keys;

    /**
     * Who a token is of.
     *
     * @param principal {@code oidc/ISSUER/NAME}, or {@code user/NAME} if the issuer is mapped to users
     * @param groups as the provider names them, after the prefix of a further issuer
     */
    record Owner(String principal, List<String> groups) {}

    /** The value that a claim must contain. */
    record Audience(String claim, String value) {}

    /**
     * Begins to fetch the provider's keys.
     *
     * @param name the name under {@code security.issuers}, or empty for {@code security.oidc}
     * @param furtherIssuers all names under {@code security.issuers}
     * @param fetcher runs what waits for the provider
     * @throws IOException when the file of trusted certificates cannot be read
     */
    BearerTokens(
            String name, TokenSettings config, Set<String> furtherIssuers, Environment environment, Executor fetcher)
            throws IOException {
        this.furtherIssuers = Set.copyOf(furtherIssuers);
        required = RequiredClaims.parse(config.requiredClaims());
        section = name.isEmpty() ? "security.oidc" : "security.issuers." + name;
        groupPrefix = name.isEmpty() ? "" : name + ":";
        this.config = config;
        issuerName = config.issuerName();
        time = environment.time();
        keys = new ProviderKeys(config, section, environment, fetcher);
    }

    /**
     * The owner of a token.
     *
     * @throws MillraceException UNAUTHENTICATED with what is wrong with it; NO_LEADER while that cannot be said
     */
    Owner owner(String token) {
        return owner(claims(token, new Audience(config.audienceClaim(), config.audience())));
    }

    /** Returns the claim {@code sub} of a valid token, or an empty text if it has none. */
    String subject(String token) {
        return Objects.requireNonNullElse(
                claims(token, new Audience(config.audienceClaim(), config.audience()))
                        .getSubject(),
                "");
    }

    String audience() {
        return config.audience();
    }

    /** Returns the time until a valid token expires, and at least a second. */
    Duration remainingLife(String token) {
        Instant end = claims(token, new Audience(config.audienceClaim(), config.audience()))
                .getExpirationTime()
                .toInstant();
        return Duration.ofMillis(Math.max(1000, end.toEpochMilli() - time.wallMillis()));
    }

    /** The owner of a token that says this. */
    Owner owner(JWTClaimsSet claims) {
        requireClaims(claims);
        String name = name(claims);
        if (!config.mapToUsers()) {
            return new Owner("oidc/" + issuerName + "/" + name, groups(claims));
        }
        return new Owner(
                KafkaUsers.user(name)
                        .orElseThrow(() -> refused("the token's name '" + name + "' cannot be mapped to a user; "
                                + KafkaUsers.USER_NAMES)),
                groups(claims));
    }

    /**
     * What a token says.
     *
     * @param audience whom it has to be meant for
     * @throws MillraceException as {@link #owner(String)}
     */
    JWTClaimsSet claims(String token, Audience audience) {
        JWTClaimsSet claims = keys.latest().remembered(token).orElse(null);
        if (claims == null) {
            return verified(token, audience);
        }
        requireMeantFor(audience, claims);
        requireCurrent(claims);
        return claims;
    }

    /** As {@link #claims}, and waits for the provider where it has to say first which keys it has. */
    JWTClaimsSet awaitClaims(String token, Audience audience) throws InterruptedException {
        // The first answer that comes may have been on its way before the provider had the key.
        for (int i = 0; i < 2; i++) {
            try {
                return claims(token, audience);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.NO_LEADER) {
                    throw e;
                }
                keys.awaitAnswer();
            }
        }
        return claims(token, audience);
    }

    private JWTClaimsSet verified(String token, Audience audience) {
        SignedJWT parsed;
        JWTClaimsSet claims;
        try {
            JWT any = JWTParser.parse(token);
            parsed = signed(any);
            claims = parsed.getJWTClaimsSet();
        } catch (ParseException | IllegalArgumentException e) {
            // Not its text, which may be a part of the token.
            throw refused("the token is not a JWT; get one from " + config.issuer());
        }
        requireMeantFor(audience, claims);
        requireCurrent(claims);
        KeyRing known = keys.latest();
        while (!known.verifies(token, parsed, claims)) {
            KeyRing newer = known.hasKeyOf(parsed) ? known : keys.after(known);
            if (newer == known) {
                throw refused("the token is not signed with a key of " + config.issuer());
            }
            known = newer;
        }
        return claims;
    }

    private SignedJWT signed(JWT token) {
        Algorithm algorithm = token.getHeader().getAlgorithm();
        if (token instanceof SignedJWT signed
                && ALGORITHMS.contains(signed.getHeader().getAlgorithm())) {
            return signed;
        }
        throw refused("the token's algorithm is " + algorithm + ", but it must be RS256 or ES256");
    }

    private void requireMeantFor(Audience audience, JWTClaimsSet claims) {
        if (!config.issuer().equals(claims.getIssuer())) {
            throw refused("the token's issuer is " + claims.getIssuer() + ", but it must be " + config.issuer());
        }
        List<String> audiences = Claims.texts(claims.getClaims(), audience.claim());
        if (!audiences.contains(audience.value())) {
            throw refused("the token's audience is " + audiences + ", but it must be " + audience.value());
        }
    }

    private void requireCurrent(JWTClaimsSet claims) {
        Instant now = Instant.ofEpochMilli(time.wallMillis());
        Date end = claims.getExpirationTime();
        if (end == null) {
            throw refused("the token never expires; it must have an 'exp' claim");
        }
        if (!now.isBefore(end.toInstant().plus(SKEW))) {
            throw refused(EXPIRED + end.toInstant() + ", and the server's time is " + now + "; get a new token");
        }
        Date begin = claims.getNotBeforeTime();
        if (begin != null && now.isBefore(begin.toInstant().minus(SKEW))) {
            throw refused("the token is not valid before " + begin.toInstant() + ", and the server's time is " + now);
        }
    }

    /** The issuer without its scheme, as principals have it. */
    String issuerName() {
        return issuerName;
    }

    String issuer() {
        return config.issuer();
    }

    /** Returns whether this issuer's keys are known to have signed a token, without parsing it. */
    boolean remembers(String token) {
        return keys.latest().remembered(token).isPresent();
    }

    private void requireClaims(JWTClaimsSet claims) {
        // The accepted values stay secret, because anybody may have a token of this issuer.
        required.unmet(name -> Claims.scalars(claims.getClaims(), name)).ifPresent(name -> {
            throw refused("the token's claim " + name + " is "
                    + QuotedText.shortened(
                            Claims.scalars(claims.getClaims(), name).toString(), MAX_QUOTED) + ", which "
                    + section + ".required-claims does not accept");
        });
    }

    private String name(JWTClaimsSet claims) {
        Object value = Claims.at(claims.getClaims(), config.nameClaim());
        if (value instanceof String name && NAME.matcher(name).matches()) {
            return name;
        }
        throw refused("the token's claim " + config.nameClaim() + " is " + value
                + ", but it must be a name without spaces; " + section + ".name-claim selects the claim");
    }

    private List<String> groups(JWTClaimsSet claims) {
        List<String> groups = Claims.texts(claims.getClaims(), config.groupsClaim());
        if (groups.isEmpty() && hasOmittedGroups(claims)) {
            throw refused(
                    "the provider left the claim " + config.groupsClaim() + " out of the token, so a Deny on a group"
                            + " could not be enforced; have it send fewer groups, such as only those assigned to this application");
        }

        // Keycloak sends the path of a group, "/shops/berlin".
        return groups.stream()
                .map(group -> qualified(LEADING_SLASH.matcher(group).replaceFirst("")))
                .toList();
    }

    /** The main provider's groups have no prefix, unless they would pass for those of a further issuer. */
    private String qualified(String group) {
        int colon = group.indexOf(':');
        boolean poses = groupPrefix.isEmpty() && colon > 0 && furtherIssuers.contains(group.substring(0, colon));
        return (poses ? ":" : groupPrefix) + group;
    }

    /** Microsoft Entra sends one of these markers in place of a long list. */
    private boolean hasOmittedGroups(JWTClaimsSet claims) {
        return (claims.getClaim("_claim_names") instanceof Map<?, ?> elsewhere
                        && elsewhere.containsKey(config.groupsClaim()))
                || (config.groupsClaim().equals("groups")
                        && String.valueOf(claims.getClaim("hasgroups")).equals("true"));
    }

    /** Returns whether a token was rejected for its age. */
    static boolean isExpiry(MillraceException refusal) {
        return String.valueOf(refusal.getMessage()).startsWith(EXPIRED);
    }

    private static MillraceException refused(String why) {
        return new MillraceException(ErrorCode.UNAUTHENTICATED, why);
    }

    @Override
    public void close() {
        keys.close();
    }
}
