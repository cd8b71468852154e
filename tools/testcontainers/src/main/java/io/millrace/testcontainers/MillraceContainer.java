package io.millrace.testcontainers;

import com.github.dockerjava.api.command.InspectContainerResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/**
 * A Millrace server for tests. It serves Kafka, a schema registry, Kinesis, Firehose and SQS on random ports, without
 * authentication. Configure it before {@link #start}, and ask for its addresses afterward. Not thread-safe.
 */
public final class MillraceContainer extends GenericContainer<MillraceContainer> {
    private static final int AWS_PORT = 4567;
    private static final int AWS_TLS_PORT = 4568;
    private static final int GRPC_PORT = 7400;
    private static final int ADMIN_PORT = 7402;
    private static final int CONSOLE_PORT = 7405;
    private static final int REGISTRY_PORT = 8081;
    private static final int KAFKA_PORT = 9092;
    private static final int INTERNAL_KAFKA_PORT = 19092;
    private static final String SETTINGS_FILE = "/tmp/millrace-settings";
    private static final String INIT_DIRECTORY = "/init";
    private static final String DATA_DIRECTORY = "/var/lib/millrace/dev";
    private static final String BUCKETS = "delivered";

    private final Map<String, String> settings = new LinkedHashMap<>();
    private final List<String> commands = new ArrayList<>();
    private final List<String> options = new ArrayList<>();

    /** Creates a container of an image, such as {@code millrace:latest}. */
    public MillraceContainer(String image) {
        this(DockerImageName.parse(image));
    }

    /** Creates a container of an image. */
    public MillraceContainer(DockerImageName image) {
        super(image);
        settings.put("delivery.max-freshness", "1s");
        addExposedPorts(AWS_PORT, AWS_TLS_PORT, GRPC_PORT, ADMIN_PORT, CONSOLE_PORT, REGISTRY_PORT, KAFKA_PORT);
        // A server that lives for minutes gains nothing from the optimizing compiler.
        addEnv("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1 -Xmx1g");
        setWaitStrategy(new ReadyLine().withStartupTimeout(Duration.ofMinutes(2)));
    }

    /** Changes a server setting, such as {@code limits.profile}. An invalid one fails the start. */
    public MillraceContainer withSetting(String key, String value) {
        settings.put(key, value);
        return this;
    }

    /**
     * Adds a {@code millrace} command, such as {@code stream create orders}, that must succeed before the container is
     * ready. It can name a file that was copied to {@code /init} as {@code ./NAME}.
     */
    public MillraceContainer withInitCommand(String command) {
        commands.add(command);
        return this;
    }

    /**
     * Names a handler for Firehose's transformations and for event source mappings.
     *
     * @param url such as {@code http://handler:8080/} for a container on the same network
     */
    public MillraceContainer withFunction(String name, String url) {
        options.add("--function=" + name + "=" + url);
        return this;
    }

    /** Lets deliveries and functions call a host, such as the network alias of another container, on any port. */
    public MillraceContainer withAllowedHost(String host) {
        options.add("--allow-host=" + host);
        return this;
    }

    /** Returns Kafka's {@code bootstrap.servers} for the test itself. */
    public String getBootstrapServers() {
        return address(KAFKA_PORT);
    }

    /** Returns Kafka's {@code bootstrap.servers} for other containers on the same network. With a network, it is known before the start. */
    public String getInternalBootstrapServers() {
        List<String> aliases = getNetworkAliases();
        String host = getNetwork() != null && !aliases.isEmpty()
                ? aliases.get(aliases.size() - 1)
                : getCurrentContainerInfo()
                        .getNetworkSettings()
                        .getNetworks()
                        .values()
                        .iterator()
                        .next()
                        .getIpAddress();
        return host + ":" + INTERNAL_KAFKA_PORT;
    }

    /** Returns the value of {@code schema.registry.url}. */
    public String getSchemaRegistryUrl() {
        return "http://" + address(REGISTRY_PORT);
    }

    /** Returns the endpoint of Kinesis, Firehose and SQS, which accepts any credentials. */
    public URI getAwsEndpoint() {
        return URI.create("http://" + address(AWS_PORT));
    }

    /** Returns the same endpoint with HTTPS, which the KPL needs. */
    public URI getAwsTlsEndpoint() {
        return URI.create("https://" + address(AWS_TLS_PORT));
    }

    /** Returns the certificate of {@link #getAwsTlsEndpoint} in PEM format. It is valid for localhost and 127.0.0.1. */
    public String getCertificate() {
        return copyFileFromContainer(
                DATA_DIRECTORY + "/dev-certificate.pem",
                in -> new String(in.readAllBytes(), StandardCharsets.US_ASCII));
    }

    /** Returns the objects that have been delivered to a bucket so far, in the order of their keys. */
    public SortedMap<String, byte[]> getDeliveredObjects(String bucket) {
        try (InputStream archive = getDockerClient()
                .copyArchiveFromContainerCmd(getContainerId(), DATA_DIRECTORY + "/" + BUCKETS)
                .exec()) {
            return DeliveredObjects.in(archive, BUCKETS + "/" + bucket + "/");
        } catch (IOException e) {
            throw new UncheckedIOException("The bucket " + bucket + " cannot be copied from the container.", e);
        }
    }

    /** Returns the {@code host:port} for Millrace's own SDK and command line. */
    public String getEndpoint() {
        return address(GRPC_PORT);
    }

    /** Returns the address of the web console. */
    public String getConsoleUrl() {
        return "http://" + address(CONSOLE_PORT);
    }

    @Override
    protected void configure() {
        List<String> command =
                new ArrayList<>(List.of("dev", "--await-settings", SETTINGS_FILE, "--init", INIT_DIRECTORY));
        command.add("--data=" + DATA_DIRECTORY);
        command.addAll(options);
        settings.forEach((key, value) -> command.add("--set=" + key + "=" + value));
        setCommand(command.toArray(String[]::new));
    }

    /** Docker has chosen the ports by now, and the server waits to hear of them. */
    @Override
    protected void containerIsStarting(InspectContainerResponse container) {
        copyFileToContainer(Transferable.of(String.join("\n", commands)), INIT_DIRECTORY + "/commands.millrace");
        copyFileToContainer(
                Transferable.of(String.join(
                        "\n",
                        "kafka.advertised-address=" + getBootstrapServers(),
                        "kafka.external-port=" + INTERNAL_KAFKA_PORT,
                        "kafka.external-address=" + getInternalBootstrapServers(),
                        "console.url=" + getConsoleUrl(),
                        "end\n")),
                SETTINGS_FILE);
    }

    private String address(int port) {
        String host = getHost();
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + getMappedPort(port);
    }
}
