package io.millrace.cli.access;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.PolicyDescription;
import io.millrace.client.PolicySimulation;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace policy}. */
@Command(
        name = "policy",
        description = "Manage and test access policies, which use the AWS IAM policy language.",
        synopsisSubcommandLabel = "COMMAND")
public final class PolicyCommand {

    @Command(
            name = "list",
            description = "List the policies.",
            footer = {"", "Examples:", "  millrace policy list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<PolicyDescription> all = cluster.access().policies();
            all.forEach(policy -> warn(connection, policy));
            return output.print(all.stream().map(PolicyCommand::json).toList(), () -> table(all));
        });
    }

    @Command(
            name = "show",
            description = "Print a policy's document.",
            footer = {"", "Examples:", "  millrace policy show Producer > mine.json"})
    int show(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = "Name of the policy.") String name)
            throws IOException {
        return connection.run(cluster -> {
            PolicyDescription policy = cluster.access().policies().stream()
                    .filter(it -> it.name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> CommandFailure.refused(
                            "there is no policy " + name + "; `millrace policy list` lists the policies"));
            warn(connection, policy);
            return output.print(json(policy), () -> policy.document().lines().toList());
        });
    }

    @Command(
            name = "put",
            description = "Create or replace a policy from a JSON file.",
            footer = {"", "Examples:", "  millrace policy put orders-only orders.json"})
    int put(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(index = "0", paramLabel = "NAME", description = "Name of the policy.") String name,
            @Parameters(
                            index = "1",
                            paramLabel = "FILE",
                            description = "Policy document in AWS IAM format, or - for standard input.")
                    String file)
            throws IOException {
        String document = DocumentFile.read(file, connection.terminal().in());
        connection.declare(files ->
                files.changed(DeclaredPolicy.class, name, DeclaredPolicy::new).put(document));
        return connection.run(cluster -> {
            cluster.access().putPolicy(name, document);
            return output.print(
                    Map.of("name", name, "status", "STORED"), () -> List.of("policy " + name + " is stored"));
        });
    }

    @Command(
            name = "delete",
            description = "Delete a policy that is not attached to any user or group.",
            footer = {"", "Examples:", "  millrace policy delete orders-only"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = "Name of the policy.") String name)
            throws IOException {
        return connection.run(cluster -> {
            cluster.access().deletePolicy(name);
            return output.print(
                    Map.of("name", name, "status", "DELETED"), () -> List.of("policy " + name + " is deleted"));
        });
    }

    @Command(
            name = "simulate",
            description = "Show whether a user is allowed to perform an action, and which statement decides it.",
            footer = {
                "",
                "Exits with 1 if the action is denied. Here, --context KEY=VALUE gives the value of a condition key, such as"
                        + " aws:SourceIp=10.0.0.7, and can be repeated.",
                "",
                "Examples:",
                "  millrace policy simulate --user billing --action kinesis:GetRecords --resource arn:aws:kinesis:us-east-1:000000000000:stream/orders"
            })
    int simulate(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--user",
                            required = true,
                            paramLabel = "NAME",
                            description = "A user name, certificate/NAME or group/NAME.")
                    String user,
            @Option(
                            names = "--action",
                            required = true,
                            paramLabel = "ACTION",
                            description = "Action to test, such as kinesis:PutRecord or millrace:JoinGroup.")
                    String action,
            @Option(
                            names = "--resource",
                            paramLabel = "ARN",
                            defaultValue = "*",
                            description = "Resource that the action applies to (default: ${DEFAULT-VALUE}).")
                    String resource)
            throws IOException {
        Map<String, String> conditionKeys = connection.takeConditionKeys();
        return connection.run(cluster -> {
            PolicySimulation decided =
                    cluster.access().simulate(UserCommand.full(user), action, resource, conditionKeys);
            output.print(json(decided), () -> List.of(sentence(decided)));
            return decided.isAllowed() ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    private static void warn(ConnectionOptions connection, PolicyDescription policy) {
        policy.warnings()
                .forEach(warning -> connection.remark("Warning about policy " + policy.name() + ". " + warning));
    }

    private static String sentence(PolicySimulation decided) {
        if (decided.policy().startsWith("ACL ")) {
            return decided.outcome() + " by the " + decided.policy();
        }
        return decided.policy().isEmpty() && decided.statement().isEmpty()
                ? decided.outcome() + ": no policy allows it"
                : decided.outcome() + " by statement " + decided.statement() + " of "
                        + (decided.policy().isEmpty() ? "the resource's policy" : "policy " + decided.policy());
    }

    private static List<String> table(List<PolicyDescription> policies) {
        Table table = Table.of("NAME", "KIND");
        policies.forEach(policy -> table.row(policy.name(), policy.builtIn() ? "built in" : "own"));
        return table.lines();
    }

    private static Map<String, Object> json(PolicyDescription policy) {
        Map<String, Object> json = Json.object();
        json.put("name", policy.name());
        json.put("builtIn", policy.builtIn());
        json.put("document", policy.document());
        json.put("warnings", policy.warnings());
        return json;
    }

    private static Map<String, Object> json(PolicySimulation decided) {
        Map<String, Object> json = Json.object();
        json.put("outcome", decided.outcome());
        json.put("policy", decided.policy());
        json.put("statement", decided.statement());
        return json;
    }
}
