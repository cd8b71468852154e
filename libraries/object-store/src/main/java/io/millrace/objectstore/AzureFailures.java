package io.millrace.objectstore;

import com.azure.core.exception.ClientAuthenticationException;
import com.azure.core.exception.HttpResponseException;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpResponse;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Translates the failures of Azure's SDK for one container into {@link ObjectStoreException}s. The caller's remedies say where a place is
 * configured. Those for credentials are the same everywhere, so they are here.
 */
final class AzureFailures {

    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final HttpHeaderName ERROR_CODE = HttpHeaderName.fromString("x-ms-error-code");
    private static final Set<String> ARCHIVES = Set.of("BlobArchived", "BlobBeingRehydrated");

    private final AzureAccount account;
    private final String container;
    private final Remedies remedies;
    private final Runnable onRejectedKey;

    AzureFailures(AzureAccount account, String container, Remedies remedies, Runnable onRejectedKey) {
        this.account = account;
        this.container = container;
        this.remedies = remedies;
        this.onRejectedKey = onRejectedKey;
    }

    /** Makes a call and translates its failure. The SDK's exceptions have no common class. */
    <T> T translate(Supplier<T> call) {
        try {
            return call.get();
        } catch (ObjectStoreException e) {
            throw e;
        } catch (RuntimeException e) {
            throw e instanceof HttpResponseException rejected
                            && rejected.getResponse() != null
                            && !(e instanceof ClientAuthenticationException)
                    ? rejection(rejected.getResponse(), e)
                    : clientFailure(e);
        }
    }

    /** Returns the error code of a response, or an empty string if it has none. */
    static String code(HttpResponse response) {
        return Objects.requireNonNullElse(response.getHeaderValue(ERROR_CODE), "");
    }

    static boolean isArchived(HttpResponse response) {
        return ARCHIVES.contains(code(response));
    }

    ObjectStoreException rejection(HttpResponse response, @Nullable Throwable cause) {
        int status = response.getStatusCode();
        String code = code(response).isEmpty() ? "status " + status : code(response);
        if (code.equals("ContainerNotFound") || code.equals("ContainerBeingDeleted")) {
            return new ObjectStoreException(
                    Problem.NO_BUCKET,
                    "there is no container '" + container + "' at " + account.endpoint(),
                    remedies,
                    cause);
        }
        if (isArchived(response)) {
            return failure(
                    Problem.ARCHIVED,
                    "blobs in container '" + container + "' are archived (" + code + ")",
                    "rehydrate them first, for example with 'az storage blob set-tier'",
                    cause);
        }
        if (code.startsWith("BlobImmutableDueTo")) {
            return failure(
                    Problem.LOCKED,
                    "an immutability policy or a legal hold of container '" + container
                            + "' forbids deleting or replacing a blob (" + code + ")",
                    "",
                    cause);
        }
        boolean withKey = account.credential() == AzureAccount.Credential.KEY;
        if (withKey && status == FORBIDDEN) {
            onRejectedKey.run();
        }
        if (status == UNAUTHORIZED || code.equals("AuthenticationFailed") || (withKey && status == FORBIDDEN)) {
            return failure(
                    Problem.BAD_CREDENTIALS,
                    account.endpoint() + " does not accept the credentials (" + code + ")",
                    "check this machine's clock and the account's firewall, and " + credentialRemedy(account),
                    cause);
        }
        if (status == FORBIDDEN) {
            return failure(
                    Problem.DENIED,
                    "access to container '" + container + "' at " + account.endpoint() + " is denied (" + code + ")",
                    "give the identity the role Storage Blob Data Contributor, and check the account's firewall",
                    cause);
        }
        return new ObjectStoreException(
                // A copy whose response was lost may still be running.
                code.equals("PendingCopyOperation") ? Problem.BUSY : Problem.ofStatus(status),
                account.endpoint() + " rejected a request for container '" + container + "': " + code,
                cause);
    }

    private ObjectStoreException clientFailure(RuntimeException e) {
        Throwable root = e;
        boolean ofIdentity = false;
        Throwable network = null;
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ObjectStoreException ours) {
                return ours;
            }
            if (cause instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            ofIdentity |= cause instanceof ClientAuthenticationException
                    || cause.getClass().getName().startsWith("com.microsoft.aad.");
            if (network == null && (cause instanceof IOException || cause instanceof TimeoutException)) {
                network = cause;
            }
            root = cause;
        }
        if (ofIdentity) {
            return failure(
                    Problem.NO_CREDENTIALS,
                    "the identity got no token for " + account.endpoint() + " (" + describe(root) + ")",
                    credentialRemedy(account),
                    e);
        }
        return network != null
                ? new ObjectStoreException(
                        Problem.NO_RESPONSE,
                        "no response from " + account.endpoint() + " (" + describe(network) + ")",
                        remedies,
                        e)
                : new ObjectStoreException(account.endpoint() + ": " + describe(root), e);
    }

    private static String describe(Throwable failure) {
        return failure.getClass().getSimpleName()
                + (failure.getMessage() == null
                        ? ""
                        : ": " + failure.getMessage().lines().findFirst().orElse(""));
    }

    static String credentialRemedy(AzureAccount account) {
        return switch (account.credential()) {
            case KEY ->
                "put the account key into "
                        + account.keyFile().map(String::valueOf).orElse("AZURE_STORAGE_KEY")
                        + ", or choose ?credential=workload-identity or ?credential=managed-identity in the place";
            case WORKLOAD_IDENTITY ->
                "give the pod the label azure.workload.identity/use=true, and its service account a federated identity"
                        + " with the annotation azure.workload.identity/client-id";
            case MANAGED_IDENTITY ->
                "assign an identity to this machine, and set AZURE_CLIENT_ID if it is a user-assigned one";
        };
    }

    private static ObjectStoreException failure(
            Problem problem, String description, String remedy, @Nullable Throwable cause) {
        return new ObjectStoreException(problem, description, same -> remedy, cause);
    }
}
