package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objectstore.ObjectStore.Traits;
import io.millrace.testkit.S3Proxy;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

class S3ObjectStoreTest extends ObjectStoreContractTest {

    @TempDir
    static Path directory;

    private static S3Proxy store;
    private static S3Client client;
    private static S3Connection connection;

    @BeforeAll
    static void start() {
        S3Proxy.CREDENTIALS.forEach(System::setProperty);
        store = S3Proxy.start(directory);
        connection = new S3Connection(
                new S3Settings(Optional.of(URI.create(store.url())), Optional.empty(), true, Optional.empty(), false));
        client = connection.client();
        client.createBucket(create -> create.bucket("archive"));
    }

    @AfterAll
    static void stop() {
        connection.close();
        store.close();
        S3Proxy.CREDENTIALS.keySet().forEach(System::clearProperty);
    }

    @Override
    ObjectStore objects() {
        return connection.bucket("archive", REMEDIES);
    }

    @Override
    byte[] read(String key) {
        return client.getObjectAsBytes(get -> get.bucket("archive").key(key)).asByteArray();
    }

    @Test
    void setsTheContentEncodingOnAnyStore() {
        objects().write("encoded", Content.of(new byte[3]), ObjectStore.Traits.NONE.withEncoding("gzip"));

        assertThat(client.headObject(head -> head.bucket("archive").key("encoded"))
                        .contentEncoding())
                .isEqualTo("gzip");
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 9_000_000})
    void aDamagedFileIsNotStored(int bytes, @TempDir Path local) throws IOException {
        Content damaged =
                new FileContent(Files.write(local.resolve("file"), new byte[bytes]), bytes, Optional.of("00"));

        assertThatThrownBy(() -> objects().write("damaged", damaged, Traits.NONE))
                .hasMessageContaining("instead of 00");
        assertThat(objects().exists("damaged")).isFalse();
    }

    @Test
    void givesBackThePartsOfAnInterruptedUpload() {
        for (String key : List.of("interrupted/a", "interrupted/a-of-another")) {
            String upload = client.createMultipartUpload(
                            create -> create.bucket("archive").key(key))
                    .uploadId();
            client.uploadPart(
                    part -> part.bucket("archive").key(key).uploadId(upload).partNumber(1),
                    RequestBody.fromBytes(new byte[100]));
        }

        objects().discardInterrupted("interrupted/a");

        assertThat(client.listMultipartUploads(list -> list.bucket("archive")).uploads())
                .extracting(upload -> upload.key())
                .containsExactly("interrupted/a-of-another");
    }

    @Test
    void theBucketIsInThePathOrInTheHostName() {
        Optional<URI> own = Optional.of(URI.create("http://store:9000"));
        assertThat(url(own, true)).isEqualTo("http://store:9000/backups/one");
        assertThat(url(own, false)).isEqualTo("http://backups.store:9000/one");
        assertThat(url(Optional.empty(), false)).isEqualTo("https://backups.s3.eu-central-1.amazonaws.com/one");
    }

    /** Only builds the URL; no request is sent. */
    private static String url(Optional<URI> endpoint, boolean pathStyle) {
        try (S3Connection other = new S3Connection(
                new S3Settings(endpoint, Optional.of("eu-central-1"), pathStyle, Optional.empty(), false))) {
            return other.client()
                    .utilities()
                    .getUrl(object -> object.bucket("backups").key("one"))
                    .toString();
        }
    }

    @Test
    void partsGrowSoThatAnyObjectFitsIntoTenThousand() {
        assertThat(S3Upload.partBytes(1L << 30)).isEqualTo(8 << 20);
        assertThat(S3Upload.partBytes(1L << 40) * 10_000).isGreaterThanOrEqualTo(1L << 40);
    }

    @Test
    void namesTheBucketThatIsMissing() {
        assertThatThrownBy(() -> connection.bucket("nowhere", REMEDIES).write("a", text("a"), Traits.NONE))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessage("there is no bucket 'nowhere' at " + store.url() + "; fix NO_BUCKET");
    }

    @Test
    void saysThatTheStoreIsAwayOrRefusesAndGoesOnAfterwards() {
        store.stop();
        assertThatThrownBy(() -> objects().write("a", text("a"), Traits.NONE))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessageStartingWith("no response from " + store.url() + " (ConnectException: ")
                .hasMessageEndingWith("); fix NO_RESPONSE");
        store.refuse();
        assertThatThrownBy(() -> objects().write("a", text("a"), Traits.NONE))
                .hasMessageStartingWith(store.url() + " does not accept the credentials (InvalidAccessKeyId)");
        store.stop();
        store.goOn();
        objects().write("a", text("a"), Traits.NONE);
        assertThat(objects().exists("a")).isTrue();
    }
}
