package io.millrace.cli.stream;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.Json;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.DescribeOriginsRequest;
import io.millrace.proto.api.v1.ForgetOriginRequest;
import io.millrace.proto.api.v1.KeptAcl;
import io.millrace.proto.api.v1.KeptIdentity;
import io.millrace.proto.api.v1.KeptRules;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.StreamOrigin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace stream origins}. */
@Command(
        name = "origins",
        description = "List the streams whose records were copied into a stream, and whose Denies therefore cover it.",
        footer = {
            "",
            "Examples:",
            "  millrace stream origins failed",
            "  millrace stream origins orders --forget orders"
        })
final class StreamOriginsCommand implements Callable<Integer> {
    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Parameters(paramLabel = "STREAM", description = "The stream, or queue.NAME for a standalone queue.")
    private String stream = "";

    @Option(
            names = "--forget",
            paramLabel = "ORIGIN",
            description = "Remove an origin, so that neither its Denies nor its erasures reach this stream.")
    private String forget = "";

    StreamOriginsCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        return connection.run(cluster -> {
            ClusterCalls calls = ClusterCalls.of(cluster.client());
            if (!forget.isEmpty()) {
                var unused = calls.call(
                        OriginServiceGrpc.getForgetOriginMethod(),
                        ForgetOriginRequest.newBuilder()
                                .setStreamName(stream)
                                .setOriginName(forget)
                                .build());
            }
            List<StreamOrigin> origins = calls.call(
                            OriginServiceGrpc.getDescribeOriginsMethod(),
                            DescribeOriginsRequest.newBuilder()
                                    .setStreamName(stream)
                                    .build())
                    .getOriginsList();
            return output.print(
                    Map.of(
                            "origins",
                            origins.stream().map(StreamOriginsCommand::json).toList()),
                    () -> origins.isEmpty()
                            ? List.of("stream '" + stream + "' has no origins")
                            : origins.stream()
                                    .flatMap(origin -> lines(origin).stream())
                                    .toList());
        });
    }

    private static Map<String, Object> json(StreamOrigin origin) {
        Map<String, Object> json = Json.object();
        json.put("stream", origin.getStreamName());
        json.put("kind", kind(origin));
        json.put("cluster", origin.getClusterId());
        json.put("keptRules", rules(origin.getKept()));
        return json;
    }

    private static List<String> lines(StreamOrigin origin) {
        List<String> lines = new ArrayList<>(List.of(origin.getStreamName() + " (" + kind(origin)
                + (origin.getClusterId().isEmpty() ? "" : ", cluster " + origin.getClusterId()) + ")"));
        rules(origin.getKept()).forEach(rule -> lines.add("  " + rule.replaceAll("\\s+", " ")));
        return lines;
    }

    private static String kind(StreamOrigin origin) {
        return CopyOrigins.Kind.of(origin.getKind())
                .name()
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
    }

    private static List<String> rules(KeptRules kept) {
        List<String> rules = new ArrayList<>();
        new TreeMap<>(kept.getTagsMap()).forEach((key, value) -> rules.add("tag " + key + "=" + value));
        if (!kept.getResourcePolicy().isEmpty()) {
            rules.add("resource policy: " + kept.getResourcePolicy());
        }
        new TreeMap<>(kept.getPoliciesMap()).forEach((name, json) -> rules.add("policy " + name + ": " + json));
        for (KeptIdentity identity : kept.getIdentitiesList()) {
            identity.getPoliciesList().forEach(policy -> rules.add(identity.getName() + " has the policy " + policy));
            identity.getGroupsList().forEach(group -> rules.add(identity.getName() + " is in the group " + group));
        }
        for (KeptAcl acl : kept.getAclsList()) {
            rules.add("ACL: DENY " + acl.getAcl().getPrincipal() + " "
                    + acl.getAcl().getOperation() + " from " + acl.getAcl().getHost());
        }
        return rules;
    }
}
