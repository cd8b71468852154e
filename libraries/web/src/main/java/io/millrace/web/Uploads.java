package io.millrace.web;

import io.millrace.web.WebServer.Answer;

/** The requests of a site that bring data to store. The server calls it on its own thread, so it must not block. */
public interface Uploads {

    boolean includes(String encodedPath);

    /** Returns the answer to an upload that the server has given up on. */
    Answer answer(Failure failure);

    /** The site has not seen the request, except with {@link #UNANSWERED}. */
    enum Failure {
        TOO_LARGE,
        NO_MEMORY,
        /** The body did not arrive in time. */
        INCOMPLETE,
        /** The site did not answer in time. */
        UNANSWERED
    }
}
