package io.millrace.gateway.auth;

import io.millrace.gateway.operation.AwsException;
import java.util.List;

/** AWS' answers to requests that it does not trust; all HTTP 400. */
final class AuthRefusals {

    private AuthRefusals() {}

    static AwsException missingToken() {
        return new AwsException("MissingAuthenticationTokenException", 400, "Missing Authentication Token");
    }

    static AwsException incomplete(String message) {
        return new AwsException("IncompleteSignatureException", 400, message);
    }

    static AwsException invalid(String message) {
        return new AwsException("InvalidSignatureException", 400, message);
    }

    static AwsException unknownKey() {
        return new AwsException(
                "UnrecognizedClientException", 400, "The security token included in the request is invalid.");
    }

    /** AWS' words, which blame the secret; then what else is likely here: a proxy on the way that changes what was signed. */
    static AwsException wrongSignature(ReceivedRequest request, SignatureFields fields) {
        StringBuilder message = new StringBuilder("The request signature we calculated does not match the signature you"
                + " provided. Check your AWS Secret Access Key and signing method. Consult the service documentation for"
                + " details.");
        message.append(" The Host header arrived as '")
                .append(request.header("host"))
                .append(
                        "'. If the client called another name or port, a proxy has changed it: let the proxy pass on what the"
                                + " client sent, in nginx with 'proxy_set_header Host $http_host;'.");
        List<String> lost = fields.signedHeaders().stream()
                .filter(name -> !request.headers().containsKey(name))
                .toList();
        if (!lost.isEmpty()) {
            message.append(" Signed headers that did not arrive: ")
                    .append(String.join(", ", lost))
                    .append('.');
        }
        return invalid(message.toString());
    }
}
