package io.millrace.common.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/** Decides whether a certificate could identify a server on a host, by the rules that TLS clients apply. No name is resolved. */
public final class CertifiedHosts {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    private static final String SERVER_USAGE = "1.3.6.1.5.5.7.3.1";
    private static final String ANY_USAGE = "2.5.29.37.0";
    private static final Pattern ADDRESS = Pattern.compile("(?:(?:25[0-5]|2[0-4]\\d|1?\\d?\\d)(?:\\.|$)){4}|.*:.*");

    private CertifiedHosts() {}

    /** Returns whether the certificate is valid for a server with this name or address. Its chain is not checked. */
    public static boolean covers(X509Certificate certificate, String host) {
        try {
            List<String> usages = certificate.getExtendedKeyUsage();
            if (usages != null && !usages.contains(SERVER_USAGE) && !usages.contains(ANY_USAGE)) {
                return false;
            }
            if (ADDRESS.matcher(host).matches()) {
                return alternativeNames(certificate, IP_ADDRESS)
                        .contains(InetAddress.getByName(host).getHostAddress());
            }
            List<String> names = alternativeNames(certificate, DNS_NAME);
            return (names.isEmpty() ? commonName(certificate).stream() : names.stream())
                    .anyMatch(name -> matches(name, host));
        } catch (CertificateParsingException | InvalidNameException | UnknownHostException malformed) {
            return false;
        }
    }

    /** A wildcard stands for a part of the first label only, and needs a domain after it. */
    static boolean matches(String name, String host) {
        String pattern = name.toLowerCase(Locale.ROOT);
        String wanted = host.toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        int star = pattern.indexOf('*');
        if (star < 0 || pattern.indexOf('.') < star) {
            return pattern.equals(wanted);
        }
        return wanted.matches(
                Pattern.quote(pattern.substring(0, star)) + "[^.]*" + Pattern.quote(pattern.substring(star + 1)));
    }

    private static List<String> alternativeNames(X509Certificate certificate, int type)
            throws CertificateParsingException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null
                ? List.of()
                : names.stream()
                        .filter(name -> name.get(0).equals(type))
                        .map(name -> String.valueOf(name.get(1)))
                        .toList();
    }

    private static Optional<String> commonName(X509Certificate certificate) throws InvalidNameException {
        return new LdapName(certificate.getSubjectX500Principal().getName())
                .getRdns().stream()
                        .filter(part -> part.getType().equalsIgnoreCase("CN"))
                        .map(part -> String.valueOf(part.getValue()))
                        .reduce((general, specific) -> specific);
    }
}
