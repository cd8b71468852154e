package io.millrace.access.service;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The declaration of one public gRPC service: its descriptor, its calls, and its handler. Immutable. */
public final class PublicService {

    /** The part of a server that implements a service. */
    public enum Handler {
        /** Controllers implement the service, and other servers forward its calls to them. */
        CONTROLLER,
        /** Only servers with the node role offer the service. */
        NODE,
        /** Only servers with the gateway role offer the service. */
        GATEWAY,
        /** Every server implements the service itself. */
        EVERY_SERVER
    }

    private static final Pattern TAGGING_METHOD = Pattern.compile(".*/(Tag|Untag)[A-Z].*");
    private static final Pattern TAG_FIELD = Pattern.compile("(.*_)?tags?(_.*)?");

    private final ServiceDescriptor descriptor;
    private final Handler handler;
    private final List<Call<?>> calls;

    PublicService(ServiceDescriptor descriptor, Handler handler, Call<?>... calls) {
        this(descriptor, handler, List.of(calls));
    }

    /** @throws IllegalArgumentException unless each method has exactly one declaration, which is complete */
    PublicService(ServiceDescriptor descriptor, Handler handler, List<Call<?>> calls) {
        List<String> unmatched = Stream.concat(
                        descriptor.getMethods().stream(), calls.stream().map(Call::method))
                .distinct()
                .filter(method -> !descriptor.getMethods().contains(method)
                        || calls.stream()
                                        .filter(call -> call.method().equals(method))
                                        .count()
                                != 1)
                .map(MethodDescriptor::getFullMethodName)
                .toList();
        if (!unmatched.isEmpty()) {
            throw new IllegalArgumentException("declare each of " + unmatched + " exactly once, in its own service");
        }
        for (Call<?> call : calls) {
            String name = call.method().getFullMethodName();
            if (!call.declaresPermissions()) {
                throw new IllegalArgumentException(name + " does not say who may call it; use needs or forAnyCaller");
            }
            if (!call.declaresTags()
                    && (TAGGING_METHOD.matcher(name).matches() || hasTags(call.requestType(), new HashSet<>()))) {
                throw new IllegalArgumentException("the requests of " + name
                        + " have tags that policies would not see; declare them with settingTags or changingTags");
            }
            if (call.declaresLevel() && handler != Handler.CONTROLLER) {
                throw new IllegalArgumentException(
                        "only controllers check declared levels; check that of " + name + " in its handler");
            }
        }
        this.descriptor = descriptor;
        this.handler = handler;
        this.calls = calls;
    }

    private static boolean hasTags(Descriptor type, Set<Descriptor> seen) {
        return seen.add(type)
                && type.getFields().stream()
                        .anyMatch(field -> (field.isRepeated()
                                        && TAG_FIELD.matcher(field.getName()).matches())
                                || (field.getJavaType() == JavaType.MESSAGE && hasTags(field.getMessageType(), seen)));
    }

    /** Returns the generated descriptor. */
    public ServiceDescriptor descriptor() {
        return descriptor;
    }

    /** Returns the part of a server that implements the service. */
    public Handler handler() {
        return handler;
    }

    List<Call<?>> calls() {
        return calls;
    }
}
