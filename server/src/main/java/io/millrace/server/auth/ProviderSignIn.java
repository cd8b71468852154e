package io.millrace.server.auth;

import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.net.HttpCalls;
import io.millrace.console.IdentityProvider;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.config.OidcConfig;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Signs people in at the provider whose tokens the servers take, by the authorization code flow of OpenID Connect Core 1.0 with PKCE (RFC
 * 7636). Its ID token is checked as other tokens are. Thread-safe.
 */
public final class ProviderSignIn implements IdentityProvider {

    private static final Duration CONNECT = Duration.ofSeconds(3);
    private static final Duration ANSWER = Duration.ofSeconds(5);
    private static final int MAX_ATTEMPTS = 3;

    private final OidcConfig config;
    private final BearerTokens tokens;
    private final HttpClient http;
    private final TimeSource time;
    private volatile @Nullable Known known;

    private record Known(ProviderMetadata provider, long readNanos) {}

    /** @throws IOException when the file of trusted certificates cannot be read */
    public ProviderSignIn(OidcConfig config, BearerTokens tokens, TimeSource time) throws IOException {
        this.config = config;
        this.tokens = tokens;
        this.time = time;
        HttpClient.Builder client = HttpCalls.client(CONNECT);
        TrustedAuthorities.of(config.trustedCertificates(), time).ifPresent(client::sslContext);
        http = client.build();
    }

    @Override
    public String name() {
        return URI.create(config.issuer()).getHost();
    }

    @Override
    public URI page(Attempt attempt) {
        return asking(() -> {
            String page = metadata().needed("authorization_endpoint");
            Map<String, String> parameters = new LinkedHashMap<>();
            parameters.put("response_type", "code");
            parameters.put("client_id", config.clientId());
            parameters.put("redirect_uri", attempt.returnTo());
            parameters.put("scope", String.join(" ", config.scopes()));
            parameters.put("state", attempt.state());
            parameters.put("nonce", attempt.nonce());
            parameters.put("code_challenge", challenge(attempt.verifier()));
            parameters.put("code_challenge_method", "S256");
            return URI.create(page + (page.contains("?") ? "&" : "?") + form(parameters));
        });
    }

    @Override
    public Caller owner(Attempt attempt, String code) {
        return asking(() -> {
            ProviderMetadata provider = metadata();
            Map<String, Object> answer = exchange(provider, attempt, code);
            String idToken = JSONObjectUtils.getString(answer, "id_token");
            if (idToken == null) {
                throw refused(name() + " did not identify the user: its response has no id_token");
            }
            JWTClaimsSet claims = tokens.awaitClaims(idToken, new BearerTokens.Audience("aud", config.clientId()));
            if (!attempt.nonce().equals(claims.getClaim("nonce"))) {
                throw refused("the response from " + name() + " is for another sign-in; try again");
            }
            BearerTokens.Owner owner = tokens.owner(complete(claims, provider, answer));
            return Caller.newBuilder()
                    .setPrincipal(owner.principal())
                    .addAllGroups(owner.groups())
                    .build();
        });
    }

    /** Gives the code back for tokens. */
    private Map<String, Object> exchange(ProviderMetadata provider, Attempt attempt, String code)
            throws IOException, InterruptedException, ParseException {
        Map<String, String> parameters = new LinkedHashMap<>();
        parameters.put("grant_type", "authorization_code");
        parameters.put("code", code);
        parameters.put("redirect_uri", attempt.returnTo());
        parameters.put("code_verifier", attempt.verifier());
        HttpRequest.Builder request = request(provider.needed("token_endpoint"));
        String secret = config.clientSecret().value();
        if (secret.isEmpty()) {
            parameters.put("client_id", config.clientId());
        } else if (takesSecretInForm(provider)) {
            parameters.put("client_id", config.clientId());
            parameters.put("client_secret", secret);
        } else {
            String credentials = encoded(config.clientId()) + ":" + encoded(secret);
            request.header("authorization", "Basic " + Base64.getEncoder().encodeToString(bytes(credentials)));
        }
        HttpResponse<String> response = send(request.header("content-type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form(parameters)))
                .build());
        if (response.statusCode() == 200) {
            return JSONObjectUtils.parse(response.body());
        }
        throw refused(name() + " rejected the console's request with " + reason(response)
                + "; check security.oidc.client-id and client-secret, or sign in again");
    }

    /** Only where the provider takes it in no other way, which is the usual one unless it names others. */
    private static boolean takesSecretInForm(ProviderMetadata provider) {
        return provider.members().get("token_endpoint_auth_methods_supported") instanceof List<?> ways
                && ways.contains("client_secret_post")
                && !ways.contains("client_secret_basic");
    }

    private static String reason(HttpResponse<String> response) {
        try {
            Map<String, Object> error = JSONObjectUtils.parse(response.body());
            String description = JSONObjectUtils.getString(error, "error_description");
            return JSONObjectUtils.getString(error, "error") + (description == null ? "" : " (" + description + ")");
        } catch (ParseException e) {
            return "status " + response.statusCode();
        }
    }

    /** Many providers tell names and groups only to who asks for them with the access token. */
    private JWTClaimsSet complete(JWTClaimsSet claims, ProviderMetadata provider, Map<String, Object> answer)
            throws IOException, InterruptedException, ParseException {
        List<String> missing = List.of(config.nameClaim(), config.groupsClaim()).stream()
                .filter(claim -> Claims.at(claims.getClaims(), claim) == null)
                .toList();
        String accessToken = JSONObjectUtils.getString(answer, "access_token");
        if (missing.isEmpty() || accessToken == null || !provider.has("userinfo_endpoint")) {
            return claims;
        }
        Map<String, Object> more = JSONObjectUtils.parse(get(request(provider.needed("userinfo_endpoint"))
                .header("authorization", "Bearer " + accessToken)
                .build()));
        if (!String.valueOf(claims.getSubject()).equals(more.get("sub"))) {
            throw refused(name() + " returned information about a user other than the one who signed in");
        }
        JWTClaimsSet.Builder all = new JWTClaimsSet.Builder(claims);
        missing.forEach(claim -> all.claim(claim, Claims.at(more, claim)));
        return all.build();
    }

    /** Anybody can begin to sign in: that alone makes no request to the provider each time. */
    private ProviderMetadata metadata() throws IOException, InterruptedException, ParseException {
        Known now = known;
        if (now == null || time.monotonicNanos() - now.readNanos() > ProviderKeys.RENEWAL.toNanos()) {
            String issuer = config.issuer();
            String said = get(request(ProviderMetadata.url(issuer)).build());
            now = new Known(ProviderMetadata.read(issuer, said), time.monotonicNanos());
            known = now;
        }
        return now.provider();
    }

    private String get(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = send(request);
        if (response.statusCode() != 200) {
            throw new IOException(request.uri() + " returned " + response.statusCode());
        }
        return response.body();
    }

    /**
     * A provider may close an idle connection just as it is reused, and Java's client does not repeat a POST then. Sending a code again
     * is safe, because a provider that has redeemed it rejects it.
     */
    private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            try {
                return HttpCalls.send(http, request, BodyHandlers.ofString(), ANSWER);
            } catch (IOException e) {
                if (e instanceof HttpTimeoutException || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static HttpRequest.Builder request(String url) {
        return HttpRequest.newBuilder(URI.create(url)).header("accept", "application/json");
    }

    /** Something that needs the provider's answers. */
    private interface Question<T> {
        T ask() throws IOException, InterruptedException, ParseException;
    }

    private <T> T asking(Question<T> question) {
        try {
            return question.ask();
        } catch (IOException | ParseException e) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "this server cannot query " + config.issuer() + " (security.oidc.issuer): " + why(e),
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the server is stopping", e);
        }
    }

    /** Connections that fail often say nothing more than their kind. */
    private static String why(Exception e) {
        return e.getMessage() == null ? e.getClass().getSimpleName() : e.getMessage();
    }

    private static String challenge(String verifier) {
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(MessageDigests.sha256().digest(bytes(verifier)));
    }

    private static String form(Map<String, String> parameters) {
        return parameters.entrySet().stream()
                .map(parameter -> parameter.getKey() + "=" + encoded(parameter.getValue()))
                .collect(Collectors.joining("&"));
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static MillraceException refused(String why) {
        return new MillraceException(ErrorCode.UNAUTHENTICATED, why);
    }
}
