package io.millrace.server.auth;

import io.millrace.common.env.TimeSource;
import io.millrace.common.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** Makes connections that trust the authorities of a file and no others; the file may be renewed. */
public final class TrustedAuthorities {

    private TrustedAuthorities() {}

    /**
     * For connections that trust what the file says; empty when none is given, for those that trust whom Java knows.
     *
     * @throws IOException with the file's name, when it cannot be read or has no certificate
     */
    public static Optional<SSLContext> of(Optional<Path> file, TimeSource time) throws IOException {
        return of(file, "security.oidc", time);
    }

    /** @param section the settings that name the file */
    static Optional<SSLContext> of(Optional<Path> file, String section, TimeSource time) throws IOException {
        if (file.isEmpty()) {
            return Optional.empty();
        }
        try {
            TlsFiles files = new TlsFiles(new TlsFiles.Paths(Optional.empty(), Optional.empty(), file), time);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {files.trust().orElseThrow()}, null);
            return Optional.of(context);
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException(
                    "cannot read the certificates in " + file.get() + " (" + section + ".trusted-certificates): "
                            + e.getMessage(),
                    e);
        }
    }
}
