package io.millrace.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

class InlineSuccessesTest {
    private final Thread eventLoop = Thread.currentThread();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> lock = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final InlineSuccesses responses = new InlineSuccesses(new StreamObserver<>() {
        @Override
        public void onNext(AppendEntriesReplyProto reply) {
            note(reply.getResult().name());
        }

        @Override
        public void onError(Throwable failure) {
            note("error");
            ended.complete(null);
        }

        @Override
        public void onCompleted() {
            note("end");
            ended.complete(null);
        }
    });

    @Test
    void aSuccessStaysOnTheEventLoopUnlessItWouldOvertakeARejection() {
        List.of(AppendResult.SUCCESS, AppendResult.INCONSISTENCY, AppendResult.SUCCESS)
                .forEach(result -> responses.onNext(
                        AppendEntriesReplyProto.newBuilder().setResult(result).build()));
        responses.onCompleted();
        lock.complete(null);

        assertThat(ended).succeedsWithin(Duration.ofSeconds(30));
        assertThat(events).containsExactly("SUCCESS inline", "INCONSISTENCY", "SUCCESS", "end");
    }

    @Test
    void anErrorLeavesTheEventLoop() {
        responses.onError(new IllegalStateException());
        lock.complete(null);

        assertThat(ended).succeedsWithin(Duration.ofSeconds(30));
        assertThat(events).containsExactly("error");
    }

    private void note(String event) {
        if (Thread.currentThread().equals(eventLoop)) {
            events.add(event + " inline");
        } else {
            lock.join();
            events.add(event);
        }
    }
}
