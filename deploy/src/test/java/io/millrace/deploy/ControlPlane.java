package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** A real etcd, API server and controller manager on loopback. There is no scheduler or kubelet, so pods are created but never run. */
final class ControlPlane implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final Duration POLL = Duration.ofMillis(500);

    /** The end of a command, with its standard output and error. */
    record Result(int status, String output) {
        String success() {
            assertThat(status).as(output).isZero();
            return output;
        }

        String failure() {
            assertThat(status).as(output).isNotZero();
            return output;
        }
    }

    private final Path directory;
    private final int port = TestPorts.next();
    private final List<Program> servers = new ArrayList<>();
    private int commands;

    ControlPlane(Path directory) {
        this.directory = directory;
    }

    void start() throws IOException {
        TestAuthority authority = new TestAuthority("kubernetes");
        Files.writeString(ca(), authority.certificate());
        authority
                .certify("api", Instant.parse("2099-01-01T00:00:00Z"))
                .write(directory.resolve("api.crt"), directory.resolve("api.key"));
        authority
                .certify("tokens", TestAuthority.rsaKeyPair(), Instant.EPOCH, Instant.parse("2099-01-01T00:00:00Z"))
                .write(directory.resolve("tokens.crt"), directory.resolve("tokens.key"));
        Files.writeString(directory.resolve("users.csv"), "test-token,admin,1,system:masters\n");
        Files.writeString(directory.resolve("config"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca.crt}}]
                users: [{name: admin, user: {token: test-token}}]
                """.formatted(port));
        String etcd = "http://127.0.0.1:" + TestPorts.next();
        serve("etcd --data-dir etcd --listen-client-urls " + etcd + " --advertise-client-urls " + etcd
                + " --listen-peer-urls http://127.0.0.1:" + TestPorts.next());
        Program api = serve("kube-apiserver --etcd-servers " + etcd + " --secure-port " + port
                + " --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none"
                + " --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file users.csv"
                + " --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24"
                + " --service-account-issuer https://127.0.0.1:" + port
                + " --service-account-key-file tokens.crt --service-account-signing-key-file tokens.key");
        Await.until(
                "the API server is ready",
                TIMEOUT,
                POLL,
                () -> !api.isAlive() || run("kubectl get --raw /readyz").status() == 0,
                api::logTail);
        assertThat(api.isAlive()).as(api.logTail()).isTrue();
        serve("kube-controller-manager --kubeconfig config --secure-port 0 --leader-elect=false --root-ca-file ca.crt"
                + " --flex-volume-plugin-dir flex --controllers statefulset,daemonset,job,serviceaccount,"
                + "garbagecollector,root-ca-cert-publisher,pvc-protection");
    }

    private Program serve(String line) {
        List<String> command = List.of(line.split(" "));
        Program server = Program.start(directory.resolve(command.get(0) + ".log"), directory, command);
        servers.add(server);
        return server;
    }

    int port() {
        return port;
    }

    Path ca() {
        return directory.resolve("ca.crt");
    }

    /** Runs a shell command in the module's directory. kubectl and helm know only this cluster. */
    Result run(String line) {
        List<String> command = List.of(
                "env",
                "-i",
                "PATH=" + System.getenv("PATH"),
                "HOME=" + directory,
                "KUBECONFIG=" + directory.resolve("config"),
                "sh",
                "-c",
                line);
        try (Program program = Program.start(
                directory.resolve("command-" + commands++ + ".log"), Path.of("").toAbsolutePath(), command)) {
            return new Result(program.exitCode(TIMEOUT), program.output());
        }
    }

    /** Waits until exactly these pods exist, which shows that the namespace's pod security level has admitted them. */
    void awaitPods(String namespace, String... names) {
        List<String> expected = List.of(names);
        await(namespace + " has the pods " + expected, () -> pods(namespace).equals(expected));
    }

    List<String> pods(String namespace) {
        return run("kubectl -n " + namespace + " get pods -o name")
                .success()
                .lines()
                .map(name -> name.substring("pod/".length()))
                .sorted()
                .toList();
    }

    void await(String what, BooleanSupplier condition) {
        Await.until(
                what,
                TIMEOUT,
                POLL,
                condition,
                () -> run("kubectl get pods,events -A").output());
    }

    @Override
    public void close() {
        servers.forEach(Program::kill);
    }
}
