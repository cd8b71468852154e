package io.millrace.controller.command;

import io.millrace.common.auth.Callers;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Decides toward whose quota a new stream or group counts, and enforces the quotas of streams for every command. */
public final class Creators {

    private Creators() {}

    /** Returns the creator of a caller's groups, which is empty if they count toward no quota. */
    public static String ofGroups(Caller caller, MetadataImage image) {
        return of(caller, image, Quota::getMaxGroups);
    }

    /** Returns a caller's command with the creator of any streams that it creates, unless it names one. */
    public static MetadataEntry named(MetadataEntry command, Caller caller, MetadataImage image) {
        String creator = of(caller, image, Quota::getMaxStreams);
        return creator.isEmpty() || !command.getCreator().isEmpty()
                ? command
                : command.toBuilder().setCreator(creator).build();
    }

    private static String of(Caller caller, MetadataImage image, ToLongFunction<Quota> limit) {
        return Callers.isServer(caller) ? "" : image.access().quotas().account(caller, limit);
    }

    /** Returns the creator of each stream that counts toward a quota. */
    public static Stream<String> ofVisibleStreams(MetadataImage image) {
        return image.access().quotas().streamCreators().entrySet().stream()
                .filter(stream -> image.visibleStream(stream.getKey()).isPresent())
                .map(Map.Entry::getValue);
    }

    /** Assigns the streams that an outcome creates to their creator, or rejects them if its quota is used up. */
    public static Outcome chargeNewStreams(MetadataImage image, Outcome outcome, String creator) {
        if (creator.isEmpty() || !(outcome instanceof Outcome.Accepted accepted)) {
            return outcome;
        }
        List<Long> created = accepted.records().stream()
                .filter(MetadataRecord::hasStream)
                .map(record -> record.getStream().getUid())
                .filter(uid -> image.stream(uid).isEmpty())
                .distinct()
                .toList();
        if (created.isEmpty()) {
            return outcome;
        }
        UserQuotas quotas = image.access().quotas();
        long max = quotas.max(creator, Quota::getMaxStreams);
        long used = max == Long.MAX_VALUE
                ? 0
                : ofVisibleStreams(image).filter(creator::equals).count();
        if (used + created.size() > max) {
            return CommandRefusals.limit(exceeded(creator, "streams", used, max));
        }
        List<MetadataRecord> records = new ArrayList<>(accepted.records());
        created.forEach(uid -> records.add(MetadataRecords.streamCreator(uid, creator)));
        return new Outcome.Accepted(records, accepted.response());
    }

    /**
     * Returns the message for a quota that is used up.
     *
     * @param what {@code streams} or {@code groups}
     */
    public static String exceeded(String creator, String what, long used, long max) {
        return "The quota of " + what + " for " + creator + " is " + max + ", and that user has " + used
                + ". Delete unused ones, or raise the quota with `millrace quota set --" + what + "`.";
    }
}
