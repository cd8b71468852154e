package io.millrace.server.accesslog;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.millrace.access.service.PublicServices;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.ErrorDetail;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes calls into the access log: administrative ones always, calls about records when they are refused, and their sums where they are
 * asked for. Goes behind the question who calls. A call that a server passes on was logged where it came in. Thread-safe.
 */
public final class AccessLogging implements ServerInterceptor {

    private static final Set<String> REFUSALS =
            Set.of(ErrorCode.ACCESS_DENIED.name(), ErrorCode.UNAUTHENTICATED.name());

    private final AccessLog log;
    private final @Nullable DataSums sums;
    private final TimeSource time;

    /** @param sums counts calls about records; null: they are not asked for */
    public AccessLogging(AccessLog log, @Nullable DataSums sums, TimeSource time) {
        this.log = log;
        this.sums = sums;
        this.time = time;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (headers.containsKey(Callers.FORWARDED) || isOfAServer(call.getMethodDescriptor(), headers)) {
            return next.startCall(call, headers);
        }
        Logged<Q, A> logged = new Logged<>(call, Callers.current());
        ServerCall.Listener<Q> handler = next.startCall(logged, headers);
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onMessage(Q message) {
                logged.request = logged.request == null ? (Message) message : logged.request;
                try {
                    super.onMessage(message);
                } catch (RuntimeException e) {
                    logged.ended(GrpcErrors.fromStatus(e).code().name());
                    throw e;
                }
            }
        };
    }

    /**
     * An operator with the cluster's secret cannot be told from a server, so all calls with it are logged, except for those that servers
     * and probes repeat all day. Only a server names itself as the caller in a header.
     */
    private static boolean isOfAServer(MethodDescriptor<?, ?> method, Metadata headers) {
        return Callers.isServer(Callers.current())
                && (headers.containsKey(Callers.HEADER) || PublicServices.isRoutine(method.getFullMethodName()));
    }

    /** Logs a call that was refused before anybody knew who made it. */
    public void refused(String event, Caller caller, String code) {
        log.add(line(event, caller, code));
    }

    /** Logs a call that no gRPC service handles, with parameters that are not secret. The code is empty for a success. */
    public void handled(String event, Caller caller, String code, Map<String, String> parameters) {
        ObjectNode line = line(event, caller, code);
        new TreeMap<>(parameters).forEach(line.putObject("requestParameters")::put);
        log.add(line);
    }

    private final class Logged<Q, A> extends SimpleForwardingServerCall<Q, A> {

        private final String method;
        private final Caller caller;
        private volatile @Nullable Message request;
        private boolean ended;

        Logged(ServerCall<Q, A> call, Caller caller) {
            super(call);
            this.method = call.getMethodDescriptor().getFullMethodName();
            this.caller = caller;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            ErrorDetail detail = trailers.get(GrpcErrors.DETAIL);
            ended(status.isOk() ? "" : detail == null ? status.getCode().name() : detail.getCode());
            super.close(status, trailers);
        }

        void ended(String code) {
            if (ended) {
                return;
            }
            ended = true;
            boolean data = PublicServices.isDataMethod(method);
            Message sent = request;
            if (!data || REFUSALS.contains(code)) {
                ObjectNode line = line(method.substring(method.lastIndexOf('.') + 1), caller, code);
                if (sent != null) {
                    line.set("requestParameters", RequestJson.of(sent));
                }
                log.add(line);
            }
            if (data && sums != null && sent != null) {
                sums.count(caller.getPrincipal(), method, sent, !code.isEmpty());
            }
        }
    }

    private ObjectNode line(String event, Caller caller, String code) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("eventTime", Instant.ofEpochMilli(time.wallMillis()).toString());
        line.put("eventName", event);
        line.put("principal", caller.getPrincipal());
        if (!caller.getAccessKeyId().isEmpty()) {
            line.put("accessKeyId", caller.getAccessKeyId());
        }
        if (!caller.getAssumedBy().isEmpty()) {
            line.put("assumedBy", caller.getAssumedBy());
            line.put("sessionName", caller.getSessionName());
        }
        line.put("sourceIp", caller.getSourceIp());
        line.put("userAgent", caller.getUserAgent());
        if (!code.isEmpty()) {
            line.put("errorCode", code);
        }
        return line;
    }
}
