package io.millrace.cli.delivery;

import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.SearchDestination;
import io.millrace.client.SearchDestination.Rotation;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Option;

/** The search index that gets the records of a delivery, if one is named. */
final class SearchOptions {

    @Option(
            names = {"--opensearch", "--elasticsearch"},
            paramLabel = "URL",
            description = "Index each record as a document in this OpenSearch cluster, such as "
                    + "https://search.example.com:9200. Records that cannot be indexed go to the bucket.")
    private Optional<String> url = Optional.empty();

    @Option(
            names = "--index",
            paramLabel = "NAME",
            description = "Name of the index (default: the name of the stream).")
    private Optional<String> index = Optional.empty();

    @Option(
            names = "--rotation",
            paramLabel = "TIME",
            description = "Index rotation period: none, hour, day, week or month (default: day).")
    private Optional<Rotation> rotation = Optional.empty();

    @Option(names = "--user", paramLabel = "NAME", description = "User name for the OpenSearch cluster.")
    private Optional<String> user = Optional.empty();

    @Option(
            names = "--access-key-file",
            paramLabel = "FILE",
            description =
                    "File that contains the user's password or, without --user, an API key. Use - for standard input.")
    private Optional<String> accessKeyFile = Optional.empty();

    /** Whether any of them is given. */
    boolean isGiven() {
        return url.isPresent()
                || index.isPresent()
                || rotation.isPresent()
                || user.isPresent()
                || accessKeyFile.isPresent();
    }

    /**
     * Of a new delivery.
     *
     * @param in standard input
     */
    Optional<SearchDestination> destination(String stream, InputStream in) throws IOException {
        if (url.isEmpty()) {
            if (isGiven()) {
                throw CommandFailure.usage(
                        "--index, --rotation, --user and --access-key-file belong to --opensearch URL; give that too");
            }
            return Optional.empty();
        }
        // No index has capital letters.
        SearchDestination usual = new SearchDestination("", stream.toLowerCase(Locale.ROOT), Rotation.DAY, "", "");
        return Optional.of(change(in).apply(usual));
    }

    /**
     * What they change; what is left out stays.
     *
     * @param in standard input
     */
    UnaryOperator<SearchDestination> change(InputStream in) throws IOException {
        Optional<String> accessKey = accessKeyFile.isPresent()
                ? Optional.of(DocumentFile.read(accessKeyFile.get(), in).strip())
                : Optional.empty();
        return present -> new SearchDestination(
                url.orElse(present.url()),
                index.orElse(present.index()),
                rotation.orElse(present.rotation()),
                user.orElse(present.user()),
                accessKey.orElse(present.accessKey()));
    }
}
