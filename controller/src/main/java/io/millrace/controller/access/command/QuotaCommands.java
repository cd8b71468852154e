package io.millrace.controller.access.command;

import com.google.protobuf.Message;
import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.QuotaState;
import java.util.Optional;

/** The commands that change quotas, and their handlers. A change is validated before it enters the log. */
public final class QuotaCommands {

    /** Every server holds all quotas in memory. */
    public static final int MAX_QUOTAS = 10_000;

    private QuotaCommands() {}

    /** @param change the limits to change, where 0 removes one */
    public static MetadataEntry alter(String identity, Quota change) {
        return MetadataEntry.newBuilder()
                .setAlterQuota(QuotaState.newBuilder().setIdentity(identity).setQuota(change))
                .build();
    }

    /** @param change the rates to change, where 0 removes one */
    public static MetadataEntry alter(String identity, ClientQuota change) {
        return MetadataEntry.newBuilder()
                .setAlterClientQuota(
                        ClientQuotaState.newBuilder().setIdentity(identity).setQuota(change))
                .build();
    }

    public static Outcome handle(MetadataImage image, QuotaState change) {
        UserQuotas quotas = image.access().quotas();
        Optional<Quota> before = quotas.of(change.getIdentity());
        Quota after = withoutZeros(
                        before.orElse(Quota.getDefaultInstance()).toBuilder().mergeFrom(change.getQuota()))
                .build();
        return outcome(
                quotas,
                before.isPresent(),
                UserQuotas.hasLimits(after),
                MetadataRecords.quota(change.toBuilder().setQuota(after).build()));
    }

    public static Outcome handle(MetadataImage image, ClientQuotaState change) {
        UserQuotas quotas = image.access().quotas();
        Optional<ClientQuota> before = quotas.clients().of(ClientQuotas.Key.of(change));
        ClientQuota after = withoutZeros(before.orElse(ClientQuota.getDefaultInstance()).toBuilder()
                        .mergeFrom(change.getQuota()))
                .build();
        return outcome(
                quotas,
                before.isPresent(),
                ClientQuotas.hasRates(after),
                MetadataRecords.clientQuota(change.toBuilder().setQuota(after).build()));
    }

    private static <B extends Message.Builder> B withoutZeros(B quota) {
        quota.getAllFields().forEach((field, value) -> {
            if (value.equals(0L)) {
                quota.clearField(field);
            }
        });
        return quota;
    }

    private static Outcome outcome(UserQuotas quotas, boolean existed, boolean hasLimits, MetadataRecord record) {
        if (!existed && !hasLimits) {
            return Outcome.UNCHANGED;
        }
        if (!existed && quotas.size() >= MAX_QUOTAS) {
            return CommandRefusals.limit(
                    "There are " + MAX_QUOTAS + " quotas, which is the limit. Remove some, and use the default quota.");
        }
        return Outcome.done(record);
    }
}
