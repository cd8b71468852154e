package io.millrace.node.job.audit;

import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.function.Supplier;

/** Where the audits of the groups are that this node leads, asked for when it is scraped. */
final class AuditGauges extends Collector {

    private static final double MILLIS = 1e3;

    private final Supplier<List<GroupAudit>> audits;
    private final Supplier<AuditSettings> settings;

    AuditGauges(Supplier<List<GroupAudit>> audits, Supplier<AuditSettings> settings) {
        this.audits = audits;
        this.settings = settings;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily age = family(
                "millrace_audit_pass_age_seconds",
                "Time since a whole or incremental audit last compared all replicas of the group, or since audits began to be tracked.");
        GaugeMetricFamily undecided = family(
                "millrace_audit_undecided_ranges",
                "Ranges in which replicas differ and that could not be repaired, at most 32.");
        for (GroupAudit audit : audits.get()) {
            List<String> label = List.of(AuditMetrics.label(audit.group()));
            age.addMetric(label, audit.ageMillis() / MILLIS);
            undecided.addMetric(label, audit.state().undecided().size());
        }
        return List.of(
                age,
                undecided,
                new GaugeMetricFamily(
                        "millrace_audit_period_seconds",
                        "Setting audit.period: the interval between audits; 0 if they run only on request.",
                        settings.get().period().toMillis() / MILLIS));
    }

    private static GaugeMetricFamily family(String name, String help) {
        return new GaugeMetricFamily(name, help, List.of("group"));
    }
}
