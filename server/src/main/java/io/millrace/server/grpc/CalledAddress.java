package io.millrace.server.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.auth.Loopback;
import io.millrace.server.config.ServerConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Names this server by the address that each client has called. A single server in a container advertises loopback,
 * because the host and other containers reach it at different addresses, and Docker chooses the port. A client that
 * followed the advertised address would reach its own machine.
 */
final class CalledAddress implements ServerInterceptor {
    private final String advertised;
    private final Map<Descriptor, Boolean> withEndpoints = new ConcurrentHashMap<>();

    CalledAddress(String advertised) {
        this.advertised = advertised;
    }

    static boolean isNeeded(ServerConfig config) {
        return config.isExposed()
                && Loopback.isHost(config.listen().advertised())
                && config.cluster().controllers().size() == 1;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String called = call.getAuthority();
        if (called == null || called.equals(advertised)) {
            return next.startCall(call, headers);
        }
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // A message's builder builds the same type.
                    public void sendMessage(A response) {
                        super.sendMessage(response instanceof Message message ? (A) rename(message, called) : response);
                    }
                },
                headers);
    }

    private Message rename(Message message, String called) {
        if (!withEndpoints.computeIfAbsent(
                message.getDescriptorForType(), type -> hasEndpoint(type, new HashSet<>()))) {
            return message;
        }
        Message.Builder renamed = message.toBuilder();
        message.getAllFields().forEach((field, value) -> renamed.setField(field, rename(field, value, called)));
        return renamed.build();
    }

    private Object rename(FieldDescriptor field, Object value, String called) {
        if (value instanceof List<?> elements) {
            return elements.stream()
                    .map(element -> rename(field, element, called))
                    .toList();
        }
        if (value instanceof Message message) {
            return rename(message, called);
        }
        return isEndpoint(field) && value.equals(advertised) ? called : value;
    }

    private static boolean hasEndpoint(Descriptor type, Set<Descriptor> seen) {
        return seen.add(type)
                && type.getFields().stream()
                        .anyMatch(field -> isEndpoint(field)
                                || (field.getType() == FieldDescriptor.Type.MESSAGE
                                        && hasEndpoint(field.getMessageType(), seen)));
    }

    private static boolean isEndpoint(FieldDescriptor field) {
        return field.getName().contains("endpoint");
    }
}
