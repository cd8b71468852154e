package io.millrace.access.acl;

import io.millrace.common.auth.Callers;
import io.millrace.common.metadata.Acls;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.security.auth.x500.X500Principal;

/**
 * Translates Kafka's user names into identities.
 *
 * <p>A name from outside the cluster, which comes with a password, a mapped certificate or a mapped token, is that of a
 * {@linkplain #user user}. In ACLs and quotas, a name can also be any other {@linkplain #identity identity}. No user may have a name
 * that means a role, a group, an issuer's user or a certificate there, or it would get their ACLs. Two kinds of names have both
 * meanings, because Kafka clusters use them for users: {@code admin}, and those such as {@code shop:orders}, which could be a URI.
 */
public final class KafkaUsers {

    /** The end of an error message about a name that no {@linkplain #user user} can have. */
    public static final String USER_NAMES =
            "use 1 to 255 bytes without *, ?, control characters or outer spaces, and neither"
                    + " ANONYMOUS, kafka/admin (write admin), CN=NAME, a URL, a URN, an ARN, nor a name that begins with user/, role/, group/,"
                    + " certificate/ or oidc/";

    private static final int MAX_NAME_BYTES = 255;
    private static final String ADMIN_NAME = "admin";
    private static final Pattern USER_NAME = Pattern.compile("(?![\\p{Z}])[^\\p{C}*?]{1,255}(?<!\\p{Z})");
    private static final Pattern AWS_NAME = Pattern.compile("[\\w+=,.@-]{1,128}");

    private static final Pattern CERTAIN_URI = Pattern.compile("(?i)[a-z][\\w+.-]*:/.*|(urn|arn):.*");

    private KafkaUsers() {}

    /** Returns an identity such as {@code user/alice}, {@code *} for the wildcard, or empty for a name that no caller can have. */
    public static Optional<String> identity(String name) {
        if (name.equals(Acls.WILDCARD) || Callers.hasKind(name)) {
            return Optional.of(name);
        }
        if (name.equals("ANONYMOUS")) {
            return Optional.of(Callers.ANONYMOUS.getPrincipal());
        }
        if (Callers.mayBeUri(name)) {
            return Optional.of(Callers.CERTIFICATE + name);
        }
        return commonName(name)
                .map(Callers.CERTIFICATE::concat)
                .or(() -> USER_NAME.matcher(name).matches() ? Optional.of(Callers.USER + name) : Optional.empty());
    }

    /** Returns the user for whom a name from outside the cluster stands, or empty if it is invalid or reserved. */
    public static Optional<String> user(String name) {
        if (name.equals(ADMIN_NAME)) {
            return Optional.of(Callers.KAFKA_ADMIN);
        }
        String user = Callers.USER + name;
        boolean valid = USER_NAME.matcher(name).matches()
                && name.getBytes(StandardCharsets.UTF_8).length <= MAX_NAME_BYTES
                && !user.equals(Callers.KAFKA_ADMIN)
                && !CERTAIN_URI.matcher(name).matches()
                && (Callers.mayBeUri(name) || identity(name).equals(Optional.of(user)));
        return valid ? Optional.of(user) : Optional.empty();
    }

    /** Returns the name by which Kafka's clients and tools know a user, which is given as {@code user/NAME}. */
    public static String nameOf(String user) {
        return user.equals(Callers.KAFKA_ADMIN) ? ADMIN_NAME : user.substring(Callers.USER.length());
    }

    /** Returns whether an identity is a user whose name AWS would not accept. */
    public static boolean isWide(String identity) {
        return identity.startsWith(Callers.USER)
                && !AWS_NAME.matcher(identity.substring(Callers.USER.length())).matches();
    }

    /** Returns a distinguished name as Java prints the subject of a certificate, or empty for any other name. */
    public static Optional<String> subject(String name) {
        if (name.indexOf('=') < 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(new X500Principal(name).getName());
        } catch (IllegalArgumentException unknownAttribute) {
            // Java does not know one of its attributes, but it must not be taken for its common name alone.
            return commonName(name).map(any -> name);
        }
    }

    /** Returns whether a distinguished name consists of nothing but a common name. */
    public static boolean isCommonNameOnly(String subject) {
        try {
            LdapName name = new LdapName(subject);
            return name.size() == 1
                    && name.getRdn(0).size() == 1
                    && commonName(subject).isPresent();
        } catch (InvalidNameException | IllegalArgumentException notDistinguished) {
            return false;
        }
    }

    /** Picks the same part of a distinguished name as the server does for a client's certificate. */
    private static Optional<String> commonName(String name) {
        try {
            return new LdapName(name)
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase("CN"))
                            .map(part -> String.valueOf(part.getValue()))
                            .findFirst();
        } catch (InvalidNameException | IllegalArgumentException | IndexOutOfBoundsException notDistinguished) {
            return Optional.empty();
        }
    }
}
