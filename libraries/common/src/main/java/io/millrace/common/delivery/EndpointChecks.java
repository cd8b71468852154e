package io.millrace.common.delivery;

import static io.millrace.common.delivery.FieldChecks.between;
import static io.millrace.common.delivery.FieldChecks.checkLength;
import static io.millrace.common.delivery.FieldChecks.invalid;
import static io.millrace.common.delivery.FieldChecks.matching;

import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/** Validates the fields that all remote destinations share. */
public final class EndpointChecks {

    private static final Pattern NAME = Pattern.compile(".{0,256}");
    private static final Pattern ACCESS_KEY = Pattern.compile("[ -~]{0,4096}");
    private static final Pattern ATTRIBUTE_NAME = Pattern.compile("(?!\\s*$).{1,256}");
    private static final Pattern ATTRIBUTE_VALUE = Pattern.compile(".{0,1024}");
    private static final int MAX_ATTRIBUTES = 50;
    private static final int MAX_URL = 1000;
    private static final int DEFAULT_SIZE = 5;

    /** Limit on a retry duration, in seconds. */
    public static final int MAX_RETRIES = 7200;

    private EndpointChecks() {}

    /** Rejects a specification that has another format than the destination needs. */
    public static void requireFormat(DeliverySpec spec, RecordFormat format, String destination) {
        if (spec.getFormat() != format) {
            throw invalid("format", spec.getFormat(), "be " + format + " for " + destination);
        }
    }

    /** Validates the shared fields except the URL, whose form depends on the destination, and fills in their defaults. */
    public static HttpDestination checked(String name, HttpDestination http, int maxSizeMib) {
        matching(NAME, "http.name", http.getName());
        if (!ACCESS_KEY.matcher(http.getAccessKey()).matches()) {
            throw invalid("http.access_key", EndpointKeys.HIDDEN, "have 0 to 4096 printable ASCII characters");
        }
        checkAttributes(http);
        between("http.size_mib", http.getSizeMib(), maxSizeMib);
        between("http.freshness_seconds", http.getFreshnessSeconds(), BucketChecks.MAX_FRESHNESS);
        between("http.retry_seconds", http.getRetrySeconds(), MAX_RETRIES);
        checkLength("http.role_arn", http.getRoleArn());
        checkLength("http.logging_configuration", http.getLoggingConfiguration());
        if (!http.getFailed().hasNames()) {
            throw invalid("http.failed", "", "be a bucket with names, for records that the endpoint does not accept");
        }
        return http.toBuilder()
                .setSizeMib(http.getSizeMib() == 0 ? DEFAULT_SIZE : http.getSizeMib())
                .setFreshnessSeconds(
                        http.hasFreshnessSeconds() ? http.getFreshnessSeconds() : BucketChecks.DEFAULT_FRESHNESS)
                .setFailed(BucketChecks.checked(name, http.getFailed()))
                .build();
    }

    /** Rejects the fields that only have a meaning in Firehose's own request format. */
    public static void requireNoRequestOptions(HttpDestination http, String destination) {
        if (http.getGzip()) {
            throw invalid("http.gzip", true, "be false for " + destination);
        }
        if (http.getAttributesCount() > 0) {
            throw invalid("http.attributes", http.getAttributesCount(), "be empty for " + destination);
        }
    }

    private static void checkAttributes(HttpDestination http) {
        if (http.getAttributesCount() > MAX_ATTRIBUTES) {
            throw invalid("http.attributes", http.getAttributesCount(), "have at most " + MAX_ATTRIBUTES + " elements");
        }
        Set<String> names = new HashSet<>();
        for (HttpAttribute attribute : http.getAttributesList()) {
            matching(ATTRIBUTE_NAME, "http.attributes.name", attribute.getName());
            if (!ATTRIBUTE_VALUE.matcher(attribute.getValue()).matches()) {
                throw invalid("http.attributes.value", EndpointKeys.HIDDEN, "be one line of at most 1024 characters");
            }
            if (!names.add(attribute.getName())) {
                throw invalid("http.attributes.name", attribute.getName(), "be unique");
            }
        }
    }

    /** Rejects anything but an HTTP or HTTPS URL without credentials. The example is shown in the message. */
    public static void requireWebUrl(HttpDestination http, boolean allowsQuery, String example) {
        String text = http.getUrl();
        if (EndpointUrls.isHidden(text)) {
            throw invalid(
                    "http.url", EndpointUrls.hidden(text), "be the full URL, not the one that is displayed with ***");
        }
        if (text.length() <= MAX_URL) {
            try {
                URI url = new URI(text);
                boolean isWeb = "https".equalsIgnoreCase(url.getScheme()) || "http".equalsIgnoreCase(url.getScheme());
                boolean isPlain = url.getRawUserInfo() == null && url.getRawFragment() == null;
                if (isWeb && url.getHost() != null && isPlain && (allowsQuery || url.getRawQuery() == null)) {
                    return;
                }
            } catch (URISyntaxException notOne) {
                // refused below
            }
        }
        throw invalid(
                "http.url",
                EndpointUrls.hidden(text),
                "be " + example + " of at most " + MAX_URL + " characters, without a user, a password"
                        + (allowsQuery ? "" : ", a '?'") + " or a '#'");
    }
}
