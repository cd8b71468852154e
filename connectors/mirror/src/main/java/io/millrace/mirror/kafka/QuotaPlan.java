package io.millrace.mirror.kafka;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.mirror.migration.Finding;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.ClientQuotaOrBuilder;
import io.millrace.proto.api.v1.DescribeQuotasResponse;
import io.millrace.proto.api.v1.Quota;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * Decides which of Kafka's quotas are copied. A rate that the cluster already has is kept. Pure.
 *
 * @param changes the rates to set
 * @param findings a warning for everything else
 */
record QuotaPlan(List<Change> changes, List<Finding> findings) {

    private static final String WRITE_RATE = "producer_byte_rate";
    private static final String READ_RATE = "consumer_byte_rate";
    private static final Set<String> TYPES = Set.of(ClientQuotaEntity.USER, ClientQuotaEntity.CLIENT_ID);

    /**
     * Some rates of one quota.
     *
     * @param name says whose it is, for messages
     * @param hasClient false for the quota of a user, whose client ID means nothing
     */
    record Change(String name, boolean hasClient, ClientQuota quota) {

        Quota ofUser() {
            Quota.Builder user = Quota.newBuilder();
            if (quota.hasUser()) {
                user.setUser(quota.getUser());
            }
            if (quota.hasWriteBytesPerSecond()) {
                user.setWriteBytesPerSecond(quota.getWriteBytesPerSecond());
            }
            if (quota.hasReadBytesPerSecond()) {
                user.setReadBytesPerSecond(quota.getReadBytesPerSecond());
            }
            return user.build();
        }
    }

    /** One rate of one quota, however its user is spelled. */
    private record Slot(String identity, Optional<String> clientId, String rate) {

        static Slot of(boolean hasClient, ClientQuotaOrBuilder quota, String rate) {
            String identity = quota.hasUser()
                    ? KafkaUsers.identity(quota.getUser())
                            .filter(known -> !known.equals(UserQuotas.DEFAULT))
                            .orElse("?" + quota.getUser())
                    : quota.getDefaultUser() ? UserQuotas.DEFAULT : ClientQuotas.ALL_USERS;
            return new Slot(identity, hasClient ? Optional.of(quota.getClientId()) : Optional.empty(), rate);
        }
    }

    static QuotaPlan of(Map<ClientQuotaEntity, Map<String, Double>> kafka, DescribeQuotasResponse own) {
        Map<Slot, Long> taken = slots(own);
        List<Change> changes = new ArrayList<>();
        List<Finding> findings = new ArrayList<>();
        for (var entry : kafka.entrySet().stream()
                .sorted(Comparator.comparing(it -> name(it.getKey())))
                .toList()) {
            Map<String, String> entity = entry.getKey().entries();
            String name = name(entry.getKey());
            boolean hasClient = entity.containsKey(ClientQuotaEntity.CLIENT_ID);
            ClientQuota.Builder quota = owner(entity);
            new TreeMap<>(entry.getValue()).forEach((key, value) -> {
                String skipped = "The quota " + key + " of " + name + " is not copied, because ";
                if (!TYPES.containsAll(entity.keySet()) || !(key.equals(WRITE_RATE) || key.equals(READ_RATE))) {
                    findings.add(
                            Finding.warning(skipped + "Millrace limits only the byte rates of users and client IDs."));
                    return;
                }
                long rate = Math.max(1, Math.round(value));
                Long present = taken.putIfAbsent(Slot.of(hasClient, quota, key), rate);
                if (present == null && key.equals(WRITE_RATE)) {
                    quota.setWriteBytesPerSecond(rate);
                } else if (present == null) {
                    quota.setReadBytesPerSecond(rate);
                } else if (present != rate) {
                    findings.add(Finding.warning(skipped + "the same callers have " + present + " here, and not " + rate
                            + ". `millrace quota set` changes that."));
                }
            });
            if (ClientQuotas.hasRates(quota.build())) {
                changes.add(new Change(name, hasClient, quota.build()));
            }
        }
        return new QuotaPlan(changes, findings);
    }

    private static ClientQuota.Builder owner(Map<String, String> entity) {
        ClientQuota.Builder quota = ClientQuota.newBuilder();
        if (entity.containsKey(ClientQuotaEntity.USER)) {
            Optional.ofNullable(entity.get(ClientQuotaEntity.USER))
                    .ifPresentOrElse(quota::setUser, () -> quota.setDefaultUser(true));
        }
        Optional.ofNullable(entity.get(ClientQuotaEntity.CLIENT_ID)).ifPresent(quota::setClientId);
        return quota;
    }

    private static Map<Slot, Long> slots(DescribeQuotasResponse own) {
        Map<Slot, Long> slots = new HashMap<>();
        for (Quota quota : own.getQuotasList()) {
            ClientQuota.Builder user = quota.hasUser()
                    ? ClientQuota.newBuilder().setUser(quota.getUser())
                    : ClientQuota.newBuilder().setDefaultUser(true);
            slots.put(Slot.of(false, user, WRITE_RATE), quota.getWriteBytesPerSecond());
            slots.put(Slot.of(false, user, READ_RATE), quota.getReadBytesPerSecond());
        }
        for (ClientQuota quota : own.getClientQuotasList()) {
            slots.put(Slot.of(true, quota, WRITE_RATE), quota.getWriteBytesPerSecond());
            slots.put(Slot.of(true, quota, READ_RATE), quota.getReadBytesPerSecond());
        }
        slots.values().removeIf(rate -> rate == 0);
        return slots;
    }

    private static String name(ClientQuotaEntity entity) {
        return entity.entries().entrySet().stream()
                .sorted(Map.Entry.<String, String>comparingByKey().reversed())
                .map(part -> part.getValue() == null
                        ? "the default " + part.getKey()
                        : part.getKey() + " " + part.getValue())
                .collect(Collectors.joining(" and "));
    }
}
