package io.millrace.raft.transport;

import io.millrace.common.net.Endpoint;
import io.millrace.common.tls.CertifiedHosts;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leaves only the members' own service on the Raft port. Ratis also offers its client and admin services there, with
 * which anybody on the network could write to groups or remove them; nobody here uses them. With TLS, the caller
 * must also have a certificate for the host of a member, because the same authority may certify clients.
 *
 * <p>That is a server certificate for a host in the settings, the metadata or a local Raft configuration, which every
 * server already has. Requiring the cluster secret instead would break a rolling upgrade, because earlier versions do
 * not send it to this port. A client certificate that names a server's host is admitted, but it could impersonate that
 * server anyway; {@code tls.client-authorities} keeps such an authority away from the port. Without TLS, only the
 * network protects it, so a server without peers admits nobody.
 */
public final class PeersOnly implements ServerInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(PeersOnly.class);
    private static final Set<String> ALLOWED = Set.of("ratis.grpc.RaftServerProtocolService");

    /** Peers retry many times a second, so each subject is logged once, up to this many. */
    private static final int MAX_LOGGED = 100;

    private final Supplier<Stream<String>> addresses;
    private final BooleanSupplier hasPeers;
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    /** @param addresses the {@code host:port} of every known server; like {@code hasPeers}, it must not block */
    public PeersOnly(Supplier<Stream<String>> addresses, BooleanSupplier hasPeers) {
        this.hasPeers = hasPeers;
        this.addresses = addresses;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String service = call.getMethodDescriptor().getServiceName();
        SSLSession tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (service != null && ALLOWED.contains(service) && hasPeers.getAsBoolean() && (tls == null || isMember(tls))) {
            return next.startCall(call, headers);
        }
        call.close(Status.PERMISSION_DENIED.withDescription("this port is for the cluster's members"), new Metadata());
        return new ServerCall.Listener<>() {};
    }

    private boolean isMember(SSLSession tls) {
        X509Certificate certificate;
        try {
            certificate = (X509Certificate) tls.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException none) {
            return false;
        }
        if (hosts().anyMatch(host -> CertifiedHosts.covers(certificate, host))) {
            return true;
        }
        String subject = certificate.getSubjectX500Principal().getName();
        if (logged.size() < MAX_LOGGED && logged.add(subject)) {
            LOG.warn(
                    "The Raft port rejected the certificate {}, which is not a server certificate for any of {}."
                            + " A server needs one for its listen.advertised-host",
                    subject,
                    hosts().toList());
        }
        return false;
    }

    private Stream<String> hosts() {
        return addresses
                .get()
                .map(address -> Endpoint.withoutBrackets(address.replaceFirst(":\\d+$", "")))
                .distinct();
    }
}
