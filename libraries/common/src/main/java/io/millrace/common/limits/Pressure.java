package io.millrace.common.limits;

import java.util.Locale;

/** A queue, pool or budget that a server's clients share, and that one of them can fill. */
public enum Pressure {
    /** The memory that holds requests and responses while they are transferred. */
    TRANSFER_MEMORY(
            "Clients that have stopped reading or sending fill the memory for transfers, so the server ends their calls."
                    + " Look for frozen applications."),
    ;

    private final String sentences;

    Pressure(String sentences) {
        this.sentences = sentences;
    }

    /** {@return what the server does about it, and what an operator can do} */
    public String sentences() {
        return sentences;
    }

    /** {@return the value of the metric's label} */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
