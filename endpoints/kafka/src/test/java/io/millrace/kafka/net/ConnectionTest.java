package io.millrace.kafka.net;

import static io.millrace.kafka.net.TestPort.frame;
import static io.millrace.kafka.net.TestPort.receive;
import static io.millrace.kafka.net.TestPort.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.auth.RateUsage;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectionTest {

    private final TestPort port = new TestPort();
    private final EmbeddedChannel channel = port.connect();

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void theNumbersOfConnectionsFollowTheTimeBack() {
        var unused = port.shared.acceptedMicros();
        port.environment.skip(Duration.ofDays(-1));

        long now = port.environment.time().wallMillis() * 1000;
        assertThat(port.shared.acceptedMicros()).isEqualTo(now);
        port.environment.skip(Duration.ofSeconds(-1));
        assertThat(port.shared.acceptedMicros()).isEqualTo(now + 1);
    }

    @Test
    void writesStartTogetherAndAreAnsweredInOrderWhileOtherRequestsWait() {
        send(channel, frame(produce(1, 10), 9, 1));
        send(channel, frame(produce(0, 10), 9, 2));
        send(channel, frame(produce(1, 10), 9, 3));
        send(channel, frame(new FetchRequestData(), 12, 4));
        assertThat(port.started).hasSize(3);

        complete(2);
        complete(1);
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(port.started).hasSize(3);

        complete(0);
        receive(channel, ApiKeys.PRODUCE, 9, 1);
        receive(channel, ApiKeys.PRODUCE, 9, 3);
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(port.started).hasSize(4);
    }

    @Test
    void aConnectionHasALimitedNumberOfWritesInProgress() {
        for (int i = 0; i < 100; i++) {
            send(channel, frame(produce(1, 10), 9, i));
        }
        assertThat(port.started).hasSize(Connection.MAX_IN_PROGRESS);

        complete(0);

        assertThat(port.started).hasSize(Connection.MAX_IN_PROGRESS + 1);
    }

    @Test
    void pipelinedWritesWaitForTheWholeDebtOfTheirUser() {
        port.writeUsage = new RateUsage(1_000, Duration.ZERO);
        for (int i = 0; i < 10; i++) {
            send(channel, frame(produce(1, 60_000), 9, i));
        }
        assertThat(port.started).hasSize(1);

        port.writeUsage = new RateUsage(1_000, Duration.ofSeconds(60));
        complete(0);
        port.pass(Duration.ofSeconds(59), channel);
        assertThat(port.started).hasSize(1);
        port.pass(Duration.ofSeconds(1), channel);
        assertThat(port.started).hasSize(2);

        complete(1);
        port.writeUsage = RateUsage.UNLIMITED;
        port.pass(Duration.ofSeconds(1), channel);
        assertThat(port.started).hasSize(10);
    }

    @Test
    void aWriteWithAnotherClientIdWaitsForEarlierWritesAndTheirDebt() {
        port.writeUsage = new RateUsage(1_000_000, Duration.ZERO);
        send(channel, frame(produce(1, 10), 9, 0));
        send(channel, frame(produce(1, 10), 9, 1, "unlimited"));
        assertThat(port.started).hasSize(1);

        port.writeUsage = new RateUsage(1_000_000, Duration.ofSeconds(60));
        complete(0);
        port.pass(Duration.ofSeconds(59), channel);
        assertThat(port.started).hasSize(1);
        port.pass(Duration.ofSeconds(1), channel);
        assertThat(port.started).hasSize(2);
    }

    @Test
    void largeRequestsWaitForMemoryButSmallOnesOfOtherClientsDoNot() {
        for (int i = 0; i < 3; i++) {
            send(channel, frame(produce(1, 900_000), 9, i));
        }
        assertThat(port.started).hasSize(2);

        send(port.connect(), frame(new MetadataRequestData(), 12, 0));
        assertThat(port.started).hasSize(3);

        complete(0);
        assertThat(port.started).hasSize(4);
    }

    @Test
    void connectionsThatOnlyAnnounceLargeRequestsDelayNobody() {
        byte[] start = ByteBuffer.allocate(6).putInt(TestPort.MAX_REQUEST_BYTES).array();
        for (int i = 0; i < 100; i++) {
            send(port.connect(), start);
        }

        send(channel, frame(produce(1, 900_000), 9, 0));

        assertThat(port.started).hasSize(1);
    }

    @Test
    void aUserWhoseRequestsStopHalfwayDelaysNoOtherUser() {
        for (int i = 0; i < 10; i++) {
            EmbeddedChannel stopped = port.connect();
            assertThat(plain(stopped, "bob", "other")).isEqualTo(Errors.NONE);
            send(stopped, Arrays.copyOf(frame(produce(1, 900_000), 9, 0), 100_000));
        }
        assertThat(plain(channel, "alice", "secret")).isEqualTo(Errors.NONE);

        byte[] frame = frame(produce(1, 900_000), 9, 0);
        send(channel, Arrays.copyOf(frame, 300_000));
        send(channel, Arrays.copyOfRange(frame, 300_000, frame.length));

        assertThat(port.started).hasSize(1);
    }

    @Test
    void aRequestThatTricklesLosesItsMemoryOnlyWhenAnotherWaitsForIt() {
        EmbeddedChannel slow = port.connect();
        send(slow, Arrays.copyOf(frame(produce(1, 900_000), 9, 0), 300_000));
        port.pass(Duration.ofSeconds(10), slow);
        assertThat(slow.isOpen()).isTrue();

        send(channel, frame(produce(1, 900_000), 9, 0));
        assertThat(port.started).isEmpty();
        send(slow, new byte[1000]);
        port.pass(StallWatch.INTERVAL, slow);
        channel.runPendingTasks();

        assertThat(slow.isOpen()).isFalse();
        assertThat(port.started).hasSize(1);
    }

    @Test
    void aRequestThatKeepsArrivingKeepsItsMemory() {
        byte[] frame = frame(produce(1, 900_000), 9, 0);
        EmbeddedChannel waiting = port.connect();
        send(channel, Arrays.copyOf(frame, 150_000));
        send(waiting, frame);

        for (int at = 150_000; at < frame.length; at += 150_000) {
            port.pass(Duration.ofSeconds(1), channel);
            send(channel, Arrays.copyOfRange(frame, at, Math.min(frame.length, at + 150_000)));
        }
        waiting.runPendingTasks();

        assertThat(port.started).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void interleavedRequestsArriveIntactWithinTheBudget(long seed) {
        Random random = new Random(seed);
        Map<EmbeddedChannel, ByteBuffer> unsent = new LinkedHashMap<>();
        List<ByteBuffer> expected = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            byte[] data = new byte[1 + random.nextInt(1_000_000)];
            random.nextBytes(data);
            expected.add(ByteBuffer.wrap(data));
            unsent.put(port.connect(), ByteBuffer.wrap(frame(produce(1, data), 9, 0)));
        }

        for (int round = 0; round < 200; round++) {
            unsent.forEach((client, rest) -> {
                byte[] part = new byte[Math.min(rest.remaining(), 1 << random.nextInt(19))];
                rest.get(part);
                send(client, part);
                assertThat(port.shared.requests.used()).isLessThan(port.shared.settings.memoryBytes() * 4 / 3);
            });
            port.started.forEach(it -> it.response().complete(new ProduceResponseData()));
        }

        assertThat(port.started)
                .extracting(it -> ((MemoryRecords) ((ProduceRequestData) it.request())
                                .topicData()
                                .iterator()
                                .next()
                                .partitionData()
                                .get(0)
                                .records())
                        .buffer())
                .containsExactlyInAnyOrderElementsOf(expected);
        assertThat(port.shared.requests.used()).isZero();
    }

    @Test
    void aConsumerThatStopsReadingLosesItsMemoryOnlyWhenAnotherWaitsForIt() {
        // This socket accepts nothing, so writes stay in the channel's buffer.
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {}
        });
        send(channel, frame(new FetchRequestData(), 12, 0));
        FetchResponseData response = new FetchResponseData();
        response.responses()
                .add(new FetchResponseData.FetchableTopicResponse()
                        .setTopic("t")
                        .setPartitions(List.of(new FetchResponseData.PartitionData()
                                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(3 << 20))))));
        port.started.get(0).response().complete(response);
        channel.runPendingTasks();
        port.pass(Duration.ofSeconds(10), channel);
        assertThat(channel.isOpen()).isTrue();

        CompletableFuture<Void> otherFetch = port.shared.responses.reserve(0);
        assertThat(otherFetch).isNotDone();
        port.pass(StallWatch.INTERVAL, channel);

        assertThat(channel.isOpen()).isFalse();
        assertThat(otherFetch).isCompleted();
        assertThat(port.shared.responses.used()).isZero();
    }

    @Test
    void smallFramesThatBecomeManyObjectsCannotExhaustTheHeap() {
        MetadataRequestData request = new MetadataRequestData()
                .setTopics(Collections.nCopies(20_000, new MetadataRequestData.MetadataRequestTopic()));
        List<EmbeddedChannel> clients = Stream.generate(port::connect).limit(10).toList();

        // Parts that arrive first are admitted before any of them is parsed.
        byte[] frame = frame(request, 1, 0);
        clients.forEach(client -> {
            send(client, frame(new DescribeClusterRequestData(), 1, 0));
            port.started.remove(0).response().complete(new DescribeClusterResponseData());
            client.runPendingTasks();
            send(client, Arrays.copyOf(frame, 10));
        });
        clients.forEach(client -> send(client, Arrays.copyOfRange(frame, 10, frame.length)));

        assertThat(port.started).hasSizeBetween(1, 3);
        assertThat(port.shared.requests.used()).isLessThan(2 * port.shared.settings.memoryBytes());
    }

    @Test
    void closingReturnsAllMemoryAndCancelsWaitingRequests() {
        EmbeddedChannel partial = port.connect();
        EmbeddedChannel growing = port.connect();
        EmbeddedChannel starved = port.connect();
        send(channel, frame(produce(1, 900_000), 9, 0));
        send(growing, Arrays.copyOf(frame(produce(1, 900_000), 9, 0), 100));
        send(partial, Arrays.copyOf(frame(produce(1, 900_000), 9, 0), 800_000));
        send(starved, frame(produce(1, 900_000), 9, 0));

        List.of(starved, growing, partial, channel).forEach(EmbeddedChannel::close);
        assertThat(port.started).singleElement().matches(it -> it.context().isCanceled());
        complete(0);

        assertThat(port.shared.requests.used()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, Integer.MAX_VALUE, TestPort.MAX_REQUEST_BYTES + 1, 0x16030100, 0x47455420, 0})
    void aWrongLengthClosesTheConnectionBeforeTheBodyIsRead(int length) {
        send(channel, ByteBuffer.allocate(4).putInt(length).array());

        assertThat(channel.isOpen()).isFalse();
        assertThat(port.shared.requests.used() + port.shared.unauthenticated.used())
                .isZero();
    }

    @Test
    void aClientThatStopsInTheMiddleOfARequestLosesItsMemory() {
        send(channel, Arrays.copyOf(frame(produce(1, 900_000), 9, 0), 100));
        assertThat(port.shared.requests.used()).isPositive();

        port.pass(Timeouts.STALL.plusSeconds(1), channel);

        assertThat(channel.isOpen()).isFalse();
        assertThat(port.shared.requests.used()).isZero();
    }

    @Test
    void onlyAConnectionWithoutRequestsInProgressBecomesIdle() {
        send(channel, frame(produce(1, 10), 9, 0));
        port.pass(Timeouts.IDLE.plusSeconds(1), channel);
        complete(0);
        port.pass(Connection.CHECK_INTERVAL, channel);
        assertThat(channel.isOpen()).isTrue();

        port.pass(Timeouts.IDLE, channel);

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aThrottledConnectionStartsNothingUntilItsPauseEnds() {
        send(channel, frame(produce(1, 10), 9, 0));
        port.started.get(0).context().client().pause(Duration.ofSeconds(2));
        complete(0);
        send(channel, frame(produce(1, 10), 9, 1));
        assertThat(port.started).hasSize(1);

        port.pass(Duration.ofSeconds(2), channel);

        assertThat(port.started).hasSize(2);
    }

    @Test
    void aFailedWriteHasNoOffsetAndClosesTheConnectionOnlyWithoutAcknowledgments() {
        send(channel, frame(produce(1, 10), 9, 0));
        port.started.get(0).response().completeExceptionally(new MillraceException(ErrorCode.NO_LEADER, "wait"));
        ProduceResponseData response = receive(channel, ApiKeys.PRODUCE, 9, 0);
        var result = response.responses().iterator().next().partitionResponses().get(0);
        assertThat(result.errorCode()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
        assertThat(result.baseOffset()).isEqualTo(-1);

        send(channel, frame(produce(0, 10), 9, 1));
        port.started.get(1).response().completeExceptionally(new MillraceException(ErrorCode.NO_LEADER, "wait"));
        channel.runPendingTasks();

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aServerWithoutMetadataAnnouncesNoFeaturesAndServesNothing() {
        port.cluster = ClusterInfo.NONE;

        assertThat(apiVersions().finalizedFeatures()).isEmpty();
        send(channel, frame(new DescribeClusterRequestData(), 1, 1));

        assertThat(channel.isOpen()).isFalse();
        assertThat(port.started).isEmpty();
    }

    @Test
    void theFeaturesAndTheirEpochAreThoseOfThePreviousRelease() {
        ApiVersionsResponseData response = apiVersions();

        assertThat(response.finalizedFeaturesEpoch()).isEqualTo(8);
        assertThat(response.finalizedFeatures())
                .extracting(it -> it.name() + "=" + it.maxVersionLevel())
                .containsExactly("transaction.version=2", "share.version=2");
    }

    private ApiVersionsResponseData apiVersions() {
        send(
                channel,
                frame(new ApiVersionsRequestData().setClientSoftwareName("test").setClientSoftwareVersion("1"), 4, 0));
        return receive(channel, ApiKeys.API_VERSIONS, 4, 0);
    }

    @Test
    void withoutRequiredCredentialsNothingIsServedAndNoLargeRequestIsRead() {
        port.anonymous = false;
        EmbeddedChannel large = port.connect();
        EmbeddedChannel silent = port.connect();

        send(channel, frame(new MetadataRequestData(), 12, 0));
        send(
                large,
                ByteBuffer.allocate(4)
                        .putInt(ConnectionMemory.MAX_UNAUTHENTICATED_BYTES + 1)
                        .array());
        port.pass(Timeouts.STALL.plusSeconds(1), silent);

        assertThat(List.of(channel, large, silent)).noneMatch(EmbeddedChannel::isOpen);
        assertThat(port.started).isEmpty();
    }

    @Test
    void anUnfinishedOrFailedExchangeDoesNotFallBackToAnonymous() {
        handshake(channel, "PLAIN", 1);
        send(channel, frame(new MetadataRequestData(), 12, 0));
        EmbeddedChannel wrong = port.connect();

        assertThat(plain(wrong, "alice", "wrong")).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);

        assertThat(List.of(channel, wrong)).noneMatch(EmbeddedChannel::isOpen);
        assertThat(port.started).isEmpty();
    }

    @Test
    void deletingAKeyEndsARequestThatIsWaiting() {
        assertThat(plain(channel, "alice", "secret")).isEqualTo(Errors.NONE);
        send(channel, frame(new FetchRequestData(), 12, 0));
        assertThat(port.started.get(0).context().caller().getPrincipal()).isEqualTo("user/alice");

        port.keys.remove("alice");
        port.pass(Connection.CHECK_INTERVAL, channel);

        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aClientMayAuthenticateAgainButOnlyAsTheSamePrincipal() {
        assertThat(plain(channel, "alice", "secret")).isEqualTo(Errors.NONE);
        assertThat(plain(channel, "alice", "secret")).isEqualTo(Errors.NONE);
        assertThat(plain(channel, "bob", "other")).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
    }

    @Test
    void versionZeroOfTheHandshakeIsFollowedByBareMessages() {
        handshake(channel, "PLAIN", 0);
        byte[] token = "\0alice\0secret".getBytes(UTF_8);

        send(
                channel,
                ByteBuffer.allocate(4 + token.length)
                        .putInt(token.length)
                        .put(token)
                        .array());
        send(channel, frame(new MetadataRequestData(), 12, 0));

        ByteBuf response = channel.readOutbound();
        assertThat(ByteBufUtil.getBytes(response)).containsExactly(0, 0, 0, 0);
        response.release();
        assertThat(port.started.get(0).context().caller().getPrincipal()).isEqualTo("user/alice");
    }

    @Test
    void secretsAreNotInvitedOverAPlainNetwork() throws Exception {
        EmbeddedChannel remote = port.connect(InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1}));

        SaslHandshakeResponseData response = handshake(remote, "PLAIN", 1);

        assertThat(response.errorCode()).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        assertThat(response.mechanisms()).containsExactly("SCRAM-SHA-256", "SCRAM-SHA-512");
    }

    private void complete(int index) {
        port.started.get(index).response().complete(new ProduceResponseData());
        channel.runPendingTasks();
    }

    private static SaslHandshakeResponseData handshake(EmbeddedChannel channel, String mechanism, int version) {
        send(channel, frame(new SaslHandshakeRequestData().setMechanism(mechanism), version, 0));
        return receive(channel, ApiKeys.SASL_HANDSHAKE, version, 0);
    }

    private static Errors plain(EmbeddedChannel channel, String user, String password) {
        handshake(channel, "PLAIN", 1);
        send(
                channel,
                frame(
                        new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0" + password).getBytes(UTF_8)),
                        2,
                        0));
        SaslAuthenticateResponseData response = receive(channel, ApiKeys.SASL_AUTHENTICATE, 2, 0);
        return Errors.forCode(response.errorCode());
    }

    private static ProduceRequestData produce(int acks, int bytes) {
        return produce(acks, new byte[bytes]);
    }

    private static ProduceRequestData produce(int acks, byte[] records) {
        ProduceRequestData request = new ProduceRequestData().setAcks((short) acks);
        request.topicData()
                .add(new TopicProduceData()
                        .setName("t")
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(records))))));
        return request;
    }
}
