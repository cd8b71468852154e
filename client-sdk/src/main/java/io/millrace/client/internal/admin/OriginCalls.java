package io.millrace.client.internal.admin;

import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.OriginServiceGrpc.OriginServiceStub;
import io.millrace.proto.api.v1.RecordOriginRequest;
import java.time.Duration;

/** The calls of OriginService that the SDK makes. Holds no state. */
public final class OriginCalls extends ServiceCalls<OriginServiceStub> {

    public OriginCalls(BlockingCalls calls, Duration timeout) {
        super(calls, timeout, OriginServiceGrpc::newStub);
    }

    /** Makes the Denies on a stream cover its dead-letter stream, unless the servers are too old for that. */
    public void recordDeadLetters(String source, String destination) {
        try {
            var unused = read(
                    RecordOriginRequest.newBuilder()
                            .setStreamName(destination)
                            .setKind(CopyKind.COPY_KIND_GROUP_DEAD_LETTERS)
                            .setOriginName(source)
                            .build(),
                    OriginServiceStub::recordOrigin);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNSUPPORTED) {
                throw new MillraceException(
                        e.code(),
                        "The dead-letter stream " + destination + " cannot take records of stream " + source + ": "
                                + e.getMessage(),
                        e);
            }
        }
    }
}
