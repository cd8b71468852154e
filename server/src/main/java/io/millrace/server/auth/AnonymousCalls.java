package io.millrace.server.auth;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.console.Guard;
import io.millrace.server.config.Authentication;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What becomes of calls that do not prove who makes them. Thread-safe. */
final class AnonymousCalls {

    private static final Logger LOG = LoggerFactory.getLogger(AnonymousCalls.class);

    /** Of so many addresses a line is logged; the metric counts on. */
    private static final int MAX_ADDRESSES = 1_000;

    private final ClusterView cluster;
    private final Counter served;
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    AnonymousCalls(ClusterView cluster, CollectorRegistry metrics) {
        this.cluster = cluster;
        served = Counter.build(
                        "millrace_anonymous_calls_total",
                        "gRPC calls served without credentials, which security.authentication: required" + " rejects.")
                .register(metrics);
    }

    boolean areRefused() {
        return cluster.anonymousCalls() == Authentication.REQUIRED;
    }

    /** @throws MillraceException UNAUTHENTICATED when such calls are refused */
    void admit(String method, String address) {
        switch (cluster.anonymousCalls()) {
            case OPTIONAL -> {
                return;
            }
            case REPORT -> report(method, address);
            default ->
                throw new MillraceException(
                        ErrorCode.UNAUTHENTICATED,
                        "this cluster requires authentication: give the client an access key"
                                + " (MILLRACE_ACCESS_KEY_ID and MILLRACE_SECRET_ACCESS_KEY) or, if"
                                + " security.oidc is set,"
                                + " a token (MILLRACE_TOKEN_FILE), or allow unauthenticated calls with"
                                + " security.authentication: report");
        }
    }

    /**
     * As {@link #admit}, of a visitor of the console. A server that listens on loopback trusts its visitors for being on
     * this machine, which those behind a proxy are not.
     */
    void admitVisitor(String address, Guard.Route route) {
        boolean trusted = switch (route) {
            case LOCAL -> true;
            case DIRECT -> cluster.isExposed();
            case PROXIED -> false;
        };
        if (!trusted && cluster.isAutomatic()) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED,
                    "sign in: console.url or the request's headers show that the console is reached through a proxy."
                            + " If that proxy authenticates callers, set security.authentication: optional");
        }
        admit("the console", address);
    }

    private void report(String method, String address) {
        served.inc();
        if (logged.size() < MAX_ADDRESSES && logged.add(address)) {
            LOG.warn(
                    "{} calls {} without credentials; security.authentication: required would reject this call",
                    address,
                    SafeText.of(method));
        }
    }
}
