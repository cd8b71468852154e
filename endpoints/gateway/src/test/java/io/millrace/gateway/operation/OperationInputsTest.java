package io.millrace.gateway.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCalls;
import io.millrace.common.auth.Callers;
import io.millrace.common.limits.CallRates;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.UpdateStreamModeRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What operations ask the cluster for: a zero that is given is a value, and names that contradict each other are refused. */
class OperationInputsTest {

    private static final RequestContext CONTEXT =
            new RequestContext("id", "123456789012", "eu-west-1", Callers.ANONYMOUS);
    private static final String ARN = "arn:aws:kinesis:eu-west-1:123456789012:stream/";

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final List<Object> asked = new ArrayList<>();
    private Server server;
    private ManagedChannel channel;
    private KinesisOperations operations;

    @BeforeEach
    void start() throws IOException {
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(answeringNothing(AdminServiceGrpc.getServiceDescriptor()))
                .addService(answeringNothing(StreamServiceGrpc.getServiceDescriptor()))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).directExecutor().build();
        operations = KinesisOperations.over(channel, env, () -> CallRates.NONE, Duration.ofMinutes(5), false);
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
    }

    /** Writes down each request, and answers with an empty message. */
    private BindableService answeringNothing(ServiceDescriptor descriptor) {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor);
        for (MethodDescriptor<?, ?> method : descriptor.getMethods()) {
            if (method.getType() == MethodDescriptor.MethodType.UNARY) {
                add(service, method);
            } else {
                service.addMethod(method, ServerCalls.asyncServerStreamingCall((request, caller) -> {}));
            }
        }
        return service::build;
    }

    private <Q, A> void add(ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        A nothing = ((PrototypeMarshaller<A>) method.getResponseMarshaller()).getMessagePrototype();
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, caller) -> {
            asked.add(request);
            caller.onNext(nothing);
            caller.onCompleted();
        }));
    }

    /** Calls an operation; how it is refused, or an empty text. */
    private String call(String operation, String input) throws IOException {
        ObjectNode tree = (ObjectNode) new ObjectMapper().readTree(input);
        try {
            operations.unary().stream()
                    .filter(one -> one.name().equals(operation))
                    .findFirst()
                    .orElseThrow()
                    .handle(tree, CONTEXT)
                    .toCompletableFuture()
                    .join();
            return "";
        } catch (CompletionException refused) {
            AwsException cause = (AwsException) refused.getCause();
            return cause.code() + ": " + cause.getMessage();
        }
    }

    @Test
    void theEpochIsATime() throws IOException {
        call("ListShards", "{\"StreamName\":\"s\",\"ShardFilter\":{\"Type\":\"AT_TIMESTAMP\",\"Timestamp\":0}}");
        call("ListShards", "{\"StreamName\":\"s\",\"ShardFilter\":{\"Type\":\"AT_TIMESTAMP\"}}");

        assertThat(asked)
                .extracting(request -> ((ListShardsRequest) request).hasFilterTimestampMillis())
                .containsExactly(true, false);
    }

    @Test
    void noWarmThroughputIsASetting() throws IOException {
        String mode = "{\"StreamARN\":\"" + ARN + "s\",\"StreamModeDetails\":{\"StreamMode\":\"ON_DEMAND\"}";
        call("UpdateStreamMode", mode + "}");
        call("UpdateStreamMode", mode + ",\"WarmThroughputMiBps\":0}");

        assertThat(asked)
                .hasSize(3)
                .last()
                .isEqualTo(UpdateStreamSettingsRequest.newBuilder()
                        .setStreamName("s")
                        .setWarmThroughputMibps(0)
                        .build());
        assertThat(asked.get(0)).isInstanceOf(UpdateStreamModeRequest.class);
    }

    /** With which producers begin that give the last number with each record. */
    @Test
    void everyRecordComesAfterNumberZero() throws IOException {
        String put = "{\"StreamName\":\"s\",\"PartitionKey\":\"k\",\"Data\":\"\",\"SequenceNumberForOrdering\":\"%s\"}";

        assertThat(call("PutRecord", put.formatted("7"))).startsWith("InvalidArgumentException: ExclusiveMinimum");
        assertThat(asked).isEmpty();
        ObjectNode record = (ObjectNode) new ObjectMapper().readTree(put.formatted("0"));
        record.put("Data", new byte[] {1});
        operation("PutRecord").handle(record, CONTEXT).toCompletableFuture().join();
        assertThat(asked).hasOnlyElementsOfType(PutRecordRequest.class).hasSize(1);
    }

    private Operation operation(String name) {
        return operations.unary().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theStreamOfAnIteratorIsCompared() throws IOException {
        call("GetRecords", "{\"ShardIterator\":\"i\"}");
        call("GetRecords", "{\"ShardIterator\":\"i\",\"StreamARN\":\"" + ARN + "s\"}");

        assertThat(asked)
                .extracting(request -> ((GetRecordsRequest) request).getStreamName())
                .containsExactly("", "s");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DescribeStreamConsumer", "DeregisterStreamConsumer"})
    void namesOfAConsumerMustAgree(String operation) throws IOException {
        String consumer = "{\"ConsumerARN\":\"" + ARN + "s/consumer/c:0\",\"StreamARN\":\"" + ARN
                + "%s\",\"ConsumerName\":\"%s\"}";

        assertThat(call(operation, consumer.formatted("s", "d")))
                .startsWith("InvalidArgumentException: ConsumerARN " + ARN
                        + "s/consumer/c:0 is not the ARN of consumer d of" + " stream " + ARN + "s.");
        assertThat(call(operation, consumer.formatted("t", "c"))).startsWith("InvalidArgumentException: ConsumerARN ");
        assertThat(asked).isEmpty();
        assertThat(call(operation, consumer.formatted("s", "c"))).isEmpty();
    }
}
