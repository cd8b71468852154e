package io.millrace.delivery.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.sink.Sink.Traits;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.SimulatedEnvironment;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

class S3SinkTest extends SinkContractTest {

    @TempDir
    static Path directory;

    private static S3Proxy store;
    private static S3Client client;
    private static Places places;

    @BeforeAll
    static void start() {
        S3Proxy.CREDENTIALS.forEach(System::setProperty);
        store = S3Proxy.start(directory);
        client = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .endpointOverride(URI.create(store.url()))
                .region(Region.US_EAST_1)
                .credentialsProvider(SystemPropertyCredentialsProvider.create())
                .forcePathStyle(true)
                .build();
        client.createBucket(create -> create.bucket("archive"));
        places = new Places(List.of(Place.parse(store.url())), new SimulatedEnvironment(1).random("sinks"));
    }

    @AfterAll
    static void stop() {
        places.close();
        client.close();
        store.close();
        S3Proxy.CREDENTIALS.keySet().forEach(System::clearProperty);
    }

    @Override
    Sink sink() {
        return places.sink("archive");
    }

    @Override
    byte[] read(String key) {
        return client.getObjectAsBytes(get -> get.bucket("archive").key(key)).asByteArray();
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

        sink().discardInterrupted("interrupted/a");

        assertThat(client.listMultipartUploads(list -> list.bucket("archive")).uploads())
                .extracting(upload -> upload.key())
                .containsExactly("interrupted/a-of-another");
    }

    @Test
    void namesTheBucketThatIsMissing() {
        assertThatThrownBy(() -> places.sink("nowhere").write("a", text("a"), Traits.NONE))
                .isInstanceOf(SinkException.class)
                .hasMessage("there is no bucket 'nowhere' at " + store.url()
                        + "; make it, or correct the bucket's name or delivery.places");
    }

    @Test
    void saysThatTheStoreIsAwayOrRefusesAndGoesOnAfterwards() {
        store.stop();
        assertThatThrownBy(() -> sink().write("a", text("a"), Traits.NONE))
                .isInstanceOf(SinkException.class)
                .hasMessageStartingWith("no answer from " + store.url() + " (ConnectException: ")
                .hasMessageEndingWith("); see delivery.places and the network");
        store.refuse();
        assertThatThrownBy(() -> sink().write("a", text("a"), Traits.NONE))
                .hasMessageStartingWith(
                        store.url() + " does not accept this server's credentials (InvalidAccessKeyId)");
        store.stop();
        store.goOn();
        sink().write("a", text("a"), Traits.NONE);
        assertThat(sink().exists("a")).isTrue();
    }
}
