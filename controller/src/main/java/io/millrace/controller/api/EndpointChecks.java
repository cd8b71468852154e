package io.millrace.controller.api;

import static io.millrace.controller.api.DeliveryRequests.between;
import static io.millrace.controller.api.DeliveryRequests.checkLength;
import static io.millrace.controller.api.DeliveryRequests.invalid;
import static io.millrace.controller.api.DeliveryRequests.matching;

import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.IndexRotation;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.SearchIndex;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/** Endpoints that deliveries post to, checked. What a request leaves out gets its usual value here. */
final class EndpointChecks {

    private static final Pattern NAME = Pattern.compile(".{0,256}");
    private static final Pattern ACCESS_KEY = Pattern.compile("[ -~]{0,4096}");
    private static final Pattern ATTRIBUTE_NAME = Pattern.compile("(?!\\s*$).{1,256}");
    private static final Pattern ATTRIBUTE_VALUE = Pattern.compile(".{0,1024}");
    private static final int MAX_ATTRIBUTES = 50;
    private static final int MAX_URL = 1000;
    private static final int DEFAULT_SIZE = 5;
    private static final int MAX_SIZE = 64;
    private static final int MAX_SIZE_OF_DOCUMENTS = 100;
    private static final int DEFAULT_RETRIES = 300;
    static final int MAX_RETRIES = 7200;

    /** OpenSearch documentation, "Create index", "Index naming restrictions"; the length is Amazon Data Firehose's. */
    private static final Pattern INDEX = Pattern.compile("(?![-_+.])[^\\p{Lu}\\s\\\\/*?\"<>|,#:]{1,80}");

    private static final Pattern TYPE = Pattern.compile(".{0,100}");

    /** A colon ends the name in the header that has it (RFC 7617). */
    private static final Pattern USER = Pattern.compile("[^:\\p{Cntrl}]{0,256}");

    private EndpointChecks() {}

    /** Documents are JSON; for other endpoints records are bytes. */
    static void checkFormat(DeliverySpec spec) {
        if (!spec.hasHttp()) {
            return;
        }
        boolean isIndex = spec.getHttp().hasIndex();
        if (spec.getFormat() != (isIndex ? RecordFormat.FORMAT_JSON : RecordFormat.FORMAT_BYTES)) {
            throw invalid(
                    "format",
                    spec.getFormat(),
                    isIndex ? "be FORMAT_JSON for a search index" : "be FORMAT_BYTES for an HTTP endpoint");
        }
    }

    static HttpDestination checked(String name, HttpDestination http) {
        checkUrl(http);
        matching(NAME, "http.name", http.getName());
        if (!ACCESS_KEY.matcher(http.getAccessKey()).matches()) {
            throw invalid("http.access_key", EndpointKeys.HIDDEN, "have 0 to 4096 printable characters of ASCII");
        }
        checkAttributes(http);
        between("http.size_mib", http.getSizeMib(), http.hasIndex() ? MAX_SIZE_OF_DOCUMENTS : MAX_SIZE);
        between("http.freshness_seconds", http.getFreshnessSeconds(), DeliveryRequests.MAX_FRESHNESS);
        between("http.retry_seconds", http.getRetrySeconds(), MAX_RETRIES);
        checkLength("http.role_arn", http.getRoleArn());
        checkLength("http.logging_configuration", http.getLoggingConfiguration());
        if (!http.getFailed().hasNames()) {
            throw invalid("http.failed", "", "be a bucket with names, for records that the endpoint does not take");
        }
        HttpDestination.Builder usual = http.toBuilder()
                .setSizeMib(http.getSizeMib() == 0 ? DEFAULT_SIZE : http.getSizeMib())
                .setFreshnessSeconds(
                        http.hasFreshnessSeconds() ? http.getFreshnessSeconds() : DeliveryRequests.DEFAULT_FRESHNESS)
                .setRetrySeconds(http.hasRetrySeconds() ? http.getRetrySeconds() : DEFAULT_RETRIES)
                .setFailed(DeliveryRequests.checked(name, http.getFailed()));
        return http.hasIndex() ? usual.setIndex(checked(http.getIndex())).build() : usual.build();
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
                throw invalid("http.attributes.name", attribute.getName(), "be there once");
            }
        }
    }

    private static SearchIndex checked(SearchIndex index) {
        if (!INDEX.matcher(index.getName()).matches()) {
            throw invalid(
                    "http.index.name",
                    index.getName(),
                    "be 1 to 80 characters that the name of an index can have: small letters, digits, '-', '_', '.' and"
                            + " others, but no blanks, none of \\ / * ? \" < > | , # : and none of - _ + . at the beginning");
        }
        if (index.getRotation() == IndexRotation.UNRECOGNIZED) {
            throw invalid("http.index.rotation", index.getRotationValue(), "be one that this version knows");
        }
        matching(TYPE, "http.index.type", index.getType());
        matching(USER, "http.index.user", index.getUser());
        return index.getRotation() == IndexRotation.INDEX_ROTATION_UNSPECIFIED
                ? index.toBuilder()
                        .setRotation(IndexRotation.INDEX_ROTATION_DAY)
                        .build()
                : index;
    }

    private static void checkUrl(HttpDestination http) {
        String text = http.getUrl();
        if (EndpointUrls.isHidden(text)) {
            throw invalid(
                    "http.url",
                    EndpointUrls.hidden(text),
                    "be the whole URL, not the one with *** that readers are shown");
        }
        if (text.length() <= MAX_URL) {
            try {
                URI url = new URI(text);
                boolean isWeb = "https".equalsIgnoreCase(url.getScheme()) || "http".equalsIgnoreCase(url.getScheme());
                boolean isPlain = url.getRawUserInfo() == null && url.getRawFragment() == null;
                if (isWeb && url.getHost() != null && isPlain && !(http.hasIndex() && url.getRawQuery() != null)) {
                    return;
                }
            } catch (URISyntaxException notOne) {
                // refused below
            }
        }
        throw invalid(
                "http.url",
                EndpointUrls.hidden(text),
                http.hasIndex()
                        ? "be the URL of a cluster, like https://search.example.com:9200, of at most " + MAX_URL
                                + " characters, without a user, a password, a '?' or a '#'"
                        : "be a URL like https://hooks.example.com/records of at most " + MAX_URL
                                + " characters, without a user, a password or a '#'");
    }
}
