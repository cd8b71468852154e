package io.millrace.common.error;

/** Text from others on its way into a message, which it must not blow up. */
public final class QuotedText {

    private QuotedText() {}

    /** The text, or as many characters of it and three dots. Never ends in half a character. */
    public static String shortened(String text, int most) {
        if (text.length() <= most) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(most - 1)) ? most - 1 : most;
        return text.substring(0, end) + "...";
    }
}
