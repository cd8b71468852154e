package io.millrace.kafkaclients.deny;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.millrace.client.NewAccessKey;
import io.millrace.client.internal.net.CallerCredentials;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.mirror.ClusterCalls;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.services.sts.model.StsException;

/** A user that remembers everything that the cluster tells it. Thread-safe. */
final class Intruder implements AutoCloseable {
    private final TestCluster cluster;
    private final NewAccessKey key;
    private final ManagedChannel connection;
    private final Channel channel;
    private final HttpClient http = HttpClient.newHttpClient();
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final Set<String> called = ConcurrentHashMap.newKeySet();
    private volatile String lastRefusal = "";

    Intruder(TestCluster cluster, NewAccessKey key) {
        this.cluster = cluster;
        this.key = key;
        connection = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        channel = ClientInterceptors.intercept(
                connection,
                CallerCredentials.accessKey(
                        key.key().id(), key.secret(), cluster.environment().time()));
    }

    /** Returns the first response to a call, or empty if it is refused. */
    <Q, A extends Message> Optional<A> attempt(MethodDescriptor<Q, A> method, Q request) {
        called.add(method.getFullMethodName());
        AtomicReference<Optional<A>> result = new AtomicReference<>(Optional.empty());
        Await.until(
                method.getBareMethodName() + " is served or refused",
                () -> {
                    try {
                        result.set(Optional.of(call(method, request)));
                        return true;
                    } catch (StatusRuntimeException e) {
                        lastRefusal = method.getBareMethodName() + ": " + e.getMessage();
                        see(lastRefusal);
                        return !ClusterCalls.isTransient(GrpcErrors.fromStatus(e));
                    }
                },
                () -> lastRefusal);
        result.get().ifPresent(response -> see(response.toByteString().toString(ISO_8859_1)));
        return result.get();
    }

    private <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(Await.LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        if (method.getType().serverSendsOneMessage()) {
            return ClientCalls.blockingUnaryCall(channel, method, options, request);
        }
        try (Context.CancellableContext context = Context.current().withCancellation()) {
            Context before = context.attach();
            try {
                return ClientCalls.blockingServerStreamingCall(channel, method, options, request)
                        .next();
            } finally {
                context.detach(before);
            }
        }
    }

    /** Reads the first shard of a stream with a role, and returns whether it could assume the role. */
    boolean readAs(String role, String stream) {
        Credentials session;
        try (StsClient sts =
                aws(StsClient.builder(), AwsBasicCredentials.create(key.key().id(), key.secret()))) {
            session = sts.assumeRole(it ->
                            it.roleArn("arn:aws:iam::000000000000:" + role).roleSessionName("intruder"))
                    .credentials();
        } catch (StsException refused) {
            lastRefusal = refused.getMessage();
            return false;
        }
        try (KinesisClient kinesis = aws(
                KinesisClient.builder(),
                AwsSessionCredentials.create(
                        session.accessKeyId(), session.secretAccessKey(), session.sessionToken()))) {
            String iterator = kinesis.getShardIterator(
                            it -> it.streamName(stream).shardId(Scene.SHARD).shardIteratorType("TRIM_HORIZON"))
                    .shardIterator();
            kinesis.getRecords(it -> it.shardIterator(iterator))
                    .records()
                    .forEach(record -> see(record.data().asUtf8String()));
        }
        return true;
    }

    private <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> C aws(
            B builder, AwsCredentials credentials) {
        return builder.endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build();
    }

    /** Calls an operation of an AWS API in its JSON protocol. */
    HttpResponse<String> aws(String service, String target, String body) {
        SdkHttpRequest signed = AwsV4HttpSigner.create()
                .sign(it -> it.identity(AwsBasicCredentials.create(key.key().id(), key.secret()))
                        .request(SdkHttpRequest.builder()
                                .method(SdkHttpMethod.POST)
                                .uri(cluster.gateway(0))
                                .putHeader("X-Amz-Target", target)
                                .putHeader(
                                        "Content-Type",
                                        "application/x-amz-json-" + (service.equals("sqs") ? "1.0" : "1.1"))
                                .build())
                        .payload(ContentStreamProvider.fromUtf8String(body))
                        .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, service)
                        .putProperty(
                                AwsV4HttpSigner.REGION_NAME,
                                cluster.config(0).gateway().region()))
                .request();
        HttpRequest.Builder request = HttpRequest.newBuilder(cluster.gateway(0)).timeout(Await.LIMIT);
        signed.forEachHeader((name, values) -> {
            if (!name.equalsIgnoreCase("Host")) {
                request.header(name, values.getFirst());
            }
        });
        return send(request.POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /** Posts a request of the console's pages. */
    HttpResponse<String> post(String page, String json) {
        return send(request(page)
                .header("Cookie", signIn())
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json)));
    }

    /** Opens pages of the console, which has its own copy of the cluster's state, and returns the last. */
    String browse(String... pages) {
        String cookie = signIn();
        String body = "";
        for (String page : pages) {
            body = send(request(page).header("Cookie", cookie)).body();
            see(body);
        }
        return body;
    }

    private String signIn() {
        String signature = CallSignature.of(
                        key.key().id(),
                        key.secret(),
                        "millrace.console/SignIn",
                        cluster.environment().time().wallMillis() / 1000)
                .text();
        return send(request("sign-in")
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{\"signature\":\"" + signature + "\"}")))
                .headers()
                .firstValue("set-cookie")
                .orElseThrow()
                .replaceFirst(";.*", "");
    }

    private HttpRequest.Builder request(String page) {
        return HttpRequest.newBuilder(URI.create(cluster.consoleUrl() + "/api/" + page))
                .timeout(Await.LIMIT);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** Adds what has reached the user in another way, as through its handler. */
    void see(String text) {
        seen.add(text);
    }

    boolean hasSeen(String text) {
        return seen.stream().anyMatch(it -> it.contains(text));
    }

    /** Returns the full names of the methods that it has called. */
    Set<String> called() {
        return called;
    }

    String lastRefusal() {
        return lastRefusal;
    }

    @Override
    public void close() {
        connection.shutdownNow();
    }
}
