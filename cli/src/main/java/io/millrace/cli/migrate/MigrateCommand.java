package io.millrace.cli.migrate;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.Environment;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Migration;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.mirror.migration.MigrationRun;
import io.millrace.mirror.migration.MigrationRun.Goal;
import io.millrace.mirror.migration.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace migrate}. */
@Command(
        name = "migrate",
        description = "Copy topics from Kafka or a stream from Kinesis, with the positions of their consumers.",
        footer = {
            "",
            "The command first lists what would not carry over. It then copies, verifies, and follows the source until it is stopped. "
                    + "It may be interrupted at any time, and continues when it is run again. The copies reject writes until --promote.",
            "",
            "Examples:",
            "  millrace migrate --from kafka://broker:9092 --check",
            "  millrace migrate --from kafka://broker:9092",
            "  millrace migrate --from kafka://broker:9092 --promote"
        })
public final class MigrateCommand implements Callable<Integer> {
    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin(name = "kafka")
    @SuppressWarnings("UnusedVariable") // source() finds it by its name.
    private final KafkaOptions kafka = new KafkaOptions();

    @Mixin(name = "kinesis")
    @SuppressWarnings("UnusedVariable") // source() finds it by its name.
    private final KinesisOptions kinesis = new KinesisOptions();

    @Option(
            names = "--from",
            required = true,
            paramLabel = "SOURCE",
            description = "The source: kafka://HOST:PORT or kinesis://STREAM.")
    private String from = "";

    @Option(names = "--check", description = "Only list what would be copied and what would not carry over.")
    private boolean checkOnly;

    @Option(names = "--once", description = "Stop when the copy has caught up, instead of following the source.")
    private boolean once;

    @Option(
            names = "--promote",
            description = "Wait until the source is idle, finish the verification, make the copy writable, and stop.")
    private boolean promote;

    @Option(
            names = "--idle-time",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "10s",
            description = "How long the source must get no records before a promotion (default: ${DEFAULT-VALUE}).")
    private Duration idleTime = Duration.ZERO;

    @Option(
            names = "--skip-verification",
            description = "Do not compare the records of the copy with those of the source.")
    private boolean skipVerification;

    MigrateCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (Stream.of(checkOnly, once, promote).filter(given -> given).count() > 1) {
            throw CommandFailure.usage("Give only one of --check, --once and --promote.");
        }
        SourceOptions source = source();
        return connection.run(cluster -> {
            try (Migration migration =
                    source.open(from.substring(from.indexOf("://") + 3), cluster.client(), connection::remark)) {
                return migrate(migration);
            } catch (MigrationException e) {
                throw CommandFailure.refused(String.valueOf(e.getMessage()), e);
            }
        });
    }

    private SourceOptions source() {
        CommandSpec command = Objects.requireNonNull(spec);
        String scheme = from.substring(0, Math.max(0, from.indexOf("://"))).toLowerCase(Locale.ROOT);
        CommandSpec chosen = command.mixins().get(scheme);
        if (chosen == null || !(chosen.userObject() instanceof SourceOptions options)) {
            throw CommandFailure.usage(
                    "The source '" + from + "' is not valid. Write kafka://HOST:PORT or kinesis://STREAM.");
        }
        command.mixins().forEach((name, mixin) -> {
            if (!name.equals(scheme) && mixin.userObject() instanceof SourceOptions) {
                mixin.options().stream()
                        .map(OptionSpec::longestName)
                        .filter(command.commandLine().getParseResult()::hasMatchedOption)
                        .findFirst()
                        .ifPresent(option -> {
                            throw CommandFailure.usage(
                                    "The option " + option + " applies only to " + name + ":// sources.");
                        });
            }
        });
        return options;
    }

    private int migrate(Migration migration) {
        List<Finding> findings = migration.check();
        boolean blocked = findings.stream().anyMatch(finding -> finding.kind() == Finding.Kind.ERROR);
        Map<String, Object> json = Json.object();
        json.put("findings", findings.stream().map(MigrateCommand::json).toList());
        List<String> lines = findings.stream().map(MigrateCommand::line).toList();
        if (checkOnly || blocked) {
            output.print(json, () -> lines);
            if (blocked) {
                throw CommandFailure.refused(
                        "The migration cannot start until the errors are resolved. Nothing was changed.");
            }
            return ExitCode.OK;
        }
        lines.forEach(connection::remark);
        Progress result;
        Environment environment = connection.context().environment();
        try (MigrationDisplay display = new MigrationDisplay(connection)) {
            Goal goal = promote ? Goal.PROMOTE : once ? Goal.CATCH_UP : Goal.FOLLOW;
            result = new MigrationRun(
                            migration,
                            new MigrationRun.Plan(goal, idleTime, !skipVerification),
                            display,
                            environment.time(),
                            time -> Pause.of(time, environment))
                    .run();
        }
        json.put("copiedRecords", result.records());
        json.put("copiedBytes", result.bytes());
        json.put("promoted", promote);
        return output.print(
                json,
                () -> List.of("copied " + Human.count(result.records(), "record") + "; the copy "
                        + (promote
                                ? "is promoted and accepts writes"
                                : "has caught up, and rejects writes until --promote")));
    }

    private static String line(Finding finding) {
        return finding.kind() == Finding.Kind.NOTE ? finding.text() : kind(finding) + ": " + finding.text();
    }

    private static Map<String, Object> json(Finding finding) {
        Map<String, Object> json = Json.object();
        json.put("kind", kind(finding));
        json.put("text", finding.text());
        return json;
    }

    private static String kind(Finding finding) {
        return finding.kind().name().toLowerCase(Locale.ROOT);
    }
}
