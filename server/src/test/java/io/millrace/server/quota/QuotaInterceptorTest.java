package io.millrace.server.quota;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ClientIds;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesResponse;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionBatches;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.QuotaState;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls through the interceptor, in simulated time. */
class QuotaInterceptorTest {

    private static final Caller ALICE =
            Caller.newBuilder().setPrincipal("user/alice").setAccessKeyId("KEY").build();
    private static final Caller BOB =
            Caller.newBuilder().setPrincipal("user/bob").build();

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final CollectorRegistry metrics = new CollectorRegistry();
    private MetadataImage image = MetadataImage.EMPTY;
    private final Meters meters = new Meters(() -> image, env, metrics);

    @Test
    void aUserAtTenTimesItsRateGetsItsRateAndOthersGetEverything() {
        quota("user/alice", 10_000, 0);

        assertThat(storedInTenSeconds(ALICE)).isBetween(100, 112);
        assertThat(storedInTenSeconds(BOB)).isEqualTo(1_000);
        assertThat(storedInTenSeconds(
                        ALICE.toBuilder().setPrincipal(Callers.SERVER).build()))
                .isEqualTo(1_000);
        assertThat(throttled("user/alice")).isBetween(888.0, 900.0);

        quota("user/alice", 0, 0);
        env.runFor(Duration.ofMinutes(1));
        assertThat(throttled("user/alice")).isNull();
    }

    @Test
    void aKeyComesBeforeItsUserAndEachUserHasTheDefaultForItself() {
        quota(UserQuotas.DEFAULT, 10_000, 0);
        quota("user/alice", 0, 1);
        assertThat(put(BOB, 1_000_000)).isTrue();
        assertThat(put(BOB, 1)).isFalse();
        assertThat(storedInTenSeconds(ALICE)).isBetween(100, 112);

        quota("user/alice", 20_000, 0);
        assertThat(storedInTenSeconds(ALICE)).isBetween(200, 223);
        quota("user/KEY", 30_000, 0);
        assertThat(storedInTenSeconds(ALICE)).isBetween(300, 334);
        assertThat(put(BOB, 1)).as("a debt outlasts the removal of idle meters").isFalse();
    }

    @Test
    void aUserWhoseNameCouldBeAUriHasTheQuotaOfThatName() {
        quota(KafkaUsers.identity("shop:orders").orElseThrow(), 10_000, 0);
        Caller user = Caller.newBuilder().setPrincipal("user/shop:orders").build();

        assertThat(put(user, 1_000_000)).isTrue();
        assertThat(put(user, 1)).isFalse();
    }

    @Test
    void withoutAQuotaTheHandlerGetsTheCallItself() {
        Call<PutRecordRequest, ?> call = new Call<>(StreamServiceGrpc.getPutRecordMethod(), ALICE, false);

        assertThat(call.ofHandler).isSameAs(call);
    }

    @Test
    void anOpenSubscriptionIsHeldBackAndWoken() {
        var call = new Call<>(StreamServiceGrpc.getSubscribeMethod(), ALICE, false);
        quota("user/alice", 0, 1_000);
        call.ofHandler.sendMessage(SubscribeEvent.newBuilder()
                .addBlocks(BlockSlice.newBuilder().setBlock(bytes(4_500)))
                .build());

        assertThat(call.ofHandler.isReady()).isFalse();
        env.runFor(Duration.ofSeconds(3));
        assertThat(call.wakeUps).isZero();
        env.runFor(Duration.ofSeconds(1));
        assertThat(call.wakeUps).isOne();
        assertThat(call.ofHandler.isReady()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyTheKafkaPortIsTrustedToPauseItsWriters(boolean kafkaPort) {
        quota("user/alice", 1_000, 0);
        var call = new Call<>(PartitionServiceGrpc.getAppendBatchesMethod(), ALICE, kafkaPort);
        call.listener.onMessage(AppendBatchesRequest.newBuilder()
                .addBatches(PartitionBatch.newBuilder().setData(bytes(3_000)))
                .build());
        call.ofHandler.sendMessage(AppendBatchesResponse.getDefaultInstance());
        call.ofHandler.request(1);

        assertThat(call.sent.get(0).getThrottleMillis()).isBetween(2_000, 2_020);
        assertThat(call.requested).isEqualTo(kafkaPort ? 1 : 0);
        env.runFor(Duration.ofSeconds(3));
        assertThat(call.requested).isOne();
    }

    @Test
    void batchesInALentBufferAreCharged() {
        quota("user/alice", 0, 1_000);
        var call = new Call<>(PartitionServiceGrpc.getFetchBatchesMethod(), ALICE, true);
        call.listener.onMessage(FetchBatchesRequest.getDefaultInstance());

        call.ofHandler.sendMessage(FetchBatchesResponse.newBuilder()
                .addResults(PartitionBatches.newBuilder().setBufferedBytes(1 << 20))
                .build());

        assertThat(call.sent.get(0).getThrottleMillis()).isPositive();
    }

    @Test
    void aFetchIsLimitedToOneSecondOfTheRate() {
        quota("user/alice", 0, 1_000);
        var call = new Call<>(PartitionServiceGrpc.getFetchBatchesMethod(), ALICE, true);
        call.listener.onMessage(FetchBatchesRequest.newBuilder()
                .setMaxBytes(8 << 20)
                .setMinBytes(1)
                .build());

        assertThat(call.received)
                .containsExactly(FetchBatchesRequest.newBuilder()
                        .setMaxBytes(1_000)
                        .setMinBytes(1)
                        .build());
    }

    @Test
    void theFirstQuotaInKafkasOrderApplies() {
        List<LongConsumer> order = new ArrayList<>();
        for (String identity : List.of("user/KEY", "user/alice", UserQuotas.DEFAULT, ClientQuotas.ALL_USERS)) {
            order.add(rate -> clientQuota(identity, "app", rate));
            order.add(rate -> clientQuota(identity, ClientQuotas.DEFAULT, rate));
            if (!identity.equals(ClientQuotas.ALL_USERS)) {
                order.add(rate -> quota(identity, rate, 0));
            }
        }
        for (int place = order.size(); place > 0; place--) {
            order.get(place - 1).accept(100L + place);
            assertThat(meters.writeUsage(ALICE, "app").bytesPerSecond()).isEqualTo(100L + place);
        }
        assertThat(meters.writeUsage(BOB, "other").bytesPerSecond()).isEqualTo(108);
        assertThat(meters.writeUsage(BOB, "").bytesPerSecond()).isEqualTo(108);
    }

    @ParameterizedTest
    @CsvSource({"'', app, true", "'', '', true", "*, app, false", "*, '', false", "user/alice, '', false"})
    void aDebtIsSharedOnlyByTheClientsOfItsAccount(String identity, String clientId, boolean byBob) {
        clientQuota(identity, clientId, 1_000);

        assertThat(isThrottled(ALICE, "app", 5_000)).isTrue();
        assertThat(isThrottled(BOB, "app", 1)).isEqualTo(byBob);
        assertThat(isThrottled(ALICE, "other", 1)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"user/alice", "user/KEY", UserQuotas.DEFAULT})
    void noClientIdEscapesTheQuotaOfAUser(String identity) {
        quota(identity, 1_000, 0);
        clientQuota(ClientQuotas.ALL_USERS, "fast", 1_000_000);
        clientQuota(ClientQuotas.ALL_USERS, ClientQuotas.DEFAULT, 1_000_000);

        assertThat(isThrottled(ALICE, "fast", 5_000)).isTrue();
        assertThat(isThrottled(ALICE, "other", 1)).isTrue();
        assertThat(put(ALICE, 1)).isFalse();
    }

    @Test
    void onlyTheKafkaPortMayNameAClientId() {
        quota("user/alice", 1_000, 0);
        clientQuota("user/alice", "fast", 1_000_000);

        assertThat(isThrottled(ALICE, "fast", 5_000)).isFalse();
        assertThat(append(
                        new Call<>(
                                PartitionServiceGrpc.getAppendBatchesMethod(), ALICE, false, ClientIds.headers("fast")),
                        5_000))
                .isTrue();
    }

    @Test
    void tooManyClientIdsShareOneRateUntilOthersAreIdle() {
        clientQuota(ClientQuotas.ALL_USERS, ClientQuotas.DEFAULT, 1_000);
        assertThat(isThrottled(ALICE, "debtor", 1_000_000)).isTrue();
        IntStream.range(1, Meters.MAX_CHOSEN_BY_USER).forEach(i -> meters.writeUsage(ALICE, "id" + i));

        assertThat(isThrottled(ALICE, "late", 5_000)).isTrue();
        assertThat(isThrottled(ALICE, "later", 1)).isTrue();
        assertThat(isThrottled(BOB, "later", 1)).isFalse();
        assertThat(metrics.getSampleValue("millrace_quota_client_overflows_total"))
                .isPositive();

        env.runFor(Duration.ofMinutes(1));
        assertThat(isThrottled(ALICE, "late", 5_000)).isTrue();
        assertThat(isThrottled(ALICE, "later", 1)).isFalse();
        assertThat(isThrottled(ALICE, "debtor", 1)).isTrue();
    }

    @Test
    void theMetersOfAllUsersAndTheLengthOfTheirIdsAreBounded() {
        clientQuota(UserQuotas.DEFAULT, ClientQuotas.DEFAULT, 1_000);
        String longest = "x".repeat(ClientQuotas.MAX_ID_BYTES);
        clientQuota(UserQuotas.DEFAULT, longest, 1_000_000);
        assertThat(isThrottled(ALICE, longest + "-1", 5_000)).isTrue();
        assertThat(isThrottled(ALICE, longest + "-2", 1)).isTrue();

        IntStream.range(0, Meters.MAX_CHOSEN)
                .forEach(i -> meters.writeUsage(
                        Caller.newBuilder().setPrincipal("user/" + i).build(), "app"));
        assertThat(isThrottled(BOB, "one", 5_000)).isTrue();
        assertThat(isThrottled(BOB, "two", 1)).isTrue();
    }

    @Test
    void theSeriesOfAClientQuotaLastAsLongAsItDoes() {
        clientQuota(ClientQuotas.ALL_USERS, "app", 1_000);
        Supplier<Double> throttled = () -> metrics.getSampleValue(
                "millrace_quota_client_throttled_total",
                new String[] {"user", "client_id", "direction"},
                new String[] {"all", "app", "write"});

        assertThat(isThrottled(ALICE, "app", 5_000)).isTrue();
        env.runFor(Duration.ofMinutes(1));
        assertThat(throttled.get()).isOne();

        clientQuota(ClientQuotas.ALL_USERS, "app", 0);
        env.runFor(Duration.ofMinutes(1));
        assertThat(throttled.get()).isNull();
    }

    /** Writes through the Kafka port. */
    private boolean isThrottled(Caller caller, String clientId, int size) {
        return append(
                new Call<>(PartitionServiceGrpc.getAppendBatchesMethod(), caller, true, ClientIds.headers(clientId)),
                size);
    }

    private static boolean append(Call<AppendBatchesRequest, AppendBatchesResponse> call, int size) {
        call.listener.onMessage(AppendBatchesRequest.newBuilder()
                .addBatches(PartitionBatch.newBuilder().setData(bytes(size)))
                .build());
        call.ofHandler.sendMessage(AppendBatchesResponse.getDefaultInstance());
        return call.sent.get(0).getThrottleMillis() > 0;
    }

    private void clientQuota(String identity, String clientId, long write) {
        ClientQuota.Builder quota = ClientQuota.newBuilder().setClientId(clientId);
        if (write > 0) {
            quota.setWriteBytesPerSecond(write);
        }
        ClientQuotaState state = ClientQuotaState.newBuilder()
                .setIdentity(identity)
                .setQuota(quota)
                .build();
        image = MetadataDelta.next(image, image.version() + 1, List.of(MetadataRecords.clientQuota(state)));
    }

    /** Offers 100 records of about 1,000 bytes a second. */
    private int storedInTenSeconds(Caller caller) {
        int stored = 0;
        for (int i = 0; i < 1_000; i++) {
            stored += put(caller, 997) ? 1 : 0;
            env.runFor(Duration.ofMillis(10));
        }
        return stored;
    }

    private boolean put(Caller caller, int size) {
        var call = new Call<>(StreamServiceGrpc.getPutRecordMethod(), caller, false);
        try {
            call.listener.onMessage(
                    PutRecordRequest.newBuilder().setData(bytes(size)).build());
        } catch (MillraceException e) {
            assertThat(e.code()).isEqualTo(ErrorCode.THROUGHPUT_EXCEEDED);
            assertThat(e.retryAfter()).isPositive();
        }
        return !call.received.isEmpty();
    }

    private Double throttled(String user) {
        return metrics.getSampleValue(
                "millrace_quota_throttled_total", new String[] {"user", "direction"}, new String[] {user, "write"});
    }

    private void quota(String identity, long write, long read) {
        Quota.Builder quota = Quota.newBuilder();
        if (write > 0) {
            quota.setWriteBytesPerSecond(write);
        }
        if (read > 0) {
            quota.setReadBytesPerSecond(read);
        }
        QuotaState state =
                QuotaState.newBuilder().setIdentity(identity).setQuota(quota).build();
        image = MetadataDelta.next(image, image.version() + 1, List.of(MetadataRecords.quota(state)));
    }

    private static ByteString bytes(int size) {
        return ByteString.copyFrom(new byte[size]);
    }

    /** Both ends of an intercepted call: the transport and the handler. */
    private final class Call<Q, A> extends ServerCall<Q, A> {
        final MethodDescriptor<Q, A> method;
        final List<Q> received = new ArrayList<>();
        final List<A> sent = new ArrayList<>();
        final ServerCall.Listener<Q> listener;
        ServerCall<Q, A> ofHandler;
        int requested;
        int wakeUps;

        Call(MethodDescriptor<Q, A> method, Caller caller, boolean kafkaPort) {
            this(method, caller, kafkaPort, new Metadata());
        }

        Call(MethodDescriptor<Q, A> method, Caller caller, boolean kafkaPort, Metadata given) {
            this.method = method;
            ServerCallHandler<Q, A> intercepted = (call, headers) ->
                    new QuotaInterceptor(meters, kafkaPort).interceptCall(call, headers, this::handle);
            listener = Contexts.interceptCall(Callers.contextOf(caller), this, given, intercepted);
        }

        private ServerCall.Listener<Q> handle(ServerCall<Q, A> call, Metadata unused) {
            ofHandler = call;
            return new ServerCall.Listener<>() {
                @Override
                public void onMessage(Q message) {
                    received.add(message);
                }

                @Override
                public void onReady() {
                    wakeUps++;
                }
            };
        }

        @Override
        public void request(int count) {
            requested += count;
        }

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(A message) {
            sent.add(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method;
        }
    }
}
