package io.millrace.kafka.quota;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.admin.AdminRequest;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterClientQuotaRequest;
import io.millrace.proto.api.v1.AlterQuotaRequest;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.DescribeQuotasRequest;
import io.millrace.proto.api.v1.Quota;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.jspecify.annotations.Nullable;

/** Serves AlterClientQuotas and DescribeClientQuotas for the byte rates of users and client IDs. Kafka has no names for the other quotas. */
public final class QuotaHandlers {

    private static final String WRITE_RATE = "producer_byte_rate";
    private static final String READ_RATE = "consumer_byte_rate";
    private static final Set<String> TYPES = Set.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID);
    private static final Set<String> UNSUPPORTED_KEYS = Set.of("request_percentage", "controller_mutation_rate");

    private static final Map<ErrorCode, Errors> ERRORS = Map.of(
            ErrorCode.ACCESS_DENIED, Errors.CLUSTER_AUTHORIZATION_FAILED,
            ErrorCode.UNAUTHENTICATED, Errors.CLUSTER_AUTHORIZATION_FAILED);

    private QuotaHandlers() {}

    public static void register(Handlers handlers) {
        handlers.add(ApiKeys.ALTER_CLIENT_QUOTAS, 0, 1, AlterClientQuotasRequestData.class, QuotaHandlers::alter)
                .add(
                        ApiKeys.DESCRIBE_CLIENT_QUOTAS,
                        0,
                        1,
                        DescribeClientQuotasRequestData.class,
                        QuotaHandlers::describe);
    }

    private static CompletableFuture<AlterClientQuotasResponseData> alter(
            RequestContext context, AlterClientQuotasRequestData data) {
        AdminRequest request = new AdminRequest(context);
        return request.each(
                        data.entries(),
                        entry -> alter(request, entry, data.validateOnly())
                                .thenApply(done -> result(entry, ApiError.NONE)),
                        (entry, failure) -> result(entry, AdminRequest.error(failure, ERRORS)))
                .thenApply(results -> new AlterClientQuotasResponseData().setEntries(results));
    }

    private static CompletableFuture<?> alter(AdminRequest request, EntryData entry, boolean validateOnly) {
        Map<String, Optional<String>> entity = entity(entry);
        Optional<String> user = entity.getOrDefault(ClientQuotaEntity.USER, Optional.empty());
        Quota.Builder rates = rates(entry);
        if (!entity.containsKey(ClientQuotaEntity.CLIENT_ID)) {
            user.ifPresent(rates::setUser);
            return request.call(
                    AccessServiceGrpc.getAlterQuotaMethod(),
                    AlterQuotaRequest.newBuilder()
                            .setQuota(rates)
                            .setValidateOnly(validateOnly)
                            .build());
        }
        ClientQuota.Builder quota = ClientQuota.newBuilder();
        if (entity.containsKey(ClientQuotaEntity.USER)) {
            user.ifPresentOrElse(quota::setUser, () -> quota.setDefaultUser(true));
        }
        entity.getOrDefault(ClientQuotaEntity.CLIENT_ID, Optional.empty()).ifPresent(quota::setClientId);
        if (rates.hasWriteBytesPerSecond()) {
            quota.setWriteBytesPerSecond(rates.getWriteBytesPerSecond());
        }
        if (rates.hasReadBytesPerSecond()) {
            quota.setReadBytesPerSecond(rates.getReadBytesPerSecond());
        }
        return request.call(
                AccessServiceGrpc.getAlterClientQuotaMethod(),
                AlterClientQuotaRequest.newBuilder()
                        .setQuota(quota)
                        .setValidateOnly(validateOnly)
                        .build());
    }

    /** Returns the name for each type, which is empty for the default. */
    private static Map<String, Optional<String>> entity(EntryData entry) {
        List<String> types =
                entry.entity().stream().map(part -> part.entityType()).toList();
        if (types.isEmpty() || !TYPES.containsAll(types) || Set.copyOf(types).size() < types.size()) {
            throw new InvalidRequestException("Quotas for the entity types " + types
                    + " are not supported. Set the quota for a user, a client-id or both.");
        }
        return entry.entity().stream()
                .collect(Collectors.toMap(part -> part.entityType(), part -> Optional.ofNullable(part.entityName())));
    }

    private static Quota.Builder rates(EntryData entry) {
        Quota.Builder quota = Quota.newBuilder();
        Set<String> keys = new HashSet<>();
        for (OpData change : entry.ops()) {
            if (!keys.add(change.key())) {
                throw new InvalidRequestException("The request changes " + change.key() + " more than once.");
            }
            if (change.key().equals(WRITE_RATE)) {
                quota.setWriteBytesPerSecond(rate(change));
            } else if (change.key().equals(READ_RATE)) {
                quota.setReadBytesPerSecond(rate(change));
            } else if (!change.remove() || !UNSUPPORTED_KEYS.contains(change.key())) {
                // Strimzi's operator removes each of Kafka's quotas that a user's definition leaves out.
                throw new InvalidRequestException("The quota " + change.key() + " is not supported. Use " + WRITE_RATE
                        + " and " + READ_RATE + ".");
            }
        }
        return quota;
    }

    private static long rate(OpData change) {
        if (change.remove()) {
            return 0;
        }
        if (change.value() < 1
                || change.value() > (double) Long.MAX_VALUE
                || change.value() != Math.rint(change.value())) {
            throw new InvalidRequestException(
                    change.key() + " is " + change.value() + ". Use a whole number of bytes per second above 0.");
        }
        return (long) change.value();
    }

    private static AlterClientQuotasResponseData.EntryData result(EntryData entry, ApiError error) {
        return new AlterClientQuotasResponseData.EntryData()
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message())
                .setEntity(entry.entity().stream()
                        .map(entity -> new AlterClientQuotasResponseData.EntityData()
                                .setEntityType(entity.entityType())
                                .setEntityName(entity.entityName()))
                        .toList());
    }

    private static CompletableFuture<DescribeClientQuotasResponseData> describe(
            RequestContext context, DescribeClientQuotasRequestData data) {
        return CompletableFuture.completedFuture(data.components())
                .thenApply(QuotaHandlers::query)
                .thenCompose(
                        query -> new AdminRequest(context).call(AccessServiceGrpc.getDescribeQuotasMethod(), query))
                .thenApply(found -> new DescribeClientQuotasResponseData()
                        .setErrorMessage(null)
                        .setEntries(Stream.concat(
                                        found.getQuotasList().stream().map(QuotaHandlers::entry),
                                        found.getClientQuotasList().stream().map(QuotaHandlers::entry))
                                .filter(entry -> !entry.values().isEmpty() && selects(data, entry))
                                .toList()))
                .exceptionally(failure -> {
                    ApiError error = AdminRequest.error(GrpcErrors.unwrap(failure), ERRORS);
                    return new DescribeClientQuotasResponseData()
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message())
                            .setEntries(null);
                });
    }

    private static DescribeQuotasRequest query(List<ComponentData> components) {
        DescribeQuotasRequest.Builder query = DescribeQuotasRequest.newBuilder();
        Set<String> types = new HashSet<>();
        for (ComponentData component : components) {
            String type = component.entityType();
            if (!ClientQuotaEntity.isValidEntityType(type)) {
                throw new UnsupportedVersionException(
                        "'" + type + "' is not a type of quota entity. Use user or client-id.");
            }
            boolean exact = component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_EXACT;
            boolean known = exact
                    || component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT
                    || component.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;
            if (!types.add(type) || !known || exact == (component.match() == null)) {
                throw new InvalidRequestException("The filter for " + type
                        + " is invalid. Give each type once, and a name only for an exact match.");
            }
            if (exact && type.equals(ClientQuotaEntity.USER)) {
                query.setUser(component.match());
            }
        }
        if (types.contains(ClientQuotaEntity.IP) && types.size() > 1) {
            throw new InvalidRequestException("A filter for ip cannot have other types. Describe them separately.");
        }
        return query.build();
    }

    /** A strict filter must name every type of an entity. */
    private static boolean selects(
            DescribeClientQuotasRequestData filter, DescribeClientQuotasResponseData.EntryData entry) {
        return (!filter.strict() || filter.components().size() == entry.entity().size())
                && filter.components().stream()
                        .allMatch(component -> entry.entity().stream().anyMatch(part -> matches(component, part)));
    }

    private static boolean matches(ComponentData component, DescribeClientQuotasResponseData.EntityData part) {
        return component.entityType().equals(part.entityType())
                && switch (component.matchType()) {
                    case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> part.entityName() == null;
                    // The query has selected the user, whose name may be spelled in several ways.
                    case DescribeClientQuotasRequest.MATCH_TYPE_EXACT ->
                        part.entityType().equals(ClientQuotaEntity.USER)
                                || component.match().equals(part.entityName());
                    default -> true;
                };
    }

    private static DescribeClientQuotasResponseData.EntryData entry(Quota quota) {
        var entry = entry(quota.getWriteBytesPerSecond(), quota.getReadBytesPerSecond());
        entry.entity().add(part(ClientQuotaEntity.USER, quota.hasUser() ? quota.getUser() : null));
        return entry;
    }

    private static DescribeClientQuotasResponseData.EntryData entry(ClientQuota quota) {
        var entry = entry(quota.getWriteBytesPerSecond(), quota.getReadBytesPerSecond());
        if (quota.hasUser() || quota.getDefaultUser()) {
            entry.entity().add(part(ClientQuotaEntity.USER, quota.hasUser() ? quota.getUser() : null));
        }
        entry.entity().add(part(ClientQuotaEntity.CLIENT_ID, quota.hasClientId() ? quota.getClientId() : null));
        return entry;
    }

    private static DescribeClientQuotasResponseData.EntityData part(String type, @Nullable String name) {
        return new DescribeClientQuotasResponseData.EntityData()
                .setEntityType(type)
                .setEntityName(name);
    }

    private static DescribeClientQuotasResponseData.EntryData entry(long write, long read) {
        var entry = new DescribeClientQuotasResponseData.EntryData();
        if (write > 0) {
            entry.values().add(new ValueData().setKey(WRITE_RATE).setValue((double) write));
        }
        if (read > 0) {
            entry.values().add(new ValueData().setKey(READ_RATE).setValue((double) read));
        }
        return entry;
    }
}
