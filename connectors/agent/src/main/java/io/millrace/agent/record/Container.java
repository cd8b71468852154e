package io.millrace.agent.record;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The Kubernetes container that a log file belongs to. */
record Container(String namespace, String pod, String name) {

    /** {@code /var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log}, and the rotated files beside it. */
    private static final Pattern POD_FILE =
            Pattern.compile("/(?<namespace>[^/_]+)_(?<pod>[^/_]+)_[^/_]+/(?<name>[^/]+)/\\d+\\.log[^/]*$");

    /** {@code /var/log/containers/POD_NAMESPACE_CONTAINER-ID.log}. */
    private static final Pattern LINK =
            Pattern.compile("/(?<pod>[^/_]+)_(?<namespace>[^/_]+)_(?<name>[^/_]+)-[0-9a-f]+\\.log[^/]*$");

    /** The result is empty if the kubelet did not name the file. */
    static Optional<Container> of(String path) {
        Matcher names = POD_FILE.matcher(path);
        boolean isKnown = names.find() || names.usePattern(LINK).reset().find();
        return isKnown
                ? Optional.of(new Container(names.group("namespace"), names.group("pod"), names.group("name")))
                : Optional.empty();
    }
}
