package io.millrace.objectstore;

import io.millrace.common.env.RandomSource;
import java.net.URI;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * A storage account of Azure Blob Storage, whose containers are the buckets. This class uses nothing of Azure's SDK.
 *
 * @param endpoint the URL of its blob service
 * @param keyFile the file that has the account key, or empty to use {@code AZURE_STORAGE_KEY}
 */
public record AzureAccount(String name, URI endpoint, Credential credential, Optional<Path> keyFile)
        implements Place.Target {

    private static final Map<String, String> OPTIONS = Map.of(
            "endpoint", "https?://[^?@]+", "credential", "key|workload-identity|managed-identity", "key-file", "/.+");

    /** How Millrace proves its identity. Only the chosen source is asked, so nothing probes the machine's metadata address. */
    public enum Credential {
        KEY,
        WORKLOAD_IDENTITY,
        MANAGED_IDENTITY
    }

    /**
     * Reads an account.
     *
     * @param written the text of a place that names it, which may end in options
     * @throws IllegalArgumentException that says what is wrong and what to write
     */
    public static AzureAccount parse(String name, String written) {
        String shown = "'" + PlaceSyntax.withoutOptions(written) + "'";
        if (!name.matches("[a-z0-9]{3,24}")) {
            throw new IllegalArgumentException(
                    shown + " names no storage account; such a name has 3 to 24 lowercase letters and digits");
        }
        Map<String, String> options = PlaceSyntax.options(
                written,
                OPTIONS,
                "credential=key, workload-identity or managed-identity, key-file=/PATH, endpoint=URL");
        Credential credential = Credential.valueOf(options.getOrDefault("credential", "key")
                .toUpperCase(Locale.ROOT)
                .replace('-', '_'));
        URI endpoint = PlaceSyntax.url(options.getOrDefault("endpoint", "https://" + name + ".blob.core.windows.net")
                        .replaceFirst("/+$", ""))
                .orElseThrow(() -> new IllegalArgumentException(
                        shown + " has no endpoint like https://" + name + ".blob.core.windows.net"));
        if (credential != Credential.KEY && options.containsKey("key-file")) {
            throw new IllegalArgumentException(shown + " has both an identity and a key-file; leave one of them out");
        }
        if (credential != Credential.KEY && !"https".equals(endpoint.getScheme())) {
            throw new IllegalArgumentException(
                    shown + " would send the token of an identity without TLS; use an endpoint with https://");
        }
        return new AzureAccount(
                name,
                endpoint,
                credential,
                Optional.ofNullable(options.get("key-file")).map(Path::of));
    }

    @Override
    public StoreConnection connect(RandomSource random) {
        return connect();
    }

    /** Creates a client. */
    public StoreConnection connect() {
        return AzureConnection.open(this);
    }
}
