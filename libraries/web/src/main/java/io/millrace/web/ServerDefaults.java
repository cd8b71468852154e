package io.millrace.web;

import com.linecorp.armeria.common.util.TlsEngineType;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;

/** What the HTTP servers of this process have in common: no metrics and no log of their own, nothing said of themselves. */
public final class ServerDefaults {

    private ServerDefaults() {}

    /** @param loops serve the connections; owned by the caller */
    public static ServerBuilder on(EventLoopGroup loops) {
        return Server.builder()
                .absoluteUriTransformer(AbsoluteTarget::path)
                .workerGroup(loops, false)
                .bossGroupFactory(BossGroup::new)
                .meterRegistry(new CompositeMeterRegistry())
                // Armeria would otherwise use the BoringSSL that gRPC brings.
                .tlsEngineType(TlsEngineType.JDK)
                .disableServerHeader()
                .unloggedExceptionsReportInterval(Duration.ZERO);
    }
}
