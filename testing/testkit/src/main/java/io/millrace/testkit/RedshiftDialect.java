package io.millrace.testkit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;

/** Translates a short list of Redshift's statements for PostgreSQL, and rejects all others. The list has no keys and no catalog queries. */
final class RedshiftDialect {
    private static final String STRING = "'(?:[^'\\\\]|''|\\\\.)*+'";
    private static final String NAME = "(?:[\\w.]|\"[^\"]*\")++";
    private static final Pattern STATEMENT = Pattern.compile("(?:" + STRING + "|\"[^\"]*\"|[^;])++");
    private static final Pattern UNCHANGED = Pattern.compile(String.join(
            "|",
            "COMMIT",
            "ROLLBACK",
            "LOCK " + NAME,
            "SET (statement_timeout|extra_float_digits) (TO|=) \\d+",
            "SELECT has_table_privilege\\(" + STRING + ", 'insert'\\)",
            "SELECT (\\w+|([\\d /()+]|COUNT\\(\\*\\))+) FROM " + NAME + " WHERE \\w+ IN \\((" + STRING + "(, )?)++\\)",
            "CREATE TABLE IF NOT EXISTS " + NAME + " \\((\\w+ (CHAR\\(\\d+\\)|TIMESTAMP) NOT NULL(, )?)+\\)"));
    private static final Pattern INSERT =
            Pattern.compile("INSERT INTO " + NAME + " VALUES (\\(" + STRING + ", GETDATE\\(\\)\\)(, )?)++");
    private static final Pattern COPY =
            Pattern.compile("(?i)COPY (?<table>" + NAME + ")( \\((?<columns>[^)]+)\\))? FROM (?<manifest>" + STRING
                    + ") IAM_ROLE '" + RedshiftStandIn.ROLE + "' MANIFEST(?<gzip> GZIP)?"
                    + "((?<json> JSON 'auto( ignorecase)?')| DELIMITER '(?<delimiter>.)')?( TIMEFORMAT 'auto')?");
    private static final String BAD_ROWS = "Load into table failed.  Check 'stl_load_errors' system table for details.";
    private static final JsonMapper JSON = new JsonMapper();

    private final RedshiftStandIn.Bucket objects;

    RedshiftDialect(RedshiftStandIn.Bucket objects) {
        this.objects = objects;
    }

    /** @throws IllegalArgumentException if a statement is not on the list */
    String translate(String query) {
        return STATEMENT
                .matcher(query)
                .results()
                .map(statement -> statement(statement.group().strip()))
                .collect(Collectors.joining(";"));
    }

    private String statement(String sql) {
        Matcher copy = COPY.matcher(sql);
        if (sql.equals("BEGIN")) {
            return "BEGIN ISOLATION LEVEL REPEATABLE READ";
        } else if (UNCHANGED.matcher(sql).matches()) {
            return sql;
        } else if (INSERT.matcher(sql).matches()) {
            return sql.replace("GETDATE()", "now()");
        } else if (!copy.matches()) {
            throw new IllegalArgumentException("the stand-in does not know: " + sql);
        }
        try {
            return "DO "
                    + literal("BEGIN " + insert(copy) + "; EXCEPTION WHEN data_exception OR not_null_violation THEN "
                            + raise(BAD_ROWS) + " END");
        } catch (JsonProcessingException e) {
            return error(BAD_ROWS);
        } catch (IOException e) {
            return error("S3ServiceException: " + e);
        }
    }

    private String insert(Matcher copy) throws IOException {
        String quoted = copy.group("manifest");
        StringBuilder data = new StringBuilder();
        for (JsonNode entry : JSON.readTree(
                        read(quoted.substring(1, quoted.length() - 1).replaceAll("['\\\\](.)", "$1")))
                .path("entries")) {
            if (!entry.path("mandatory").asBoolean()) {
                throw new IllegalArgumentException("an entry is not mandatory: " + entry);
            }
            InputStream stored = new ByteArrayInputStream(read(entry.path("url").asText()));
            try (InputStream in = copy.group("gzip") == null ? stored : new GZIPInputStream(stored)) {
                data.append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        String columns = copy.group("columns");
        String into = "INSERT INTO " + copy.group("table") + (columns == null ? "" : " (" + columns + ")");
        if (copy.group("json") != null) {
            String rows = JSON.readerFor(JsonNode.class)
                    .readValues(data.toString())
                    .readAll()
                    .toString();
            return into + " SELECT " + (columns == null ? "*" : columns) + " FROM json_populate_recordset(NULL::"
                    + copy.group("table") + ", " + literal(rows) + ")";
        }
        String delimiter = Objects.requireNonNullElse(copy.group("delimiter"), "|");
        return into + " VALUES "
                + data.toString()
                        .lines()
                        .map(line -> "(" + literal(line).replace(delimiter, "','") + ")")
                        .collect(Collectors.joining(","));
    }

    private byte[] read(String uri) throws IOException {
        if (!uri.startsWith("s3://")) {
            throw new IOException(uri + " is not in S3");
        }
        return objects.read(uri.substring("s3://".length()));
    }

    /** Returns a statement that fails as Redshift's do. */
    static String error(String message) {
        return "DO " + literal("BEGIN " + raise(message) + " END");
    }

    private static String raise(String message) {
        return "RAISE SQLSTATE 'XX000' USING MESSAGE = " + literal(message) + ";";
    }

    private static String literal(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
