package io.millrace.raft;

import java.time.Duration;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * TLS between the members' Raft ports. Certificates are always asked of both sides, and each must be valid for a member's host.
 *
 * @param keys this server's certificate and key, asked for at each new connection
 * @param trust checks the other members' certificates
 * @param maxConnectionAge after which a connection takes no new calls; those that go on are moved to another one
 */
public record RaftTls(X509ExtendedKeyManager keys, X509ExtendedTrustManager trust, Duration maxConnectionAge) {}
