package io.millrace.server.config;

import io.millrace.gateway.AllowedOrigins;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The front door for clients of Amazon Kinesis. */
public record GatewayConfig(
        @Setting(
                doc = "The plain HTTP port, which supports HTTP/1.1 and HTTP/2. A value of 0 disables it.",
                fallback = "4567")
        int port,

        @Setting(
                doc = "The HTTPS port. A value of 0 disables it. It requires `gateway.certificate` or"
                        + " `tls.certificate`.",
                fallback = "0")
        int tlsPort,

        @Setting(
                doc = "The certificate chain for the HTTPS port and the console, in PEM format. The default is"
                        + " `tls.certificate`.")
        Optional<Path> certificate,

        @Setting(doc = "The private key for `gateway.certificate`, in PEM format and without a password.")
        Optional<Path> privateKey,

        @Setting(
                doc = "Determines which requests are accepted. `required` accepts only requests that are signed"
                        + " with an access key. `anonymous` also accepts unsigned requests. `none` accepts all"
                        + " requests and does not verify signatures.",
                fallback = "required")
        GatewayAuthentication authentication,

        @Setting(
                doc = "Access keys that are valid on this server only, each in the form ID:SECRET. They"
                        + " supplement the keys from `millrace access-key create`, which are valid on all servers.")
        List<Secret> accessKeys,

        @Setting(doc = "The twelve-digit account ID used in ARNs.", fallback = "000000000000")
        String accountId,

        @Setting(doc = "The region used in ARNs. Requests may be signed for any region.", fallback = "us-east-1")
        String region,

        @Setting(
                doc = "Whether a request's ARNs may have the region that it is signed for, and its response uses that"
                        + " region. `millrace dev` enables this unless you set `gateway.region` or make it check"
                        + " permissions. The policies of users know only `gateway.region`, so this needs"
                        + " `authentication: none`.",
                fallback = "false")
        boolean followRegion,

        @Setting(
                doc = "Whether the port follows Amazon where that would break programs written for earlier releases:"
                        + " SQS has its pauses after a purge and a deletion, and new delivery streams have its Snappy"
                        + " format and its `Content-Encoding` for gzip.",
                fallback = "false")
        boolean strict,

        @Setting(
                doc = "The duration of a SubscribeToShard call, from 1s to 5m. Clients then resubscribe, as"
                        + " they do after five minutes with Amazon Kinesis.",
                fallback = "5m")
        Duration subscriptionLife,

        @Setting(
                doc = "The origins from which browsers may send requests (CORS), such as"
                        + " `https://app.example.com` or `http://localhost:*`. `*` allows all origins. An empty list"
                        + " allows all origins with `authentication: required`, because a page then needs an access"
                        + " key, and none otherwise.")
        List<String> allowedOrigins,

        @Setting(
                doc = "How long an HTTP connection stays open without a request, from 1s to 2h. Behind a load balancer,"
                        + " make it longer than the balancer's idle timeout. It also applies to the console, and to the"
                        + " schema registry if it exceeds 5m.",
                fallback = "1m")
        Duration idleTimeout) {

    public GatewayConfig {
        Check.between(0, 65_535, "port", port);
        Check.between(0, 65_535, "tls-port", tlsPort);
        Check.that(
                certificate.isPresent() == privateKey.isPresent(),
                certificate.isPresent() ? "private-key" : "certificate",
                "is not set, but its counterpart is; set both certificate and private-key");
        Check.that(accountId.matches("\\d{12}"), "account-id", "'" + accountId + "' is not twelve digits");
        Check.that(region.matches("[a-z0-9-]{1,64}"), "region", "'" + region + "' is not a region like us-east-1");
        Check.between(Duration.ofSeconds(1), Duration.ofMinutes(5), "subscription-life", subscriptionLife);
        Check.between(Duration.ofSeconds(1), Duration.ofHours(2), "idle-timeout", idleTimeout);
        accessKeys.forEach(GatewayConfig::check);
        try {
            var unused = new AllowedOrigins(allowedOrigins);
        } catch (IllegalArgumentException e) {
            throw new InvalidSetting("allowed-origins", String.valueOf(e.getMessage()));
        }
    }

    /** The web pages that may call. */
    public AllowedOrigins origins() {
        return allowedOrigins.isEmpty() && authentication == GatewayAuthentication.REQUIRED
                ? AllowedOrigins.ANY
                : new AllowedOrigins(allowedOrigins);
    }

    /** Secrets by the id of their key. */
    public Map<String, String> secrets() {
        Map<String, String> secrets = new LinkedHashMap<>();
        for (Secret key : accessKeys) {
            int colon = key.value().indexOf(':');
            secrets.put(key.value().substring(0, colon), key.value().substring(colon + 1));
        }
        return secrets;
    }

    private static void check(Secret key) {
        Check.that(
                key.value().matches("[^:\\s]+:\\S+"),
                "access-keys",
                "has an element that is not ID:SECRET; separate the ID and the secret with a colon");
    }
}
