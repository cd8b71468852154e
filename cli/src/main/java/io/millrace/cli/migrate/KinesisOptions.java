package io.millrace.cli.migrate;

import io.millrace.cli.group.LeaseExport;
import io.millrace.cli.input.ByteCountConverter;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.MillraceClient;
import io.millrace.client.internal.admin.LeaseImport;
import io.millrace.client.internal.net.UnaryCalls;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.kinesis.AwsCalls;
import io.millrace.mirror.kinesis.AwsService;
import io.millrace.mirror.kinesis.GlueSettings;
import io.millrace.mirror.kinesis.KinesisMigration;
import io.millrace.mirror.migration.Migration;
import io.millrace.proto.api.v1.CopyFence;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a Kinesis source. */
final class KinesisOptions implements SourceOptions {

    @Option(names = "--aws-region", paramLabel = "REGION", description = "The region of the Kinesis stream.")
    private String region = "";

    @Option(
            names = "--kcl-table",
            paramLabel = "TABLE",
            description = "The lease table of a KCL application that moves too; repeatable.")
    private List<String> tables = new ArrayList<>();

    @Option(
            names = "--shard-rate",
            paramLabel = "RATE",
            converter = ByteCountConverter.class,
            defaultValue = "1MiB/s",
            description = "How fast each Kinesis shard is read (default: ${DEFAULT-VALUE}).")
    private double rate;

    @Option(
            names = "--kinesis-url",
            paramLabel = "URL",
            description = "An endpoint to use instead of Amazon's for Kinesis.")
    private @Nullable URI kinesisUrl;

    @Option(
            names = "--dynamodb-url",
            paramLabel = "URL",
            description = "An endpoint to use instead of Amazon's for DynamoDB.")
    private @Nullable URI dynamoUrl;

    @Option(
            names = "--glue-url",
            paramLabel = "URL",
            description = "An endpoint to use instead of Amazon's for Glue. With --kinesis-url, there is no default.")
    private @Nullable URI glueUrl;

    @Option(names = "--glue-region", paramLabel = "REGION", description = "The region of Glue (default: --aws-region).")
    private String glueRegion = "";

    @Option(
            names = "--glue-registry",
            paramLabel = "NAME",
            description =
                    "Copy this registry of Glue, and of the others only the schemas that records name; repeatable.")
    private List<String> registries = new ArrayList<>();

    @Option(names = "--accept-missing-schemas", description = "Succeed although schemas of Glue could not be copied.")
    private boolean acceptMissingSchemas;

    @Option(names = "--skip-glue", description = "Neither look for the schemas of Glue in the records, nor copy them.")
    private boolean skipGlue;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description =
                    "The master key for a new copy (default: this cluster's default key if the source is encrypted).")
    private String keyId = "";

    @Option(
            names = "--accept-missing-records",
            description = "Promote although records may have expired in Kinesis before they were copied.")
    private boolean acceptMissingRecords;

    @Option(names = "--skip-denies", description = "Copy a Kinesis stream although its policy may deny reading it.")
    private boolean skipDenies;

    @Override
    public Migration open(String address, MillraceClient destination, Consumer<String> notices) {
        if (!region.matches("[a-z0-9-]+")) {
            throw CommandFailure.usage("Name the region of the stream, for example `--aws-region us-east-1`.");
        }
        if (rate < 1) {
            throw CommandFailure.usage("--shard-rate must be at least 1 byte per second.");
        }
        ClusterCalls calls = ClusterCalls.of(destination);
        return new KinesisMigration(
                new KinesisMigration.Settings(
                        address,
                        new AwsService(AwsService.Api.KINESIS, region, url("--kinesis-url", kinesisUrl), calls::pause),
                        new AwsService(AwsService.Api.DYNAMODB, region, url("--dynamodb-url", dynamoUrl), calls::pause),
                        glue(calls),
                        rate,
                        List.copyOf(tables),
                        (table, scan, copy) -> notices.accept(store(destination, table, scan, copy)),
                        keyId,
                        acceptMissingRecords,
                        skipDenies,
                        notices),
                calls,
                destination.environment().time());
    }

    private GlueSettings glue(ClusterCalls calls) {
        if (!glueRegion.matches("[a-z0-9-]*")) {
            throw CommandFailure.usage("--glue-region is '" + glueRegion + "'. Write a region such as us-east-1.");
        }
        if (registries.contains("")) {
            throw CommandFailure.usage("--glue-registry is empty. Write a name such as default-registry.");
        }
        if (skipGlue && !registries.isEmpty()) {
            throw CommandFailure.usage("Give only one of --glue-registry and --skip-glue.");
        }
        AwsCalls glue = kinesisUrl != null && glueUrl == null
                ? GlueSettings.NO_ENDPOINT
                : new AwsService(
                        AwsService.Api.GLUE,
                        glueRegion.isEmpty() ? region : glueRegion,
                        url("--glue-url", glueUrl),
                        calls::pause);
        return new GlueSettings(glue, List.copyOf(registries), skipGlue, acceptMissingSchemas);
    }

    private static Optional<URI> url(String option, @Nullable URI url) {
        if (url != null
                && (url.getHost() == null || !String.valueOf(url.getScheme()).matches("https?"))) {
            throw CommandFailure.usage(option + " is '" + url + "'. Write http://HOST:PORT or https://HOST.");
        }
        return Optional.ofNullable(url);
    }

    private static String store(MillraceClient destination, String table, String scan, CopyFence copy) {
        try {
            var items = LeaseExport.read(table, new ByteArrayInputStream(scan.getBytes(StandardCharsets.UTF_8)));
            int stored = new LeaseImport(destination.unwrap(UnaryCalls.class)).run(table, items, List.of(copy));
            return stored + " of " + items.size() + " items of " + table + " were imported."
                    + (stored < items.size() ? " The others already existed here, and were not changed." : "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
