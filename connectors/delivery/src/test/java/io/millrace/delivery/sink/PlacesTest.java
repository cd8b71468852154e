package io.millrace.delivery.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.List;
import org.junit.jupiter.api.Test;

class PlacesTest {

    @Test
    void callsNobodyWhomTheOperatorHasNotNamed() {
        Places none = new Places(List.of(Place.parse("archive=/a")), new SimulatedEnvironment(1).random("sinks"));
        assertThatThrownBy(() -> none.sink("logs"))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessage(
                        "no place is configured for the bucket 'logs'; add it to delivery.places of the servers, as in"
                                + " logs=https://store:9000");
        assertThatThrownBy(() -> none.sink("../etc")).hasMessageStartingWith("'../etc' is not a valid bucket name");
    }

    @Test
    void locationsOfTablesMustBeInThePlaces() {
        try (Places places = new Places(
                List.of(
                        Place.parse("lake=/var/lib/data/"),
                        Place.parse("cloud=https://store.example"),
                        Place.parse("*=/srv")),
                new SimulatedEnvironment(1).random("places"))) {
            assertThat(places.location("lake")).isEqualTo("file:///var/lib/data/lake");
            assertThat(List.of(
                            "file:///var/lib/data/lake/t/a%20b", "file:/var/lib/data/lake/t/a%20b", "/srv/any/t/a%20b"))
                    .allSatisfy(uri -> assertThat(places.locate(uri).key()).isEqualTo("t/a%20b"));
            assertThat(List.of(
                            "s3://lake/t/a",
                            "file:///var/lib/data/other/a",
                            "file:///var/lib/data/lakehouse/a",
                            "file:///srv/lake/a",
                            "file:///srv/../etc/a",
                            "file:///srv/cloud/a",
                            "hdfs://lake/a"))
                    .allSatisfy(uri -> assertThatThrownBy(() -> places.locate(uri))
                            .hasMessageContaining("is not in delivery.places"));
        }
    }

    @Test
    void tablesAndWarehousesCannotUseAzure() {
        try (Places azure =
                new Places(List.of(Place.parse("lake=azure:shop")), new SimulatedEnvironment(1).random("places"))) {
            assertThatThrownBy(() -> azure.location("lake"))
                    .hasMessageContaining("Iceberg tables and the files for Redshift");
            assertThatThrownBy(() -> azure.locate("s3://lake/orders/")).hasMessageContaining("a container in Azure");
        }
    }
}
