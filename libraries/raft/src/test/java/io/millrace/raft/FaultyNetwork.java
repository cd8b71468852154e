package io.millrace.raft;

import static io.millrace.raft.RelayPort.observer;

import io.millrace.common.id.NodeId;
import io.millrace.common.net.Endpoint;
import io.millrace.raft.socket.FrameSocket;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.Socket;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Relays Raft's messages on both transports, and delays, repeats and loses them. As with TCP, the messages of one call stay in order, a loss breaks the call,
 * and what is under way may still arrive. The {@link RaftRules} see each message as soon as it has left its sender. Thread-safe.
 */
final class FaultyNetwork implements AutoCloseable {

    /** The chance of each fault for one message, and the longest delay. */
    record Weather(double delays, double repeats, double losses, int maxDelayMillis) {
        static final Weather CALM = new Weather(0, 0, 0, 1);
    }

    /** A freeze lasts about as long as an election takes to begin. */
    private static final int MIN_FREEZE_MILLIS = 300;

    private static final int MAX_FREEZE_MILLIS = 900;

    private final Random random;
    private final RaftRules rules;
    private final ScheduledExecutorService wire = Executors.newSingleThreadScheduledExecutor();
    private final Map<NodeId, Relay> relays = new ConcurrentHashMap<>();
    private final Set<String> cutOff = ConcurrentHashMap.newKeySet();
    private final Map<String, Long> freezes = new ConcurrentHashMap<>();

    private volatile Weather weather = Weather.CALM;

    FaultyNetwork(Random random, RaftRules rules) {
        this.random = random;
        this.rules = rules;
    }

    /** Takes over a member's address, and returns the port on which that member must listen. */
    int listenPort(RaftMember member) {
        return relays.computeIfAbsent(member.id(), id -> new Relay(member)).port;
    }

    void set(Weather next) {
        weather = next;
    }

    void cutOff(NodeId node) {
        cutOff.add(node.value());
    }

    /** Stalls the open calls of a node. Each resumes at its own time, as after TCP's retransmissions. */
    void freeze(NodeId node) {
        freezes.merge(node.value(), 1L, Long::sum);
    }

    void reconnect(NodeId node) {
        cutOff.remove(node.value());
    }

    private boolean happens(double chance, String fault) {
        boolean happens = random.nextDouble() < chance;
        if (happens) {
            rules.count(fault);
        }
        return happens;
    }

    private Executor afterDelay() {
        return CompletableFuture.delayedExecutor(random.nextInt(weather.maxDelayMillis()), TimeUnit.MILLISECONDS, wire);
    }

    @Override
    public void close() {
        for (Relay relay : relays.values()) {
            relay.server.close();
            relay.channel.shutdownNow();
        }
        wire.shutdownNow();
    }

    /** One direction of a call. */
    private final class Lane {
        private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

        synchronized void freeze() {
            last = last.thenRunAsync(
                    () -> {},
                    CompletableFuture.delayedExecutor(
                            random.nextInt(MIN_FREEZE_MILLIS, MAX_FREEZE_MILLIS), TimeUnit.MILLISECONDS, wire));
        }

        /** A delivery to a call that has ended fails, and so do the later ones. */
        synchronized void send(Runnable delivery) {
            Executor arrival = happens(weather.delays(), "delays") ? afterDelay() : Runnable::run;
            last = last.runAfterBothAsync(CompletableFuture.runAsync(() -> {}, arrival), delivery, wire);
        }
    }

    /** How to read the headers of one method's messages, and how to call it. */
    private record Method<Q, A>(
            Function<Q, RaftRpcRequestProto> request,
            Function<A, RaftRpcReplyProto> reply,
            Function<StreamObserver<A>, StreamObserver<Q>> open) {}

    /** One call. A repeated message travels in a call of its own, whose responses only the rules see. */
    private final class Call<Q, A> implements StreamObserver<Q> {
        private final Method<Q, A> method;
        private final Optional<StreamObserver<A>> caller;
        private final Lane requests = new Lane();
        private final Lane responses = new Lane();
        private final Map<Long, Q> unanswered = new ConcurrentHashMap<>();
        private StreamObserver<Q> callee;
        private volatile Q latest;
        private long seenFreezes;

        Call(Method<Q, A> method, Optional<StreamObserver<A>> caller) {
            this.method = method;
            this.caller = caller;
            wire.execute(() -> callee = method.open()
                    .apply(observer(
                            this::respond,
                            this::fail,
                            () -> responses.send(() -> caller.ifPresent(StreamObserver::onCompleted)))));
        }

        @Override
        public void onNext(Q request) {
            if (isLost(request)) {
                return;
            }
            rules.checkRequest(request);
            forward(request);
            if (happens(weather.repeats(), "repeats")) {
                afterDelay().execute(() -> new Call<>(method, Optional.empty()).forward(request));
            }
        }

        private void forward(Q request) {
            long count = freezes.getOrDefault(
                    method.request().apply(request).getRequestorId().toStringUtf8(), 0L);
            if (latest != null && count > seenFreezes) {
                requests.freeze();
            }
            seenFreezes = count;
            latest = request;
            unanswered.put(method.request().apply(request).getCallId(), request);
            requests.send(() -> callee.onNext(request));
        }

        private void respond(A response) {
            // Only the responses to appends repeat the call's ID, and only appends share a call.
            Q request = Objects.requireNonNullElse(
                    unanswered.remove(method.reply().apply(response).getCallId()), latest);
            if (!isLost(request)) {
                rules.checkResponse(request, response);
                responses.send(() -> caller.ifPresentOrElse(it -> it.onNext(response), this::onCompleted));
            }
        }

        private boolean isLost(Q request) {
            RaftRpcRequestProto header = method.request().apply(request);
            boolean lost = cutOff.contains(header.getRequestorId().toStringUtf8())
                    || cutOff.contains(header.getReplyId().toStringUtf8())
                    || happens(weather.losses(), "losses");
            if (lost) {
                fail(Status.UNAVAILABLE.asException());
            }
            return lost;
        }

        private void fail(Throwable failure) {
            responses.send(() -> caller.ifPresent(it -> it.onError(failure)));
            onCompleted();
        }

        @Override
        public void onError(Throwable failure) {
            onCompleted();
        }

        @Override
        public void onCompleted() {
            requests.send(() -> callee.onCompleted());
        }
    }

    private final class Relay extends RaftServerProtocolServiceImplBase {
        private final int port = TestPorts.next();
        private final ManagedChannel channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
        private final RelayPort server;

        Relay(RaftMember member) {
            server = new RelayPort(
                    RaftCluster.port(member.raftAddress()), this, caller -> appends(caller, this::socket));
        }

        /** Opens a socket to the member. The follower's thread may be stalled, so another one than the wire's sends. */
        private StreamObserver<AppendEntriesRequestProto> socket(StreamObserver<AppendEntriesReplyProto> responses) {
            Socket tcp = new Socket();
            CompletableFuture<FrameSocket> connected = new CompletableFuture<>();
            Thread.startVirtualThread(() -> {
                try (tcp) {
                    connected.complete(FrameSocket.connect(tcp, new Endpoint("127.0.0.1", port), null));
                    while (true) {
                        var response = connected.join().receive(AppendEntriesReplyProto.parser(), RelayPort.MAX_BYTES);
                        rules.count("responses on sockets");
                        responses.onNext(response);
                    }
                } catch (IOException ended) {
                    connected.completeExceptionally(ended);
                    responses.onError(ended);
                }
            });
            AtomicReference<CompletableFuture<FrameSocket>> last = new AtomicReference<>(connected);
            Consumer<CheckedConsumer<FrameSocket, IOException>> next = step -> last.set(last.get()
                    .thenApplyAsync(
                            socket -> {
                                try {
                                    step.accept(socket);
                                } catch (IOException ended) {
                                    socket.close();
                                }
                                return socket;
                            },
                            Thread::startVirtualThread));
            return observer(
                    request -> next.accept(socket -> socket.send(request)),
                    failure -> {},
                    () -> next.accept(socket -> tcp.shutdownOutput()));
        }

        private RaftServerProtocolServiceStub stub() {
            channel.resetConnectBackoff();
            return RaftServerProtocolServiceGrpc.newStub(channel);
        }

        @Override
        public StreamObserver<AppendEntriesRequestProto> appendEntries(StreamObserver<AppendEntriesReplyProto> caller) {
            return appends(caller, stub()::appendEntries);
        }

        private StreamObserver<AppendEntriesRequestProto> appends(
                StreamObserver<AppendEntriesReplyProto> caller,
                Function<StreamObserver<AppendEntriesReplyProto>, StreamObserver<AppendEntriesRequestProto>> open) {
            return new Call<>(
                    new Method<>(
                            AppendEntriesRequestProto::getServerRequest, AppendEntriesReplyProto::getServerReply, open),
                    Optional.of(caller));
        }

        @Override
        public StreamObserver<InstallSnapshotRequestProto> installSnapshot(
                StreamObserver<InstallSnapshotReplyProto> caller) {
            return new Call<>(
                    new Method<>(
                            InstallSnapshotRequestProto::getServerRequest,
                            InstallSnapshotReplyProto::getServerReply,
                            stub()::installSnapshot),
                    Optional.of(caller));
        }

        @Override
        public void requestVote(RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> caller) {
            new Call<>(
                            new Method<>(
                                    RequestVoteRequestProto::getServerRequest,
                                    RequestVoteReplyProto::getServerReply,
                                    unary(stub()::requestVote)),
                            Optional.of(caller))
                    .onNext(request);
        }

        @Override
        public void startLeaderElection(
                StartLeaderElectionRequestProto request, StreamObserver<StartLeaderElectionReplyProto> caller) {
            new Call<>(
                            new Method<>(
                                    StartLeaderElectionRequestProto::getServerRequest,
                                    StartLeaderElectionReplyProto::getServerReply,
                                    unary(stub()::startLeaderElection)),
                            Optional.of(caller))
                    .onNext(request);
        }

        private static <Q, A> Function<StreamObserver<A>, StreamObserver<Q>> unary(
                BiConsumer<Q, StreamObserver<A>> method) {
            return responses -> observer(request -> method.accept(request, responses), failure -> {}, () -> {});
        }
    }
}
