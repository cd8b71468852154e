package io.millrace.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeadersBuilder;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.millrace.gateway.AllowedOrigins;

/** What browsers ask before and read after a call. */
final class Preflight {

    private static final String EXPOSED =
            "x-amzn-RequestId,x-amzn-ErrorType,x-amz-request-id,x-amz-id-2,x-amzn-ErrorMessage,Date";
    private static final int MAX_AGE_SECONDS = 172_800;

    private Preflight() {}

    static boolean isPreflight(RequestHeaders request) {
        return request.method() == HttpMethod.OPTIONS && request.contains(HttpHeaderNames.ORIGIN);
    }

    /** Adds the headers that a request with an allowed Origin gets. */
    static void addHeaders(RequestHeaders request, AllowedOrigins allowed, HttpHeadersBuilder answer) {
        String origin = request.get(HttpHeaderNames.ORIGIN);
        if (origin == null || !allowed.allows(origin)) {
            return;
        }
        answer.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, allowed.isAny() ? "*" : origin);
        answer.set(HttpHeaderNames.VARY, "Origin");
        if (request.method() != HttpMethod.OPTIONS) {
            answer.set(HttpHeaderNames.ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
            return;
        }
        String headers = request.get(HttpHeaderNames.ACCESS_CONTROL_REQUEST_HEADERS);
        if (headers != null) {
            answer.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, headers);
        }
        String method = request.get(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD);
        if (method != null) {
            answer.set(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, method);
        }
        answer.setInt(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, MAX_AGE_SECONDS);
    }
}
