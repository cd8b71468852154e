package io.millrace.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.sink.ReservedFolders;
import io.millrace.objectstore.Place;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.workers.WorkInProgress;
import io.millrace.workers.http.AllowedHost;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of new deliveries. That active ones deliver, whole clusters show. */
class DeliveryEngineTest {

    @TempDir
    Path directory;

    private static Delivery defined(String name, DeliveryStatus status, String bucket) {
        return Delivery.newBuilder()
                .setName(name)
                .setId("id-of-" + name)
                .setVersion(3)
                .setStatus(status)
                .setSpec(DeliverySpec.newBuilder()
                        .setStreamName("orders")
                        .setFormat(RecordFormat.FORMAT_JSON)
                        .setObject(ObjectDestination.newBuilder()
                                .setBucket(bucket)
                                .setKeyTemplate("!{stream-name}/!{yyyy}!{extension}")
                                .setFreshnessSeconds(1)))
                .build();
    }

    private static Delivery toEndpoint(String name) {
        Delivery delivery = defined(name, DeliveryStatus.DELIVERY_CREATING, "archive");
        return delivery.toBuilder()
                .setSpec(delivery.getSpec().toBuilder()
                        .setHttp(HttpDestination.newBuilder()
                                .setUrl("https://hooks.example/")
                                .setSizeMib(1)
                                .setFailed(ObjectDestination.newBuilder()
                                        .setBucket("archive")
                                        .setNames(FirehoseNames.getDefaultInstance()))))
                .build();
    }

    @Test
    void aDestinationIsCheckedBeforeADeliveryBegins() throws IOException {
        Map<String, ReportDeliveryRequest> reports = new ConcurrentHashMap<>();
        List<Delivery> deliveries = List.of(
                defined("good", DeliveryStatus.DELIVERY_CREATING, "archive"),
                defined("changed", DeliveryStatus.DELIVERY_UPDATING, "archive"),
                defined("unmounted", DeliveryStatus.DELIVERY_CREATING, "unmounted"),
                defined("nowhere", DeliveryStatus.DELIVERY_CREATING, "nowhere"),
                toEndpoint("forbidden"),
                defined("stopped", DeliveryStatus.DELIVERY_PAUSED, "archive"));
        try (SystemEnvironment environment = new SystemEnvironment();
                // Nobody is there, and nobody is asked.
                MillraceClient client = MillraceClient.builder()
                        .endpoint("127.0.0.1:" + TestPorts.next())
                        .environment(environment)
                        .build();
                DeliveryEngine engine = new DeliveryEngine(
                        new DeliveryEngine.Settings(
                                List.of(
                                        Place.parse("archive=" + directory),
                                        Place.parse("unmounted=" + directory.resolve("disk"))),
                                List.of(AllowedHost.parse("other.example")),
                                List.of(),
                                1 << 25,
                                Duration.ofMinutes(15),
                                CatalogSettings.NONE,
                                delivery -> "arn/" + delivery.getId(),
                                delivery -> "",
                                delivery -> delivery.getSpec().getDecoding(),
                                "a:1"),
                        new DeliveryEngine.Cluster(
                                () -> deliveries,
                                name -> Optional.empty(),
                                report -> reports.put(report.getName(), report),
                                () -> RestoreInfo.NONE,
                                stream -> Lineage.getDefaultInstance(),
                                () -> ReservedFolders.NONE,
                                level -> true,
                                new DeliveryErasures(() -> MetadataImage.EMPTY, Envelopes.NONE, new WorkInProgress())),
                        () -> client,
                        environment,
                        new CollectorRegistry())) {
            Await.until("five reports", () -> reports.size() == 5, reports::toString);
            assertThat(engine).isNotNull();
        }

        assertThat(reports.get("good"))
                .isEqualTo(ReportDeliveryRequest.newBuilder()
                        .setName("good")
                        .setId("id-of-good")
                        .setVersion(3)
                        .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                        .setFromCheck(true)
                        .build());
        assertThat(reports.get("changed").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_ACTIVE);
        assertThat(reports.get("unmounted").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_FAILED);
        assertThat(reports.get("unmounted").getReason())
                .startsWith("there is no directory " + directory.resolve("disk"));
        assertThat(reports.get("nowhere").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_FAILED);
        assertThat(reports.get("nowhere").getReason()).startsWith("no place is configured for the bucket 'nowhere'");
        assertThat(reports.get("forbidden").getStatus()).isEqualTo(DeliveryStatus.DELIVERY_FAILED);
        assertThat(reports.get("forbidden").getReason())
                .startsWith("servers may not call the host 'hooks.example'")
                .contains("delivery.allowed-hosts");
        try (Stream<Path> files = Files.walk(directory)) {
            assertThat(files.filter(Files::isRegularFile)).isEmpty();
        }
    }

    @Test
    void aWorkerThatCannotStartIsReportedAsAStall() {
        Map<String, ReportDeliveryRequest> reports = new ConcurrentHashMap<>();
        List<Delivery> deliveries = List.of(defined("d", DeliveryStatus.DELIVERY_ACTIVE, "archive"));
        try (SystemEnvironment environment = new SystemEnvironment();
                DeliveryEngine engine = new DeliveryEngine(
                        new DeliveryEngine.Settings(
                                List.of(),
                                List.of(),
                                List.of(),
                                1 << 25,
                                Duration.ofMinutes(15),
                                CatalogSettings.NONE,
                                it -> "arn",
                                it -> "",
                                it -> it.getSpec().getDecoding(),
                                "a:1"),
                        new DeliveryEngine.Cluster(
                                () -> deliveries,
                                name -> Optional.empty(),
                                report -> reports.put(report.getName(), report),
                                () -> RestoreInfo.NONE,
                                stream -> Lineage.getDefaultInstance(),
                                () -> ReservedFolders.NONE,
                                level -> true,
                                new DeliveryErasures(() -> MetadataImage.EMPTY, Envelopes.NONE, new WorkInProgress())),
                        () -> {
                            throw new MillraceException(ErrorCode.UNAVAILABLE, "no server answers");
                        },
                        environment,
                        new CollectorRegistry())) {
            Await.until("a report", () -> !reports.isEmpty());
            assertThat(engine).isNotNull();
        }
        assertThat(reports.get("d").getProgress().getReason()).isEqualTo("the worker cannot start: no server answers");
    }
}
