package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.OutputRecord;
import io.millrace.client.Producer;
import io.millrace.client.opentelemetry.OpenTelemetryTracing;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.context.Context;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Traces pass between the Millrace SDK and Kafka's client, in a process that has OpenTelemetry's Java agent. */
class TracePropagationIT {

    @SharedCluster(SharedCluster.Kind.PLAIN)
    private static TestCluster cluster;

    @Test
    void aTracePassesFromKafkaThroughTheSdkAndBack(@TempDir Path directory) throws Exception {
        String input = cluster.name("traced-input");
        String output = cluster.name("traced-output");
        cluster.streams().createTopic(input, 1);
        cluster.streams().createTopic(output, 1);
        Map<Boolean, List<String>> jars = Arrays.stream(
                        System.getProperty("java.class.path").split(File.pathSeparator))
                .collect(Collectors.partitioningBy(jar -> jar.contains("opentelemetry-javaagent")));

        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-javaagent:" + jars.get(true).get(0),
                // The agent's other instrumentations would only slow the start.
                "-Dotel.instrumentation.common.default-enabled=false",
                "-Dotel.instrumentation.kafka.enabled=true",
                "-Dotel.instrumentation.opentelemetry-api.enabled=true",
                "-Dotel.traces.exporter=none",
                "-Dotel.metrics.exporter=none",
                "-Dotel.logs.exporter=none",
                "-cp",
                String.join(File.pathSeparator, jars.get(false)),
                Application.class.getName(),
                cluster.endpoint(),
                cluster.bootstrap(),
                input,
                output);

        try (Program program = Program.start(directory.resolve("log"), directory, command)) {
            assertThat(program.exitCode(Duration.ofMinutes(3)))
                    .as(program::logTail)
                    .isZero();
            assertThat(program.output()).contains("sent by put: continued", "sent by commit: continued");
        }
    }

    /** Each processor writes the ID of the trace that it expects Kafka's consumer to continue. */
    public static final class Application {

        private Application() {}

        public static void main(String[] arguments) throws Exception {
            Map<String, Object> kafka = Map.of("bootstrap.servers", arguments[1]);
            String input = arguments[2];
            String output = arguments[3];
            Span request =
                    GlobalOpenTelemetry.getTracer("test").spanBuilder("request").startSpan();
            try (KafkaProducer<String, String> producer =
                    new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
                Context.root()
                        .with(request)
                        .wrapSupplier(() -> producer.send(new ProducerRecord<>(input, "k", "v")))
                        .get()
                        .get();
            }
            try (MillraceClient client = MillraceClient.builder()
                    .endpoint(arguments[0])
                    .tracing(new OpenTelemetryTracing(GlobalOpenTelemetry.get()))
                    .build()) {
                Producer producer = client.producer(output);
                var unused = List.of(
                        client.consumerGroup(input).stream(input)
                                .start(record -> producer.put("put", traceOf(request))),
                        client.consumerGroup(output).stream(input)
                                .startBatches(() -> (records, checkpointer) -> checkpointer.commit(
                                        List.of(OutputRecord.of(output, "commit", traceOf(Span.current()))))));
                consume(kafka, output);
            }
        }

        private static byte[] traceOf(Span span) {
            return span.getSpanContext().getTraceId().getBytes(UTF_8);
        }

        private static void consume(Map<String, Object> kafka, String topic) {
            try (KafkaConsumer<String, String> consumer =
                    new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(new TopicPartition(topic, 0)));
                consumer.seek(new TopicPartition(topic, 0), 0);
                for (int seen = 0; seen < 2; ) {
                    for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                        SpanContext current = Span.current().getSpanContext();
                        boolean isContinued =
                                current.isValid() && current.getTraceId().equals(record.value());
                        System.out.println("sent by " + record.key() + ": " + (isContinued ? "continued" : "broken"));
                        seen++;
                    }
                }
            }
        }
    }
}
