package io.millrace.common.tls;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * When a certificate in a file ends. Tools renew a certificate with a third or more of its lifetime left, so the periods in which
 * it counts as expiring are shorter for a short-lived one.
 *
 * @param needed whether this side's own certificate is useless without it; otherwise, only peers may depend on it
 */
public record Expiry(Path file, String subject, Instant begins, Instant ends, boolean needed) {

    private static final Duration MAX_WARNING = Duration.ofDays(14);
    private static final Duration MAX_URGENT = Duration.ofHours(12);
    private static final Duration MIN_NOTICE = Duration.ofMinutes(20);

    static Expiry of(Path file, X509Certificate certificate, boolean needed) {
        return new Expiry(
                file,
                certificate.getSubjectX500Principal().getName(),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant(),
                needed);
    }

    /** Returns a sentence for operators if the end is near or has passed. */
    public Optional<String> warning(Instant now) {
        if (!isWithin(now, 4, MAX_WARNING)) {
            return Optional.empty();
        }
        return Optional.of("The certificate '" + subject + "' in " + file
                + (now.isAfter(ends) ? " expired at " : " expires at ") + ends
                + (needed
                        ? ". Renew it."
                        : ". Renew this authority, or remove it if no client or server depends on it."));
    }

    /** Returns whether connections fail or are about to. */
    public boolean isUrgent(Instant now) {
        return needed && isWithin(now, 10, MAX_URGENT);
    }

    private boolean isWithin(Instant now, int partsOfLifetime, Duration max) {
        Duration left = Duration.between(now, ends);
        return left.compareTo(MIN_NOTICE) < 0
                || (left.compareTo(max) < 0
                        && left.compareTo(Duration.between(begins, ends).dividedBy(partsOfLifetime)) < 0);
    }
}
