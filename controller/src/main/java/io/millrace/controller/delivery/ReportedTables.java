package io.millrace.controller.delivery;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.QuotedText;
import io.millrace.proto.api.v1.TableReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** What the servers have lately said about the Iceberg tables of deliveries. Only the leading controller has it, in memory. Thread-safe. */
final class ReportedTables {

    private static final Duration LIFETIME = Duration.ofMinutes(1);
    private static final int MAX_REPORTS = 100_000;

    private record Reporter(String deliveryId, String server) {}

    private final Cache<Reporter, TableReport> reports;

    ReportedTables(TimeSource time) {
        reports = CacheBuilder.newBuilder()
                .maximumSize(MAX_REPORTS)
                .expireAfterWrite(LIFETIME)
                .ticker(new Ticker() {
                    @Override
                    public long read() {
                        return time.monotonicNanos();
                    }
                })
                .build();
    }

    void report(String deliveryId, String server, TableReport report) {
        reports.put(
                new Reporter(deliveryId, server),
                report.toBuilder()
                        .setCompactionFailure(
                                QuotedText.shortened(report.getCompactionFailure(), Deliveries.MAX_REASON))
                        .setWarning(QuotedText.shortened(report.getWarning(), Deliveries.MAX_REASON))
                        .build());
    }

    /** Returns the counts of the latest snapshot, with a failure and a warning of any server. */
    Optional<TableReport> of(String deliveryId) {
        return reports.asMap().entrySet().stream()
                .filter(it -> it.getKey().deliveryId().equals(deliveryId))
                .map(Map.Entry::getValue)
                .sorted(Comparator.comparingLong(TableReport::getSequenceNumber))
                .reduce((older, newer) -> newer.toBuilder()
                        .setCompactionFailure(
                                (newer.getCompactionFailure().isEmpty() ? older : newer).getCompactionFailure())
                        .setWarning((newer.getWarning().isEmpty() ? older : newer).getWarning())
                        .build());
    }
}
