package io.millrace.controller.access;

import com.google.protobuf.UnknownFieldSet;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.controller.access.command.QuotaCommands;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.proto.api.v1.AlterClientQuotaRequest;
import io.millrace.proto.api.v1.AlterClientQuotaResponse;
import io.millrace.proto.api.v1.AlterQuotaRequest;
import io.millrace.proto.api.v1.AlterQuotaResponse;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.DescribeQuotasRequest;
import io.millrace.proto.api.v1.DescribeQuotasResponse;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.QuotaState;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** The quota methods of AccessService. Handlers do not block. */
final class QuotaCalls {

    private static final int MAX_NAME_BYTES = 512;

    private final AdminBackend backend;

    QuotaCalls(AdminBackend backend) {
        this.backend = backend;
    }

    CompletableFuture<AlterQuotaResponse> alter(AlterQuotaRequest request) {
        Quota change = request.getQuota().toBuilder()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                .build();
        checkRates(change.getWriteBytesPerSecond(), change.getReadBytesPerSecond());
        if (change.getMaxConnections() < 0 || change.getMaxStreams() < 0 || change.getMaxGroups() < 0) {
            throw invalid("A number of connections, streams or groups must be at least 1, or 0 to remove the limit.");
        }
        String identity = change.hasUser() ? checkedIdentity(change.getUser()) : UserQuotas.DEFAULT;
        AlterQuotaResponse response = AlterQuotaResponse.getDefaultInstance();
        return request.getValidateOnly()
                ? CompletableFuture.completedFuture(response)
                : backend.propose(QuotaCommands.alter(identity, change)).thenApply(done -> response);
    }

    CompletableFuture<AlterClientQuotaResponse> alterClient(AlterClientQuotaRequest request) {
        ClientQuota.Builder change =
                request.getQuota().toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
        checkRates(change.getWriteBytesPerSecond(), change.getReadBytesPerSecond());
        int length = change.getClientIdBytes().size();
        if (change.hasClientId() && (length == 0 || length > ClientQuotas.MAX_ID_BYTES)) {
            throw invalid("The client ID has " + length + " bytes. Use 1 to " + ClientQuotas.MAX_ID_BYTES
                    + ", or set the default for client IDs.");
        }
        if (!change.getDefaultUser()) {
            change.clearDefaultUser();
        }
        String identity = change.hasUser()
                ? checkedIdentity(change.getUser())
                : change.getDefaultUser() ? UserQuotas.DEFAULT : ClientQuotas.ALL_USERS;
        AlterClientQuotaResponse response = AlterClientQuotaResponse.getDefaultInstance();
        return request.getValidateOnly()
                ? CompletableFuture.completedFuture(response)
                : backend.propose(QuotaCommands.alter(identity, change.build())).thenApply(done -> response);
    }

    private static void checkRates(long write, long read) {
        if (write < 0 || read < 0) {
            throw invalid("A rate must be between 1 and " + Long.MAX_VALUE + " bytes per second, or 0 to remove it.");
        }
    }

    private static String checkedIdentity(String user) {
        int length = user.getBytes(StandardCharsets.UTF_8).length;
        if (length > MAX_NAME_BYTES) {
            throw invalid("The user's name has " + length + " bytes; the limit is " + MAX_NAME_BYTES + ".");
        }
        return identity(user)
                .orElseThrow(() -> invalid("'" + user + "' does not name one user. Use the name of a user,"
                        + " CN=NAME for a certificate or oidc/ISSUER/NAME for a token, or set the default quota."));
    }

    DescribeQuotasResponse describe(DescribeQuotasRequest request) {
        UserQuotas quotas = backend.image().access().quotas();
        Stream<Quota> found = request.hasUser()
                ? identity(request.getUser()).flatMap(quotas::of).stream()
                : quotas.byIdentity().values().stream().map(QuotaState::getQuota);
        Optional<String> wanted = request.hasUser() ? identity(request.getUser()) : Optional.empty();
        Stream<ClientQuota> ofClients = quotas.clients().byKey().values().stream()
                .filter(state -> !request.hasUser() || wanted.equals(Optional.of(state.getIdentity())))
                .map(ClientQuotaState::getQuota);
        return DescribeQuotasResponse.newBuilder()
                .addAllQuotas(found.toList())
                .addAllClientQuotas(ofClients.toList())
                .build();
    }

    private static Optional<String> identity(String user) {
        return KafkaUsers.identity(user)
                .filter(identity -> !identity.equals(UserQuotas.DEFAULT) && !identity.startsWith(Callers.GROUP));
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}
