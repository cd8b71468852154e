package io.millrace.backup.place;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.testkit.Needs;
import io.millrace.testkit.S3Server;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The contract, and what goes wrong, against a store that speaks S3. */
@Needs(Tool.NODE)
class S3PlaceIT extends BackupPlaceContractTest {

    private static final Map<String, String> PROPERTIES =
            Map.of("AWS_ACCESS_KEY_ID", "aws.accessKeyId", "AWS_SECRET_ACCESS_KEY", "aws.secretAccessKey");

    private static final int S3_PAGE = 1_000;

    @TempDir
    static Path directory;

    private static S3Server server;

    private static int tests;

    @TempDir
    Path scratch;

    private final List<BackupPlace> opened = new ArrayList<>();
    private String prefix;

    @BeforeAll
    static void startStore() {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stopStore() {
        server.close();
    }

    @BeforeEach
    void prepare() {
        S3Server.CREDENTIALS.forEach((name, value) -> System.setProperty(PROPERTIES.get(name), value));
        tests++;
        prefix = "test " + tests + "/prod";
    }

    @AfterEach
    void close() {

        opened.forEach(BackupPlace::close);
        PROPERTIES.values().forEach(System::clearProperty);
    }

    @Override
    BackupPlace place() {
        return place(S3Server.BUCKET, server.url());
    }

    private BackupPlace place(String bucket, String endpoint) {
        PlaceOptions options = new PlaceOptions();
        new CommandLine(CommandLine.Model.CommandSpec.create()
                        .addMixin("places", CommandLine.Model.CommandSpec.forAnnotatedObject(options)))
                .parseArgs("--s3-endpoint", endpoint);
        BackupPlace place = options.open("s3://" + bucket + "/" + prefix, Scratch.chosen(scratch));
        opened.add(place);
        return place;
    }

    @Override
    void delete(String folder) throws IOException {
        BackupPlace place = place();
        place.files(folder + "/").keySet().forEach(place::delete);
    }

    @Test
    void moreObjectsThanAPageAreListed() throws IOException {
        String first = "file-0";
        try (BackupDraft draft = place().begin("many", KeptFiles.NONE)) {
            draft.finish(first, new byte[0]);
        }
        // Copied on the store's disk: to put them all takes as long as all other tests of this class.
        try (Stream<Path> files =
                Files.list(server.fileOf(prefix + "/many/" + first).getParent())) {
            for (Path file : files.filter(it -> it.getFileName().toString().startsWith(first))
                    .toList()) {
                for (int i = 1; i <= S3_PAGE; i++) {
                    Files.copy(
                            file,
                            file.resolveSibling(file.getFileName().toString().replace(first, "file-" + i)));
                }
            }
        }
        assertThat(place().files("many/file-")).hasSize(S3_PAGE + 1);
    }

    @Test
    void filesOnTheirWayAreForTheirOwnerAndDoNotStay() throws IOException {
        try (BackupDraft draft = place().begin("one", KeptFiles.NONE)) {
            Path gathered = Files.createDirectories(draft.gather("part"));
            assertThat(gathered).startsWith(scratch);
            Files.createFile(gathered.resolve("left"));
            draft.finish("last", new byte[0]);
        }
        assertThat(scratch).isEmptyDirectory();
    }

    @Test
    void whatAKilledCommandLeftIsDeletedByTheNext() throws IOException {
        Path left = Files.createDirectories(scratch.resolve("millrace-backup-1/group-1"));
        Files.createFile(left.resolve("000001.blob"));
        Files.createFile(left.resolveSibling("in-use"));
        try (BackupDraft first = place().begin("one", KeptFiles.NONE);
                BackupDraft second = place().begin("two", KeptFiles.NONE)) {
            assertThat(left).doesNotExist();
            assertThat(first.gather("x").getParent())
                    .as("one that is in use")
                    .exists()
                    .isNotEqualTo(second.gather("x").getParent());
        }
    }

    @Test
    void aGroupForWhichThereIsNoRoomIsRefusedBeforeItIsCopied() throws IOException {
        try (BackupDraft draft = place().begin("one", KeptFiles.NONE)) {
            draft.checkRoom(1);
            assertThatThrownBy(() -> draft.checkRoom(1L << 60))
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining(scratch.toString())
                    .hasMessageContaining("--scratch");
        }
    }

    @Test
    void anObjectThatDisappearedMeanwhileIsNoticed() throws IOException {
        try (BackupDraft draft = place().begin("one", KeptFiles.NONE)) {
            draft.write("hash", new byte[] {7});
            place().delete("one/hash");
            assertThatThrownBy(() -> draft.finish("last", new byte[0]))
                    .isInstanceOf(CommandFailure.class)
                    .hasMessageContaining("one/hash");
        }
        assertThat(place().folders()).isEmpty();
    }

    @Test
    void aBucketThatIsNotThereIsNamed() {
        assertThatThrownBy(() -> place("no-such-bucket", server.url()).folders())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("no bucket 'no-such-bucket' at " + server.url());
    }

    @Test
    void anAccessKeyThatNobodyKnowsIsRefused() {
        System.setProperty("aws.accessKeyId", "nobody");
        assertThatThrownBy(() -> place().folders())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("does not accept the credentials (InvalidAccessKeyId)");
    }

    @Test
    void anEndpointWithoutAStoreIsNamed() {
        String nobody = "http://127.0.0.1:" + TestPorts.next();
        assertThatThrownBy(() -> place(S3Server.BUCKET, nobody).folders())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("no response from " + nobody)
                .hasMessageContaining("--s3-endpoint");
    }
}
