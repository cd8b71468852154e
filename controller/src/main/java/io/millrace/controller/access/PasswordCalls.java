package io.millrace.controller.access;

import com.google.protobuf.UnknownFieldSet;
import io.millrace.access.StoredPasswords;
import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.controller.access.command.PasswordCommands;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.proto.api.v1.AlterPasswordsRequest;
import io.millrace.proto.api.v1.AlterPasswordsResponse;
import io.millrace.proto.api.v1.ListPasswordsResponse;
import io.millrace.proto.api.v1.ScramCredential;
import io.millrace.proto.storage.v1.AlterPasswordsCommand;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.PasswordState;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The password methods of AccessService. Handlers do not block. */
final class PasswordCalls {
    private final AdminBackend backend;
    private final Supplier<SealingKeys> sealing;
    private final RandomSource random;

    PasswordCalls(AdminBackend backend, Supplier<SealingKeys> sealing, RandomSource random) {
        this.backend = backend;
        this.sealing = sealing;
        this.random = random;
    }

    CompletableFuture<AlterPasswordsResponse> alter(AlterPasswordsRequest request) {
        check(request);
        String identity = KafkaUsers.user(request.getUser()).orElse(Callers.USER + request.getUser());
        AlterPasswordsResponse response = AlterPasswordsResponse.getDefaultInstance();
        // Operators write the same credentials again and again.
        if (request.getRemoveCount() == 0
                && !request.getRemoveAll()
                && request.getSetList().stream().allMatch(it -> isStored(identity, it))) {
            return CompletableFuture.completedFuture(response);
        }
        AlterPasswordsCommand.Builder command = AlterPasswordsCommand.newBuilder()
                .setUser(identity.substring(Callers.USER.length()))
                .addAllRemove(request.getRemoveList())
                .setRemoveAll(request.getRemoveAll());
        for (ScramCredential given : request.getSetList()) {
            ScramCredential credential = given.toBuilder()
                    .setUnknownFields(UnknownFieldSet.getDefaultInstance())
                    .build();
            command.addSet(StoredPasswords.seal(identity, credential, sealing.get(), random));
        }
        return backend.propose(PasswordCommands.alter(command.build())).thenApply(done -> response);
    }

    private boolean isStored(String identity, ScramCredential credential) {
        return StoredPasswords.find(backend.image().access(), identity, credential.getMechanism())
                .flatMap(stored -> StoredPasswords.open(identity, stored, sealing.get()))
                .equals(Optional.of(credential));
    }

    private static void check(AlterPasswordsRequest request) {
        if (request.getSetCount() > 0 && KafkaUsers.user(request.getUser()).isEmpty()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "'" + QuotedText.shortened(request.getUser(), 200) + "' cannot have a password; "
                            + KafkaUsers.USER_NAMES + ".");
        }
        request.getSetList().forEach(ScramMechanism::check);
        Set<ScramMechanism> named = EnumSet.noneOf(ScramMechanism.class);
        Stream.concat(
                        request.getSetList().stream().map(ScramCredential::getMechanism),
                        request.getRemoveList().stream())
                .forEach(mechanism -> {
                    if (!named.add(ScramMechanism.named(mechanism))) {
                        throw new MillraceException(
                                ErrorCode.INVALID_ARGUMENT,
                                "The request changes " + mechanism + " twice; name it once.");
                    }
                });
    }

    ListPasswordsResponse list() {
        ListPasswordsResponse.Builder response = ListPasswordsResponse.newBuilder();
        for (IdentityState user : backend.image().access().identities().values()) {
            for (PasswordState password : user.getPasswordsList()) {
                response.addPasswordsBuilder()
                        .setUser(KafkaUsers.nameOf(user.getName()))
                        .setMechanism(password.getMechanism())
                        .setIterations(password.getIterations());
            }
        }
        return response.build();
    }
}
