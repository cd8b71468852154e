package io.millrace.raft.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.net.Endpoint;
import io.millrace.raft.RelayPort;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Both sides of a socket, with a follower that returns the term of each request. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SocketsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Endpoint address = new Endpoint("127.0.0.1", TestPorts.next());
    private final List<AppendEntriesRequestProto> received = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Long> responses = new LinkedBlockingQueue<>();
    private final CompletableFuture<Void> callEnded = new CompletableFuture<>();
    private final CompletableFuture<IOException> socketEnded = new CompletableFuture<>();
    private final FollowerSocket leader = new FollowerSocket(Thread.ofPlatform().factory());
    private final RelayPort port =
            new RelayPort(address.port(), new RaftServerProtocolServiceImplBase() {}, this::follow);

    private volatile CompletableFuture<Void> reading = CompletableFuture.completedFuture(null);

    @AfterEach
    void close() {
        reading.complete(null);
        leader.close();
        port.close();
    }

    @Test
    void requestsOfAnySizeArriveWholeAndInOrder() throws InterruptedException {
        connect();
        Random random = new Random(1);
        List<AppendEntriesRequestProto> requests = LongStream.range(0, 200)
                .mapToObj(term -> {
                    byte[] data = new byte[random.nextInt(1 << random.nextInt(1, 22))];
                    random.nextBytes(data);
                    return request(term, data);
                })
                .toList();

        requests.forEach(request -> assertThat(leader.send(request)).isTrue());

        for (AppendEntriesRequestProto request : requests) {
            assertThat(responses.take()).isEqualTo(request.getLeaderTerm());
        }
        assertThat(received.equals(requests)).isTrue();
    }

    @Test
    void aSenderNeverWaitsForAFollowerThatReadsNothing() throws InterruptedException {
        connect();
        reading = new CompletableFuture<>();

        int sent = 0;
        while (!leader.isBacklogged()) {
            assertThat(leader.send(request(sent++, new byte[20_000]))).isTrue();
        }
        assertThat(List.of(leader.round(), leader.round())).containsExactly(1, 2);

        reading.complete(null);
        for (long term = 0; term < sent; term++) {
            assertThat(responses.take()).isEqualTo(term);
        }
        assertThat(leader.round()).isZero();
        assertThat(leader.isBacklogged()).isFalse();
    }

    @Test
    void aMessageAboveTheLimitEndsTheSocket() {
        connect();

        leader.send(request(1, new byte[RelayPort.MAX_BYTES]));

        assertThat(socketEnded).succeedsWithin(TIMEOUT);
        assertThat(callEnded).succeedsWithin(TIMEOUT);
        assertThat(received).isEmpty();
        assertThat(leader.send(request(2, new byte[1]))).isFalse();
    }

    @Test
    void silentConnectionsKeepNobodyOutAndEndWithThePort() throws IOException {
        try (Socket silent = new Socket(InetAddress.getLoopbackAddress(), address.port())) {
            connect();

            port.close();

            assertThat(socketEnded).succeedsWithin(TIMEOUT);
            // The port would otherwise close it after the time for a handshake.
            silent.setSoTimeout(FrameSocket.HANDSHAKE_MILLIS / 2);
            assertThat(silent.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void aServerThatKnowsOnlyGrpcIsNotMistakenForAFollower() throws IOException {
        Server grpc = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .build()
                .start();
        try (Socket tcp = new Socket()) {
            assertThatThrownBy(() -> FrameSocket.connect(tcp, new Endpoint("127.0.0.1", grpc.getPort()), null))
                    .isInstanceOf(ProtocolException.class);
        } finally {
            grpc.shutdownNow();
        }
    }

    private void connect() {
        assertThat(leader.send(request(0, new byte[0])))
                .as("sent before the connection")
                .isFalse();
        Thread.ofPlatform().start(() -> {
            try {
                leader.run(address, null, response -> responses.add(response.getTerm()));
            } catch (IOException e) {
                socketEnded.complete(e);
            }
        });
        Await.until("the socket is connected", leader::wasConnected);
    }

    private StreamObserver<AppendEntriesRequestProto> follow(StreamObserver<AppendEntriesReplyProto> caller) {
        return RelayPort.observer(
                request -> {
                    reading.join();
                    received.add(request);
                    caller.onNext(AppendEntriesReplyProto.newBuilder()
                            .setTerm(request.getLeaderTerm())
                            .build());
                },
                callEnded::completeExceptionally,
                () -> callEnded.complete(null));
    }

    private static AppendEntriesRequestProto request(long term, byte[] data) {
        return AppendEntriesRequestProto.newBuilder()
                .setLeaderTerm(term)
                .addEntries(LogEntryProto.newBuilder()
                        .setStateMachineLogEntry(
                                StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data))))
                .build();
    }
}
