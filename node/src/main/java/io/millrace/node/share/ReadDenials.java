package io.millrace.node.share;

import io.millrace.proto.api.v1.Caller;

/** Says who is kept from a stream's records by a Deny. Thread-safe. */
@FunctionalInterface
public interface ReadDenials {

    /** The answer before the policies are known. */
    ReadDenials ALL = (caller, stream) -> true;

    boolean isDenied(Caller caller, String stream);
}
