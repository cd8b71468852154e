package io.millrace.controller.group.session;

import io.millrace.common.error.MillraceException;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.WriteQueue;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.live.KafkaGroupReports;
import io.millrace.controller.kafkagroup.live.KafkaRig;
import io.millrace.proto.storage.v1.LeaseRelease;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;

/** A coordinator over a log that decides when the test says so, and workers. */
public abstract class CoordinatorRig {

    static final Duration TICK = Duration.ofMillis(200);
    static final int MAX_WORKERS = 3;

    public final FakeLog log = new FakeLog(World.withGroups().stream("s", 4));
    long nanos;
    GroupCoordinator coordinator = new GroupCoordinator(log, () -> nanos, () -> MAX_WORKERS);

    @BeforeEach
    void lead() {
        coordinator.lead();
    }

    static JoinRequest request(String worker, Collection<LeaseEpoch> held) {
        return new JoinRequest(
                Commands.join("g", GroupSettings.DEFAULT, Commands.trimHorizon("s"))
                        .getJoinGroup(),
                worker,
                "host",
                0,
                List.copyOf(held));
    }

    FakeSession join(String worker, Collection<LeaseEpoch> held) {
        FakeSession session = new FakeSession();
        coordinator.join(session, request(worker, held));
        log.settle();
        return session;
    }

    FakeSession join(String worker) {
        return join(worker, List.of());
    }

    /** Lets time pass; the sessions are heard all the while. */
    void pass(Duration time, FakeSession... heard) {
        for (Duration left = time; !left.isNegative() && !left.isZero(); left = left.minus(TICK)) {
            nanos += TICK.toNanos();
            for (FakeSession session : heard) {
                coordinator.heartbeat(session, 1, List.of());
            }
            coordinator.tick();
            log.settle();
        }
    }

    /** A worker comes to those that are there, and everything that is asked back for its sake is. */
    FakeSession joinAndWait(String worker, FakeSession... others) {
        FakeSession session = join(worker);
        FakeSession[] all = Arrays.copyOf(others, others.length + 1);
        all[others.length] = session;
        pass(Arrivals.QUIET, all);
        return session;
    }

    void giveBack(FakeSession session) {
        giveBack(session, Optional.empty());
    }

    void giveBack(FakeSession session, Optional<LeasePosition> last) {
        List<LeaseRelease> releases = session.revoked.stream()
                .map(token -> Commands.lease(token.shardUid(), token.epoch(), last))
                .toList();
        session.revoked.forEach(token -> session.held.remove(token.shardUid(), token));
        session.revoked.clear();
        coordinator.release(session, releases);
        log.settle();
    }

    List<ShardExplanation> explain() {
        return new GroupReports(
                        log, coordinator, new KafkaGroupReports(KafkaRig.idleCoordinator(log)), () -> nanos, () -> 0)
                .explain("g")
                .orElseThrow();
    }

    static WriteQueue.Reply<Optional<Refused>> reply(List<Optional<Refused>> answers) {
        return new WriteQueue.Reply<>() {
            @Override
            public void answered(List<Optional<Refused>> refusals) {
                answers.addAll(refusals);
            }

            @Override
            public void failed(MillraceException reason) {
                answers.add(Optional.of(new Refused(reason.code(), String.valueOf(reason.getMessage()))));
            }
        };
    }
}
