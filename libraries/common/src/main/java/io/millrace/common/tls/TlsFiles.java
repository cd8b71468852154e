package io.millrace.common.tls;

import io.millrace.common.env.TimeSource;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of somebody's TLS connections, PEM or DER: the only one who reads them. They are renewed while the process runs, so the managers that
 * it gives out go by what is in the files when a connection begins: they look when the last look is a minute old. Whoever wants to
 * hear of problems earlier calls {@link #look}. What counts is what is in the files, not when or how they were replaced. Thread-safe.
 */
public final class TlsFiles {

    private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);
    private static final String ANY_KEY_EXCHANGE = "UNKNOWN";
    private static final long FRESH_NANOS = Duration.ofMinutes(1).toNanos();

    private final TimeSource time;
    private final Optional<KeyPair> own;
    private final Optional<Trust> trust;
    private final Optional<Trust> clients;
    private long lookedNanos;

    private record KeyPair(Path certificate, Renewed<CertifiedKey> key, X509ExtendedKeyManager manager) {}

    private record Trust(Path file, Renewed<List<X509Certificate>> certificates, X509ExtendedTrustManager manager) {}

    /**
     * Where the files are.
     *
     * @param certificate this side's certificate with its chain; without it there is no private key either
     * @param privateKey the key of that certificate, without a password
     * @param trusted certificates of the authorities that others' certificates must come from
     */
    public record Paths(Optional<Path> certificate, Optional<Path> privateKey, Optional<Path> trusted) {}

    /**
     * How a file is.
     *
     * @param expires when the first of the file's {@link #expiries} comes
     * @param problem why the file's present contents are not used, or should not be; empty when all is well
     */
    public record State(Path file, Optional<Instant> expires, String problem) {}

    /**
     * Reads the files.
     *
     * @param time the machine's, by which others judge certificates too
     * @throws UnusableFileException when there is nothing to begin with. A certificate that has expired is something.
     */
    public TlsFiles(Paths paths, TimeSource time) throws UnusableFileException {
        this(paths, Optional.empty(), time);
    }

    /** Reads the files, and the certificates of further authorities that only {@link #clientTrust} accepts. */
    public TlsFiles(Paths paths, Optional<Path> clientAuthorities, TimeSource time) throws UnusableFileException {
        this.time = time;
        lookedNanos = time.monotonicNanos();
        own = paths.certificate().isPresent() && paths.privateKey().isPresent()
                ? Optional.of(
                        keyPair(paths.certificate().get(), paths.privateKey().get()))
                : Optional.empty();
        trust = paths.trusted().isPresent() ? Optional.of(trust(paths.trusted().get())) : Optional.empty();
        clients = clientAuthorities.isPresent() ? Optional.of(trust(clientAuthorities.get())) : Optional.empty();
    }

    /** Shows this side's certificate; empty when there is none. */
    public Optional<X509ExtendedKeyManager> keys() {
        return own.map(KeyPair::manager);
    }

    /** Checks the other side's certificate; empty when no file says what is trusted. */
    public Optional<X509ExtendedTrustManager> trust() {
        return trust.map(Trust::manager);
    }

    /** Like {@link #trust}, but it also accepts the authorities of clients. */
    public Optional<X509ExtendedTrustManager> clientTrust() {
        if (clients.isEmpty()) {
            return trust();
        }
        return Optional.of(new CurrentTrust(() -> {
            lookWhenOld();
            return authorities()
                    .flatMap(one -> one.certificates().value().stream())
                    .toList();
        }));
    }

    private Stream<Trust> authorities() {
        return Stream.concat(trust.stream(), clients.stream());
    }

    /**
     * Reads the files again; what is new and good is used for all connections that begin from now on. Blocks.
     *
     * @return files whose contents are new
     */
    public synchronized List<Path> look() {
        lookedNanos = time.monotonicNanos();
        List<Path> renewed = new ArrayList<>();
        own.filter(pair -> pair.key().look()).ifPresent(pair -> renewed.add(pair.certificate()));
        authorities().filter(one -> one.certificates().look()).forEach(one -> renewed.add(one.file()));
        renewed.forEach(file -> LOG.info("New connections use the new {}", file));
        return renewed;
    }

    /**
     * Why others with the same trusted certificates will not talk to this side, as its server or as its client; empty when they will, and
     * when there is no certificate or nothing says what is trusted.
     */
    public Optional<String> refusalByOthers() {
        if (own.isEmpty() || trust.isEmpty()) {
            return Optional.empty();
        }
        X509Certificate[] shown = own.get().key().value().chain().toArray(X509Certificate[]::new);
        try {
            trust.get().manager().checkServerTrusted(shown, ANY_KEY_EXCHANGE);
            trust.get().manager().checkClientTrusted(shown, ANY_KEY_EXCHANGE);
            return Optional.empty();
        } catch (CertificateException e) {
            return Optional.of("the certificate in " + own.get().certificate() + " is rejected by peers that trust "
                    + trust.get().file() + ": " + e.getMessage());
        }
    }

    /** How each file is, as of the last look. */
    public List<State> states() {
        List<Expiry> expiries = expiries();
        List<State> states = new ArrayList<>();
        own.ifPresent(pair -> states.add(state(pair.certificate(), pair.key().problem(), expiries)));
        authorities()
                .forEach(one -> states.add(state(one.file(), one.certificates().problem(), expiries)));
        return states;
    }

    private static State state(Path file, String problem, List<Expiry> expiries) {
        return new State(
                file,
                expiries.stream()
                        .filter(expiry -> expiry.file().equals(file))
                        .map(Expiry::ends)
                        .min(Comparator.naturalOrder()),
                problem);
    }

    /** Returns when the certificates in use end: this side's own, those on which it depends, and the other authorities. */
    public List<Expiry> expiries() {
        List<X509Certificate> trusted =
                trust.map(one -> one.certificates().value()).orElse(List.of());
        List<X509Certificate> chain =
                own.map(pair -> pair.key().value().chain()).orElse(List.of());
        List<X509Certificate> path = chain.isEmpty() ? List.of() : Chain.path(chain, trusted);
        List<Expiry> expiries = new ArrayList<>();
        own.ifPresent(pair -> path.stream()
                .filter(chain::contains)
                .forEach(certificate -> expiries.add(Expiry.of(pair.certificate(), certificate, true))));
        authorities()
                .forEach(one -> Chain.withoutRenewed(one.certificates().value())
                        .forEach(
                                authority -> expiries.add(Expiry.of(one.file(), authority, path.contains(authority)))));
        return expiries;
    }

    private KeyPair keyPair(Path certificate, Path privateKey) throws UnusableFileException {
        Renewed<CertifiedKey> key = new Renewed<>(
                () -> readTwice(() -> Contents.pair(certificate, privateKey)),
                found ->
                        found.objection(Instant.ofEpochMilli(time.wallMillis())).map(why -> certificate + " " + why));
        return new KeyPair(certificate, key, new CurrentKey(fresh(key)));
    }

    private Trust trust(Path file) throws UnusableFileException {
        Renewed<List<X509Certificate>> certificates =
                new Renewed<>(() -> Contents.certificates(file), any -> Optional.empty());
        return new Trust(file, certificates, new CurrentTrust(fresh(certificates)));
    }

    private <T> Supplier<T> fresh(Renewed<T> value) {
        return () -> {
            lookWhenOld();
            return value.value();
        };
    }

    private synchronized void lookWhenOld() {
        if (time.monotonicNanos() - lookedNanos > FRESH_NANOS) {
            look();
        }
    }

    /** Between the reads of two files both may have been replaced. */
    private static <T> T readTwice(Renewed.Source<T> source) throws UnusableFileException {
        try {
            return source.read();
        } catch (UnusableFileException perhapsHalfReplaced) {
            return source.read();
        }
    }
}
