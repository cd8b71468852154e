package io.millrace.common.delivery;

import static io.millrace.common.delivery.EndpointKeys.HIDDEN;

import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpAttribute;
import io.millrace.proto.api.v1.HttpDestination;
import java.net.URI;
import java.net.URISyntaxException;

/**
 * Hides what may be secret in an endpoint beside its access key. Services put tokens into paths, queries and attributes, and nothing tells a token
 * from a name, so only scheme, host and port are shown.
 */
public final class EndpointUrls {

    private EndpointUrls() {}

    /** Any text that was given as a URL, without its secrets; of a malformed one nothing is shown. */
    public static String hidden(String text) {
        try {
            URI url = new URI(text);
            // With an unescaped '/' or '#' in a password, the user is read as the host.
            if (url.getScheme() == null
                    || url.getHost() == null
                    || (url.getRawUserInfo() == null && text.contains("@"))) {
                return HIDDEN;
            }
            String host = url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
            boolean isBare =
                    url.getRawPath().length() <= 1 && url.getRawQuery() == null && url.getRawFragment() == null;
            return url.getScheme() + "://" + (url.getRawUserInfo() == null ? "" : HIDDEN + "@") + host
                    + (isBare ? url.getRawPath() : "/" + HIDDEN);
        } catch (URISyntaxException malformed) {
            return HIDDEN;
        }
    }

    /** A specification for callers who may not change it. */
    public static DeliverySpec hidden(DeliverySpec spec) {
        if (spec.getHttp().getUrl().isEmpty()) {
            return spec;
        }
        HttpDestination.Builder http =
                spec.getHttp().toBuilder().setUrl(hidden(spec.getHttp().getUrl()));
        http.getAttributesBuilderList().forEach(attribute -> attribute.setValue(HIDDEN));
        return spec.toBuilder().setHttp(http).build();
    }

    /** Whether a URL is what {@link #hidden(String)} makes of one with secrets. */
    public static boolean isHidden(String url) {
        return url.equals(HIDDEN) || url.endsWith("/" + HIDDEN);
    }

    /** Returns whether the URL or an attribute of a specification is hidden. */
    public static boolean hasHiddenParts(DeliverySpec spec) {
        return isHidden(spec.getHttp().getUrl())
                || spec.getHttp().getAttributesList().stream()
                        .anyMatch(attribute -> attribute.getValue().equals(HIDDEN));
    }

    /** An update with the present values in place of the hidden ones. */
    public static DeliverySpec restored(DeliverySpec given, DeliverySpec present) {
        if (!given.hasHttp()) {
            return given;
        }
        HttpDestination before = present.getHttp();
        HttpDestination.Builder http = given.getHttp().toBuilder();
        if (http.getUrl().equals(hidden(before.getUrl()))) {
            http.setUrl(before.getUrl());
        }
        for (HttpAttribute.Builder attribute : http.getAttributesBuilderList()) {
            before.getAttributesList().stream()
                    .filter(it ->
                            attribute.getValue().equals(HIDDEN) && it.getName().equals(attribute.getName()))
                    .findFirst()
                    .ifPresent(it -> attribute.setValue(it.getValue()));
        }
        return given.toBuilder().setHttp(http).build();
    }
}
