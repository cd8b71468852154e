package io.millrace.chaos.container;

import io.millrace.chaos.history.Header;
import io.millrace.chaos.history.History;
import io.millrace.chaos.history.HistoryFile;
import io.millrace.chaos.history.Outcome;
import io.millrace.chaos.report.AckLatencies;
import io.millrace.chaos.report.HistoryReport;
import io.millrace.chaos.report.Summary;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs one scenario with one or more workloads at the same time. Each workload has a history of its own. Histories and
 * reports are in a {@linkplain HistoryDirectory directory} of that name, and so are the servers' logs if the servers
 * ran for this run alone.
 */
final class HistoryRun {

    private static final Duration SETTLE = Duration.ofSeconds(120);
    private static final Duration CATCH_UP = Duration.ofSeconds(60);

    private final RunPlan plan;
    private final Path directory;

    HistoryRun(RunPlan plan) {
        this.plan = plan;
        directory = HistoryDirectory.root().resolve(plan.name());
    }

    /** Runs it on a cluster of its own; the verdicts, one per workload. */
    List<Summary> run() {
        HistoryDirectory.emptied(plan.name());
        List<Recorder> recorders = recorders();
        try (ContainerCluster cluster = ContainerCluster.start(
                directory,
                plan.layout(),
                plan.scenario().needsShim(),
                plan.scenario().firstImage(),
                withWorkloadSettings(settings()))) {
            run(cluster, recorders);
        }
        return verdicts(recorders);
    }

    /**
     * Runs it on a cluster that others used and will use; none of them with a workload of this run. The servers need {@link
     * CoverageWatch#SERVER_SETTINGS}.
     */
    List<Summary> runOn(ContainerCluster cluster) {
        HistoryDirectory.emptied(plan.name());
        List<Recorder> recorders = recorders();
        run(cluster, recorders);
        return verdicts(recorders);
    }

    private Map<String, String> withWorkloadSettings(Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        all.putAll(CoverageWatch.SERVER_SETTINGS);
        all.putAll(plan.scenario().settings());
        if (plan.scenario().movesPartitions()) {
            all.putAll(MovingWorkload.SERVER_SETTINGS);
        }
        if (plan.workloads().contains(WorkloadKind.TRANSACTIONS)) {
            all.putAll(TransactionWorkload.SERVER_SETTINGS);
        }
        return all;
    }

    private List<Recorder> recorders() {
        return plan.workloads().stream().map(this::recorder).toList();
    }

    private List<Summary> verdicts(List<Recorder> recorders) {
        return recorders.stream().map(HistoryRun::verdict).toList();
    }

    private void run(ContainerCluster cluster, List<Recorder> recorders) {
        List<Workload> workloads = new ArrayList<>();
        try {
            for (int i = 0; i < recorders.size(); i++) {
                Workload workload = plan.workloads().get(i).make(cluster, recorders.get(i), plan.seed());
                workloads.add(
                        plan.scenario().movesPartitions() && workload instanceof StreamWorkload
                                ? new MovingWorkload(workload, plan.seed())
                                : workload);
            }
            workloads.forEach(Workload::create);
            CoverageWatch coverage = new CoverageWatch(cluster::logLines, plan.mustCover());
            workloads.forEach(Workload::prepare);
            long start = System.nanoTime();
            recorders.forEach(recorder -> recorder.begin(start));
            workloads.forEach(Workload::start);
            workloads.forEach(Workload::awaitWarmUp);
            Course course = plan.scenario().course(cluster, recorders, plan.seed(), plan.seconds());
            course.run();
            workloads.forEach(Workload::awaitRecovery);
            coverage.awaitWanted();
            workloads.forEach(Workload::stopWriting);
            settle(cluster, recorders, workloads.stream().map(Workload::label).toList());
            workloads.forEach(workload -> workload.finish(CATCH_UP));
            course.tell();
            coverage.record(recorders, plan.scenario().corruptsFiles());
        } finally {
            workloads.forEach(Workload::close);
        }
    }

    /** Waits until every replica is back and level, has damage mended that nobody has read, and compares their hashes (INV-2, INV-11). */
    private static void settle(ContainerCluster cluster, List<Recorder> recorders, List<String> streams) {
        String problem = "";
        String audited = "";
        try {
            Await.until("all replicas are level", SETTLE, ContainerCluster.POLL, cluster::isLevel, cluster::logs);
            ReplicaAudit audit = new ReplicaAudit(cluster);
            audit.run();
            problem = Stream.of(audit.problems(), new ReplicaHashes(cluster).differences(streams))
                    .filter(text -> !text.isEmpty())
                    .collect(Collectors.joining("; "));
            audited = audit.toString();
        } catch (AssertionError | RuntimeException e) {
            problem = String.valueOf(e.getMessage());
            System.out.println(problem);
        }
        Outcome outcome = problem.isEmpty() ? Outcome.OK : Outcome.FAIL;
        String note = problem.lines().findFirst().orElse("all replicas are equal, " + audited);
        recorders.forEach(recorder -> recorder.settled(outcome, note));
    }

    private Recorder recorder(WorkloadKind kind) {

        Header header = new Header(
                plan.name() + "/" + kind.label(),
                kind.label(),
                plan.scenario().label(),
                plan.layout().name().toLowerCase(Locale.ROOT),
                plan.seed(),
                commit(),
                Instant.now().truncatedTo(ChronoUnit.SECONDS).toString(),
                plan.seconds());
        return recorder(directory, header);
    }

    /** Begins the file of a history. */
    static Recorder recorder(Path directory, Header header) {
        Path file = directory.resolve(header.workload() + ".jsonl");
        try {
            return new Recorder(file, new HistoryFile(file, header));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
        }
    }

    static String commit() {
        try {
            return Shell.run("git", "describe", "--always", "--dirty").strip();
        } catch (RuntimeException noGit) {
            return "unknown";
        }
    }

    /** Checks a history and writes its report. */
    static Summary verdict(Recorder recorder) {
        History history = recorder.finish();
        Summary summary = Summary.of(history);
        try {
            HistoryReport.write(recorder.report(), history, summary);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + recorder.report(), e);
        }
        System.out.println(summary.text() + "\n  report: " + recorder.report() + "\n"
                + AckLatencies.table(AckLatencies.of(history)));
        return summary;
    }

    /** Runs with even seeds encrypt all streams, unless they begin with an earlier version. */
    private Map<String, String> settings() {
        return plan.seed() % 2 == 0 && plan.scenario().firstImage().equals(Images.SERVER)
                ? Map.of("MILLRACE_ENCRYPTION_ENCRYPT_NEW_STREAMS", "true")
                : Map.of();
    }
}
