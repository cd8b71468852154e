package io.millrace.common.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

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

    /**
     * Returns a certificate and those on which it depends, up to the first trusted one. Of several issuers, such as an authority and its
     * renewal, the one that ends last counts.
     */
    static List<X509Certificate> path(List<X509Certificate> chain, List<X509Certificate> trusted) {
        Set<X509Certificate> anchors = lastingFirst(trusted);
        Set<X509Certificate> rest = lastingFirst(chain);
        List<X509Certificate> path = new ArrayList<>();
        Optional<X509Certificate> next = Optional.of(chain.get(0));
        while (next.isPresent()) {
            X509Certificate current = next.get();
            path.add(current);
            rest.remove(current);
            next = anchors.contains(current)
                    ? Optional.empty()
                    : issuer(current, anchors).or(() -> issuer(current, rest));
        }
        return path;
    }

    /** Leaves out the authorities that a later certificate with the same name and key has renewed. */
    static List<X509Certificate> withoutRenewed(List<X509Certificate> authorities) {
        Set<List<Object>> seen = new HashSet<>();
        return lastingFirst(authorities).stream()
                .filter(authority -> seen.add(List.of(authority.getSubjectX500Principal(), authority.getPublicKey())))
                .toList();
    }

    private static Set<X509Certificate> lastingFirst(List<X509Certificate> certificates) {
        return certificates.stream()
                .sorted(Comparator.comparing((X509Certificate certificate) ->
                                certificate.getNotAfter().toInstant())
                        .reversed())
                .collect(Collectors.toCollection(LinkedHashSet::new));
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
