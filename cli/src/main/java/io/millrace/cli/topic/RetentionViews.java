package io.millrace.cli.topic;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Times;
import io.millrace.client.RetentionDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.RetentionHolders;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Shows what keeps the records of a stream beyond its configured limits. */
public final class RetentionViews {
    private RetentionViews() {}

    public static void addTo(Map<String, Object> json, RetentionDescription retention) {
        retention.graceEnd().ifPresent(end -> json.put("graceEnd", end.toString()));
        if (!retention.holds().isEmpty()) {
            json.put("holds", retention.holds().stream().map(Json::of).toList());
            json.put("holdsRejectWrites", retention.rejectsWrites());
        }
    }

    /** Returns a line for each reason, and usually none. */
    public static List<String> lines(String stream, RetentionDescription retention) {
        List<String> lines = new ArrayList<>();
        grace(stream, retention).ifPresent(lines::add);
        if (retention.rejectsWrites()) {
            lines.add("Writes are rejected, because held records are on a disk that is filling.");
        }
        for (RetentionDescription.Hold hold : retention.holds()) {
            if (!hold.enabled()) {
                lines.add("The hold of " + hold.holder() + " is off, so records can expire before they are processed.");
            } else if (hold.heldRecords() > 0) {
                lines.add(hold.holder() + " holds " + Human.count(hold.heldRecords(), "expired record") + ". "
                        + RetentionHolders.remedy(stream, List.of(hold.holder())));
            }
        }
        return lines;
    }

    /** Says when a change that was just made deletes records, if it does and the caller may learn that. */
    public static Optional<String> afterChange(Cluster cluster, String stream) {
        try {
            return grace(stream, cluster.admin().describeRetention(stream));
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.ACCESS_DENIED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Says until when a deleted stream is kept, if it is. The deletion has succeeded even if the caller may not learn that. */
    public static Optional<String> afterDeletion(Cluster cluster, String stream) {
        try {
            return cluster.operations().deletedStreams().stream()
                    .filter(kept -> kept.name().equals(stream))
                    .reduce((earlier, later) -> later)
                    .map(kept -> "Until " + Times.of(kept.keptUntil()) + ", 'millrace stream undelete " + stream
                            + "' brings it back, unless its disk space is needed.");
        } catch (MillraceException unknown) {
            return Optional.empty();
        }
    }

    private static Optional<String> grace(String stream, RetentionDescription retention) {
        return retention
                .graceEnd()
                .map(end -> "The new limits delete records from " + Times.of(end)
                        + " on. Undo the change before then to keep them, or free the space with 'millrace stream retention "
                        + stream + " --now'.");
    }
}
