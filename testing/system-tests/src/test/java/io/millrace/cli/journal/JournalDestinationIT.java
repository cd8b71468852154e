package io.millrace.cli.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.MillraceClient;
import io.millrace.common.delivery.DestinationRules;
import io.millrace.local.LocalCluster;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ProductJvm;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server with one more class and its registration on the class path validates, seals, describes and runs a new destination. */
class JournalDestinationIT {

    @TempDir
    Path directory;

    @Test
    void aRegisteredDestinationReceivesRecords() throws IOException {
        Path plugIn = directory.resolve("plug-in");
        Files.writeString(
                Files.createDirectories(plugIn.resolve("META-INF/services")).resolve(DestinationRules.class.getName()),
                JournalDestination.class.getName());
        Path errors = Files.createDirectory(directory.resolve("errors"));
        Path journal = Files.createFile(directory.resolve("journal"));
        try (LocalCluster cluster = ServerProcesses.builder(directory.resolve("data"))
                        .servers(1)
                        .shortLived()
                        .classPath(ProductJvm.classPathWithTests() + File.pathSeparator + plugIn)
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.places", "errors=" + errors)
                        .start();
                MillraceClient client = MillraceClient.builder()
                        .endpoint(cluster.server(0).endpoint())
                        .build()) {
            client.admin().createStream("orders", 1);
            client.admin().awaitActive("orders", Await.LIMIT);
            for (String payload : List.of("{\"n\":1}", "{\"reject\":2}", "{\"n\":3}")) {
                var unused = client.put("orders", "key", payload.getBytes(StandardCharsets.UTF_8));
            }
            create(cluster.server(0).endpoint(), journal);

            Await.until(
                    "the rejected record",
                    () -> textBelow(errors).contains("Journal.Rejected"),
                    () -> client.deliveries().describe("good").toString());
            assertThat(Files.readAllLines(journal)).containsExactly("s3cret {\"n\":1}", "s3cret {\"n\":3}");
            assertThat(textBelow(errors)).hasLineCount(1).contains("journal-failed");
            assertThat(client.deliveries().describe("good").endpoint()).isEqualTo("journal://orders");
            Await.until(
                    "the failed check",
                    () -> client.deliveries().describe("missing").toString().contains("there is no journal"));
        }
    }

    private void create(String endpoint, Path journal) {
        ManagedChannel channel = Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
                .build();
        try {
            var deliveries = DeliveryServiceGrpc.newBlockingStub(channel);
            assertThatThrownBy(() -> deliveries.createDelivery(request("text", journal, RecordFormat.FORMAT_TEXT)))
                    .hasMessageContaining("be FORMAT_JSON for a journal");
            Delivery created = deliveries.createDelivery(request("good", journal, RecordFormat.FORMAT_JSON));
            assertThat(created.getSpec().getHttp().getAccessKey()).isEqualTo("***");
            var unused =
                    deliveries.createDelivery(request("missing", directory.resolve("none"), RecordFormat.FORMAT_JSON));
        } finally {
            channel.shutdownNow();
        }
    }

    private static CreateDeliveryRequest request(String name, Path journal, RecordFormat format) {
        UnknownFieldSet.Field file = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFromUtf8(journal.toString()))
                .build();
        return CreateDeliveryRequest.newBuilder()
                .setName(name)
                .setSpec(DeliverySpec.newBuilder()
                        .setStreamName("orders")
                        .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                        .setFormat(format)
                        .setHttp(HttpDestination.newBuilder()
                                .setUrl("journal://orders")
                                .setAccessKey("s3cret")
                                .setFreshnessSeconds(1)
                                .setFailed(ObjectDestination.newBuilder()
                                        .setBucket("errors")
                                        .setNames(FirehoseNames.getDefaultInstance()))
                                .setUnknownFields(UnknownFieldSet.newBuilder()
                                        .addField(JournalDestination.FIELD, file)
                                        .build())))
                .build();
    }

    /** Returns the names and contents of the delivery's finished objects. Temporary files may disappear meanwhile, which counts as no text yet. */
    private static String textBelow(Path folder) {
        try (Stream<Path> files = Files.walk(folder)) {
            StringBuilder text = new StringBuilder();
            for (Path file : files.filter(it -> it.getFileName().toString().startsWith("good-"))
                    .toList()) {
                text.append(folder.relativize(file)).append(": ").append(Files.readString(file));
            }
            return text.toString();
        } catch (IOException | UncheckedIOException e) {
            return "";
        }
    }
}
