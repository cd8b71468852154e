package io.millrace.common.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The order in which TLS shows certificates (RFC 5246, 7.4.2), whatever their order in a file is. */
final class Chain {

    private Chain() {}

    /** The one, then whoever certifies the last; what certifies none of them comes at the end, for those who know another way. */
    static List<X509Certificate> of(X509Certificate own, List<X509Certificate> all) {
        Set<X509Certificate> rest = new LinkedHashSet<>(all);
        List<X509Certificate> chain = new ArrayList<>();
        for (Optional<X509Certificate> next = Optional.of(own); next.isPresent(); next = issuer(next.get(), rest)) {
            chain.add(next.get());
            rest.remove(next.get());
        }
        chain.addAll(rest);
        return chain;
    }

    private static Optional<X509Certificate> issuer(X509Certificate certified, Set<X509Certificate> candidates) {
        return candidates.stream()
                .filter(candidate -> candidate.getSubjectX500Principal().equals(certified.getIssuerX500Principal()))
                .filter(candidate -> hasSigned(candidate, certified))
                .findFirst();
    }

    private static boolean hasSigned(X509Certificate candidate, X509Certificate certified) {
        try {
            certified.verify(candidate.getPublicKey());
            return true;
        } catch (GeneralSecurityException another) {
            return false;
        }
    }
}
