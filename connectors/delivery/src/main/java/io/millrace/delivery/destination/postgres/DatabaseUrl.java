package io.millrace.delivery.destination.postgres;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;

/** The location of a database. Users cannot pass options to the driver, because some of them load classes or read files. */
public record DatabaseUrl(String host, int port, String database, boolean tls) {

    private static final int DEFAULT_PORT = 5432;
    private static final int MAX_PORT = 65_535;
    private static final int MAX_LENGTH = 1000;
    private static final String WITH_TLS = "sslmode=verify-full";
    private static final String WITHOUT_TLS = "sslmode=disable";

    /** Returns empty unless the text has the form {@code postgresql://HOST[:PORT]/DATABASE[?sslmode=MODE]}. */
    public static Optional<DatabaseUrl> parse(String text) {
        return parse(text, "postgres(ql)?", DEFAULT_PORT);
    }

    /** Returns the same for the schemes that match a regular expression. */
    public static Optional<DatabaseUrl> parse(String text, String schemes, int defaultPort) {
        URI url;
        try {
            url = new URI(text);
        } catch (URISyntaxException malformed) {
            return Optional.empty();
        }
        String query = Objects.requireNonNullElse(url.getRawQuery(), WITH_TLS);
        String database = Objects.requireNonNullElse(url.getPath(), "").replaceFirst("^/", "");
        boolean isValid = text.length() <= MAX_LENGTH
                && String.valueOf(url.getScheme()).matches("(?i)" + schemes)
                && url.getHost() != null
                && url.getPort() != 0
                && url.getPort() <= MAX_PORT
                && !text.contains("@")
                && url.getRawFragment() == null
                && (query.equals(WITH_TLS) || query.equals(WITHOUT_TLS))
                && Table.isIdentifier(database);
        int port = url.getPort() < 0 ? defaultPort : url.getPort();
        return isValid
                ? Optional.of(new DatabaseUrl(url.getHost(), port, database, query.equals(WITH_TLS)))
                : Optional.empty();
    }

    /** Returns the host as {@code delivery.allowed-hosts} sees it, where {@code http://} stands for a connection without TLS. */
    URI forAllowedHosts() {
        return URI.create((tls ? "https://" : "http://") + this);
    }

    String jdbc() {
        return "jdbc:postgresql://" + this + "/" + URLEncoder.encode(database, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
