package io.millrace.server;

import io.millrace.common.env.Timers;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.delivery.command.Authors;
import io.millrace.node.share.ReadDenials;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the leading controller pause the deliveries and functions of authors who are denied reading their sources. One timer calls it. */
final class AuthorWatch {

    private static final Logger LOG = LoggerFactory.getLogger(AuthorWatch.class);

    /** A Deny can depend on the time, so changes of the metadata are not the only cause. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final AdminBackend backend;
    private final ReadDenials denials;
    private CompletableFuture<?> round = CompletableFuture.completedFuture(null);

    private AuthorWatch(AdminBackend backend, ReadDenials denials) {
        this.backend = backend;
        this.denials = denials;
    }

    static Timers.Timer start(AdminBackend backend, ReadDenials denials, Timers timers) {
        return timers.every(INTERVAL, new AuthorWatch(backend, denials)::look);
    }

    private void look() {
        if (round.isDone() && backend.leads()) {
            round = CompletableFuture.allOf(Authors.due(backend.image(), denials::isDenied).stream()
                            .map(backend::propose)
                            .toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, failure) -> {
                        if (failure != null) {
                            LOG.info("The pause of a delivery or function will be retried: {}", failure.toString());
                        }
                    });
        }
    }
}
