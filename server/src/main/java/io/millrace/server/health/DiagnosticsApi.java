package io.millrace.server.health;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.internal.v1.DiagnoseRequest;
import io.millrace.proto.internal.v1.DiagnoseResponse;
import io.millrace.proto.internal.v1.DiagnosticsServiceGrpc;
import io.millrace.server.config.SafeSettings;
import io.millrace.server.live.LiveSettings;
import io.millrace.server.log.RecentLog;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.CollectorRegistry;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

/** Serves this server's parts of a support bundle. It needs neither the disk nor a leader. */
public final class DiagnosticsApi extends DiagnosticsServiceGrpc.DiagnosticsServiceImplBase {
    /** These have partition keys, or whatever applications report, in their labels. */
    private static final List<String> UNSAFE_METRICS = List.of("millrace_hot_key_", "millrace_application_metric_");

    /** A response must fit into one gRPC message. */
    private static final int MAX_CHARACTERS = 8 << 20;

    private final String version;
    private final LiveSettings settings;
    private final Supplier<Readiness> readiness;
    private final CollectorRegistry metrics;
    private final Supplier<MetadataImage> image;

    public DiagnosticsApi(
            String version,
            LiveSettings settings,
            Supplier<Readiness> readiness,
            CollectorRegistry metrics,
            Supplier<MetadataImage> image) {
        this.version = version;
        this.settings = settings;
        this.readiness = readiness;
        this.metrics = metrics;
        this.image = image;
    }

    @Override
    public void diagnose(DiagnoseRequest request, StreamObserver<DiagnoseResponse> caller) {
        String text = switch (request.getPart()) {
            case SERVER -> server();
            case SETTINGS ->
                SafeSettings.describe(settings.loaded()) + "# Waiting for a restart: " + settings.needRestart() + "\n";
            case LOG -> SafeSettings.redact(settings.loaded(), RecentLog.ofProcess());
            case THREADS -> threads();
            case METRICS -> metrics();
            case UNRECOGNIZED ->
                throw new MillraceException(
                        ErrorCode.UNSUPPORTED, "This server has no part " + request.getPartValue() + "; upgrade it.");
        };
        DiagnoseResponse.Builder response =
                DiagnoseResponse.newBuilder().setText(QuotedText.shortened(text, MAX_CHARACTERS));
        settings.loaded()
                .cluster()
                .controllers()
                .forEach(controller -> response.putServers(controller.id().value(), controller.grpcEndpoint()));
        image.get().nodes().forEach((id, node) -> response.putServers(id.value(), node.endpoint()));
        caller.onNext(response.build());
        caller.onCompleted();
    }

    private String server() {
        Readiness state = readiness.get();
        return String.join(
                "\n",
                "version: " + version,
                "java: " + Runtime.version(),
                "system: " + System.getProperty("os.name") + " " + System.getProperty("os.version") + " "
                        + System.getProperty("os.arch"),
                "cores: " + Runtime.getRuntime().availableProcessors(),
                "max-heap-bytes: " + Runtime.getRuntime().maxMemory(),
                "uptime-millis: " + ManagementFactory.getRuntimeMXBean().getUptime(),
                "cluster-id: " + image.get().cluster().clusterId(),
                "metadata-version: " + image.get().version(),
                "ready: " + state.isReady(),
                "reasons: " + SafeSettings.redact(settings.loaded(), String.join("; ", state.reasons())),
                "");
    }

    private String threads() {
        StringBuilder text = new StringBuilder();
        for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
            text.append('#')
                    .append(thread.getThreadId())
                    .append(' ')
                    .append(thread.getThreadName())
                    .append(' ')
                    .append(thread.getThreadState());
            if (thread.getLockOwnerId() >= 0) {
                text.append(" on ")
                        .append(thread.getLockName())
                        .append(", held by #")
                        .append(thread.getLockOwnerId());
            }
            Arrays.stream(thread.getStackTrace())
                    .forEach(frame -> text.append("\n    at ").append(frame));
            text.append("\n\n");
        }
        return SafeSettings.redact(settings.loaded(), text.toString());
    }

    private String metrics() {
        List<MetricFamilySamples> families = Collections.list(metrics.metricFamilySamples());
        families.removeIf(family -> UNSAFE_METRICS.stream().anyMatch(family.name::startsWith));
        return SafeSettings.redact(
                settings.loaded(),
                AdminHttp.format(new SeriesLimits(settings.loaded().metrics().maxSeries()).apply(families)));
    }
}
