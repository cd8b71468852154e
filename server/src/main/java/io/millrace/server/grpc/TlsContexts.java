package io.millrace.server.grpc;

import io.grpc.netty.GrpcSslContexts;
import io.millrace.common.tls.SessionResumption;
import io.millrace.common.tls.TlsFiles;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import javax.net.ssl.SSLException;

/** Makes TLS contexts that follow the settings' PEM files: each new connection goes by what they hold. */
final class TlsContexts {

    /** Of TLS 1.2, in seconds; 0 would be the default, hours. */
    private static final int SHORTEST_SESSION = 1;

    static {
        SessionResumption.forbid();
    }

    private TlsContexts() {}

    /** Clients may present a certificate of the trusted authorities, but need not: they prove themselves otherwise. */
    static SslContext server(TlsFiles files) throws SSLException {
        return GrpcSslContexts.configure(
                        SslContextBuilder.forServer(files.keys().orElseThrow()))
                .trustManager(files.clientTrust().orElseThrow())
                .clientAuth(ClientAuth.OPTIONAL)
                .sessionTimeout(SHORTEST_SESSION)
                .build();
    }

    static SslContext client(TlsFiles files) throws SSLException {
        return GrpcSslContexts.forClient()
                .keyManager(files.keys().orElseThrow())
                .trustManager(files.trust().orElseThrow())
                .build();
    }
}
