package io.millrace.query;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Operations on strings, within a budget. Queries count code points, Java counts UTF-16 units. */
final class Texts {

    private Texts() {}

    static int length(String text, Budget budget) {
        budget.scan(text);
        return text.codePointCount(0, text.length());
    }

    /** Between two positions in UTF-16 units. */
    static String part(String text, int from, int to, Budget budget) {
        budget.text(to - from);
        return text.substring(from, to);
    }

    static String join(List<String> parts, String separator, Budget budget) {
        long length = (long) separator.length() * Math.max(0, parts.size() - 1);
        for (String part : parts) {
            length += part.length();
        }
        budget.text(length);
        return String.join(separator, parts);
    }

    /** Unlike String.indexOf it counts every attempt, for the worst case is the product of the lengths. */
    static int indexOf(String text, String part, int from, Budget budget) {
        if (part.isEmpty()) {
            return from;
        }
        int at = from;
        while (true) {
            int candidate = text.indexOf(part.charAt(0), at);
            budget.step(1 + ((candidate < 0 ? text.length() : candidate) - at) / Long.BYTES);
            if (candidate < 0) {
                return -1;
            }
            budget.scan(part);
            if (text.startsWith(part, candidate)) {
                return candidate;
            }
            at = candidate + 1;
        }
    }

    static List<Object> split(String text, String separator, Budget budget) {
        budget.array(0);
        List<Object> parts = new ArrayList<>();
        int from = 0;
        while (!text.isEmpty() && (from < text.length() || !separator.isEmpty())) {
            int end = separator.isEmpty() ? text.offsetByCodePoints(from, 1) : indexOf(text, separator, from, budget);
            budget.elements(1);
            parts.add(part(text, from, end < 0 ? text.length() : end, budget));
            if (end < 0) {
                break;
            }
            from = end + separator.length();
        }
        return parts;
    }

    static byte[] utf8(String text, Budget budget) {
        budget.text(2L * text.length());
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
