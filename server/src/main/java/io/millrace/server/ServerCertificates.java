package io.millrace.server;

import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.tls.Expiry;
import io.millrace.common.tls.TlsFiles;
import io.millrace.common.tls.UnusableFileException;
import io.millrace.proto.internal.v1.CertificateReport;
import io.millrace.server.config.GatewayConfig;
import io.millrace.server.config.Role;
import io.millrace.server.config.ServerConfig;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificates of a server's ports: their files are read again each minute. Also how they are, as metrics. Thread-safe. */
final class ServerCertificates extends Collector implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ServerCertificates.class);
    private static final Duration PAUSE = Duration.ofMinutes(1);

    /** A file may hold hundreds of authorities. */
    private static final int MAX_REPORTED = 5;

    private final TimeSource machine;
    private final Timers.Timer looks;
    private final Optional<TlsFiles> servers;
    private final Optional<TlsFiles> gateway;
    private final Optional<TlsFiles> externalKafka;
    private volatile CertificateReport report;

    /**
     * Reads the files that the settings name.
     *
     * @param environment the machine's: others judge certificates by such a clock, not by the cluster's time
     * @param executor for reading files
     * @throws UnusableFileException when one cannot be used
     */
    ServerCertificates(ServerConfig config, Environment environment, Executor executor) throws UnusableFileException {
        machine = environment.time();
        servers = config.tls().open(machine);
        GatewayConfig own = config.gateway();
        boolean servesHttps = (config.has(Role.GATEWAY) && own.tlsPort() != 0)
                || (config.console().isEnabled() && servers.isPresent());
        gateway = servesHttps ? open(own.certificate(), own.privateKey(), machine) : Optional.empty();
        externalKafka =
                open(config.kafka().externalCertificate(), config.kafka().externalPrivateKey(), machine);
        warnOfRefusals();
        report = describe();
        looks = environment.timers().every(PAUSE, () -> executor.execute(this::look));
    }

    private static Optional<TlsFiles> open(Optional<Path> certificate, Optional<Path> privateKey, TimeSource time)
            throws UnusableFileException {
        return certificate.isPresent()
                ? Optional.of(new TlsFiles(new TlsFiles.Paths(certificate, privateKey, Optional.empty()), time))
                : Optional.empty();
    }

    @Override
    public void close() {
        looks.cancel();
    }

    /** For the gRPC and the Raft port, and for connections to other servers; empty without TLS. */
    Optional<TlsFiles> ofServers() {
        return servers;
    }

    /** For the gateway's HTTPS port; empty when nothing is set for it. */
    Optional<TlsFiles> ofGateway() {
        return gateway.or(() -> servers);
    }

    /** Returns the certificate of {@code kafka.external-port}, if it has one of its own. */
    Optional<TlsFiles> ofExternalKafka() {
        return externalKafka;
    }

    /**
     * Reads the files again. Blocks.
     *
     * @return those whose contents are new and in use now
     * @throws MillraceException INVALID_ARGUMENT when one cannot be used; the good ones are in use all the same
     */
    List<String> reload() {
        List<String> renewed = look();
        List<String> problems = unusable();
        if (!problems.isEmpty()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    String.join("; ", problems)
                            + "; the previously loaded files remain in use, and all other changes were applied");
        }
        return renewed;
    }

    private List<String> look() {
        List<String> renewed = files().flatMap(files -> files.look().stream())
                .map(Path::toString)
                .toList();
        if (!renewed.isEmpty()) {
            warnOfRefusals();
        }
        report = describe();
        return renewed;
    }

    /** Returns what the cluster's status says about the certificates, as of the last look. */
    CertificateReport report() {
        return report;
    }

    private CertificateReport describe() {
        Instant now = Instant.ofEpochMilli(machine.wallMillis());
        CertificateReport.Builder described = CertificateReport.newBuilder();
        List<Expiry> expiring = files().flatMap(files -> files.expiries().stream())
                .filter(expiry -> expiry.warning(now).isPresent())
                .distinct()
                .sorted(Comparator.comparing((Expiry expiry) -> !expiry.isUrgent(now))
                        .thenComparing(Expiry::ends))
                .limit(MAX_REPORTED)
                .toList();
        for (Expiry expiry : expiring) {
            expiry.warning(now).ifPresent(expiry.isUrgent(now) ? described::addProblems : described::addWarnings);
        }
        unusable()
                .forEach(
                        problem -> described.addWarnings(problem + "; the version that was loaded last stays in use."));
        return described.build();
    }

    /** Returns why files cannot be used as they are now. */
    List<String> unusable() {
        return states().map(TlsFiles.State::problem)
                .filter(problem -> !problem.isEmpty())
                .toList();
    }

    /** Servers trust the same authorities, and show each other their certificates as clients too. */
    private void warnOfRefusals() {
        servers.flatMap(TlsFiles::refusalByOthers)
                .ifPresent(why ->
                        LOG.warn("Other servers will reject connections with this server: {}", SafeText.of(why)));
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily expires = new GaugeMetricFamily(
                "millrace_certificate_expires_seconds",
                "Remaining validity of the certificate or authority in use that ends first in a file; negative if it has expired.",
                List.of("file"));
        GaugeMetricFamily failed = new GaugeMetricFamily(
                "millrace_certificate_failed",
                "1 while the file is unusable and its last valid contents are used instead; the log says why.",
                List.of("file"));
        Instant now = Instant.ofEpochMilli(machine.wallMillis());
        states().forEach(state -> {
            List<String> file = List.of(state.file().toString());
            state.expires()
                    .ifPresent(end ->
                            expires.addMetric(file, Duration.between(now, end).toSeconds()));
            failed.addMetric(file, state.problem().isEmpty() ? 0 : 1);
        });
        return failed.samples.isEmpty() ? List.of() : List.of(expires, failed);
    }

    private Stream<TlsFiles> files() {
        return Stream.of(servers, gateway, externalKafka).flatMap(Optional::stream);
    }

    /** Returns one state for each file, even if several ports use it. */
    private Stream<TlsFiles.State> states() {
        Map<Path, TlsFiles.State> byFile = new LinkedHashMap<>();
        files().flatMap(files -> files.states().stream())
                .forEach(state -> byFile.merge(
                        state.file(),
                        state,
                        (first, second) ->
                                first.problem().isEmpty() && !second.problem().isEmpty() ? second : first));
        return byFile.values().stream();
    }
}
