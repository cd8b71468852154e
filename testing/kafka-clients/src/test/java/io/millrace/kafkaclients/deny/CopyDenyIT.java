package io.millrace.kafkaclients.deny;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.AccessClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.RetryDescription;
import io.millrace.common.auth.Callers;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.proto.api.v1.AccountServiceGrpc;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.DeleteAccessKeyRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryRetryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.FunctionStatus;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.PutResourcePolicyRequest;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.ResumeDeliveryRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A Deny on a stream covers its copies. The standby has a region and an account of its own. */
class CopyDenyIT {
    private static final String TEXT = "salary";

    @TempDir
    static Path directory;

    private static TestHandlers handlers;
    private static TestCluster cluster;
    private static TestCluster standby;
    private static Copies here;
    private static Copies there;

    @BeforeAll
    static void start() throws IOException {
        handlers = new TestHandlers();
        cluster = TestCluster.builder(directory.resolve("here"))
                .secured()
                .unlimited()
                .setting("retention.deleted-streams", "1h")
                .start();
        standby = TestCluster.builder(directory.resolve("there"))
                .secured()
                .unlimited()
                .setting("gateway.region", "eu-west-1")
                .setting("gateway.account-id", "111111111111")
                .start();
        here = new Copies(cluster, handlers, directory.resolve("here"));
        there = new Copies(standby, handlers, directory.resolve("there"));
    }

    @AfterAll
    static void stop() {
        standby.close();
        cluster.close();
        handlers.close();
    }

    @Test
    void copiesOfCopiesAreCoveredThroughEveryProtocol() {
        here.source("payroll", "payroll", TEXT);
        here.failureStream("payroll", "failed");
        here.groupDeadLetters("failed", "parked");
        here.shareDeadLetters("parked", "rejected");
        here.failureQueue("rejected", "mail");
        here.queueDeadLetters("mail", "dead");
        here.redrive("dead", "moved");
        try (EveryProtocol permitted = user(cluster, Deny.NONE, "permitted", "payroll")) {
            permitted.assertReads("rejected");
            permitted.assertReads("queue.moved");
        }
        for (Deny deny : List.of(Deny.BY_NAME, Deny.BY_TAG, Deny.BY_ACL)) {
            try (EveryProtocol denied = user(cluster, deny, "denied-" + deny, "payroll")) {
                denied.assertDenied("rejected", "payroll");
                denied.assertDenied("queue.moved", "payroll");
            }
        }
        assertThat(here.millrace("stream", "origins", "queue.moved")).contains("queue.dead (queue-redrive)");
    }

    @Test
    void aResourcePolicyAndATagOutliveTheirStreamAndItsName() {
        here.source("ledger", "books", TEXT);
        here.failureStream("ledger", "lost");
        here.groupDeadLetters("lost", "found");
        here.groupDeadLetters("found", "circle");
        here.call(
                OriginServiceGrpc.getRecordOriginMethod(),
                RecordOriginRequest.newBuilder()
                        .setStreamName("lost")
                        .setKind(CopyKind.COPY_KIND_GROUP_DEAD_LETTERS)
                        .setOriginName("circle")
                        .build());
        denyByPolicy("ledger", "clerk");
        try (EveryProtocol clerk = user(cluster, Deny.NONE, "clerk", "");
                EveryProtocol byTag = user(cluster, Deny.BY_TAG, "auditor", "books");
                EveryProtocol other = user(cluster, Deny.NONE, "bookkeeper", "")) {
            Runnable check = () -> {
                cluster.key("later");
                assertThat(List.of(clerk.reads("found"), byTag.reads("found"), other.reads("found")))
                        .containsExactly(false, false, true);
            };
            check.run();
            cluster.streams().delete("ledger");
            cluster.streams().createTopic("ledger", 1);
            check.run();
            cluster.streams().delete("lost");
            purge("ledger");
            purge("lost");
            check.run();
            clerk.assertDenied("found", "ledger");

            assertThat(here.millrace("stream", "origins", "found", "--forget", "ledger"))
                    .startsWith("0")
                    .doesNotContain("clerk");
            Await.until("the Deny is lifted", () -> clerk.reads("found"));
        }
    }

    @Test
    void aDenyOnAQueueCoversItsDeadLettersButNotTheQueuesToWhichOthersReturn() {
        QueueClient queues = cluster.client().queues();
        for (String queue : List.of("hr", "shop")) {
            queues.create(queue, QueueSettings.defaults());
        }
        queues.send("hr", NewMessage.of(TEXT));
        here.queueDeadLetters("hr", "shared");
        queues.purge("shared");
        queues.update("shop", QueueSettings.defaults().withMaxReceiveCount(1).withDeadLetterQueue("shared"));
        queues.send("shop", NewMessage.of("order"));
        Await.until("a dead letter", () -> {
            queues.receive("shop", ReceiveOptions.upTo(1).withVisibilityTimeout(Duration.ZERO));
            return !queues.peek("shared", ReceiveOptions.upTo(1)).isEmpty();
        });
        queues.startMove("shared", "", 0);
        Await.until(
                "it returns", () -> !queues.peek("shop", ReceiveOptions.upTo(1)).isEmpty());
        cluster.client().access().putPolicy("no-hr", """
                {"Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"},
                 {"Effect": "Deny", "Action": "sqs:ReceiveMessage", "Resource": "arn:aws:sqs:*:*:hr"}]}""");

        try (EveryProtocol seller = new EveryProtocol(cluster, cluster.key("seller", "no-hr"))) {
            seller.assertDenied("queue.shared", "queue.hr");
            assertThat(seller.reads("queue.shop")).isTrue();
        }
    }

    @Test
    void aRestoredStreamKeepsTheDeniesOfItsBackupInAnyCluster() throws IOException {
        here.source("archive", "archive", TEXT);
        denyByPolicy("archive", "temp");
        try (EveryProtocol byPolicy = user(cluster, Deny.NONE, "temp", "");
                EveryProtocol byAcl = user(cluster, Deny.BY_ACL, "guest", "archive")) {
            String place = here.backUp("backup");
            cluster.streams().delete("archive");
            purge("archive");
            here.restore(place, "archive", "back");
            there.restore(place, "archive", "back");

            byPolicy.assertDenied("back", "archive");
            assertThat(byAcl.reads("back")).isFalse();
        }
        assertThat(readersAtStandby("back", "temp", "guest", "anybody")).containsExactly("anybody");
    }

    @Test
    void aMirrorCopiesTheDeniesKeepsThemCurrentAndLeavesThemToThePromotedStream() {
        here.source("wages", "wages", TEXT);
        Deny.BY_NAME.user(cluster, "ann", "wages");
        Deny.BY_TAG.user(cluster, "bob", "wages");
        Deny.BY_ACL.user(cluster, "cat", "wages");
        AccessClient access = cluster.client().access();
        access.putIdentity(new IdentityDescription("group/interns", List.of("ann"), List.of()));
        access.putIdentity(new IdentityDescription("user/dan", List.of(), List.of("interns")));
        // The standby's administrator runs the mirror, and need not be able to read the stream.
        denyByPolicy("wages", "eve", "admin");
        String[] users = {"ann", "bob", "cat", "dan", "eve", "fay"};

        access.putPolicy("reading", """
                {"Statement": {"Effect": "Allow", "NotAction": "millrace:DescribeOrigins", "Resource": "*"}}""");
        try (MillraceClient limited = here.client(cluster.key("limited", "reading"))) {
            assertThat(new MirrorRun(there.mirror(limited, "wages")).catchUp().problems())
                    .hasEntrySatisfying("wages", problem -> assertThat(problem).contains("millrace:DescribeOrigins"));
            assertThat(standby.streams().exists("wages")).isFalse();
        }
        try (MillraceClient source = here.client(cluster.key("mirror", "ReadOnly"))) {
            MirrorRun run = new MirrorRun(there.mirror(source, "wages"));
            assertThat(run.catchUp().problems()).isEmpty();
            assertThat(readersAtStandby("wages", users)).containsExactly("fay");

            denyByPolicy("wages", "fay", "admin");
            assertThat(run.catchUp().problems()).isEmpty();
        }
        assertThat(there.millrace("mirror", "promote", "wages", "--force")).startsWith("0");
        assertThat(readersAtStandby("wages", users)).containsExactly("eve");
        try (EveryProtocol cat = user(standby, Deny.NONE, "cat", "")) {
            assertThat(there.millrace("stream", "origins", "wages")).contains("User:cat", "group/interns", "user/fay");
            assertThat(there.millrace("stream", "origins", "wages", "--forget", "wages"))
                    .contains("has no origins");
            cat.assertReads("wages");
        }
    }

    @Test
    void theMirrorOfACopyAndTheStreamOfARejoinAreCovered() {
        here.source("bonus", "bonus", TEXT);
        here.failureStream("bonus", "unpaid");
        Deny.BY_TAG.user(cluster, "gil", "bonus");
        try (EveryProtocol denied = user(cluster, Deny.NONE, "hal", "");
                EveryProtocol atStandby = user(standby, Deny.NONE, "gil", "")) {
            assertThat(new MirrorRun(there.mirror(cluster.client(), "unpaid"))
                            .catchUp()
                            .problems())
                    .isEmpty();
            atStandby.assertDenied("unpaid", "bonus");

            String saved = here.diverged("bonus", there, TEXT);
            assertThat(denied.reads(saved)).isTrue();
            denyByPolicy("bonus", "hal");
            denied.assertDenied(saved, "bonus");
        }
    }

    @Test
    void theOutputsOfADeletedOrDeniedUserStopUntilSomebodyTakesThemOver() throws IOException {
        here.source("sales", "sales", TEXT);
        Files.createDirectories(cluster.delivered().resolve("free"));
        NewAccessKey leaver = Deny.NONE.user(cluster, "leaver", "");
        Map<String, NewAccessKey> authors = Map.of("left", leaver, "barred", Deny.NONE.user(cluster, "barred", ""));
        authors.forEach((name, key) -> {
            try (Intruder author = new Intruder(cluster, key)) {
                FunctionSpec.Builder function = FunctionSpec.newBuilder()
                        .setStreamName("sales")
                        .setStart(Scene.OLDEST)
                        .setUrl(handlers.serve(name, (event, attempt) -> TestHandlers.Reply.OK));
                assertThat(OutputRoutes.creates(author, name, function)
                                && OutputRoutes.creates(author, name, OutputRoutes.delivery("sales")))
                        .as(author::lastRefusal)
                        .isTrue();
            }
        });

        here.call(
                AccountServiceGrpc.getDeleteAccessKeyMethod(),
                DeleteAccessKeyRequest.newBuilder().setId(leaver.key().id()).build());
        cluster.client().access().deleteIdentity("user/leaver");
        assertThat(paused("left")).hasSize(2).allMatch(reason -> reason.contains("user/leaver was deleted"));
        assertThat(paused("barred")).isEmpty();
        denyByPolicy("sales", "barred");
        Await.until("both are paused", () -> paused("barred").size() == 2);
        assertThat(paused("barred")).allMatch(reason -> reason.contains("user/barred is denied reading sales"));
        assertThat(here.millrace("cluster", "status")).contains("The function barred has stopped");

        try (Intruder heir = new Intruder(cluster, Deny.NONE.user(cluster, "heir", ""))) {
            heir.attempt(
                    DeliveryServiceGrpc.getResumeDeliveryMethod(),
                    ResumeDeliveryRequest.newBuilder().setName("barred").build());
            heir.attempt(
                    FunctionServiceGrpc.getResumeFunctionMethod(),
                    FunctionRequest.newBuilder().setName("barred").build());
        }
        assertThat(paused("barred")).isEmpty();
        denyByPolicy("sales", "barred", "heir");
        Await.until("both are paused again", () -> paused("barred").size() == 2);
        assertThat(paused("barred")).allMatch(reason -> reason.contains("user/heir"));
    }

    /** Makes a stream and a delivery with two error files. The endpoint runs a task, and then quotes the text of the first record. */
    private static void failTwice(String name, NewAccessKey author, Runnable onRequest) throws IOException {
        here.source(name, name, TEXT);
        Files.createDirectories(cluster.delivered().resolve("free"));
        String url = handlers.serveRaw(name, exchange -> {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            onRequest.run();
            byte[] body = ("{\"errorMessage\": \"no " + TEXT + "\"}").getBytes(UTF_8);
            exchange.sendResponseHeaders(400, body.length);
            exchange.getResponseBody().write(body);
        });
        DeliverySpec.Builder spec = OutputRoutes.delivery(name)
                .setHttp(HttpDestination.newBuilder()
                        .setUrl(url)
                        .setFreshnessSeconds(0)
                        .setRetrySeconds(0)
                        .setFailed(OutputRoutes.folder("free", name + "/")));
        try (Intruder user = new Intruder(cluster, author)) {
            assertThat(OutputRoutes.creates(user, name, spec.clearObject()))
                    .as(user::lastRefusal)
                    .isTrue();
        }
        awaitErrors(name, 1);
        cluster.streams().put(name, "other", "other");
        awaitErrors(name, 2);
    }

    private static void awaitErrors(String name, long count) {
        Await.until(
                count + " records have failed",
                () -> cluster.client()
                                .deliveries()
                                .countErrors(name)
                                .orElseThrow()
                                .count()
                        == count);
    }

    private static RetryDescription awaitRetry(String name) {
        Supplier<RetryDescription> retry =
                () -> cluster.client().deliveries().describeRetry(name, "").orElseThrow();
        Await.until("the retry has ended", () -> !retry.get().isRunning());
        return retry.get();
    }

    @ParameterizedTest
    @ValueSource(strings = {"starter", "author"})
    void aRetryOfErrorsEndsWithTheAccessOfItsStarterAndOfTheAuthor(String denied) throws IOException {
        String name = "denied-" + denied;
        Semaphore responses = new Semaphore(2);
        failTwice(name, Deny.NONE.user(cluster, name + "-author", ""), responses::acquireUninterruptibly);
        DeliveryRetryRequest request =
                DeliveryRetryRequest.newBuilder().setName(name).build();
        try (Intruder starter = new Intruder(cluster, Deny.NONE.user(cluster, name + "-starter", ""))) {
            assertThat(starter.attempt(DeliveryServiceGrpc.getStartDeliveryRetryMethod(), request))
                    .isPresent();
            Await.until("the endpoint has a request", responses::hasQueuedThreads);
            denyByPolicy(name, name + "-" + denied);
            Await.until(
                    "the Deny is in force",
                    () -> cluster.client().deliveries().describe(name).status() == DeliveryDescription.Status.PAUSED
                            || starter.attempt(DeliveryServiceGrpc.getDescribeDeliveryRetryMethod(), request)
                                    .isEmpty());
        } finally {
            responses.release(2);
        }

        RetryDescription retry = awaitRetry(name);
        assertThat(retry.state()).isEqualTo(RetryDescription.State.INTERRUPTED);
        assertThat(retry.objects()).isOne();
        assertThat(retry.failure()).contains("user/" + name + "-" + denied);
        cluster.client().deliveries().delete(name);
    }

    @Test
    void aRetryThatAServerRemembersQuotesNoErasedRecord() throws IOException {
        failTwice("quoted", Deny.NONE.user(cluster, "quoter", ""), () -> {});
        cluster.client().deliveries().startRetry("quoted");
        assertThat(awaitRetry("quoted").reason()).contains(TEXT);

        assertThat(here.millrace("stream", "erase", "quoted", "--key", TEXT)).startsWith("0:");

        assertThat(awaitRetry("quoted").reason()).isNotEmpty().doesNotContain(TEXT);
    }

    /** Returns the reasons of the delivery and the function with a name, as far as they are paused. */
    private static List<String> paused(String name) {
        Delivery delivery = here.call(
                DeliveryServiceGrpc.getDescribeDeliveryMethod(),
                DescribeDeliveryRequest.newBuilder().setName(name).build());
        FunctionInfo function = here.call(
                FunctionServiceGrpc.getDescribeFunctionMethod(),
                FunctionRequest.newBuilder().setName(name).build());
        return Stream.concat(
                        Stream.of(delivery.getStatusReason())
                                .filter(it -> delivery.getStatus() == DeliveryStatus.DELIVERY_PAUSED),
                        Stream.of(function.getStatusReason())
                                .filter(it -> function.getStatus() == FunctionStatus.FUNCTION_PAUSED))
                .toList();
    }

    private static EveryProtocol user(TestCluster of, Deny deny, String name, String prefix) {
        return new EveryProtocol(of, deny.user(of, name, prefix));
    }

    /** The standby itself allows them everything. */
    private static List<String> readersAtStandby(String stream, String... users) {
        return Stream.of(users)
                .filter(name -> {
                    try (EveryProtocol user = user(standby, Deny.NONE, name, "")) {
                        return user.reads(stream);
                    }
                })
                .toList();
    }

    private static void denyByPolicy(String stream, String... users) {
        String principals = Stream.of(users)
                .map(user ->
                        "\"arn:aws:iam::000000000000:" + (user.equals("admin") ? Callers.ADMIN : "user/" + user) + "\"")
                .collect(Collectors.joining(", "));
        here.call(
                AdminServiceGrpc.getPutResourcePolicyMethod(),
                PutResourcePolicyRequest.newBuilder()
                        .setResource(Resource.newBuilder().setStreamName(stream))
                        .setPolicy("""
                                {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": {"AWS": [%s]},
                                 "Action": "kinesis:GetRecords",
                                 "Resource": "arn:aws:kinesis:us-east-1:000000000000:stream/%s"}]}""".formatted(principals, stream))
                        .build());
    }

    private static void purge(String stream) {
        assertThat(here.millrace("stream", "purge", stream, "--yes")).startsWith("0");
    }
}
