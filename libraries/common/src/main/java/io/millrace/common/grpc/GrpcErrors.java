package io.millrace.common.grpc;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.ErrorDetail;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Translates {@link MillraceException} to gRPC status and back. Thread-safe. */
public final class GrpcErrors {

    /** Trailer that carries the {@link ErrorDetail}. */
    public static final Metadata.Key<ErrorDetail> DETAIL =
            Metadata.Key.of("millrace-error-bin", ProtoUtils.metadataMarshaller(ErrorDetail.getDefaultInstance()));

    private static final String VAGUE = "io exception";

    /** gRPC appends the state of the channel to a timeout, including the stack trace of a failed connection attempt. */
    private static final Pattern TIMEOUT = Pattern.compile("(deadline exceeded after \\d+\\.\\d{3})\\d*s\\. ");

    private static final Pattern CONNECT_FAILURE = Pattern.compile("Last Pick Failure=.*?, cause=\\S+: (.*)");

    private GrpcErrors() {}

    /** What a server answers for a failure of any kind. Unknown exceptions become INTERNAL without their text. */
    public static StatusRuntimeException toStatus(Throwable failure) {
        Throwable cause = unwrap(failure);
        if (cause instanceof StatusRuntimeException already) {
            return already;
        }
        MillraceException known = cause instanceof MillraceException e
                ? e
                : new MillraceException(ErrorCode.INTERNAL, "internal error; see the server's log", cause);
        String message =
                Optional.ofNullable(known.getMessage()).orElse(known.code().name());
        ErrorDetail detail = ErrorDetail.newBuilder()
                .setCode(known.code().name())
                .setMessage(message)
                .setRetryAfterMillis((int) Math.min(known.retryAfter().toMillis(), Integer.MAX_VALUE))
                .setLeaderEndpoint(known.leaderEndpoint().orElse(""))
                .setReason(known.reason().orElse(""))
                .build();
        Metadata trailers = new Metadata();
        trailers.put(DETAIL, detail);
        return Status.Code.valueOf(known.code().grpcStatus())
                .toStatus()
                .withDescription(message)
                .withCause(known)
                .asRuntimeException(trailers);
    }

    /** What a client makes of a failed call. */
    public static MillraceException fromStatus(Throwable failure) {
        Throwable cause = unwrap(failure);
        if (cause instanceof MillraceException already) {
            return already;
        }
        ErrorDetail detail = detail(cause);
        if (detail != null) {
            MillraceException e = new MillraceException(code(detail.getCode()), detail.getMessage(), cause)
                    .withRetryAfter(Duration.ofMillis(detail.getRetryAfterMillis()));
            if (!detail.getReason().isEmpty()) {
                e = e.withReason(detail.getReason());
            }
            return detail.getLeaderEndpoint().isEmpty() ? e : e.withLeaderEndpoint(detail.getLeaderEndpoint());
        }
        Status status = Status.fromThrowable(cause);
        return new MillraceException(codeOf(status.getCode()), reason(status), cause);
    }

    /** Why the transport failed. Where it says no more than "io exception", the first cause does, on one line. */
    public static String reason(Status status) {
        String text = Optional.ofNullable(status.getDescription())
                .orElse(status.getCode().name());
        Matcher timeout = TIMEOUT.matcher(text);
        if (timeout.find()) {
            Matcher failure = CONNECT_FAILURE.matcher(text);
            return timeout.group(1) + "s" + (failure.find() ? " (" + withoutSystemCall(failure.group(1)) + ")" : "");
        }
        if (!text.startsWith(VAGUE)) {
            return text;
        }
        String reason = VAGUE;
        for (@Nullable Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            reason = Optional.ofNullable(cause.getMessage()).orElse(reason);
        }
        return withoutSystemCall(reason.lines().findFirst().orElse(VAGUE));
    }

    private static String withoutSystemCall(String reason) {
        return reason.replaceFirst("^finishConnect[^:]*: ", "");
    }

    /** True when a Millrace server has refused the call itself, and not the transport or an unknown fault. */
    public static boolean isTyped(Throwable failure) {
        Throwable cause = unwrap(failure);
        return cause instanceof MillraceException || detail(cause) != null;
    }

    /** True when there was no connection: the call was not sent, so nothing has come of it. */
    public static boolean isConnectFailure(Throwable failure) {
        for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException || cause instanceof UnknownHostException) {
                return true;
            }
        }
        return false;
    }

    /** The exception behind the wrappers that futures put around it. */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    private static @Nullable ErrorDetail detail(Throwable cause) {
        Metadata trailers = null;
        if (cause instanceof StatusRuntimeException e) {
            trailers = e.getTrailers();
        } else if (cause instanceof StatusException e) {
            trailers = e.getTrailers();
        }
        return trailers == null ? null : trailers.get(DETAIL);
    }

    /** A code by name; INTERNAL for one of a newer server that this version does not know. */
    public static ErrorCode code(String name) {
        try {
            return ErrorCode.valueOf(name);
        } catch (IllegalArgumentException unknown) {
            return ErrorCode.INTERNAL;
        }
    }

    /** For failures that the transport made, not a Millrace server. */
    private static ErrorCode codeOf(Status.Code code) {
        return switch (code) {
            case DEADLINE_EXCEEDED, CANCELLED -> ErrorCode.TIMEOUT;
            case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
            case UNAUTHENTICATED -> ErrorCode.UNAUTHENTICATED;
            case PERMISSION_DENIED -> ErrorCode.ACCESS_DENIED;
            case UNIMPLEMENTED -> ErrorCode.UNSUPPORTED;
            case RESOURCE_EXHAUSTED -> ErrorCode.OVERLOADED;
            default -> ErrorCode.INTERNAL;
        };
    }
}
