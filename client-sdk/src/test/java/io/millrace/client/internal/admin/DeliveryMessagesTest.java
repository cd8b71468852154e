package io.millrace.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.RecordEnvelope;
import io.millrace.client.SearchDestination;
import io.millrace.client.StartPosition;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IndexRotation;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeliveryMessagesTest {

    private static final Instant NOON = Instant.parse("2026-05-17T12:00:00Z");

    private static Delivery made(CreateDeliveryRequest request) {
        return Delivery.newBuilder()
                .setName(request.getName())
                .setId("id")
                .setVersion(3)
                .setCreatedMillis(NOON.toEpochMilli())
                .setSpec(request.getSpec())
                .setStatus(DeliveryStatus.DELIVERY_FAILED)
                .setStatusReason("no such bucket")
                .build();
    }

    @Test
    void whatIsAskedForIsWhatIsShown() {
        for (StartPosition start :
                List.of(StartPosition.trimHorizon(), StartPosition.latest(), StartPosition.at(NOON))) {
            for (DeliveryFormat format : DeliveryFormat.values()) {
                for (ObjectCompression compression : ObjectCompression.values()) {
                    ObjectDestination destination =
                            new ObjectDestination("b", "k/!{yyyy}", "e", compression, Duration.ofSeconds(7));
                    CreateDeliveryRequest request = DeliveryMessages.create(
                            new NewDelivery("d", "s", start, format, destination, Map.of("team", "ads")));
                    assertThat(request.getTagsMap()).containsExactly(Map.entry("team", "ads"));
                    assertThat(DeliveryMessages.description(made(request)))
                            .isEqualTo(new DeliveryDescription(
                                    "d",
                                    "id",
                                    3,
                                    NOON,
                                    DeliveryDescription.Status.FAILED,
                                    "no such bucket",
                                    "s",
                                    start,
                                    format,
                                    destination,
                                    "",
                                    "",
                                    Optional.empty(),
                                    RecordEnvelope.AUTO));
                }
            }
        }
    }

    @Test
    void whatANewerClusterSaysIsNotGuessedAt() {
        CreateDeliveryRequest request = DeliveryMessages.create(new NewDelivery(
                "d", "s", StartPosition.latest(), DeliveryFormat.JSON, ObjectDestination.bucket("b"), Map.of()));
        Delivery newer = made(request).toBuilder().setStatusValue(99).build();
        assertThatThrownBy(() -> DeliveryMessages.description(newer)).hasMessageContaining("this client is too old");
    }

    @Test
    void aDeliveryToAnEndpointKeepsIt() {
        Delivery present = made(DeliveryMessages.create(new NewDelivery(
                "d", "s", StartPosition.latest(), DeliveryFormat.BYTES, ObjectDestination.bucket("b"), Map.of())));
        HttpDestination http = HttpDestination.newBuilder()
                .setUrl("https://hooks.example/")
                .setAccessKey("***")
                .setFreshnessSeconds(60)
                .setFailed(present.getSpec().getObject().toBuilder().setNames(FirehoseNames.getDefaultInstance()))
                .build();
        Delivery delivery = present.toBuilder()
                .setSpec(present.getSpec().toBuilder().setHttp(http))
                .build();
        assertThat(DeliveryMessages.description(delivery).endpoint()).isEqualTo("https://hooks.example/");
        UpdateDeliveryRequest update = DeliveryMessages.update(
                delivery,
                it -> new ObjectDestination(
                        "c", it.keyTemplate(), it.errorPrefix(), it.compression(), Duration.ofSeconds(1)));
        assertThat(update.getSpec().getHttp())
                .isEqualTo(http.toBuilder()
                        .setFreshnessSeconds(1)
                        .setFailed(http.getFailed().toBuilder().setBucket("c"))
                        .build());
    }

    @Test
    void anIndexIsShownByItsAddressAndItsKeyNever() {
        SearchDestination search = new SearchDestination(
                "https://search.example:9200", "logs", SearchDestination.Rotation.WEEK, "elastic", "secret");
        ObjectDestination failed = new ObjectDestination("b", "in/", "", ObjectCompression.NONE, Duration.ofSeconds(7));
        CreateDeliveryRequest request = DeliveryMessages.create(new NewDelivery(
                "d", "s", StartPosition.latest(), DeliveryFormat.JSON, "", failed, Optional.of(search), Map.of()));
        assertThat(request.getSpec().getHttp().getAccessKey()).isEqualTo("secret");
        assertThat(request.getSpec().getHttp().getIndex().getRotation()).isEqualTo(IndexRotation.INDEX_ROTATION_WEEK);
        DeliveryDescription shown = DeliveryMessages.description(made(request));
        assertThat(shown.endpoint()).isEqualTo("https://search.example:9200/logs");
        assertThat(shown.destination()).isEqualTo(failed);
        assertThat(search.toString()).doesNotContain("secret");

        Delivery present = made(request);
        UpdateDeliveryRequest update = DeliveryMessages.update(
                present,
                it -> it,
                it -> new SearchDestination(it.url(), "other", it.rotation(), it.user(), it.accessKey()));
        assertThat(update.getSpec().getHttp())
                .isEqualTo(request.getSpec().getHttp().toBuilder()
                        .setIndex(request.getSpec().getHttp().getIndex().toBuilder()
                                .setName("other"))
                        .build());
        Delivery toBucket = made(DeliveryMessages.create(
                new NewDelivery("d", "s", StartPosition.latest(), DeliveryFormat.JSON, failed, Map.of())));
        assertThatThrownBy(() -> DeliveryMessages.update(toBucket, it -> it, it -> it))
                .hasMessageContaining("does not go to a search index");
    }

    @Test
    void aChangeLeavesAloneWhatItDoesNotName() {
        Delivery present = made(DeliveryMessages.create(new NewDelivery(
                "d", "s", StartPosition.latest(), DeliveryFormat.JSON, ObjectDestination.bucket("b"), Map.of())));
        Delivery deliveryStream = present.toBuilder()
                .setSpec(present.getSpec().toBuilder()
                        .setObject(present.getSpec().getObject().toBuilder()
                                .setFreshnessSeconds(0)
                                .setSizeMib(5)
                                .setNames(FirehoseNames.newBuilder()
                                        .setPrefix("p/")
                                        .setTimeZone("Asia/Tokyo"))))
                .build();
        UpdateDeliveryRequest update = DeliveryMessages.update(
                deliveryStream,
                it -> new ObjectDestination(
                        "c", it.keyTemplate(), it.errorPrefix(), ObjectCompression.ZIP, it.freshness()));
        assertThat(update.getVersion()).isEqualTo(3);
        assertThat(update.getSpec().getObject())
                .isEqualTo(deliveryStream.getSpec().getObject().toBuilder()
                        .setBucket("c")
                        .setCompression(io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_ZIP)
                        .build());
    }
}
