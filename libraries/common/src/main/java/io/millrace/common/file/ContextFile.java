package io.millrace.common.file;

import io.millrace.common.net.Endpoint;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/** Parses and checks the file of a {@link ClusterContext}. Its errors quote no value that may be a misplaced secret. */
final class ContextFile {

    private static final String ENDPOINT = "endpoint";
    private static final String KEY_ID = "access-key-id";
    private static final String SECRET_FILE = "secret-access-key-file";
    private static final String TOKEN_FILE = "token-file";
    private static final String TLS = "tls";
    private static final String TLS_CA = "tls-ca";
    private static final String TLS_CERT = "tls-cert";
    private static final String TLS_KEY = "tls-key";
    private static final List<String> KEYS =
            List.of(ENDPOINT, KEY_ID, SECRET_FILE, TOKEN_FILE, TLS, TLS_CA, TLS_CERT, TLS_KEY);

    private final Path file;
    private final Map<String, String> values = new HashMap<>();

    ContextFile(Path file, String text) {
        this.file = file;
        for (NodeTuple entry : entries(text)) {
            String key = text(entry.getKeyNode()).toLowerCase(Locale.ROOT);
            String line = "line " + (entry.getKeyNode().getStartMark().getLine() + 1) + ": ";
            if (!KEYS.contains(key)) {
                throw invalid(line + "'" + key + "' is not a key of a context. Use " + String.join(", ", KEYS) + ".");
            }
            String value = key.equals(ENDPOINT) && entry.getValueNode() instanceof SequenceNode list
                    ? list.getValue().stream().map(ContextFile::text).collect(Collectors.joining(","))
                    : text(entry.getValueNode());
            if (value.isEmpty()) {
                throw invalid(line + key + " needs one value. Add it, or remove the line.");
            }
            if (values.put(key, value) != null) {
                throw invalid(line + key + " is set twice. Remove one of the lines.");
            }
        }
    }

    ClusterContext context(String name) {
        if (!values.containsKey(ENDPOINT)) {
            throw invalid("it has no endpoint. Add a line such as 'endpoint: HOST:PORT'.");
        }
        require(KEY_ID, SECRET_FILE);
        require(SECRET_FILE, KEY_ID);
        require(TLS_CERT, TLS_KEY);
        require(TLS_KEY, TLS_CERT);
        if (values.containsKey(KEY_ID) && values.containsKey(TOKEN_FILE)) {
            throw invalid("it has both " + KEY_ID + " and " + TOKEN_FILE + ". Remove one of them.");
        }
        return new ClusterContext(
                name,
                file,
                endpoints(),
                Optional.ofNullable(values.get(KEY_ID)),
                path(SECRET_FILE),
                path(TOKEN_FILE),
                tls(),
                path(TLS_CA),
                path(TLS_CERT),
                path(TLS_KEY));
    }

    private List<NodeTuple> entries(String text) {
        Node root;
        try {
            root = new Yaml(new LoaderOptions()).compose(new StringReader(text));
        } catch (MarkedYAMLException e) {
            throw invalid("line " + (e.getProblemMark().getLine() + 1) + " is not valid YAML: " + e.getProblem());
        } catch (YAMLException e) {
            throw invalid("it is not valid YAML: " + e.getMessage());
        }
        if (root instanceof MappingNode mapping) {
            return mapping.getValue();
        }
        throw invalid("it has no keys. Write lines such as 'endpoint: HOST:PORT', with a space after the first colon.");
    }

    private static String text(Node node) {
        return node instanceof ScalarNode scalar ? scalar.getValue().strip() : "";
    }

    private void require(String key, String other) {
        if (values.containsKey(key) && !values.containsKey(other)) {
            throw invalid(key + " also needs " + other + ". Add it.");
        }
    }

    private List<Endpoint> endpoints() {
        try {
            return Endpoint.parseAll(values.getOrDefault(ENDPOINT, ""), Endpoint.GRPC_PORT);
        } catch (IllegalArgumentException e) {
            throw invalid(ENDPOINT + ": " + e.getMessage());
        }
    }

    private boolean tls() {
        boolean implied = values.containsKey(TLS_CA) || values.containsKey(TLS_CERT);
        String value = values.getOrDefault(TLS, Boolean.toString(implied));
        if (value.equalsIgnoreCase("true")) {
            return true;
        }
        if (!value.equalsIgnoreCase("false")) {
            throw invalid(TLS + " is '" + value + "'. Use true or false.");
        }
        if (implied) {
            throw invalid(TLS + " is false, but " + (values.containsKey(TLS_CA) ? TLS_CA : TLS_CERT)
                    + " is set. Remove one of them.");
        }
        return false;
    }

    /** A relative path starts at the context's directory, so that the context works from everywhere. */
    private Optional<Path> path(String key) {
        return Optional.ofNullable(values.get(key)).map(text -> {
            Path path = file.resolveSibling(UserPath.of(text));
            if (!Files.exists(path)) {
                throw invalid(
                        key.equals(SECRET_FILE) || key.equals(TOKEN_FILE) || key.equals(TLS_KEY)
                                ? key
                                        + " does not name an existing file. Put the secret into a file, and write its path here."
                                : key + " is " + path + ", which does not exist.");
            }
            return path;
        });
    }

    private IllegalArgumentException invalid(String problem) {
        return new IllegalArgumentException(file + ": " + problem);
    }
}
