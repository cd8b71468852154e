package io.millrace.agent.config;

import io.millrace.agent.config.AgentConfig.AccessKey;
import io.millrace.agent.config.AgentConfig.Metrics;
import io.millrace.agent.config.AgentConfig.Store;
import io.millrace.agent.config.AgentConfig.Tls;
import io.millrace.agent.path.FileNames;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import io.millrace.common.net.Endpoint;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads {@code agent.json}, as Amazon Kinesis Agent has it, with some members of our own. */
public final class AgentConfigReader {

    /** Amazon's agent uses /var/run, which is emptied at each boot. */
    private static final String CHECKPOINTS = "/var/lib/millrace-agent/checkpoints";

    private static final List<String> AWS_ENDPOINTS = List.of(
            "kinesis.endpoint",
            "kinesis.region",
            "firehose.endpoint",
            "cloudwatch.endpoint",
            "sts.endpoint",
            "awsRegion");

    private static final List<String> CLOUDWATCH = List.of(
            "cloudwatch.emitMetrics",
            "cloudwatch.namespace",
            "cloudwatch.metricsBufferTimeMillis",
            "cloudwatch.metricsQueueSize",
            "cloudwatch.tagInstance",
            "log.emitMetrics",
            "log.emitInternalMetrics");

    private static final List<String> THREADS = List.of(
            "maxSendingThreads",
            "maxSendingThreadsPerCore",
            "sendingThreadsMaxQueueSize",
            "sendingThreadsKeepAliveMillis",
            "maxConnections",
            "connectionTimeoutMillis",
            "connectionTTLMillis",
            "socketTimeoutMillis",
            "useTcpKeepAlive",
            "useHttpGzip",
            "userAgent",
            "userAgentOverride",
            "checkpoints.queryTimeoutSeconds",
            "checkpoints.connectionTimeoutSeconds");

    private static final List<String> REFUSED = List.of(
            "assumeRoleARN",
            "assumeRoleExternalId",
            "userDefinedCredentialsProvider.classname",
            "userDefinedCredentialsProvider.location");

    private AgentConfigReader() {}

    /**
     * Reads a file, and the flows in the directory {@code agent.d} beside it.
     *
     * @param environment the environment variables; MILLRACE_ENDPOINT names the servers if the file does not
     * @throws AgentConfigException if the configuration is invalid
     */
    public static AgentConfig read(Path file, Map<String, String> environment) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new AgentConfigException("there is no file " + file + "; specify the agent's configuration file");
        }
        List<String> remarks = new ArrayList<>();
        Members main = new Members("", new ConfigJson(file.toString(), remarks).parse(text(file)));
        return config(main, includes(file.resolveSibling("agent.d"), remarks), environment, remarks);
    }

    /** Like {@link #read}, for the text of a single file. */
    public static AgentConfig parse(String name, String text, Map<String, String> environment) {
        List<String> remarks = new ArrayList<>();
        return config(new Members("", new ConfigJson(name, remarks).parse(text)), List.of(), environment, remarks);
    }

    private static List<Members> includes(Path directory, List<String> remarks) throws IOException {
        List<Members> includes = new ArrayList<>();
        if (!Files.isDirectory(directory)) {
            return includes;
        }
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path file : entries.sorted().toList()) {
                String name = "agent.d/" + FileNames.name(file);
                if (name.startsWith("agent.d/.")) {
                    continue;
                }
                if (name.toLowerCase(Locale.ROOT).endsWith(".json") && Files.isRegularFile(file)) {
                    includes.add(new Members(name + ": ", new ConfigJson(name, remarks).parse(text(file))));
                } else {
                    remarks.add(name + ": no effect: only files whose names end in .json are read");
                }
            }
        } catch (AccessDeniedException e) {
            throw new AgentConfigException(
                    e.getFile() + " cannot be read by the user " + System.getProperty("user.name"));
        }
        return includes;
    }

    private static String text(Path file) throws IOException {
        try {
            return TextFile.read(file);
        } catch (UnreadableTextException e) {
            throw new AgentConfigException(file + ": " + e.getMessage());
        }
    }

    private static AgentConfig config(
            Members members, List<Members> includes, Map<String, String> environment, List<String> remarks) {
        for (String member : REFUSED) {
            if (members.has(member)) {
                throw members.wrong(
                        member,
                        "is not supported, because there are no AWS roles here; give the agent an access key"
                                + " (awsAccessKeyId and awsSecretAccessKey) or a tokenFile");
            }
        }
        Store store = store(members, environment);
        remark(
                remarks,
                members,
                AWS_ENDPOINTS,
                "no effect: records go to " + store.endpoint() + ", which is \"endpoint\"");
        remark(
                remarks,
                members,
                CLOUDWATCH,
                "no effect: there is no CloudWatch here; \"metrics.port\" serves metrics to Prometheus");
        remark(remarks, members, THREADS, "no effect: the client has its own threads and connections");
        List<Members> flows = new ArrayList<>(members.objects("flows"));
        for (Members include : includes) {
            flows.addAll(include.objects("flows"));
            if (!include.unknown().isEmpty()) {
                remarks.add(String.join(", ", include.unknown()) + ": no effect: files in agent.d can only add flows");
            }
        }
        if (flows.isEmpty()) {
            throw members.wrong(
                    "flows",
                    "must list at least one flow: [{\"filePattern\":"
                            + " \"/var/log/app.log*\", \"kinesisStream\": \"app\"}]");
        }
        Map<String, FlowConfig> byId = new LinkedHashMap<>();
        List<MqttConfig> mqttFlows = new ArrayList<>();
        for (Members flow : flows) {
            if (MqttReader.isMqtt(flow)) {
                mqttFlows.add(new MqttReader(flow).read(mqttFlows));
                continue;
            }
            FlowConfig config = new FlowReader(flow, remarks).read();
            if (byId.putIfAbsent(config.id(), config) != null) {
                throw flow.wrong(
                        "filePattern", "goes to " + config.stream() + " in another flow too; remove one of them");
            }
        }
        AgentConfig config = new AgentConfig(
                List.copyOf(byId.values()),
                mqttFlows,
                store,
                FileNames.path(members.text("checkpointFile").orElse(CHECKPOINTS)),
                (int) members.number("checkpointTimeToLiveDays", 7, 1, 36_500),
                (int) members.number("log.statusReportingPeriodSeconds", 30, 1, 86_400),
                members.number("shutdownTimeoutMillis", 10_000, 0, 600_000),
                metrics(members),
                members.choice("log.level", Level.class, Level.INFO).name(),
                members.text("log.file").map(FileNames::path),
                remarks);
        List<String> unknown = Stream.concat(
                        members.unknown().stream(), flows.stream().flatMap(flow -> flow.unknown().stream()))
                .toList();
        return unknown.isEmpty() ? config : withRemark(config, String.join(", ", unknown) + ": not known, no effect");
    }

    private static AgentConfig withRemark(AgentConfig config, String remark) {
        List<String> remarks = new ArrayList<>(config.remarks());
        remarks.add(remark);
        return new AgentConfig(
                config.flows(),
                config.mqttFlows(),
                config.store(),
                config.checkpoints(),
                config.checkpointDays(),
                config.statusSeconds(),
                config.shutdownMillis(),
                config.metrics(),
                config.logLevel(),
                config.logFile(),
                remarks);
    }

    /** Least severity of the log. */
    enum Level {
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }

    private static void remark(List<String> remarks, Members members, List<String> names, String why) {
        List<String> there =
                names.stream().filter(members::has).map(members::name).toList();
        if (!there.isEmpty()) {
            remarks.add(String.join(", ", there) + ": " + why);
        }
    }

    private static Optional<Metrics> metrics(Members members) {
        int port = (int) members.number("metrics.port", 0, 0, 65_535);
        String host = members.text("metrics.host").orElse("127.0.0.1");
        return port == 0 ? Optional.empty() : Optional.of(new Metrics(host, port));
    }

    private static Store store(Members members, Map<String, String> environment) {
        String endpoint = members.text("endpoint")
                .or(() -> Optional.ofNullable(environment.get("MILLRACE_ENDPOINT"))
                        .filter(text -> !text.isBlank()))
                .orElse("127.0.0.1:" + Endpoint.GRPC_PORT);
        try {
            var unused = Endpoint.parseAll(endpoint, Endpoint.GRPC_PORT);
        } catch (IllegalArgumentException e) {
            throw members.wrong(
                    "endpoint", "must be the host:port of a server, not '" + endpoint + "': " + e.getMessage());
        }
        Optional<String> id = members.text("awsAccessKeyId");
        Optional<String> secret = members.text("awsSecretAccessKey");
        if (id.isPresent() != secret.isPresent()) {
            throw members.wrong(
                    id.isPresent() ? "awsSecretAccessKey" : "awsAccessKeyId",
                    "is missing; an access key needs both its ID and its secret");
        }
        Optional<Path> authorities = members.text("tls.ca").map(FileNames::path);
        Optional<Path> certificate = members.text("tls.certificate").map(FileNames::path);
        Optional<Path> key = members.text("tls.key").map(FileNames::path);
        if (certificate.isPresent() != key.isPresent()) {
            throw members.wrong(
                    key.isPresent() ? "tls.certificate" : "tls.key",
                    "is missing; a client certificate needs both tls.certificate and tls.key");
        }
        return new Store(
                endpoint,
                id.flatMap(name -> secret.map(text -> new AccessKey(name, text))),
                members.text("tokenFile").map(FileNames::path),
                new Tls(
                        members.flag("tls", authorities.isPresent() || certificate.isPresent()),
                        authorities,
                        certificate,
                        key));
    }
}
