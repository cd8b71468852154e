package io.millrace.access.service;

import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The declaration of one public gRPC service: its descriptor, the permissions of its methods, and its handler. Immutable. */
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

    private final ServiceDescriptor descriptor;
    private final Handler handler;
    private final List<ActionRule<?>> rules;
    private final Set<String> dataMethods;

    /** Declares a service whose methods are all administrative. */
    PublicService(ServiceDescriptor descriptor, Handler handler, List<ActionRule<?>> rules) {
        this(descriptor, handler, rules, Set.of());
    }

    /**
     * Declares a service.
     *
     * @param dataMethods the methods that carry records or accompany them; the access log omits their successful calls
     * @throws IllegalArgumentException unless each method has exactly one rule and every name belongs to a method
     */
    PublicService(ServiceDescriptor descriptor, Handler handler, List<ActionRule<?>> rules, Set<String> dataMethods) {
        List<String> methods = descriptor.getMethods().stream()
                .map(MethodDescriptor::getBareMethodName)
                .sorted()
                .toList();
        List<String> declared = rules.stream().map(ActionRule::method).sorted().toList();
        if (!declared.equals(methods)) {
            throw new IllegalArgumentException(descriptor.getName() + " has the methods " + methods
                    + " but declares permissions for " + declared + "; declare one rule for each method");
        }
        if (!methods.containsAll(dataMethods)) {
            throw new IllegalArgumentException(
                    descriptor.getName() + " does not have all of the data methods " + dataMethods);
        }
        this.descriptor = descriptor;
        this.handler = handler;
        this.rules = List.copyOf(rules);
        this.dataMethods = Set.copyOf(dataMethods);
    }

    /** Returns the generated descriptor. */
    public ServiceDescriptor descriptor() {
        return descriptor;
    }

    /** Returns the part of a server that implements the service. */
    public Handler handler() {
        return handler;
    }

    /** Returns the rules by full method name. */
    Map<String, ActionRule<?>> rules() {
        return rules.stream().collect(Collectors.toMap(rule -> fullName(rule.method()), rule -> rule));
    }

    /** Returns the full names of the data methods. */
    List<String> dataMethods() {
        return dataMethods.stream().map(this::fullName).toList();
    }

    private String fullName(String method) {
        return MethodDescriptor.generateFullMethodName(descriptor.getName(), method);
    }
}
