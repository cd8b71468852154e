package io.millrace.gateway.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The region and the service that a request claims to be signed for. Nothing has been verified. */
record SignedFor(String region, String service) {

    private static final Pattern SCOPE = Pattern.compile("/\\d{8}/([a-z0-9-]{1,64})/([a-z0-9-]{1,64})/aws4_request");

    /** Reads the Authorization header, or the query of a presigned URL. */
    static Optional<SignedFor> of(RequestHeaders headers) {
        Matcher scope = SCOPE.matcher(
                headers.get(HttpHeaderNames.AUTHORIZATION, headers.path().replace("%2F", "/")));
        return scope.find() ? Optional.of(new SignedFor(scope.group(1), scope.group(2))) : Optional.empty();
    }
}
