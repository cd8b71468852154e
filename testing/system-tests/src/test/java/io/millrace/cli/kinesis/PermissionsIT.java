package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.CheckpointRequest;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeleteAccessKeyRequest;
import io.millrace.proto.api.v1.DeleteGroupRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.ResetGroupOffsetsRequest;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.kinesis.KinesisAsyncClient;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.ShardIteratorType;
import software.amazon.awssdk.services.kinesis.model.SubscribeToShardResponseHandler;

/** What policies deny is denied over gRPC, the Kinesis and Firehose protocols and the console. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PermissionsIT {
    private static final String STREAM = "arn:aws:kinesis:us-east-1:000000000000:stream/";
    private static final String ROLE = "arn:aws:iam::000000000000:role/any";
    private static final String SHARD = "shardId-000000000000";
    private static final String ALLOW_ALL = "{'Effect':'Allow','Action':'*','Resource':'*'}";
    private static final StartingPosition OLDEST =
            StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON).build();

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final int consolePort = TestPorts.next();
    private TestCluster cluster;
    private MillraceClient operator;
    private ManagedChannel anonymous;
    private NewAccessKey adminKey;
    private KinesisClient admin;

    @BeforeAll
    void start(@TempDir Path data) throws IOException {
        cluster = TestCluster.builder(data)
                .unlimited()
                .setting("gateway.authentication", "anonymous")
                .setting("console.port", String.valueOf(consolePort))
                .setting("console.url", "https://streams.example.com")
                .start();
        String endpoint = cluster.endpoints().get(0);
        operator = MillraceClient.builder().endpoint(endpoint).build();
        anonymous = Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
                .build();
        adminKey = cluster.key("root", "Administrator");
        admin = kinesis(adminKey);
    }

    @AfterAll
    void stop() {
        admin.close();
        anonymous.shutdownNow();
        operator.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"here, us-east-1:000000000000", "copied, eu-west-1:123456789012"})
    void theDenyOfAResourcePolicyHoldsByDefault(String stream, String regionAndAccount) {
        KinesisStreams.create(admin, stream, 1);
        admin.putRecord(r -> r.streamName(stream).partitionKey("k").data(SdkBytes.fromUtf8String("secret")));
        admin.putResourcePolicy(r -> r.resourceARN(STREAM + stream)
                .policy(document("{'Effect':'Deny','Action':'kinesis:GetRecords',"
                        + "'Principal':{'AWS':'arn:aws:iam::000000000000:user/reader-" + stream + "'},"
                        + "'Resource':'arn:aws:kinesis:" + regionAndAccount + ":stream/" + stream + "'}")));
        NewAccessKey key = user("reader-" + stream, ALLOW_ALL);
        String iterator = admin.getShardIterator(
                        r -> r.streamName(stream).shardId(SHARD).shardIteratorType(ShardIteratorType.TRIM_HORIZON))
                .shardIterator();

        try (KinesisClient reader = kinesis(key)) {
            denied(() -> reader.getRecords(r -> r.shardIterator(iterator)), "explicit deny");
        }
        assertThat(admin.getRecords(r -> r.shardIterator(iterator)).records()).hasSize(1);
    }

    @Test
    void aResourceTagDeniesAStreamAndItsConsumers() {
        KinesisStreams.create(admin, "patients", 1);
        KinesisStreams.create(admin, "weather", 1);
        admin.addTagsToStream(r -> r.streamName("patients").tags(Map.of("pii", "true", "PII", "false")));
        String consumer = consumer("patients");
        NewAccessKey key = user(
                "analyst",
                ALLOW_ALL,
                "{'Effect':'Deny','Action':'kinesis:*','Resource':'*',"
                        + "'Condition':{'StringEquals':{'aws:ResourceTag/pii':'true'}}}");
        String iterator = admin.getShardIterator(
                        r -> r.streamName("patients").shardId(SHARD).shardIteratorType(ShardIteratorType.LATEST))
                .shardIterator();

        try (KinesisClient analyst = kinesis(key)) {
            assertThat(analyst.listShards(r -> r.streamName("weather")).shards())
                    .hasSize(1);
            denied(() -> analyst.getRecords(r -> r.shardIterator(iterator)), "explicit deny");
            denied(
                    () -> analyst.removeTagsFromStream(
                            r -> r.streamName("patients").tagKeys("pii")),
                    "explicit deny");
            denied(() -> analyst.describeStreamConsumer(r -> r.consumerARN(consumer)), "explicit deny");
        }
        assertThat(operator.access()
                        .simulate("user/analyst", "kinesis:GetRecords", STREAM + "patients", Map.of())
                        .isAllowed())
                .isFalse();
    }

    @Test
    void aResourceTagDeniesADeliveryAndItsStream() {
        try (FirehoseClient owner = firehose(adminKey)) {
            createDirectPut(owner, "audit");
            owner.tagDeliveryStream(
                    r -> r.deliveryStreamName("audit").tags(t -> t.key("zone").value("red")));
        }
        NewAccessKey key = user(
                "intern",
                ALLOW_ALL,
                "{'Effect':'Deny','Action':'*','Resource':'*','Condition':{'StringEquals':{'aws:ResourceTag/zone':'red'}}}");

        try (FirehoseClient firehose = firehose(key);
                KinesisClient kinesis = kinesis(key)) {
            denied(() -> redirect(firehose, "audit"), "explicit deny");
            denied(() -> kinesis.listShards(r -> r.streamName("firehose.audit")), "explicit deny");
        }
    }

    @Test
    void requestTagsDecideWhatMayBeCreatedAndRemoved() {
        NewAccessKey key = user(
                "tagger",
                "{'Effect':'Allow','Action':'kinesis:CreateStream','Resource':'*',"
                        + "'Condition':{'StringEquals':{'aws:RequestTag/owner':'${aws:username}'}}}",
                "{'Effect':'Allow','Action':'kinesis:RemoveTagsFromStream','Resource':'*',"
                        + "'Condition':{'ForAllValues:StringEquals':{'aws:TagKeys':'note'}}}");

        try (KinesisClient tagger = kinesis(key)) {
            for (Map<String, String> tags :
                    List.of(Map.of("owner", "other"), Map.of("owner", "other", "Owner", "tagger"))) {
                denied(
                        () -> tagger.createStream(
                                r -> r.streamName("owned").shardCount(1).tags(tags)),
                        "CreateStream");
            }
            tagger.createStream(r -> r.streamName("owned").shardCount(1).tags(Map.of("owner", "tagger", "note", "x")));
            KinesisStreams.awaitCreated(admin, "owned");
            tagger.removeTagsFromStream(r -> r.streamName("owned").tagKeys("note"));
            denied(() -> tagger.removeTagsFromStream(r -> r.streamName("owned").tagKeys("owner")), "RemoveTags");
        }
    }

    @Test
    void aNewPolicyWithAKeyThatServersDoNotSupplyIsRejected() {
        KinesisStreams.create(admin, "guarded", 1);
        String denial = "'Effect':'Deny','Action':'*','Resource':'*',"
                + "'Condition':{'Bool':{'aws:MultiFactorAuthPresent':'false'}}}";

        assertThatThrownBy(() -> operator.access().putPolicy("mfa", document("{" + denial)))
                .hasMessageContainingAll("aws:multifactorauthpresent", "aws:SourceIp");
        assertThatThrownBy(() -> admin.putResourcePolicy(
                        r -> r.resourceARN(STREAM + "guarded").policy(document("{'Principal':'*'," + denial))))
                .hasMessageContaining("aws:multifactorauthpresent");
        assertThatThrownBy(() -> AdminServiceGrpc.newBlockingStub(anonymous)
                        .putResourcePolicy(PutResourcePolicyRequest.newBuilder()
                                .setResource(Resource.newBuilder().setStreamName("guarded"))
                                .setPolicy(document("{'Effect':'deny'}"))
                                .build()))
                .hasMessageContaining("neither Allow nor Deny");
    }

    @Test
    void aDeliveryNeedsReadPermissionOnItsSource() throws Exception {
        KinesisStreams.create(admin, "payroll", 1);
        NewAccessKey key = user(
                "clerk",
                ALLOW_ALL,
                "{'Effect':'Deny','Action':'kinesis:GetRecords','Resource':'" + STREAM + "payroll'}");
        var clerk = DeliveryServiceGrpc.newBlockingStub(new SignedChannel(anonymous, key));

        denied(() -> clerk.createDelivery(delivery("copy", "payroll")), "kinesis:GetRecords");
        assertThat(console(
                                "call/DeliveryService/CreateDelivery",
                                "{'name':'copy','spec':{'streamName':'payroll'}}",
                                signIn(key))
                        .body())
                .contains("ACCESS_DENIED", "kinesis:GetRecords");

        try (FirehoseClient owner = firehose(adminKey);
                FirehoseClient other =
                        firehose(user("piper", "{'Effect':'Allow','Action':'firehose:*','Resource':'*'}"))) {
            owner.createDeliveryStream(r -> r.deliveryStreamName("pay")
                    .deliveryStreamType("KinesisStreamAsSource")
                    .kinesisStreamSourceConfiguration(
                            s -> s.kinesisStreamARN(STREAM + "payroll").roleARN(ROLE))
                    .extendedS3DestinationConfiguration(
                            s -> s.bucketARN("arn:aws:s3:::archive").roleARN(ROLE)));
            denied(() -> redirect(other, "pay"), "kinesis:GetRecords");

            createDirectPut(other, "own");
            redirect(other, "own");
        }
        denied(
                () -> clerk.resumeDelivery(
                        ResumeDeliveryRequest.newBuilder().setName("pay").build()),
                "kinesis:GetRecords");
    }

    @Test
    void onlyServersWorkInTheGroupOfADelivery() {
        KinesisStreams.create(admin, "clicks", 1);
        DeliveryServiceGrpc.newBlockingStub(anonymous).createDelivery(delivery("lake", "clicks"));
        String group = "delivery.lake";
        Await.until("a server works in the group", () -> hasWorkers(group));
        Channel consumer = new SignedChannel(anonymous, cluster.key("reader", "Consumer"));

        for (Channel caller : List.of(consumer, new SignedChannel(anonymous, adminKey), anonymous)) {
            assertThat(join(caller, group)).isEqualTo(ErrorCode.ACCESS_DENIED.name());
            denied(
                    () -> GroupServiceGrpc.newBlockingStub(caller)
                            .checkpoint(CheckpointRequest.newBuilder()
                                    .setGroupName(group)
                                    .build()),
                    "belongs to delivery lake");
        }
        var groups = GroupServiceGrpc.newBlockingStub(new SignedChannel(anonymous, adminKey));
        denied(
                () -> groups.resetGroupOffsets(ResetGroupOffsetsRequest.newBuilder()
                        .setGroupName(group)
                        .build()),
                "belongs to");
        denied(
                () -> groups.deleteGroup(
                        DeleteGroupRequest.newBuilder().setGroupName(group).build()),
                "belongs to");
        assertThat(join(consumer, "delivery.of-parcels")).isEqualTo("JOINED");
    }

    @Test
    void pruningSkipsAGroupThatIsDeniedAndFails() {
        KinesisStreams.create(admin, "pruned", 1);
        List.of("old-kept", "old-test", "other")
                .forEach(group -> operator.groups().commitOffset(group, "pruned", 0, 0));
        NewAccessKey key = user(
                "janitor",
                ALLOW_ALL,
                "{'Effect':'Deny','Action':'millrace:DeleteGroup','Resource':'arn:aws:*:*:*:*/old-kept'}");
        try (CommandLineHarness cli = CommandLineHarness.connected()) {
            String prune = "group prune --endpoint " + cluster.endpoint() + " --access-key "
                    + key.key().id() + ":" + key.secret();
            ToIntFunction<String> run = options -> cli.run((prune + " " + options).split(" ", -1));
            assertThat(run.applyAsInt("--idle 1h")).isZero();
            assertThat(cli.err).contains("No consumer group");
            assertThat(run.applyAsInt("--idle 0s")).isEqualTo(2);

            assertThat(run.applyAsInt("--idle 1ms --prefix old- --dry-run")).isOne();
            assertThat(cli.out)
                    .containsPattern("old-kept .* access denied")
                    .containsPattern("old-test .* would be deleted");
            assertThat(run.applyAsInt("--idle 1ms --prefix old-")).isOne();
            assertThat(cli.out).containsPattern("old-test .* 1 +deleted");
            assertThat(cli.err).contains("not allowed on 1 idle group");
        }
        assertThat(operator.groups().listGroups())
                .extracting(GroupDescription::name)
                .contains("old-kept", "other")
                .doesNotContain("old-test");
    }

    @Test
    void theStreamOfADeliveryIsGuardedLikeTheDelivery() {
        try (FirehoseClient owner = firehose(adminKey)) {
            createDirectPut(owner, "logs");
        }
        KinesisStreams.awaitCreated(admin, "firehose.logs");

        try (KinesisClient other = kinesis(user("streamer", "{'Effect':'Allow','Action':'kinesis:*','Resource':'*'}"));
                KinesisClient producer = kinesis(cluster.key("agent", "Producer"))) {
            denied(() -> put(other, "firehose.logs"), "firehose:PutRecord");
            denied(
                    () -> other.increaseStreamRetentionPeriod(
                            r -> r.streamName("firehose.logs").retentionPeriodHours(48)),
                    "firehose:UpdateDestination");
            denied(() -> other.createStream(r -> r.streamName("firehose.next").shardCount(1)), "CreateDeliveryStream");
            put(producer, "firehose.logs");
        }
    }

    @Test
    void accessKeysArePermittedUserByUser() {
        String users = "{'Effect':'Allow','Action':'millrace:*AccessKey','Resource':'arn:aws:millrace:*:*:user/";
        var helpdesk =
                AccountServiceGrpc.newBlockingStub(new SignedChannel(anonymous, user("helpdesk", users + "*'}")));
        var self = AccountServiceGrpc.newBlockingStub(
                new SignedChannel(anonymous, user("self", users + "${aws:username}'}")));

        denied(() -> helpdesk.createAccessKey(keyOf("")), "millrace:CreateAdministratorKey");
        denied(() -> helpdesk.createAccessKey(keyOf("admin")), "millrace:CreateAdministratorKey");
        assertThat(helpdesk.createAccessKey(keyOf("self")).getKey().getUser()).isEqualTo("self");

        denied(() -> self.createAccessKey(keyOf("root")), "user/root");
        denied(() -> self.deleteAccessKey(deletion(adminKey.key().id())), "user/root");
        self.deleteAccessKey(
                deletion(self.createAccessKey(keyOf("self")).getKey().getId()));
    }

    @Test
    void aSubscriptionOnTheKinesisPortEndsWithItsKey() {
        KinesisStreams.create(admin, "ticks", 1);
        String consumer = consumer("ticks");
        NewAccessKey key = cluster.key("subscriber", "Consumer");
        CompletableFuture<Void> started = new CompletableFuture<>();

        try (KinesisAsyncClient client = KinesisConnections.async(cluster.gateway(0), AwsRetryStrategy.doNotRetry())) {
            CompletableFuture<Void> subscription = client.subscribeToShard(
                    r -> r.consumerARN(consumer)
                            .shardId(SHARD)
                            .startingPosition(p -> p.type(ShardIteratorType.LATEST))
                            .overrideConfiguration(c -> c.credentialsProvider(credentials(key))),
                    SubscribeToShardResponseHandler.builder()
                            .subscriber(event -> started.complete(null))
                            .build());
            started.orTimeout(30, TimeUnit.SECONDS).join();
            operator.admin().deleteAccessKey(key.key().id());

            assertThatThrownBy(() -> subscription.get(30, TimeUnit.SECONDS))
                    .hasMessageContaining("there is no access key");
        }
    }

    /** Runs last, because it restarts the server. */
    @Test
    @Order(Integer.MAX_VALUE)
    void aConsoleCookieEndsAtSignOut() throws Exception {
        String cookie = signIn(adminKey);
        String otherBrowser = signIn(adminKey);
        assertThat(whoAmI(cookie).body()).contains("user/root");

        assertThat(console("sign-out", "{}", cookie).statusCode()).isEqualTo(200);

        assertThat(whoAmI(cookie).statusCode()).isEqualTo(401);
        cluster.stop(0);
        cluster.restart(0);
        cluster.awaitReady();
        assertThat(whoAmI(cookie).body()).contains("signed out");
        assertThat(whoAmI(otherBrowser).body()).contains("user/root");
    }

    @Test
    void theConsoleCallsSchemaServiceWithTheViewersPermissions() throws Exception {
        String call = "call/SchemaService/ListSchemas";
        NewAccessKey key = user("streams-only", "{'Effect':'Allow','Action':'kinesis:*','Resource':'*'}");

        assertThat(console(call, "{}", signIn(adminKey)).statusCode()).isEqualTo(200);
        assertThat(console(call, "{}", signIn(key)).body()).contains("ACCESS_DENIED", "millrace:ListSchemas");
    }

    @Test
    void aConsoleBehindAProxyAsksForSignIn() throws Exception {
        HttpResponse<String> answer = console("call/AccountService/CreateAccessKey", "{}", "");

        assertThat(answer.statusCode()).isEqualTo(401);
        assertThat(answer.body()).contains("console.url");
    }

    @Test
    void halfSentRequestsDoNotBlockTheConsole() throws Exception {
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 600; i++) {
                Socket socket = new Socket("127.0.0.1", consolePort);
                stalled.add(socket);
                String part =
                        i % 2 == 0 ? "GET / HT" : "POST /api/sign-in HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\n{";
                socket.getOutputStream().write(part.getBytes(StandardCharsets.US_ASCII));
            }
            try (Socket visitor = new Socket("127.0.0.1", consolePort)) {
                visitor.setSoTimeout(30_000);
                visitor.getOutputStream()
                        .write("GET / HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(visitor.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
            }
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void aWebPageCannotCallAPortThatNeedsNoSignature() throws Exception {
        KinesisStreams.create(admin, "precious", 1);

        HttpResponse<String> answer = http.send(
                HttpRequest.newBuilder(cluster.gateway(0))
                        .header("Origin", "https://page.example")
                        .header("Content-Type", "application/x-amz-json-1.1")
                        .header("X-Amz-Target", "Kinesis_20131202.DeleteStream")
                        .POST(BodyPublishers.ofString("{\"StreamName\":\"precious\"}"))
                        .build(),
                BodyHandlers.ofString());

        assertThat(answer.statusCode()).isEqualTo(403);
        assertThat(answer.body()).contains("https://page.example", "gateway.allowed-origins");
        assertThat(answer.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
        assertThat(admin.listShards(r -> r.streamName("precious")).shards()).hasSize(1);
    }

    private static void denied(ThrowingCallable call, String message) {
        assertThatThrownBy(call)
                .hasMessageContaining(message)
                .hasMessageFindingMatch("is not authorized|PERMISSION_DENIED");
    }

    /** @param statements JSON with single quotes */
    private static String document(String... statements) {
        return ("{'Version':'2012-10-17','Statement':[" + String.join(",", statements) + "]}").replace('\'', '"');
    }

    private NewAccessKey user(String name, String... statements) {
        operator.access().putPolicy(name, document(statements));
        return cluster.key(name, name);
    }

    private KinesisClient kinesis(NewAccessKey key) {
        return KinesisConnections.sync(cluster.gateway(0), key.key().id(), key.secret());
    }

    private FirehoseClient firehose(NewAccessKey key) {
        return KinesisConnections.firehoseBuilder(cluster.gateway(0), key.key().id(), key.secret())
                .build();
    }

    private static StaticCredentialsProvider credentials(NewAccessKey key) {
        return StaticCredentialsProvider.create(
                AwsBasicCredentials.create(key.key().id(), key.secret()));
    }

    private String consumer(String stream) {
        return admin.registerStreamConsumer(r -> r.streamARN(STREAM + stream).consumerName("app"))
                .consumer()
                .consumerARN();
    }

    private static void put(KinesisClient client, String stream) {
        client.putRecord(r -> r.streamName(stream).partitionKey("k").data(SdkBytes.fromUtf8String("x")));
    }

    private static void createDirectPut(FirehoseClient client, String name) {
        client.createDeliveryStream(r -> r.deliveryStreamName(name)
                .extendedS3DestinationConfiguration(
                        s -> s.bucketARN("arn:aws:s3:::archive").roleARN(ROLE)));
    }

    private static void redirect(FirehoseClient client, String name) {
        client.updateDestination(r -> r.deliveryStreamName(name)
                .currentDeliveryStreamVersionId("1")
                .destinationId("destinationId-000000000001")
                .extendedS3DestinationUpdate(s -> s.bucketARN("arn:aws:s3:::elsewhere")));
    }

    private static CreateDeliveryRequest delivery(String name, String stream) {
        return CreateDeliveryRequest.newBuilder()
                .setName(name)
                .setSpec(DeliverySpec.newBuilder()
                        .setStreamName(stream)
                        .setStart(OLDEST)
                        .setFormat(RecordFormat.FORMAT_TEXT)
                        .setObject(ObjectDestination.newBuilder().setBucket("archive")))
                .build();
    }

    private static CreateAccessKeyRequest keyOf(String user) {
        return CreateAccessKeyRequest.newBuilder().setUser(user).build();
    }

    private static DeleteAccessKeyRequest deletion(String id) {
        return DeleteAccessKeyRequest.newBuilder().setId(id).build();
    }

    private boolean hasWorkers(String group) {
        try {
            return GroupServiceGrpc.newBlockingStub(anonymous)
                            .describeGroup(DescribeGroupRequest.newBuilder()
                                    .setGroupName(group)
                                    .build())
                            .getWorkersCount()
                    > 0;
        } catch (StatusRuntimeException notYet) {
            return false;
        }
    }

    /** The kind of the coordinator's first message, or the code of its refusal. */
    private static String join(Channel caller, String group) {
        CompletableFuture<String> outcome = new CompletableFuture<>();
        StreamObserver<WorkerMessage> worker = GroupServiceGrpc.newStub(caller).work(new StreamObserver<>() {
            @Override
            public void onNext(CoordinatorMessage message) {
                outcome.complete(message.getMessageCase().name());
            }

            @Override
            public void onError(Throwable failure) {
                outcome.complete(GrpcErrors.fromStatus(failure).code().name());
            }

            @Override
            public void onCompleted() {
                outcome.complete("ended");
            }
        });
        worker.onNext(WorkerMessage.newBuilder()
                .setJoin(JoinGroup.newBuilder()
                        .setGroupName(group)
                        .setWorkerId("application")
                        .addStreams(
                                GroupStream.newBuilder().setStreamName("clicks").setStart(OLDEST)))
                .build());
        String result = outcome.orTimeout(30, TimeUnit.SECONDS).join();
        worker.onCompleted();
        return result;
    }

    private String signIn(NewAccessKey key) throws Exception {
        String signature = SignedChannel.signature(key, "millrace.console/SignIn");
        String cookie = console("sign-in", "{'signature':'" + signature + "'}", "")
                .headers()
                .firstValue("set-cookie")
                .orElseThrow();
        return cookie.substring(0, cookie.indexOf(';'));
    }

    private HttpResponse<String> whoAmI(String cookie) throws Exception {
        return console("call/AccessService/GetCaller", "{}", cookie);
    }

    /** @param body JSON with single quotes */
    private HttpResponse<String> console(String path, String body, String cookie) throws Exception {
        // A client of its own has no connection that another test made the server close.
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + consolePort + "/api/" + path))
                                .header("Content-Type", "application/json")
                                .header("Cookie", cookie)
                                .POST(BodyPublishers.ofString(body.replace('\'', '"')))
                                .build(),
                        BodyHandlers.ofString());
    }
}
