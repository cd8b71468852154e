package io.millrace.server.auth;

import io.millrace.access.ResourceNames;
import io.millrace.access.policy.RequestContext;
import io.millrace.common.env.TimeSource;
import io.millrace.proto.api.v1.Caller;
import java.time.Instant;
import java.util.List;

/** What conditions of policies may ask of a call. */
record CallContext(Caller caller, TimeSource time, ResourceNames names, RequestContext request)
        implements RequestContext {

    @Override
    public List<String> values(String key) {
        return switch (key) {
            case "aws:sourceip" -> present(caller.getSourceIp());
            case "aws:securetransport" -> List.of(String.valueOf(caller.getSecureTransport()));
            case "aws:useragent" -> present(caller.getUserAgent());
            case "aws:currenttime" ->
                List.of(Instant.ofEpochMilli(time.wallMillis()).toString());
            case "aws:epochtime" -> List.of(String.valueOf(time.wallMillis() / 1000));
            case "aws:userid" -> present(caller.getAccessKeyId());
            case "aws:requestedregion" -> List.of(names.region());
            case "aws:resourceaccount" -> List.of(names.account());
            case "aws:principalisawsservice", "aws:viaawsservice" -> List.of("false");
            default -> request.values(key);
        };
    }

    private static List<String> present(String value) {
        return value.isEmpty() ? List.of() : List.of(value);
    }
}
