package io.millrace.access.service;

import io.millrace.access.DeliveryResources;
import io.millrace.access.Permission;
import io.millrace.access.ResourceNames;
import io.millrace.access.ResourceNames.Namesake;
import io.millrace.common.auth.Callers;
import io.millrace.proto.api.v1.CreateAccessKeyRequest;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.DeliverySpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What a call needs beyond its own action, because it could otherwise be used to get around another permission. */
final class IndirectPermissions {
    static final String UPDATE_DESTINATION = "firehose:UpdateDestination";
    static final String CREATE_DELIVERY_STREAM = "firehose:CreateDeliveryStream";
    static final String READ_SOURCE = "kinesis:GetRecords";
    static final String READ_SCHEMA = "millrace:DescribeSchema";
    static final String CREATE_ADMINISTRATOR_KEY = "millrace:CreateAdministratorKey";

    private IndirectPermissions() {}

    /** Servers read the source for the caller. A delivery that records are put into has none. */
    static List<Permission> readSource(DeliverySpec spec, ResourceNames names) {
        return spec.getDeliveryStream().getDirectPut()
                ? List.of()
                : List.of(new Permission(READ_SOURCE, names.stream(spec.getStreamName())));
    }

    /** The same for a delivery that exists. */
    static List<Permission> readSourceOf(String delivery, ResourceNames names) {
        return names
                .lookup()
                .sourceOf(delivery)
                .map(stream -> new Permission(READ_SOURCE, names.stream(stream)))
                .stream()
                .toList();
    }

    /** Servers read whatever schema a record names for the caller, and the subject that gives a delivery its columns. */
    static List<Permission> readSchemas(boolean decodes, Decoding decoding, String subject, ResourceNames names) {
        return decodes && decoding.getRegistryUrl().isEmpty()
                ? Stream.of("*", subject)
                        .filter(name -> !name.isEmpty())
                        .map(name -> new Permission(READ_SCHEMA, names.schema(name)))
                        .toList()
                : List.of();
    }

    /** To write to or change a delivery's own stream is to do the same to the delivery. */
    static List<Permission> onOwner(String action, String stream, ResourceNames names) {
        return onDelivery(
                action,
                DeliveryResources.deliveryNamedBy(stream)
                        .filter(name -> names.lookup().isOwnedByDelivery(stream)),
                names);
    }

    /** A stream with such a name blocks the delivery of that name, and gets what agents send to it. */
    static List<Permission> takeStreamName(String stream, ResourceNames names) {
        return onDelivery(CREATE_DELIVERY_STREAM, DeliveryResources.deliveryNamedBy(stream), names);
    }

    private static List<Permission> onDelivery(String action, Optional<String> delivery, ResourceNames names) {
        return delivery.isEmpty() ? List.of() : List.of(new Permission(action, names.deliveryStream(delivery.get())));
    }

    /**
     * Returns some permissions once for each deleted stream that a call may touch, so that each is judged by its own tags. A stream
     * that this server does not know has none.
     */
    static List<Permission> onDeleted(List<Permission> needed, Stream<Namesake> streams) {
        List<Map<String, String>> tags = streams.map(Namesake::tags).distinct().toList();
        return (tags.isEmpty() ? List.<Map<String, String>>of(Map.of()) : tags)
                .stream()
                        .flatMap(own -> needed.stream().map(permission -> permission.onDeleted(own)))
                        .toList();
    }

    /** A key without a user is the administrator's, which a pattern such as {@code user/*} must not give away. */
    static List<Permission> createKey(CreateAccessKeyRequest request, ResourceNames names) {
        return credentialsOf(Callers.ofUser(request.getUser()), names);
    }

    /** Kafka's admin has the administrator's ACLs, so its credentials are protected alike. */
    static List<Permission> credentialsOf(String user, ResourceNames names) {
        return user.equals(Callers.ADMIN) || user.equals(Callers.KAFKA_ADMIN)
                ? List.of(new Permission(CREATE_ADMINISTRATOR_KEY, names.cluster()))
                : List.of();
    }
}
