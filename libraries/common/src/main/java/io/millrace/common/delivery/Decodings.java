package io.millrace.common.delivery;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.proto.api.v1.Decoding;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Pattern;

/** Validates the decoding settings of a delivery or function. */
public final class Decodings {

    private static final Pattern URL = Pattern.compile("https?://[^/@?#\\s]{1,300}(?:/[\\w./~-]{0,700})?");
    private static final Pattern MESSAGE = Pattern.compile("\\w[\\w.]{0,999}");
    private static final Pattern USER = Pattern.compile("[ -9;-~]{0,256}");
    private static final Pattern PASSWORD = Pattern.compile("[ -~]{0,4096}");

    private Decodings() {}

    /** Throws a MillraceException that names the bad value, if there is one. */
    public static void check(Decoding decoding) {
        if (!decoding.getMessage().isEmpty()
                && !MESSAGE.matcher(decoding.getMessage()).matches()) {
            throw invalid("decoding.message", decoding.getMessage(), "be a name like Order or shop.Order");
        }
        String url = decoding.getRegistryUrl();
        if (url.isEmpty() ? !(decoding.getUser() + decoding.getPassword()).isEmpty() : !isUrl(url)) {
            throw invalid(
                    "decoding.registry_url",
                    url.isEmpty() ? url : EndpointUrls.hidden(url),
                    "be a URL like https://registry.example.com:8081, without a user, a password or a query");
        }
        if (!USER.matcher(decoding.getUser()).matches()) {
            throw invalid(
                    "decoding.user", EndpointKeys.HIDDEN, "have at most 256 printable ASCII characters and no colon");
        }
        if (!PASSWORD.matcher(decoding.getPassword()).matches()) {
            throw invalid("decoding.password", EndpointKeys.HIDDEN, "have at most 4096 printable ASCII characters");
        }
    }

    private static boolean isUrl(String text) {
        try {
            return URL.matcher(text).matches() && new URI(text).getHost() != null && new URI(text).getPort() <= 0xffff;
        } catch (URISyntaxException malformed) {
            return false;
        }
    }
}
