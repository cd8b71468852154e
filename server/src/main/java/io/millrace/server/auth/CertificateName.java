package io.millrace.server.auth;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.access.acl.PrincipalRules;
import io.millrace.access.acl.Subjects;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.Caller;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/** What the certificate of a client calls it: its first URI, such as a SPIFFE id, else its common name. */
final class CertificateName {

    /** GeneralName of RFC 5280: uniformResourceIdentifier. */
    private static final int URI = 6;

    private CertificateName() {}

    /** The certificate, if the client has shown one, which TLS has verified then. */
    static Optional<X509Certificate> presentedIn(SSLSession session) {
        Certificate[] chain;
        try {
            chain = session.getPeerCertificates();
        } catch (SSLPeerUnverifiedException none) {
            return Optional.empty();
        }
        return chain[0] instanceof X509Certificate certificate ? Optional.of(certificate) : Optional.empty();
    }

    /**
     * Returns the principal and subject of a certificate's holder, or empty if the certificate has no name.
     *
     * @throws MillraceException UNAUTHENTICATED if there are rules, and they give it no usable name
     */
    static Optional<Caller> holder(X509Certificate certificate, PrincipalRules rules) {
        String subject = certificate.getSubjectX500Principal().getName();
        Caller.Builder holder = Caller.newBuilder().setCertificateSubject(Subjects.normalized(subject));
        if (rules.isEmpty()) {
            return of(certificate)
                    .map(name -> holder.setPrincipal(Callers.CERTIFICATE + name).build());
        }
        String name = rules.name(subject)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAUTHENTICATED,
                        "no rule of tls.principal-mapping-rules matches the certificate " + subject
                                + "; add one, or DEFAULT"));
        if (name.equals(subject)) {
            return Optional.of(
                    holder.setPrincipal(Callers.CERTIFICATE + of(certificate).orElse(subject))
                            .setExactSubject(true)
                            .build());
        }
        String user = KafkaUsers.user(name)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAUTHENTICATED,
                        "tls.principal-mapping-rules turns the certificate " + subject + " into '" + name + "'; "
                                + KafkaUsers.USER_NAMES));
        return Optional.of(Caller.newBuilder().setPrincipal(user).build());
    }

    private static Optional<String> of(X509Certificate certificate) {
        return uri(certificate).or(() -> commonName(certificate));
    }

    private static Optional<String> uri(X509Certificate certificate) {
        Collection<List<?>> names;
        try {
            names = certificate.getSubjectAlternativeNames();
        } catch (CertificateParsingException unreadable) {
            return Optional.empty();
        }
        return names == null
                ? Optional.empty()
                : names.stream()
                        .filter(name -> name.get(0).equals(URI))
                        .map(name -> String.valueOf(name.get(1)))
                        .findFirst();
    }

    private static Optional<String> commonName(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(Rdn::getValue)
                            .map(String::valueOf)
                            .findFirst();
        } catch (InvalidNameException unreadable) {
            return Optional.empty();
        }
    }
}
