package io.millrace.client.internal.admin;

import io.millrace.client.RecordDecoding;
import io.millrace.proto.api.v1.Decoding;
import java.util.Optional;

/** Converts decoding settings to and from their message. */
final class DecodingMessages {

    private DecodingMessages() {}

    static Decoding message(RecordDecoding decoding) {
        return Decoding.newBuilder()
                .setRegistryUrl(decoding.registryUrl())
                .setMessage(decoding.message())
                .setUser(decoding.user())
                .setPassword(decoding.password())
                .build();
    }

    static Optional<RecordDecoding> of(boolean isSet, Decoding message) {
        return isSet
                ? Optional.of(new RecordDecoding(
                        message.getRegistryUrl(), message.getUser(), message.getPassword(), message.getMessage()))
                : Optional.empty();
    }
}
