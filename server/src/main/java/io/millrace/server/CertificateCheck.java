package io.millrace.server;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.tls.TlsFiles;
import io.millrace.common.tls.UnusableFileException;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.config.TokenSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the certificate files that a server with these settings would use, for {@code millrace config check}. */
public final class CertificateCheck {

    private CertificateCheck() {}

    /**
     * Returns a sentence for each certificate that expires soon, or that other servers would reject.
     *
     * @throws StartException if a file is missing, unreadable or empty, a key does not fit, or a certificate is not valid now
     */
    public static List<String> warnings(ServerConfig config) {
        try (SystemEnvironment environment = new SystemEnvironment();
                ServerCertificates certificates = new ServerCertificates(config, environment, Runnable::run)) {
            if (!certificates.unusable().isEmpty()) {
                throw new StartException(String.join("; ", certificates.unusable()) + "; install a valid certificate");
            }
            readAuthoritiesOfOtherServices(config, environment.time());
            List<String> warnings = new ArrayList<>(certificates.report().getProblemsList());
            warnings.addAll(certificates.report().getWarningsList());
            certificates.ofServers().flatMap(TlsFiles::refusalByOthers).ifPresent(warnings::add);
            return warnings;
        } catch (UnusableFileException e) {
            throw new StartException(String.valueOf(e.getMessage()), e);
        }
    }

    private static void readAuthoritiesOfOtherServices(ServerConfig config, TimeSource time)
            throws UnusableFileException {
        List<Path> files = Stream.concat(
                        Stream.of(
                                config.encryption().vault().trustedCertificates(),
                                config.security().oidc().trustedCertificates()),
                        config.security().issuers().values().stream().map(TokenSettings::trustedCertificates))
                .flatMap(Optional::stream)
                .toList();
        for (Path file : files) {
            var unused = new TlsFiles(new TlsFiles.Paths(Optional.empty(), Optional.empty(), Optional.of(file)), time);
        }
    }
}
