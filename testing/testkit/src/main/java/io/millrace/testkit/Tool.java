package io.millrace.testkit;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Programs of other people that tests drive. */
public enum Tool {
    AWS_CLI("the AWS CLI", "awscli", 0, List.of("aws", "--version")),
    BOTO3("boto3 for Python 3", "python3-boto3", 0, List.of("python3", "-c", "import boto3")),
    /** Tests use the Python beside it, which also needs boto3 and pycurl. */
    CELERY("Celery (.ci/external-tools installs it)", "", 0, List.of("celery", "--version")),
    CHROMIUM("Chromium", "chromium", 0, List.of("chromium", "--version")),
    CONFLUENT_KAFKA(
            "confluent-kafka for Python 3",
            "python3-confluent-kafka",
            0,
            List.of("/usr/bin/python3", "-c", "import confluent_kafka")),
    CURL("curl", "curl", 0, List.of("curl", "--version")),
    DOCKER(
            "a Docker daemon that answers, and gcc",
            "docker.io iptables iproute2 gcc libc6-dev",
            0,
            List.of("docker", "version"),
            List.of("gcc", "--version")),
    GCC("gcc", "gcc libc6-dev", 0, List.of("gcc", "--version")),
    HELM("Helm (.ci/run installs it)", "", 0, List.of("helm", "version")),
    JQ("jq", "jq", 0, List.of("jq", "--version")),
    KAFKA_PYTHON("kafka-python", "python3-kafka", 0, List.of("/usr/bin/python3", "-c", "import kafka")),
    KCAT("kcat", "kcat", 0, List.of("kcat", "-V")),
    /** Debian's is often too old for the fields that deploy/k8s uses. */
    KUBECTL("kubectl 1.27 or newer", "", 27, List.of("kubectl", "version", "--client")),
    KUBERNETES(
            "the Kubernetes 1.30 control plane or newer, and etcd (.ci/external-tools installs them)",
            "",
            30,
            List.of("kube-apiserver", "--version"),
            List.of("kube-controller-manager", "--version")),
    LOGROTATE("logrotate", "logrotate", 0, List.of("logrotate", "--version")),
    /** The broker itself has no option that prints its version and succeeds. */
    MOSQUITTO("Mosquitto", "mosquitto", 0, List.of("sh", "-c", "command -v mosquitto && command -v mosquitto_passwd")),
    MOTO("moto (.ci/external-tools installs it)", "", 0, List.of("moto_server", "--help")),
    MYSQL(
            "MySQL (.ci/external-tools installs it)",
            "",
            0,
            List.of("mysqld", "--version"),
            List.of("mysql", "--version")),
    /** Debian's is too old. */
    NODE(
            "Node.js 26 or newer, with npm (https://nodejs.org)",
            "",
            0,
            List.of("node", "--eval", "process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)"),
            List.of("npm", "--version")),
    /** On macOS, this program is LibreSSL, which lacks options that the tests use. */
    OPENSSL(
            "OpenSSL 3 or newer",
            "openssl",
            0,
            List.of("openssl", "version"),
            List.of("sh", "-c", "openssl version | grep '^OpenSSL [3-9]'")),
    POSTGRESQL("PostgreSQL", "postgresql", 0, LocalPostgres.command("initdb", "--version")),
    PROMETHEUS(
            "Prometheus and promtool",
            "prometheus",
            0,
            List.of("prometheus", "--version"),
            List.of("promtool", "--version")),
    REGISTRY_CLIENT(
            "Confluent's registry client for Python (.ci/external-tools installs it)",
            "",
            0,
            List.of("python3", "-c", "from confluent_kafka.schema_registry import avro, header_schema_id_serializer")),
    PYICEBERG(
            "PyIceberg (.ci/external-tools installs it)",
            "",
            0,
            List.of("python3", "-c", "import pyiceberg, pyarrow, sqlalchemy, psycopg2")),
    SEAWEEDFS("SeaweedFS (.ci/external-tools installs it)", "", 0, List.of("weed", "version")),
    /** Tests look for the provider in {@code plugins} beside its {@code bin}, where conda-forge puts it. */
    TERRAFORM(
            "Terraform with its AWS provider (.ci/external-tools installs both)",
            "",
            5,
            List.of("terraform", "version")),
    VAULT("Vault (.ci/external-tools installs it)", "", 0, List.of("vault", "version"));

    private static final Pattern MINOR = Pattern.compile("v?1\\.(\\d+)");

    private final String description;
    private final String packages;
    private final int leastMinor;
    private final List<List<String>> probes;
    private @Nullable Boolean there;

    /**
     * A tool.
     *
     * @param packages Debian's packages that bring it; empty: none does
     * @param leastMinor 1.x that it has to be at least; 0: any version will do
     * @param probes commands that succeed where it is there
     */
    @SafeVarargs
    Tool(String description, String packages, int leastMinor, List<String>... probes) {
        this.description = description;
        this.packages = packages;
        this.leastMinor = leastMinor;
        this.probes = List.of(probes);
    }

    /** Its first program, as the search path has it. */
    public Path path() {
        return Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> Path.of(directory, probes.get(0).get(0)))
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there is no " + advice()));
    }

    /** Asked once in each process. */
    synchronized boolean isThere() {
        if (there == null) {
            there = probes.stream().allMatch(this::succeeds);
        }
        return there;
    }

    /** Every build machine must have it: Node.js, and whatever a package of Debian brings. */
    boolean isRequiredOnBuildMachine() {
        return this == NODE || !packages.isEmpty();
    }

    /** What is missing and how to get it. */
    String advice() {
        return description + (packages.isEmpty() ? "" : " (sudo apt install " + packages + ")");
    }

    private boolean succeeds(List<String> command) {
        try {
            ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment().put("CHECKPOINT_DISABLE", "1"); // or Terraform asks its makers for a newer version
            Process process = builder.start();
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            Matcher version = MINOR.matcher(output);
            return process.waitFor() == 0
                    && (leastMinor == 0 || (version.find() && Integer.parseInt(version.group(1)) >= leastMinor));
        } catch (IOException notThere) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
