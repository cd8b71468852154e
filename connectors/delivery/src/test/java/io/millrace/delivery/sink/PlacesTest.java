package io.millrace.delivery.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlacesTest {

    @Test
    void callsNobodyWhomTheOperatorHasNotNamed() {
        Places none = new Places(
                List.of(Place.parse("archive=/a")),
                () -> ReservedFolders.NONE,
                new SimulatedEnvironment(1).random("sinks"));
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
                () -> ReservedFolders.NONE,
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
        try (Places azure = new Places(
                List.of(Place.parse("lake=azure:shop")),
                () -> ReservedFolders.NONE,
                new SimulatedEnvironment(1).random("places"))) {
            assertThatThrownBy(() -> azure.location("lake"))
                    .hasMessageContaining("Iceberg tables and the files for Redshift");
            assertThatThrownBy(() -> azure.locate("s3://lake/orders/")).hasMessageContaining("a container in Azure");
        }
    }

    /** DIR is a directory with the link {@code alias} to {@code tier}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            tier=DIR              |                                       | DIR             | tier   | ID/1/x                           | tier
            tier=DIR              |                                       | DIR             | tier   | ID-2/x                           |
            tier=DIR              |                                       | DIR             | other  | ID/1/x                           |
            tier=DIR              |                                       | DIR             | alias  | ID/1/x                           | tier
            DIR/lake/deep         |                                       | DIR             | lake   | Deep//ID/x                       | tier
            DIR                   |                                       | DIR             | ID     | x                                | tier
            tier=amazon:eu-west-1 |                                       | http://127.0.0.1:1 | tier | a/../ID/x                       | tier
            tier=amazon:eu-west-1 |                                       | http://127.0.0.1:1 | lake | ../tier/x                       | another bucket
                                  | DIR/lake/b/20270101T000000Z           | DIR             | lake   | b/20260101T000000Z.partial/x     | backups
                                  | DIR/lake/b/20270101T000000Z           | DIR             | lake   | b/orders/x                       |
                                  | s3://lake/20270101T000000Z/           | http://127.0.0.1:1 | lake | shared-records/x                | backups
                                  | azure://acct/lake/b/20270101T000000Z  | http://127.0.0.1:1 | lake | b/29990101T000000Z/manifest.json | backups
            """)
    void theFoldersOfTheTierAndOfBackupsAreReserved(
            @Nullable String tier,
            @Nullable String backup,
            String place,
            String bucket,
            String key,
            @Nullable String owner,
            @TempDir Path directory)
            throws IOException {
        Files.createSymbolicLink(directory.resolve("alias"), Files.createDirectory(directory.resolve("tier")));
        UnaryOperator<String> filled =
                text -> text.replace("ID", "0a".repeat(16)).replace("DIR", directory.toString());
        ReservedFolders reserved = ReservedFolders.of(
                Optional.ofNullable(tier).map(filled).map(Place::parse),
                Optional.ofNullable(backup).map(filled));
        try (Places places = new Places(
                List.of(Place.parse(filled.apply(place))),
                () -> reserved,
                new SimulatedEnvironment(1).random("places"))) {
            ObjectStore store = places.sink(filled.apply(bucket));
            String name = filled.apply(key);
            Content empty = Content.of(new byte[0]);
            if (owner == null) {
                store.write(name, empty, ObjectStore.Traits.NONE);
                assertThat(store.exists(name)).isTrue();
                return;
            }
            assertThat(store.mayBeBlocked(name)).isTrue();
            assertThat(List.<ThrowingCallable>of(
                            () -> store.write(name, empty, ObjectStore.Traits.NONE),
                            () -> store.delete(name),
                            () -> store.read(name),
                            () -> store.copy(name, "x"),
                            () -> store.copy("x", name),
                            () -> store.list(name, "", 1)))
                    .allSatisfy(call -> assertThatThrownBy(call)
                            .hasMessageContaining("is reserved for")
                            .hasMessageContaining(owner + ";"));
        }
    }

    @Test
    void pathsAreResolvedAgainOnlyAfterAnotherBackup() {
        AtomicReference<String> backup = new AtomicReference<>("s3://lake/old/20270101T000000Z");
        Supplier<ReservedFolders> reserved =
                ReservedFolders.following(Optional.empty(), () -> Optional.of(backup.get()));
        assertThat(reserved.get()).isSameAs(reserved.get());

        backup.set("s3://lake/new/20270102T000000Z");
        List<String> root = ReservedFolders.root(Place.parse("amazon:eu-west-1"), "lake");
        assertThat(reserved.get().owner(root, "new/shared-records/x")).isPresent();
    }

    @Test
    void aBackupWhosePathThisMachineCannotRepresentStopsNoOutput() {
        assertThat(ReservedFolders.of(Optional.empty(), Optional.of("/\uD800/20270101T000000Z"))
                        .owner(ReservedFolders.root(Place.parse("/srv"), "lake"), "x"))
                .isEmpty();
    }
}
