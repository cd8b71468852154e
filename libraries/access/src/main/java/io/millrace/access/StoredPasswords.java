package io.millrace.access;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.env.RandomSource;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.proto.api.v1.ScramCredential;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.PasswordState;
import java.util.Base64;
import java.util.Optional;

/** Seals and opens the SCRAM credentials of users. Each opens only for the identity that it was sealed for. */
public final class StoredPasswords {
    private StoredPasswords() {}

    /** Returns the password of an identity such as {@code user/alice} for one mechanism. */
    public static Optional<PasswordState> find(AccessRules access, String identity, String mechanism) {
        return access.identity(identity).stream()
                .flatMap(user -> user.getPasswordsList().stream())
                .filter(it -> it.getMechanism().equals(mechanism))
                .findFirst();
    }

    /** Returns a credential as it is stored, with a new UID. */
    public static PasswordState seal(
            String identity, ScramCredential credential, SealingKeys keys, RandomSource random) {
        String text = Base64.getEncoder().encodeToString(credential.toByteArray());
        return PasswordState.newBuilder()
                .setMechanism(credential.getMechanism())
                .setIterations(credential.getIterations())
                .setCredential(OptionCodec.state(keys.seal(identity, text, random)))
                .setUid(random.nextLong())
                .build();
    }

    /** Returns the credential, or empty if none of the keys opens it. */
    public static Optional<ScramCredential> open(String identity, PasswordState password, SealingKeys keys) {
        return keys.open(identity, OptionCodec.sealedSecret(password.getCredential()))
                .map(text -> {
                    try {
                        return ScramCredential.parseFrom(Base64.getDecoder().decode(text));
                    } catch (InvalidProtocolBufferException e) {
                        throw new IllegalStateException("the password of " + identity + " is unreadable", e);
                    }
                });
    }

    /** Returns a user whose passwords are sealed with the current key, as far as they can be opened. */
    public static IdentityState resealed(IdentityState user, SealingKeys keys, RandomSource random) {
        IdentityState.Builder next = user.toBuilder();
        for (PasswordState.Builder password : next.getPasswordsBuilderList()) {
            if (!keys.hasSealed(OptionCodec.sealedSecret(password.getCredential()))) {
                open(user.getName(), password.build(), keys)
                        .ifPresent(credential -> password.setCredential(
                                seal(user.getName(), credential, keys, random).getCredential()));
            }
        }
        return next.build();
    }
}
