package io.millrace.delivery.destination.postgres;

import java.sql.SQLException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Finds the line that an error of {@code COPY} names. The server may speak any language, so the result is only a hint. */
final class CopyErrors {

    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");

    private CopyErrors() {}

    /** Returns the line, counted from 1, or 0 if the error names none. That is so for foreign keys, which are checked at the end. */
    static int line(SQLException e, Table table) {
        ServerErrorMessage error = e instanceof PSQLException it ? it.getServerErrorMessage() : null;
        String context = error == null ? null : error.getWhere();
        return context == null ? 0 : line(context, table.name());
    }

    /** In every translation, the line is the first number after the table's name. The lines of triggers come earlier. */
    static int line(String context, String table) {
        return context.lines()
                .filter(text -> text.contains("COPY") && text.contains(table))
                .map(text -> NUMBER.matcher(text.substring(text.indexOf(table) + table.length())))
                .filter(Matcher::find)
                .map(number -> Integer.parseInt(number.group()))
                .findFirst()
                .orElse(0);
    }
}
