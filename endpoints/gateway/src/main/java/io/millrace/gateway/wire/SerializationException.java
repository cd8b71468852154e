package io.millrace.gateway.wire;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.util.Optional;

/** A body that is not what its encoding or the operation's shapes ask for; HTTP 400. */
public final class SerializationException extends Exception {

    private static final long serialVersionUID = 1L;

    /** The body is not JSON or CBOR at all; AWS gives no reason. */
    SerializationException() {}

    /** A value has another type than its member. */
    SerializationException(String message) {
        super(message);
    }

    /** The body cannot be read on. */
    static SerializationException malformed(IOException cause) {
        return cause instanceof CharacterCodingException
                ? new SerializationException("The request body is not valid UTF-8.")
                : new SerializationException();
    }

    public Optional<String> reason() {
        return Optional.ofNullable(getMessage());
    }
}
