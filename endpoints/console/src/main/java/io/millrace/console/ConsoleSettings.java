package io.millrace.console;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Where the console listens and whose it is.
 *
 * @param keys of the certificate, for HTTPS; empty for plain HTTP
 * @param advertisedHost name or address at which others reach this server
 * @param url at which people open the console; empty when their requests say it
 * @param clusterName as its settings have it
 * @param endpoint {@code host:port} of the gRPC API, for the command lines that pages show
 * @param region in ARNs
 * @param accountId in ARNs
 * @param version of the software
 * @param idleTimeout after which a connection without a request is closed
 */
public record ConsoleSettings(
        InetSocketAddress address,
        Optional<X509ExtendedKeyManager> keys,
        String advertisedHost,
        String url,
        String clusterName,
        String endpoint,
        String region,
        String accountId,
        String version,
        Duration idleTimeout) {}
