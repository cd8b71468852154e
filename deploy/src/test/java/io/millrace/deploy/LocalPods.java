package io.millrace.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Runs the containers of rendered manifests as local processes, with their commands, environment and secrets. Mount paths become
 * directories, ports become free ports, and the cluster consists of the server {@code millrace-0} alone.
 */
final class LocalPods implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String MAIN = "io.millrace.server.MillraceMain";

    private final Path directory;
    private final List<Manifest> objects;
    private final Map<String, Integer> ports = new HashMap<>();
    private final List<Program> programs = new ArrayList<>();

    LocalPods(Path directory, List<Manifest> objects) throws IOException {
        this.directory = directory;
        this.objects = objects;
        BackgroundFailures.watchLogs(directory);
        Path bin = Files.createDirectories(directory.resolve("bin"));
        Path options = Files.writeString(
                directory.resolve("java-options"),
                "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp \"" + System.getProperty("java.class.path") + '"');
        String java = Path.of(System.getProperty("java.home"), "bin", "java") + " @" + options;
        script(bin.resolve("millrace"), "exec " + java + " " + MAIN + " \"$@\"");
        // The last -cp wins, so the image's class path is dropped.
        script(bin.resolve("java"), "while [ \"$1\" != -cp ]; do shift; done; shift 2; exec " + java + " \"$@\"");
    }

    static void script(Path file, String body) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + body + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** The local port that replaces a port of the pod. */
    int port(int inPod) {
        return ports.computeIfAbsent(String.valueOf(inPod), unused -> TestPorts.next());
    }

    /** The directory that replaces a volume. */
    Path volume(String name) {
        return directory.resolve("volumes").resolve(name);
    }

    PodTemplate server() {
        return new PodTemplate(Manifest.find(objects, "StatefulSet", "millrace"), "millrace-0");
    }

    /** Runs the server's init containers, starts it, and waits until it is ready. */
    Program startServer(Map<String, String> settings) throws IOException {
        PodTemplate pod = server();
        for (Map<?, ?> init : Manifest.each(pod.spec(), "initContainers").toList()) {
            succeeds(start(pod, init, command(init), Map.of()));
        }
        Program server = start(pod, pod.container(), command(pod.container()), settings);
        Await.until("the server is ready", TIMEOUT, () -> !server.isAlive() || isReady(), server::logTail);
        assertThat(server.isAlive()).as(server.logTail()).isTrue();
        return server;
    }

    private boolean isReady() {
        try {
            URI probe = URI.create("http://127.0.0.1:" + port(7402) + "/health/ready");
            return ((HttpURLConnection) probe.toURL().openConnection()).getResponseCode() == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    /** Runs the container of a job to its successful end, and returns its output. */
    String run(Manifest job) throws IOException {
        PodTemplate pod = new PodTemplate(job, job.name());
        return succeeds(start(pod, pod.container(), command(pod.container()), Map.of()));
    }

    /** Runs a command as {@code kubectl exec} does in the server's container, and returns its output. */
    String exec(String... command) throws IOException {
        return succeeds(start(server(), server().container(), List.of(command), Map.of()));
    }

    static String succeeds(Program program) {
        assertThat(program.exitCode(TIMEOUT)).as(program.logTail()).isZero();
        return program.output();
    }

    static List<String> command(Map<?, ?> container) {
        List<String> command = new ArrayList<>(
                container.containsKey("command") ? PodTemplate.strings(container.get("command")) : List.of("millrace"));
        if (container.containsKey("args")) {
            command.addAll(PodTemplate.strings(container.get("args")));
        }
        return command;
    }

    /** @param overrides variables that replace those of the container */
    Program start(PodTemplate pod, Map<?, ?> container, List<String> command, Map<String, String> overrides)
            throws IOException {
        Map<String, String> paths = mount(pod, container);
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("MILLRACE_DATA_DIR", "/var/lib/millrace/data");
        variables.put("MILLRACE_DATA_SHARED_DISK", "true");
        // This is the default on any address but loopback.
        variables.put("MILLRACE_SECURITY_AUTHENTICATION", "required");
        variables.putAll(pod.environment(
                container, reference -> secret(Manifest.at(reference, "name")).get(Manifest.at(reference, "key"))));
        variables.putAll(overrides);
        variables.remove("JDK_JAVA_OPTIONS");
        variables.replaceAll((name, value) -> local(value, paths));
        variables.replaceAll((name, value) -> name.matches("MILLRACE_.*_PORT") && !value.equals("0")
                ? String.valueOf(port(Integer.parseInt(value)))
                : value);
        variables.putIfAbsent("MILLRACE_GATEWAY_PORT", String.valueOf(port(4567)));
        variables.put("MILLRACE_LISTEN_GRPC_PORT", String.valueOf(port(7400)));
        variables.put("MILLRACE_LISTEN_RAFT_PORT", String.valueOf(port(7401)));
        variables.put("MILLRACE_LISTEN_ADMIN_PORT", String.valueOf(port(7402)));
        variables.put("MILLRACE_CLUSTER_REPLICATION_FACTOR", "1");
        variables.computeIfPresent("MILLRACE_CLUSTER_CONTROLLERS", (name, all) -> all.substring(0, all.indexOf(',')));
        variables.put("PATH", directory.resolve("bin") + File.pathSeparator + System.getenv("PATH"));

        List<String> line = new ArrayList<>(List.of("env", "-i"));
        variables.forEach((name, value) -> line.add(name + "=" + value));
        command.forEach(word -> line.add(local(word, paths)));
        Program program = Program.start(directory.resolve("program-" + programs.size() + ".log"), directory, line);
        programs.add(program);
        return program;
    }

    private String local(String text, Map<String, String> paths) {
        String local = text.replaceAll("[\\w.-]+\\.svc\\.cluster\\.local", "localhost")
                // This comes first, because a local port can itself be 19090.
                .replace(":19090", ":" + port(9094))
                .replace(":7400", ":" + port(7400))
                .replace(":7401", ":" + port(7401));
        for (Map.Entry<String, String> path : paths.entrySet()) {
            local = local.replace(path.getKey(), path.getValue());
        }
        return local;
    }

    /** Creates the container's volumes, and returns their directories by mount path. */
    private Map<String, String> mount(PodTemplate pod, Map<?, ?> container) throws IOException {
        Map<String, String> paths = new HashMap<>();
        for (Map<?, ?> mount : Manifest.each(container, "volumeMounts").toList()) {
            Path local = Files.createDirectories(volume(String.valueOf(mount.get("name"))));
            paths.put(String.valueOf(mount.get("mountPath")), local.toString());
        }
        paths.remove("/tmp");
        for (Map<?, ?> volume : Manifest.each(pod.spec(), "volumes").toList()) {
            Path local = Files.createDirectories(volume(String.valueOf(volume.get("name"))));
            Map<String, String> files = Map.of();
            if (volume.containsKey("secret")) {
                files = secret(Manifest.at(volume, "secret", "secretName"));
            } else if (Map.of("name", "kube-root-ca.crt").equals(volume.get("configMap"))) {
                files = Map.of("ca.crt", new TestAuthority("kubernetes").certificate());
            }
            for (Map.Entry<String, String> file : files.entrySet()) {
                if (!Files.exists(local.resolve(file.getKey()))) {
                    Files.writeString(local.resolve(file.getKey()), file.getValue());
                }
            }
        }
        return paths;
    }

    Map<String, String> secret(Object name) {
        Map<String, String> values = new HashMap<>();
        ((Map<?, ?>) Manifest.find(objects, "Secret", name.toString()).at("data"))
                .forEach((key, value) -> values.put(
                        key.toString(), new String(Base64.getMimeDecoder().decode(value.toString()), UTF_8)));
        return values;
    }

    @Override
    public void close() {
        programs.forEach(Program::kill);
    }
}
