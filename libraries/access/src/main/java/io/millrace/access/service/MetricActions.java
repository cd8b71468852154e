package io.millrace.access.service;

import static io.millrace.access.service.ActionRules.rule;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.MetricServiceGrpc;
import java.util.List;
import java.util.Set;

/** Declares MetricService: metrics that applications report. */
final class MetricActions {

    private static final List<ActionRule<?>> RULES =
            List.of(rule("PutMetrics", "cloudwatch:PutMetricData", (request, names) -> "*"));

    static final PublicService SERVICE =
            new PublicService(MetricServiceGrpc.getServiceDescriptor(), Handler.GATEWAY, RULES, Set.of("PutMetrics"));

    private MetricActions() {}
}
