package io.millrace.access.acl;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;

/** Makes the subjects of certificates comparable, whether OpenSSL or Java has printed them. */
public final class Subjects {

    /** Attributes that OpenSSL prints as text, whereas Java prints their numbers and encoded values. */
    private static final Map<String, String> NUMBERS = Map.ofEntries(
            Map.entry("SN", "2.5.4.4"),
            Map.entry("SERIALNUMBER", "2.5.4.5"),
            Map.entry("TITLE", "2.5.4.12"),
            Map.entry("DESCRIPTION", "2.5.4.13"),
            Map.entry("BUSINESSCATEGORY", "2.5.4.15"),
            Map.entry("POSTALCODE", "2.5.4.17"),
            Map.entry("NAME", "2.5.4.41"),
            Map.entry("GN", "2.5.4.42"),
            Map.entry("INITIALS", "2.5.4.43"),
            Map.entry("GENERATIONQUALIFIER", "2.5.4.44"),
            Map.entry("DNQUALIFIER", "2.5.4.46"),
            Map.entry("PSEUDONYM", "2.5.4.65"),
            Map.entry("ROLE", "2.5.4.72"),
            Map.entry("ORGANIZATIONIDENTIFIER", "2.5.4.97"),
            Map.entry("EMAILADDRESS", "1.2.840.113549.1.9.1"),
            Map.entry("UNSTRUCTUREDNAME", "1.2.840.113549.1.9.2"),
            Map.entry("JURISDICTIONL", "1.3.6.1.4.1.311.60.2.1.1"),
            Map.entry("JURISDICTIONST", "1.3.6.1.4.1.311.60.2.1.2"),
            Map.entry("JURISDICTIONC", "1.3.6.1.4.1.311.60.2.1.3"));

    private static final Map<String, String> NAMES =
            NUMBERS.entrySet().stream().collect(Collectors.toUnmodifiableMap(Map.Entry::getValue, Map.Entry::getKey));

    private Subjects() {}

    /** Returns the spelling in which subjects are compared. A text that cannot be read is returned unchanged. */
    public static String normalized(String subject) {
        return read(subject).orElse(subject);
    }

    /** Returns false for a malformed subject, and for one with an unknown attribute. */
    static boolean isReadable(String subject) {
        return read(subject).isPresent();
    }

    /** Returns the readable parts of a subject. They are equal regardless of case. */
    static List<Rdn> parts(String subject) {
        return split(subject).stream()
                .flatMap(part -> read(part.toString()).stream())
                .flatMap(part -> split(part).stream())
                .toList();
    }

    private static List<Rdn> split(String subject) {
        try {
            return new LdapName(subject).getRdns();
        } catch (InvalidNameException | IllegalArgumentException | IndexOutOfBoundsException malformed) {
            return List.of();
        }
    }

    private static Optional<String> read(String subject) {
        try {
            return Optional.of(new X500Principal(subject, NUMBERS).getName(X500Principal.RFC2253, NAMES));
        } catch (IllegalArgumentException unreadable) {
            return Optional.empty();
        }
    }
}
