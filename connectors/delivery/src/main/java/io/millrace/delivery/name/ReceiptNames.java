package io.millrace.delivery.name;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names the claims and receipts of an error file. They lie beside it, so that no change of the delivery's prefixes separates them
 * from it. Query engines ignore names that begin with a dot.
 */
public final class ReceiptNames {

    /** Has the claims and receipts, and the notes of a table's retries. */
    public static final String FOLDER = ".receipts/";

    private static final Pattern KEY = Pattern.compile(
            "(?s)(.*/|)" + Pattern.quote(FOLDER) + "([^/]+)/\\p{XDigit}{10}-\\p{XDigit}{16}(?:-\\d[a-z]+)?");

    private ReceiptNames() {}

    /** Returns the folder of an error file's claims and receipts, with its slash. */
    public static String folder(String errorFile) {
        int name = errorFile.lastIndexOf('/') + 1;
        return errorFile.substring(0, name) + FOLDER + errorFile.substring(name) + "/";
    }

    /** Returns the error file to which a key belongs, or empty if it is neither a claim nor a receipt. */
    public static Optional<String> errorFile(String key) {
        Matcher matcher = KEY.matcher(key);
        return matcher.matches() ? Optional.of(matcher.group(1) + matcher.group(2)) : Optional.empty();
    }
}
