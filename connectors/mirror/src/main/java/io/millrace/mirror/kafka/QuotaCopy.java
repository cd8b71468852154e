package io.millrace.mirror.kafka;

import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Parallel;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.AlterClientQuotaRequest;
import io.millrace.proto.api.v1.AlterQuotaRequest;
import io.millrace.proto.api.v1.DescribeQuotasRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/** Copies Kafka's quotas, as far as it shows them and the cluster accepts them. One thread. */
final class QuotaCopy {

    private final KafkaSource source;
    private final ClusterCalls calls;
    private final Executor executor;

    QuotaCopy(KafkaSource source, ClusterCalls calls, Executor executor) {
        this.source = source;
        this.calls = calls;
        this.executor = executor;
    }

    /** Changes nothing. */
    List<Finding> check() {
        return run(true, "Quotas to copy at the promotion: ");
    }

    /** Returns what was copied, and a warning for everything else. */
    List<Finding> copy() {
        return run(false, "Quotas that were copied: ");
    }

    private List<Finding> run(boolean validateOnly, String heading) {
        QuotaPlan plan;
        try {
            var quotas = source.quotas();
            if (quotas.isEmpty()) {
                return List.of();
            }
            plan = QuotaPlan.of(
                    quotas,
                    calls.call(
                            AccessServiceGrpc.getDescribeQuotasMethod(), DescribeQuotasRequest.getDefaultInstance()));
        } catch (MigrationException e) {
            return List.of(Finding.warning("Kafka does not show its quotas, so any that it has are not copied. "
                    + (e.getCause() instanceof UnsupportedVersionException
                            ? "Set them with `millrace quota set`."
                            : "Allow DescribeConfigs on its cluster.")));
        } catch (MillraceException e) {
            return List.of(rejected("The quotas are", e));
        }
        List<Finding> findings = new ArrayList<>(plan.findings());
        List<Finding> rejections = Parallel.map(plan.changes(), executor, change -> send(change, validateOnly)).stream()
                .flatMap(Optional::stream)
                .toList();
        findings.addAll(rejections);
        if (plan.changes().size() > rejections.size()) {
            findings.add(
                    0,
                    Finding.note(heading + (plan.changes().size() - rejections.size())
                            + ". Those of users and of the default user also limit this cluster's other protocols."));
        }
        return findings;
    }

    private Optional<Finding> send(QuotaPlan.Change change, boolean validateOnly) {
        try {
            if (change.hasClient()) {
                calls.call(
                        AccessServiceGrpc.getAlterClientQuotaMethod(),
                        AlterClientQuotaRequest.newBuilder()
                                .setQuota(change.quota())
                                .setValidateOnly(validateOnly)
                                .build());
            } else {
                calls.call(
                        AccessServiceGrpc.getAlterQuotaMethod(),
                        AlterQuotaRequest.newBuilder()
                                .setQuota(change.ofUser())
                                .setValidateOnly(validateOnly)
                                .build());
            }
            return Optional.empty();
        } catch (MillraceException e) {
            return Optional.of(rejected("The quota of " + change.name() + " is", e));
        }
    }

    private static Finding rejected(String subject, MillraceException failure) {
        if (ClusterCalls.isTransient(failure)) {
            throw failure;
        }
        return Finding.warning(subject + " not copied: " + failure.getMessage());
    }
}
