package io.millrace.access.service;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.millrace.access.Permission;
import io.millrace.access.RequestTags;
import io.millrace.access.ResourceNames;
import io.millrace.access.service.PublicService.Handler;
import io.millrace.common.metadata.ClusterInfo;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The registry of all public gRPC services. A server does not start if it would offer clients a service that is missing here. */
public final class PublicServices {

    private static final List<PublicService> ALL = List.of(
            AccessActions.SERVICE,
            AccountActions.SERVICE,
            AdminActions.SERVICE,
            DeliveryActions.SERVICE,
            DeliveryErrorActions.SERVICE,
            EncryptionActions.SERVICE,
            ErasureActions.SERVICE,
            ErasureLedgerActions.SERVICE,
            FunctionActions.SERVICE,
            GroupActions.SERVICE,
            ImportActions.SERVICE,
            KafkaGroupActions.SERVICE,
            MetricActions.SERVICE,
            MirrorStreamActions.SERVICE,
            OperationsActions.SERVICE,
            OriginActions.SERVICE,
            PartitionActions.SERVICE,
            QueueActions.SERVICE,
            QueueAdminActions.SERVICE,
            RegistryActions.SERVICE,
            SchemaActions.SERVICE,
            StreamActions.SERVICE,
            TableActions.SERVICE,
            TopicActions.SERVICE,
            TransactionActions.SERVICE);

    private static final Map<String, Call<?>> CALLS = ALL.stream()
            .flatMap(service -> service.calls().stream())
            .collect(Collectors.toUnmodifiableMap(call -> call.method().getFullMethodName(), call -> call));

    /** Whether the access log may show each declared field, by its full name. A field may be declared only once. */
    static final Map<String, Boolean> FIELDS = CALLS.values().stream()
            .flatMap(call -> call.fields().stream())
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private PublicServices() {}

    /** Returns all declarations. */
    public static List<PublicService> all() {
        return ALL;
    }

    /** Returns the declarations of the services that one part of a server implements. */
    public static List<PublicService> handledBy(Handler handler) {
        return ALL.stream().filter(service -> service.handler() == handler).toList();
    }

    /** Returns the methods of all services. */
    public static List<MethodDescriptor<?, ?>> methods() {
        return ALL.stream()
                .flatMap(service -> service.descriptor().getMethods().stream())
                .toList();
    }

    /** Returns whether the method with this full name carries records or accompanies them, as checkpoints do. */
    public static boolean isDataMethod(String method) {
        Call<?> call = CALLS.get(method);
        return call != null && call.isData();
    }

    /** Returns whether servers and probes may repeat the method with this full name all day. That includes the data methods. */
    public static boolean isRoutine(String method) {
        Call<?> call = CALLS.get(method);
        return call != null && call.isRoutine();
    }

    /** Returns whether the access log may show the value of a request's field. A field that nobody declared is private. */
    public static boolean isLoggable(FieldDescriptor field) {
        return FIELDS.getOrDefault(field.getFullName(), false);
    }

    /**
     * Rejects a call until the cluster has reached the feature level that its method declares, if any.
     *
     * @throws io.millrace.common.error.MillraceException as {@link ClusterInfo#require} does
     */
    public static void requireLevel(String method, ClusterInfo cluster) {
        Call<?> call = CALLS.get(method);
        if (call != null) {
            call.requireLevel(cluster);
        }
    }

    /**
     * Returns the permissions that a call requires; the caller must have all of them. The list is empty for calls that any caller may
     * make, and for the messages of a session after the one that opened it. It includes what its {@link Effect effects} require.
     *
     * @param method the full name, such as {@code millrace.api.v1.StreamService/PutRecord}
     * @param request the first message of the call
     * @throws IllegalArgumentException if the method is not part of the public API
     */
    public static List<Permission> neededBy(String method, Message request, ResourceNames names) {
        return call(method).neededBy(request, names);
    }

    /** Returns whether the Denies on the origins of the streams that a public call reads keep a caller from it. */
    public static boolean heedsOrigins(String method, Message request) {
        return !call(method).ignoresOrigins(request);
    }

    /** Returns the ARNs of the streams whose tags a public call changes. */
    public static List<String> retaggedBy(String method, Message request, ResourceNames names) {
        return call(method).retaggedBy(request, names);
    }

    /** Returns whether some calls of the method with this full name have an effect. */
    public static boolean has(String method, Effect effect) {
        Call<?> call = CALLS.get(method);
        return call != null && call.has(effect);
    }

    /**
     * Returns the tags that a call sets and removes.
     *
     * @throws IllegalArgumentException if the method is not part of the public API
     */
    public static RequestTags tagsOf(String method, Message request) {
        return call(method).tagsOf(request);
    }

    private static Call<?> call(String method) {
        Call<?> call = CALLS.get(method);
        if (call == null) {
            throw new IllegalArgumentException(method + " is not a method of the public API");
        }
        return call;
    }

    /** Returns all actions that calls may require, in alphabetical order. */
    public static List<String> actions() {
        return CALLS.values().stream()
                .flatMap(call -> call.actions().stream())
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Checks that a server offers clients exactly the methods that are declared for it.
     *
     * @param offered the services that the server is about to offer
     * @param present selects the handlers whose services this server must offer
     * @throws IllegalStateException if an offered method is not declared, or a declared method is not offered
     */
    public static void verify(List<ServerServiceDefinition> offered, Predicate<Handler> present) {
        Set<String> declared = ALL.stream()
                .filter(service -> present.test(service.handler()))
                .flatMap(service -> service.descriptor().getMethods().stream())
                .map(MethodDescriptor::getFullMethodName)
                .collect(Collectors.toSet());
        Set<String> implemented = offered.stream()
                .flatMap(service -> service.getMethods().stream())
                .map(method -> method.getMethodDescriptor().getFullMethodName())
                .collect(Collectors.toSet());
        requireAll(implemented, declared, "are not declared for this server's roles; declare them in PublicServices");
        requireAll(declared, implemented, "are declared for this server's roles but have no implementation");
    }

    private static void requireAll(Set<String> methods, Set<String> within, String problem) {
        List<String> missing =
                methods.stream().filter(name -> !within.contains(name)).sorted().toList();
        if (!missing.isEmpty()) {
            throw new IllegalStateException("the methods " + missing + " " + problem);
        }
    }
}
