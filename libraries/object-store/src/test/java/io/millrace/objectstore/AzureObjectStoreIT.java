package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.azure.storage.blob.BlobClient;
import io.millrace.objectstore.ObjectStore.Traits;
import io.millrace.testkit.Azurite;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract, and what differs from S3, against Microsoft's emulator. */
@Needs(Tool.NODE)
class AzureObjectStoreIT extends ObjectStoreContractTest {

    private static Azurite azurite;
    private static AzureConnection connection;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        azurite = Azurite.start(directory, "archive");
        connection = connect(azurite.place("archive"), Map.of());
    }

    private static AzureConnection connect(String place, Map<String, String> variables) {
        return new AzureConnection(
                (AzureAccount) Place.parse(place).target(), variables, Duration.ofMinutes(1), UnaryOperator.identity());
    }

    @AfterAll
    static void stop() {
        connection.close();
        azurite.close();
    }

    @Override
    ObjectStore objects() {
        return connection.bucket("archive", REMEDIES);
    }

    @Override
    byte[] read(String key) {
        return blob(key).downloadContent().toBytes();
    }

    private static BlobClient blob(String key) {
        return connection.client().getBlobContainerClient("archive").getBlobClient(key);
    }

    @Test
    void aMissingContainerNeverLooksLikeAMissingObject() {
        for (Consumer<ObjectStore> call : List.<Consumer<ObjectStore>>of(
                store -> store.exists("a"),
                store -> store.read("a"),
                store -> store.delete("a"),
                store -> store.list("", "", 1),
                store -> store.folders(""),
                store -> store.copy("a", "b"),
                store -> store.write("a", text("a"), Traits.NONE))) {
            assertThatThrownBy(() -> call.accept(connection.bucket("nowhere", REMEDIES)))
                    .hasMessageStartingWith("there is no container 'nowhere' at http://" + azurite.authority())
                    .hasMessageEndingWith("; fix NO_BUCKET");
        }
    }

    @Test
    void namesWithSpecialCharactersComeBackUnchanged() throws IOException {
        List<String> keys = List.of("names/100%25", "names/a b+c", "names/day=1&x?y#z", "names/über/日本");
        for (String key : keys) {
            objects().write(key, text(key), Traits.NONE);
            assertThat(objects().copy(key, "copied/" + key)).isTrue();
            assertThat(objects().read("copied/" + key).orElseThrow().readAllBytes())
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo(key);
        }
        assertThat(objects().list("names/", "", 10)).isEqualTo(keys);
        assertThat(objects().list("names/", keys.get(1), 1)).containsExactly(keys.get(2));
    }

    @Test
    void namesThatAzureMergesHaveOneIdentity() {
        objects().write("merged/a\\b", text("a"), Traits.NONE);

        assertThat(objects().identity(objects().list("merged/", "", 1).get(0)))
                .isEqualTo(objects().identity("merged/a\\b"))
                .isEqualTo(objects().identity("merged./a//b."))
                .isNotEqualTo(objects().identity("merged/a.b"));
    }

    @Test
    void encodedContentIsMarkedAndReadAsItIs() throws IOException {
        objects().write("encoded", text("abc"), Traits.NONE.withEncoding("gzip"));

        assertThat(blob("encoded").getProperties().getContentEncoding()).isEqualTo("gzip");
        assertThat(objects().read("encoded").orElseThrow().readAllBytes()).hasSize(3);
        assertThat(objects().lock("encoded")).isEmpty();
    }

    @Test
    void aDamagedFileIsNotStored(@TempDir Path local) throws IOException {
        Content damaged = new FileContent(Files.write(local.resolve("file"), new byte[3]), 3, Optional.of("00"));

        assertThatThrownBy(() -> objects().write("damaged", damaged, Traits.NONE))
                .hasMessageContaining("instead of 00");
        assertThat(objects().exists("damaged")).isFalse();
    }

    @Test
    void aSnapshotIsFoundAndDeleted() {
        objects().write("snapshots/a", text("a"), Traits.NONE);
        assertThat(objects().findOldVersions("snapshots/", "").found()).isFalse();
        var unused = blob("snapshots/a").createSnapshot();

        assertThat(objects().findOldVersions("snapshots/", "").found()).isTrue();
        assertThat(objects().deleteOldVersions("snapshots/", "")).contains("");
        assertThat(objects().deleteOldVersions("snapshots/", "")).isEmpty();
        assertThat(objects().exists("snapshots/a")).isTrue();

        unused = blob("snapshots/a").createSnapshot();
        objects().delete("snapshots/a");
        assertThat(objects().exists("snapshots/a")).isFalse();
    }

    @Test
    void aWrongKeyIsNamedAndItsFileIsReadAgain(@TempDir Path local) throws IOException {
        String place = azurite.place("archive").replaceFirst("&key-file=.*", "");
        Path file = Files.writeString(local.resolve("key"), "d3Jvbmc=");
        try (AzureConnection none = connect(place, Map.of());
                AzureConnection variable = connect(place, Map.of("AZURE_STORAGE_KEY", Azurite.KEY));
                AzureConnection rotated = connect(place + "&key-file=" + file, Map.of())) {
            assertThatThrownBy(() -> none.bucket("archive", REMEDIES).exists("a"))
                    .hasMessageContaining("AZURE_STORAGE_KEY is not set");
            assertThat(variable.bucket("archive", REMEDIES).exists("a")).isFalse();

            ObjectStore store = rotated.bucket("archive", REMEDIES);
            assertThatThrownBy(() -> store.exists("a"))
                    .hasMessageContainingAll("does not accept the credentials", file.toString());
            Files.writeString(file, Azurite.KEY + "\r\n");
            assertThatThrownBy(() -> store.read("a")).hasMessageContaining("does not accept the credentials");
            assertThat(store.exists("a")).isFalse();
        }
    }
}
