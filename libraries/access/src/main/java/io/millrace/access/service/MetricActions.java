package io.millrace.access.service;

import static io.millrace.access.service.Call.harmless;

import io.millrace.access.service.PublicService.Handler;
import io.millrace.proto.api.v1.MetricServiceGrpc;

/** Declares MetricService: metrics that applications report. */
final class MetricActions {

    static final PublicService SERVICE = new PublicService(
            MetricServiceGrpc.getServiceDescriptor(),
            Handler.GATEWAY,
            harmless(MetricServiceGrpc.getPutMetricsMethod())
                    .needs("cloudwatch:PutMetricData", (it, names) -> "*")
                    .carriesData()
                    .logs("namespace")
                    .logsIn("MetricValue", "!name !dimensions !sum !maximum !samples"));

    private MetricActions() {}
}
