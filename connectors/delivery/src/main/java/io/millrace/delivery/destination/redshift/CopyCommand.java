package io.millrace.delivery.destination.redshift;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.EndpointKeys;
import io.millrace.delivery.format.Compression;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.RedshiftTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The parts of a COPY statement that users write. They are SQL, so each must match a grammar that has no way to end the statement or to
 * begin a comment. A string has no backslash before a quote, so it ends at the same place whether or not backslashes are escapes. Pure.
 *
 * @param schema the table's schema with its dot, or an empty string
 * @param options words, numbers and strings
 */
record CopyCommand(String schema, String table, String columns, String role, List<String> options) {
    private static final int MAX_LENGTH = 10_240;
    private static final String NAME = "(?:[\\p{L}_][\\p{L}\\p{N}_$]*+|\"(?:[^\"\\\\\\p{Cntrl}]|\"\")++\")";
    private static final Pattern TABLE = Pattern.compile("((?:" + NAME + "\\.)?)" + NAME);
    private static final Pattern COLUMNS = Pattern.compile("|" + NAME + "(?:\\s*+,\\s*+" + NAME + ")*+");
    private static final Pattern ROLE = Pattern.compile("arn:[\\w-]+:iam::\\d{12}:role/[\\w+=,.@/:-]{1,480}");
    private static final Pattern TOKEN =
            Pattern.compile("\\G\\s*+(\\d++|\\w++|'(?:[^'\\\\\\x00]|''|\\\\[^'\\x00])*+')");

    private static final Set<String> CREDENTIALS = Set.of(
            "CREDENTIALS", "IAM_ROLE", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN", "MASTER_SYMMETRIC_KEY");

    /** With these, the statement would not load the object of its manifest once. */
    private static final Set<String> OTHER_LOADS = Set.of("MANIFEST", "NOLOAD", "JOB", "SSH", "ENCRYPTED");

    private static final String GZIP = "GZIP";

    /** @throws io.millrace.common.error.MillraceException naming the part that is not allowed */
    static CopyCommand of(HttpDestination http) {
        RedshiftTable given = http.getRedshift();
        Matcher table = TABLE.matcher(given.getName());
        if (given.getName().length() > MAX_LENGTH || !table.matches()) {
            throw invalid(
                    "http.redshift.name",
                    given.getName(),
                    "be TABLE or SCHEMA.TABLE, with double quotes around unusual names");
        }
        String columns = given.getColumns().strip();
        if (columns.length() > MAX_LENGTH || !COLUMNS.matcher(columns).matches()) {
            throw invalid(
                    "http.redshift.columns",
                    columns,
                    "be names that are separated by commas, with double quotes around unusual ones");
        }
        if (!ROLE.matcher(http.getRoleArn()).matches()) {
            throw invalid(
                    "http.role_arn",
                    http.getRoleArn(),
                    "be a role of the Redshift cluster, like arn:aws:iam::123456789012:role/loader");
        }
        List<String> options = options(given.getCopyOptions());
        if (http.getFailed().getCompression() == ObjectCompression.COMPRESSION_GZIP) {
            // Objects from before an update may be uncompressed, so each load adds the option for itself.
            options.removeIf(GZIP::equalsIgnoreCase);
        }
        return new CopyCommand(table.group(1), given.getName(), columns, http.getRoleArn(), List.copyOf(options));
    }

    private static List<String> options(String text) {
        if (text.length() > MAX_LENGTH) {
            throw invalidOptions("have at most " + MAX_LENGTH + " characters");
        }
        List<String> tokens = new ArrayList<>();
        int end = 0;
        for (Matcher token = TOKEN.matcher(text); token.find(); end = token.end()) {
            String word = token.group(1).toUpperCase(Locale.ROOT);
            if (CREDENTIALS.contains(word)) {
                throw invalidOptions(
                        "not have " + word + ", because Redshift reads the objects with the delivery's role");
            }
            if (OTHER_LOADS.contains(word)) {
                throw invalidOptions("not have " + word + ", because the delivery decides what is loaded");
            }
            tokens.add(token.group(1));
        }
        if (!text.substring(end).strip().matches(";?")) {
            throw invalidOptions(
                    "have only words, numbers and 'strings', in which a quote is written twice; check the text after character "
                            + end);
        }
        return tokens;
    }

    /** The text is not shown, because it may have credentials. */
    private static RuntimeException invalidOptions(String rule) {
        return invalid("http.redshift.copy_options", EndpointKeys.HIDDEN, rule);
    }

    String sql(String manifestUri, Compression compression) {
        boolean addsGzip = (compression == Compression.GZIP || compression == Compression.GZIP_ENCODED)
                && options.stream().noneMatch(GZIP::equalsIgnoreCase);
        return ("COPY " + table + (columns.isEmpty() ? "" : " (" + columns + ")") + " FROM " + literal(manifestUri)
                        + " IAM_ROLE " + literal(role) + " MANIFEST " + (addsGzip ? GZIP + " " : "")
                        + String.join(" ", options))
                .strip();
    }

    /** In Redshift, a backslash is an escape in every string. */
    static String literal(String text) {
        return "'" + text.replace("\\", "\\\\").replace("'", "''") + "'";
    }
}
