package io.millrace.gateway.http;

import java.time.Duration;

/** A request that gets this answer without reaching an operation. */
final class RefusedException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient Answer answer;
    private final Duration pause;

    RefusedException(Answer answer) {
        this(answer, Duration.ZERO);
    }

    /** @param pause how long the answer waits */
    RefusedException(Answer answer, Duration pause) {
        super(answer.error(), null, false, false);
        this.answer = answer;
        this.pause = pause;
    }

    Answer answer() {
        return answer;
    }

    Duration pause() {
        return pause;
    }
}
