package io.millrace.access.acl;

import io.millrace.common.auth.Callers;
import io.millrace.common.metadata.Acls;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.security.auth.x500.X500Principal;

/** Translates the user names in Kafka's ACLs and quotas into identities. */
public final class KafkaUsers {

    /** The end of an error message about a name that is not {@linkplain #isOrdinaryUser ordinary}. */
    public static final String ORDINARY_NAMES =
            "use a name of 1 to 128 letters, digits and _+=,.@- other than admin, ANONYMOUS or CN=NAME";

    private static final Pattern USER_NAME = Pattern.compile("[\\w+=,.@-]{1,128}");
    private static final Pattern FULL_NAME = Pattern.compile("(user|role|group|certificate|oidc)/.+");
    private static final Pattern URI = Pattern.compile("[a-zA-Z][\\w+.-]*:\\S+");

    private KafkaUsers() {}

    /** Returns an identity such as {@code user/alice}, {@code *} for the wildcard, or empty for a name that no caller can have. */
    public static Optional<String> identity(String name) {
        if (name.equals(Acls.WILDCARD) || FULL_NAME.matcher(name).matches()) {
            return Optional.of(name);
        }
        if (name.equals("ANONYMOUS")) {
            return Optional.of(Callers.ANONYMOUS.getPrincipal());
        }
        if (URI.matcher(name).matches()) {
            return Optional.of(Callers.CERTIFICATE + name);
        }
        return commonName(name)
                .map(Callers.CERTIFICATE::concat)
                .or(() -> USER_NAME.matcher(name).matches() ? Optional.of(Callers.USER + name) : Optional.empty());
    }

    /** Returns whether a name from outside the cluster may stand for {@code user/NAME}. The administrator's never does. */
    public static boolean isOrdinaryUser(String name) {
        String user = Callers.USER + name;
        return !user.equals(Callers.ADMIN)
                && identity(name).filter(user::equals).isPresent();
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
