package io.millrace.deploy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** {@code kubectl kustomize}, which needs no cluster. */
final class Kubectl {

    private Kubectl() {}

    /** The objects of an overlay, such as {@code dev}. */
    static List<Manifest> overlay(String name) {
        return Manifest.all(render(Path.of("k8s/overlays", name)));
    }

    /** The manifests of a kustomization. */
    static String render(Path kustomization) {
        try {
            return Command.run("kubectl", "kustomize", kustomization.toString());
        } catch (IOException e) {
            throw new AssertionError("cannot render " + kustomization, e);
        }
    }
}
