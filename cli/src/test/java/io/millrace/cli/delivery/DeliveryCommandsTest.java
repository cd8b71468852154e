package io.millrace.cli.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.DeliveryDescription.Status;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.RetriedErrors;
import io.millrace.client.RetryDescription;
import io.millrace.client.SearchDestination;
import io.millrace.client.SearchDestination.Rotation;
import io.millrace.client.SplunkDestination;
import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveryCommandsTest {

    private final CommandLineHarness cli = new CommandLineHarness();

    @AfterEach
    void close() {
        cli.close();
    }

    private int create(String... more) {
        String[] begin = {"delivery", "create", "lake", "--stream", "clicks", "--bucket", "lake"};
        String[] all = java.util.Arrays.copyOf(begin, begin.length + more.length);
        System.arraycopy(more, 0, all, begin.length, more.length);
        return cli.run(all);
    }

    @Test
    void createSaysWhatIsWantedAndWaitsForTheLookAtTheBucket() {
        assertThat(create(
                        "--from",
                        "trim-horizon",
                        "--format",
                        "text",
                        "--compression",
                        "gzip",
                        "--freshness",
                        "60s",
                        "--key",
                        "a/!{yyyy}",
                        "--error-prefix",
                        "bad",
                        "--tag",
                        "team=web"))
                .isZero();
        assertThat(cli.cluster.deliveries.made)
                .containsEntry(
                        "lake",
                        new NewDelivery(
                                "lake",
                                "clicks",
                                StartPosition.trimHorizon(),
                                DeliveryFormat.TEXT,
                                new ObjectDestination(
                                        "lake", "a/!{yyyy}", "bad", ObjectCompression.GZIP, Duration.ofMinutes(1)),
                                Map.of("team", "web")));
        assertThat(cli.out).contains("delivery lake of stream clicks to lake is ACTIVE");
    }

    @Test
    void tablesNeedASchema() {
        assertThat(create("--schema", "clicks")).isZero();
        NewDelivery delivery = cli.cluster.deliveries.made.get("lake");
        assertThat(delivery.format()).isEqualTo(DeliveryFormat.PARQUET);
        assertThat(delivery.schema()).isEqualTo("clicks");
        assertThat(delivery.destination().compression()).isEqualTo(ObjectCompression.SNAPPY);
        assertThat(create("--format", "Parquet")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("--format parquet needs --schema NAME");
        assertThat(create("--format", "json", "--schema", "clicks")).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void orcFilesHaveSnappyByDefault() {
        assertThat(create("--format", "orc", "--schema", "clicks")).isZero();
        assertThat(cli.cluster.deliveries.made.get("lake"))
                .returns(DeliveryFormat.ORC, NewDelivery::format)
                .returns(ObjectCompression.SNAPPY, it -> it.destination().compression());
    }

    @Test
    void anIndexHasTheNameOfItsStreamUnlessAnotherIsGiven(@TempDir Path directory) throws IOException {
        Path key = Files.writeString(directory.resolve("key"), "secret\n");
        assertThat(create("--opensearch", "https://search", "--user", "elastic", "--access-key-file", key.toString()))
                .isZero();
        assertThat(cli.cluster.deliveries.made.get("lake").search())
                .contains(new SearchDestination("https://search", "clicks", Rotation.DAY, "elastic", "secret"));
        assertThat(create("--elasticsearch", "https://search", "--index", "web", "--rotation", "week"))
                .isZero();
        assertThat(cli.cluster.deliveries.made.get("lake").search())
                .contains(new SearchDestination("https://search", "web", Rotation.WEEK, "", ""));
        assertThat(cli.run("delivery", "update", "lake", "--index", "clicks-2")).isZero();
        assertThat(cli.cluster.deliveries.made.get("lake").search())
                .contains(new SearchDestination("https://search", "clicks-2", Rotation.WEEK, "", ""));
        assertThat(create("--index", "web")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("belong to --opensearch URL");
    }

    @Test
    void whatKeepsItFromDeliveringIsAFailure() {
        cli.cluster.deliveries.outcome = Status.FAILED;
        cli.cluster.deliveries.reason = "no such bucket";
        assertThat(create()).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.out).contains("is FAILED: no such bucket");
        cli.cluster.deliveries.outcome = Status.CREATING;
        cli.cluster.deliveries.reason = "No running server has the role delivery";
        assertThat(create()).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.out).contains("is CREATING: No running server has the role delivery");
        assertThat(create("--no-wait")).isZero();
    }

    @Test
    void deliveriesAreShownStoppedAndEnded() {
        create();
        assertThat(cli.run("delivery", "pause", "lake")).isZero();
        assertThat(cli.run("delivery", "list")).isZero();
        assertThat(cli.out).contains("NAME").contains("lake").contains("PAUSED");
        assertThat(cli.run("delivery", "resume", "lake")).isZero();
        assertThat(cli.out).contains("is ACTIVE");
        assertThat(cli.run("delivery", "describe", "lake")).isZero();
        assertThat(cli.out).contains("freshnessSeconds").contains("300").contains("group lag delivery.lake");
        assertThat(cli.run("delivery", "describe", "lake", "-o", "json")).isZero();
        assertThat(cli.out).contains("\"stream\" : \"clicks\"");
        assertThat(cli.run("delivery", "delete", "lake", "--no-wait")).isZero();
        assertThat(cli.out).contains("is DELETING");
        assertThat(cli.run("delivery", "delete", "lake")).isZero();
        assertThat(cli.out).contains("delivery lake is deleted");
        assertThat(cli.cluster.deliveries.deliveries).isEmpty();
        assertThat(cli.run("delivery", "delete", "sea")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("There is no delivery sea");
    }

    @Test
    void anUpdateChangesWhatIsNamed() {
        create("--key", "a/!{yyyy}", "--freshness", "60s");
        assertThat(cli.run("delivery", "update", "lake", "--compression", "gzip", "--freshness", "10s"))
                .isZero();
        assertThat(cli.out).contains("is ACTIVE");
        assertThat(cli.cluster.deliveries.deliveries.get("lake").destination())
                .isEqualTo(
                        new ObjectDestination("lake", "a/!{yyyy}", "", ObjectCompression.GZIP, Duration.ofSeconds(10)));
        assertThat(cli.run("delivery", "update", "lake")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("nothing to change");
    }

    @Test
    void errorsAreDeliveredAgainAndWhatIsLeftIsSaid() {
        create();
        assertThat(cli.run("delivery", "retry-errors", "lake")).isZero();
        assertThat(cli.out).contains("there are no records in the error output of lake");
        cli.cluster.deliveries.errors.add(new RetriedErrors("a", 3, 0, ""));
        assertThat(cli.run("delivery", "retry-errors", "lake")).isZero();
        assertThat(cli.out).contains("3 records from 1 objects were delivered, and 0 remain");
        cli.cluster.deliveries.errors.add(new RetriedErrors("b", 1, 2, "not JSON"));
        assertThat(cli.run("delivery", "retry-errors", "lake")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.out).contains("4 records from 2 objects were delivered, and 2 remain: not JSON");
        assertThat(cli.run("delivery", "list")).isZero();
        assertThat(cli.out).containsPattern("ACTIVE +2");
    }

    @Test
    void slowBucketsDoNotHoldUpTheList() {
        for (String name : List.of("a1", "a2", "b1", "c1", "d1")) {
            assertThat(cli.run("delivery", "create", name, "--stream", "clicks", "--bucket", name.substring(0, 1)))
                    .isZero();
        }
        List<String> counted = new ArrayList<>();
        cli.cluster.deliveries.beforeCount = name -> {
            counted.add(name);
            if (!name.equals("b1")) {
                cli.skipped = Duration.ofSeconds(name.equals("a1") ? 5 : 10);
                throw new MillraceException(ErrorCode.UNAVAILABLE, "The bucket is down.");
            }
        };

        assertThat(cli.run("delivery", "list")).isZero();

        assertThat(counted).containsExactly("a1", "b1", "c1");
        assertThat(cli.out).containsPattern("b1 .* 0").containsPattern("d1 .* \\?");
        assertThat(cli.err).contains("Not all failed records are counted");
    }

    @Test
    void aRetryThatHasNotTriedEveryObjectIsNoSuccess() {
        create();
        for (RetryDescription.State end : List.of(RetryDescription.State.STOPPED, RetryDescription.State.INTERRUPTED)) {
            cli.cluster.deliveries.retryEnd = end;
            assertThat(cli.run("delivery", "retry-errors", "lake")).isEqualTo(ExitCode.REFUSED);
            assertThat(cli.out).containsIgnoringCase(end.name()).doesNotContain("no records");
        }
    }

    @Test
    void aFreshnessOfNothingIsAWrongCommandLine() {
        assertThat(create("--freshness", "100ms")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("--freshness must be between 1s and 15m");
    }

    @Test
    void splunkNeedsATokenAndTakesOnlyItsOwnOptions(@TempDir Path directory) throws IOException {
        String token = Files.writeString(directory.resolve("token"), "secret\n").toString();
        String url = "https://splunk.example:8088";
        assertThat(create("--splunk", url)).isEqualTo(ExitCode.USAGE);
        assertThat(create("--splunk", url, "--access-key-file", token, "--index", "main"))
                .isEqualTo(ExitCode.USAGE);

        assertThat(create("--splunk", url, "--access-key-file", token)).isZero();
        assertThat(cli.run("delivery", "update", "lake", "--splunk-endpoint", "event"))
                .isZero();

        NewDelivery made = cli.cluster.deliveries.made.get("lake");
        assertThat(made.format()).isEqualTo(DeliveryFormat.BYTES);
        assertThat(made.remote().orElseThrow())
                .isEqualTo(new SplunkDestination(url, SplunkDestination.EndpointType.EVENT, "secret"));

        assertThat(cli.run("delivery", "update", "lake", "--splunk-acks", "optional"))
                .isZero();
        assertThat(cli.run("delivery", "update", "lake", "--splunk-endpoint", "raw"))
                .isZero();
        assertThat(cli.cluster.deliveries.made.get("lake").remote().orElseThrow())
                .isEqualTo(new SplunkDestination(
                        url, SplunkDestination.EndpointType.RAW, "secret", SplunkDestination.Acknowledgments.OPTIONAL));
    }

    @Test
    void postgresNeedsASchemaAndAUser() {
        String url = "postgresql://db.example/shop";
        assertThat(create("--postgres", url, "--user", "ann")).isEqualTo(ExitCode.USAGE);
        assertThat(create("--postgres", url, "--schema", "s")).isEqualTo(ExitCode.USAGE);

        assertThat(create("--postgres", url, "--schema", "s", "--user", "ann")).isZero();

        NewDelivery made = cli.cluster.deliveries.made.get("lake");
        assertThat(made.format()).isEqualTo(DeliveryFormat.JSON);
        assertThat(made.remote().orElseThrow()).isEqualTo(new PostgresDestination(url, "clicks", "ann", ""));
    }

    @Test
    void postgresTakesTheColumnsOfAKey() {
        String url = "postgresql://db.example/shop";
        assertThat(create("--primary-key", "id")).isEqualTo(ExitCode.USAGE);

        assertThat(create("--postgres", url, "--schema", "s", "--user", "ann", "--primary-key", "shop, id"))
                .isZero();

        assertThat(cli.cluster.deliveries.made.get("lake").remote().orElseThrow())
                .isEqualTo(new PostgresDestination(url, "clicks", "ann", "", List.of("shop", "id")));
    }

    @Test
    void anIcebergTableTakesItsCatalogAndPartitioning() {
        assertThat(create("--catalog", "https://catalog.example")).isEqualTo(ExitCode.USAGE);
        assertThat(create("--iceberg", "shop.clicks", "--table", "t")).isEqualTo(ExitCode.USAGE);

        assertThat(create(
                        "--iceberg",
                        "shop.clicks",
                        "--schema",
                        "s",
                        "--catalog",
                        "https://catalog.example",
                        "--user",
                        "app",
                        "--warehouse",
                        "w",
                        "--partition-by",
                        "day(at), bucket(16, id),region",
                        "--primary-key",
                        "region, id"))
                .isZero();

        NewDelivery made = cli.cluster.deliveries.made.get("lake");
        assertThat(made.format()).isEqualTo(DeliveryFormat.JSON);
        assertThat(made.remote().orElseThrow())
                .isEqualTo(new IcebergDestination(
                                new IcebergDestination.Catalog("https://catalog.example", "app", "", "w", "", ""),
                                "shop.clicks",
                                List.of("day(at)", "bucket(16, id)", "region"),
                                "")
                        .withPrimaryKey("region", "id"));
    }

    @Test
    void redshiftLoadsJsonByDefault() {
        assertThat(create("--redshift", "redshift://db/shop", "--user", "ann")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("--iam-role");
        assertThat(create("--redshift", "jdbc:redshift://db/shop", "--user", "ann", "--iam-role", "arn"))
                .isZero();
        assertThat(cli.cluster.deliveries.made.get("lake").remote().orElseThrow())
                .isEqualTo(new RedshiftDestination(
                        "redshift://db/shop",
                        "clicks",
                        "ann",
                        "",
                        "arn",
                        "",
                        "JSON 'auto ignorecase' TIMEFORMAT 'auto'"));
    }
}
