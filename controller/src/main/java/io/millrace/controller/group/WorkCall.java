package io.millrace.controller.group;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.command.Creators;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.session.GroupCoordinator;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.storage.v1.GroupStreamStart;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a worker says, brought to the coordinator's thread. The next message is taken off the wire only when the last one was dealt
 * with, so that one worker has at most one task in the queue.
 */
public final class WorkCall implements StreamObserver<WorkerMessage> {

    private static final Logger LOG = LoggerFactory.getLogger(WorkCall.class);

    private final GroupBackend backend;
    private final ServerCallStreamObserver<CoordinatorMessage> call;
    private final GrpcWorkerSession session;
    private final Caller caller = Callers.current();
    private boolean joined;

    /**
     * A call that has just come.
     *
     * @param call takes what the worker is told
     */
    public WorkCall(GroupBackend backend, TimeSource time, ServerCallStreamObserver<CoordinatorMessage> call) {
        this.backend = backend;
        this.call = call;
        session = new GrpcWorkerSession(call, time);
        call.disableAutoRequest();
        call.setOnCancelHandler(this::gone);
        call.request(1);
    }

    @Override
    public void onNext(WorkerMessage message) {
        if (!message.hasJoin()) {
            confirm(message, Map.of());
            return;
        }
        var unused = CompletableFuture.completedFuture(message.getJoin())
                .thenCompose(this::newStarts)
                .whenComplete((starts, failure) -> {
                    if (failure == null) {
                        confirm(message, starts);
                    } else {
                        serve(() -> {
                            throw GrpcErrors.fromStatus(failure);
                        });
                    }
                });
    }

    /** Returns the starts in the streams that the group does not read yet, by the name of the stream. */
    private CompletableFuture<Map<String, GroupStreamStart>> newStarts(JoinGroup join) {
        if (!backend.leads()) {
            throw backend.notLeader();
        }
        Set<String> known = backend.state()
                .group(join.getGroupName())
                .<Set<String>>map(group -> group.streams().keySet())
                .orElse(Set.of());
        return backend.latest()
                .addTo(GroupRequests.starts(join.getStreamsList()).stream()
                        .filter(start -> !known.contains(start.getStream()))
                        .toList())
                .thenApply(starts -> starts.stream().collect(Collectors.toMap(GroupStreamStart::getStream, it -> it)));
    }

    private void confirm(WorkerMessage message, Map<String, GroupStreamStart> starts) {
        // The response to these messages renews the worker's leases, whose time a new leader may already be counting.
        CompletableFuture<Void> led = message.hasJoin() || message.hasHeartbeat()
                ? backend.leaseBarrier()
                : CompletableFuture.completedFuture(null);
        var unused = led.whenComplete((confirmed, failure) -> serve(() -> handle(message, starts, failure == null)));
    }

    private void serve(Runnable task) {
        backend.execute(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                if (!(e instanceof MillraceException)) {
                    LOG.error("A message from a worker could not be processed", e);
                }
                session.refused(e);
                backend.coordinator().disconnected(session);
            }
            call.request(1);
        });
    }

    private void handle(WorkerMessage message, Map<String, GroupStreamStart> starts, boolean led) {
        if (!session.isOpen()) {
            return;
        }
        GroupCoordinator coordinator = backend.coordinator();
        if (!led || !backend.leads() || !coordinator.leads()) {
            throw backend.notLeader();
        }
        if (joined == message.hasJoin()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, joined ? "the worker has already joined" : "the first message must be join");
        }
        switch (message.getMessageCase()) {
            case JOIN -> {
                joined = true;
                coordinator.join(
                        session,
                        GroupRequests.join(message.getJoin())
                                .startingAt(starts)
                                .createdBy(Creators.ofGroups(caller, backend.image())));
            }
            case HEARTBEAT ->
                coordinator.heartbeat(
                        session,
                        message.getHeartbeat().getNumber(),
                        message.getHeartbeat().getProgressList().stream()
                                .map(GroupRequests::progress)
                                .toList());
            case RELEASE ->
                coordinator.release(
                        session, GroupRequests.releases(message.getRelease().getLeasesList()));
            case CLOSE -> coordinator.closes(session);
            case LEAVE ->
                coordinator.leave(
                        session, GroupRequests.releases(message.getLeave().getLeasesList()));
            case MESSAGE_NOT_SET ->
                throw new MillraceException(ErrorCode.UNSUPPORTED, "this version does not support the message");
        }
    }

    @Override
    public void onError(Throwable failure) {
        gone();
    }

    /** The worker hangs up without leaving: as good as a broken connection. */
    @Override
    public void onCompleted() {
        backend.execute(() -> {
            backend.coordinator().disconnected(session);
            session.completed();
        });
    }

    private void gone() {
        session.cancelled();
        backend.execute(() -> backend.coordinator().disconnected(session));
    }
}
