package io.millrace.client.internal.net;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.DnsTarget;
import io.millrace.common.tls.TlsFiles;
import io.millrace.common.tls.UnusableFileException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Opens connections over the Netty transport, which gRPC finds at run time: its jar exports nothing to modules. gRPC's own
 * window of 1 MiB is what a server may send, per connection and per call, before the client has asked for more. Callbacks run on gRPC's shared event loop threads ({@code grpc-nio-worker-ELG} or
 * {@code grpc-default-worker-ELG}, daemons): nothing in the SDK blocks there.
 */
public final class NettyChannels implements Function<String, ManagedChannel> {

    /** Largest answer: a page of 10 MiB, a record of 10 MiB, and their envelope. */
    static final int MAX_MESSAGE = 24 * 1024 * 1024;

    /**
     * A silent connection is probed after this long; one whose server does not answer is broken, and its calls end. Without it they
     * would wait for TCP, which gives up after a quarter of an hour. Servers permit a probe each 5 s, also without calls; a proxy that
     * does not says so, and gRPC then probes less often.
     */
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

    private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(5);

    private final ChannelCredentials credentials;
    private final CallerCredentials presented;

    /**
     * Reads the files of certificates. They are read again when a connection begins and a minute has passed, on the connection's thread:
     * a few KiB of this machine.
     *
     * @throws MillraceException INVALID_ARGUMENT when one cannot be used
     */
    public NettyChannels(ChannelSecurity security, CallerCredentials presented, TimeSource time) {
        credentials = credentials(security, time);
        this.presented = presented;
    }

    @Override
    public ManagedChannel apply(String endpoint) {
        return Grpc.newChannelBuilder(DnsTarget.of(endpoint), credentials)
                .directExecutor()
                .maxInboundMessageSize(MAX_MESSAGE)
                .disableRetry()
                .keepAliveTime(KEEP_ALIVE.toSeconds(), TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .keepAliveWithoutCalls(true)
                .intercept(presented)
                .build();
    }

    private static ChannelCredentials credentials(ChannelSecurity security, TimeSource time) {
        if (!security.tls()) {
            return InsecureChannelCredentials.create();
        }
        try {
            TlsFiles files = new TlsFiles(
                    new TlsFiles.Paths(security.certificate(), security.privateKey(), security.trusted()), time);
            TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
            files.trust().ifPresent(trust -> tls.trustManager(trust));
            files.keys().ifPresent(keys -> tls.keyManager(keys));
            return tls.build();
        } catch (UnusableFileException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
    }
}
