package io.millrace.kafka.acl;

import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.admin.AdminRequest;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.ListPasswordsRequest;
import io.millrace.proto.api.v1.ListPasswordsResponse;
import io.millrace.proto.api.v1.PasswordSummary;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Serves the requests about the SCRAM credentials of users. Access keys are neither listed nor deleted, because operators such
 * as Strimzi's try to delete the credentials that they did not create.
 */
final class ScramCredentials {
    private static final Map<ErrorCode, Errors> ERRORS = Map.of(
            ErrorCode.ACCESS_DENIED, Errors.CLUSTER_AUTHORIZATION_FAILED,
            ErrorCode.UNAUTHENTICATED, Errors.CLUSTER_AUTHORIZATION_FAILED,
            ErrorCode.INVALID_ARGUMENT, Errors.UNACCEPTABLE_CREDENTIAL,
            ErrorCode.RESOURCE_NOT_FOUND, Errors.RESOURCE_NOT_FOUND);

    private final Predicate<String> isAccessKey;

    /** What a request changes for one user. Mechanisms have Kafka's numbers. */
    private record Changes(String user, List<Byte> removed, List<ScramCredentialUpsertion> set) {
        Changes(String user) {
            this(user, new ArrayList<>(), new ArrayList<>());
        }
    }

    ScramCredentials(Predicate<String> isAccessKey) {
        this.isAccessKey = isAccessKey;
    }

    CompletableFuture<DescribeUserScramCredentialsResponseData> describe(
            RequestContext context, DescribeUserScramCredentialsRequestData request) {
        Set<String> users = new LinkedHashSet<>();
        if (request.users() != null) {
            request.users().forEach(user -> users.add(user.name()));
        }
        return new AdminRequest(context)
                .call(AccessServiceGrpc.getListPasswordsMethod(), ListPasswordsRequest.getDefaultInstance())
                .thenApply(found -> describe(users, found))
                .exceptionally(failure -> {
                    ApiError error = error(failure);
                    return new DescribeUserScramCredentialsResponseData()
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message())
                            .setResults(users.stream()
                                    .map(user -> described(user, error))
                                    .toList());
                });
    }

    private static DescribeUserScramCredentialsResponseData describe(Set<String> users, ListPasswordsResponse found) {
        Map<String, DescribeUserScramCredentialsResult> all = new LinkedHashMap<>();
        for (PasswordSummary password : found.getPasswordsList()) {
            all.computeIfAbsent(password.getUser(), user -> described(user, ApiError.NONE))
                    .credentialInfos()
                    .add(new CredentialInfo()
                            .setMechanism(ScramMechanism.named(password.getMechanism())
                                    .kafkaType())
                            .setIterations(password.getIterations()));
        }
        ApiError missing = new ApiError(Errors.RESOURCE_NOT_FOUND, "The user has no password.");
        Set<String> wanted = users.isEmpty() ? all.keySet() : users;
        return new DescribeUserScramCredentialsResponseData()
                .setErrorMessage(null)
                .setResults(wanted.stream()
                        .map(user -> all.getOrDefault(user, described(user, missing)))
                        .toList());
    }

    private static DescribeUserScramCredentialsResult described(String user, ApiError error) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    CompletableFuture<AlterUserScramCredentialsResponseData> alter(
            RequestContext context, AlterUserScramCredentialsRequestData data) {
        Map<String, Changes> byUser = new LinkedHashMap<>();
        data.deletions()
                .forEach(it -> byUser.computeIfAbsent(it.name(), Changes::new)
                        .removed()
                        .add(it.mechanism()));
        data.upsertions()
                .forEach(it ->
                        byUser.computeIfAbsent(it.name(), Changes::new).set().add(it));
        AdminRequest request = new AdminRequest(context);
        return request.each(
                        byUser.values(),
                        changes -> request.call(AccessServiceGrpc.getAlterPasswordsMethod(), call(context, changes))
                                .thenApply(done -> altered(changes, ApiError.NONE)),
                        (changes, failure) -> altered(changes, error(failure)))
                .thenApply(results -> new AlterUserScramCredentialsResponseData().setResults(results));
    }

    private AlterPasswordsRequest call(RequestContext context, Changes changes) {
        AlterPasswordsRequest.Builder call = AlterPasswordsRequest.newBuilder().setUser(changes.user());
        Set<ScramMechanism> named = EnumSet.noneOf(ScramMechanism.class);
        changes.removed().forEach(type -> call.addRemove(mechanism(type, named).saslName()));
        for (ScramCredentialUpsertion given : changes.set()) {
            ScramMechanism mechanism = mechanism(given.mechanism(), named);
            if (given.saltedPassword().length != mechanism.keyBytes()) {
                throw Errors.UNACCEPTABLE_CREDENTIAL.exception("The salted password has "
                        + given.saltedPassword().length + " bytes, but it needs " + mechanism.keyBytes() + ".");
            }
            call.addSet(mechanism.ofSaltedPassword(given.saltedPassword(), given.salt(), given.iterations()));
        }
        // Tools take "not found" for a successful deletion, so it is never the response for a key that still works.
        if (context.allows(AccessServiceGrpc.getAlterPasswordsMethod(), call.build())
                && isAccessKey.test(changes.user())) {
            throw Errors.UNACCEPTABLE_CREDENTIAL.exception(
                    "This name is the ID of an access key. Manage it with `millrace access-key`.");
        }
        return call.build();
    }

    private static ScramMechanism mechanism(byte type, Set<ScramMechanism> named) {
        ScramMechanism mechanism = ScramMechanism.ofKafkaType(type)
                .orElseThrow(() -> Errors.UNSUPPORTED_SASL_MECHANISM.exception(
                        "There is no mechanism " + type + "; use SCRAM-SHA-256 or SCRAM-SHA-512."));
        if (!named.add(mechanism)) {
            throw Errors.DUPLICATE_RESOURCE.exception(
                    "The request changes " + mechanism.saslName() + " twice; name it once.");
        }
        return mechanism;
    }

    private static AlterUserScramCredentialsResult altered(Changes changes, ApiError error) {
        return new AlterUserScramCredentialsResult()
                .setUser(changes.user())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private static ApiError error(Throwable failure) {
        return AdminRequest.error(GrpcErrors.unwrap(failure), ERRORS);
    }
}
