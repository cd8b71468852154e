package io.millrace.gateway.wire;

import io.millrace.common.error.QuotedText;

/** Text from strangers on its way into messages. */
final class Texts {

    /** Enough for every value that a client could want to see again, and little beside the request that it came in. */
    private static final int MAX_SHOWN = 65_536;

    private Texts() {}

    /** The text, or its beginning and three dots. */
    static String shortened(String text) {
        return QuotedText.shortened(text, MAX_SHOWN);
    }
}
