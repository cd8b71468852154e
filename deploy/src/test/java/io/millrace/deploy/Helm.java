package io.millrace.deploy;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** {@code helm template}, which needs no cluster. */
final class Helm {

    static final String CHART = "k8s/helm/millrace";
    static final String DEV = "--values=" + CHART + "/values-dev.yaml";

    private Helm() {}

    /** The objects of the chart. The directory receives the output. */
    static List<Manifest> render(Path directory, String namespace, String... options) {
        return Manifest.all(template(directory, namespace, options).success());
    }

    static ControlPlane.Result template(Path directory, String namespace, String... options) {
        List<String> command = new ArrayList<>(List.of("env", "KUBECONFIG=" + directory.resolve("no-cluster")));
        command.addAll(List.of("helm", "template", "millrace", CHART, "-n", namespace, "--kube-version=1.30.0"));
        command.addAll(List.of(options));
        try (Program helm =
                Program.start(directory.resolve("helm.log"), Path.of("").toAbsolutePath(), command)) {
            return new ControlPlane.Result(helm.exitCode(Await.LIMIT), helm.output());
        }
    }
}
