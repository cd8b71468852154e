package io.millrace.objectstore;

import com.azure.core.credential.AzureNamedKeyCredential;
import com.azure.core.credential.TokenCredential;
import com.azure.core.http.HttpClient;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.util.Configuration;
import com.azure.core.util.ConfigurationBuilder;
import com.azure.core.util.ConfigurationSource;
import com.azure.identity.ManagedIdentityCredentialBuilder;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.azure.storage.blob.BlobServiceClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.file.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The client of one {@link AzureAccount}, shared by its containers, so that a token is fetched once and renewed before it expires. It
 * reads no credentials before the first call. Thread-safe.
 */
final class AzureConnection implements StoreConnection {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int ATTEMPTS = 4;
    private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    /** The first version whose listings can start at a name. The SDK's newest one may not have reached every region. */
    private static final BlobServiceVersion VERSION = BlobServiceVersion.V2026_02_06;

    private final AzureAccount account;
    private final Map<String, String> variables;
    private final Duration timeout;
    private final HttpClient http;
    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-azure-"));
    private @Nullable BlobServiceClient client;
    private @Nullable AzureNamedKeyCredential key;

    /**
     * @param variables the environment
     * @param timeout how long the store may be silent
     * @param transport changes the client that sends all requests, including those for tokens
     */
    AzureConnection(
            AzureAccount account,
            Map<String, String> variables,
            Duration timeout,
            UnaryOperator<HttpClient> transport) {
        this.account = account;
        this.variables = variables;
        this.timeout = timeout;
        http = transport.apply(new JdkHttpClientBuilder()
                .executor(threads)
                .connectionTimeout(timeout)
                .responseTimeout(timeout)
                .readTimeout(timeout)
                .writeTimeout(Duration.ZERO)
                .build());
    }

    static StoreConnection open(AzureAccount account) {
        return new AzureConnection(account, System.getenv(), TIMEOUT, UnaryOperator.identity());
    }

    @Override
    public ObjectStore bucket(String name, Remedies remedies) {
        return new AzureObjectStore(
                () -> client().getBlobContainerClient(name),
                timeout,
                new AzureFailures(account, name, remedies, this::reloadKey));
    }

    synchronized BlobServiceClient client() {
        if (client == null) {
            BlobServiceClientBuilder builder = new BlobServiceClientBuilder()
                    .endpoint(account.endpoint().toString())
                    .serviceVersion(VERSION)
                    .httpClient(http)
                    .retryOptions(new RequestRetryOptions(
                            RetryPolicyType.EXPONENTIAL, ATTEMPTS, null, FIRST_PAUSE, MAX_PAUSE, null));
            if (account.credential() == AzureAccount.Credential.KEY) {
                key = new AzureNamedKeyCredential(account.name(), readKey());
                builder.credential(key);
            } else {
                builder.credential(identity());
            }
            client = builder.buildClient();
        }
        return client;
    }

    /** The store has rejected the key, whose file may have a newer one by now. */
    private synchronized void reloadKey() {
        if (key != null) {
            key.update(account.name(), readKey());
        }
    }

    private String readKey() {
        String text = account.keyFile()
                .map(this::read)
                .orElseGet(() -> variable("AZURE_STORAGE_KEY"))
                .strip();
        try {
            if (Base64.getDecoder().decode(text).length > 0) {
                return text;
            }
        } catch (IllegalArgumentException notBase64) {
            // Its message has a character of the key.
        }
        throw missing(
                account.keyFile().map(Path::toString).orElse("AZURE_STORAGE_KEY") + " is not an account key in Base64");
    }

    private String read(Path file) {
        try {
            return TextFile.read(file);
        } catch (IOException e) {
            throw missing("the key-file cannot be read (" + e + ")");
        }
    }

    private TokenCredential identity() {
        ConfigurationSource none = prefix -> Map.of();
        Configuration environment = new ConfigurationBuilder(none, none, prefix -> variables).build();
        if (account.credential() == AzureAccount.Credential.MANAGED_IDENTITY) {
            return new ManagedIdentityCredentialBuilder()
                    .configuration(environment)
                    .httpClient(http)
                    .clientId(variables.get("AZURE_CLIENT_ID"))
                    .build();
        }
        return new WorkloadIdentityCredentialBuilder()
                .configuration(environment)
                .httpClient(http)
                .tokenFilePath(variable("AZURE_FEDERATED_TOKEN_FILE"))
                .tenantId(variable("AZURE_TENANT_ID"))
                .clientId(variable("AZURE_CLIENT_ID"))
                .authorityHost(variables.getOrDefault("AZURE_AUTHORITY_HOST", "https://login.microsoftonline.com/"))
                // The discovery would ask the public cloud about the authority that the operator has chosen.
                .disableInstanceDiscovery()
                .build();
    }

    private String variable(String name) {
        String value = variables.getOrDefault(name, "");
        if (value.isEmpty()) {
            throw missing(name + " is not set");
        }
        return value;
    }

    private ObjectStoreException missing(String reason) {
        return new ObjectStoreException(
                Problem.NO_CREDENTIALS,
                "no credentials for " + account.endpoint() + ", because " + reason,
                problem -> AzureFailures.credentialRemedy(account),
                null);
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
