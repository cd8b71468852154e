package io.millrace.server.auth;

import com.nimbusds.jose.util.JSONObjectUtils;
import java.text.ParseException;
import java.util.Map;

/**
 * What an identity provider says of itself (OpenID Connect Discovery 1.0).
 *
 * @param issuer its URL
 */
record ProviderMetadata(String issuer, Map<String, Object> members) {

    private static final String PATH = "/.well-known/openid-configuration";

    /** Where a provider says it. */
    static String url(String issuer) {
        return (issuer.endsWith("/") ? issuer.substring(0, issuer.length() - 1) : issuer) + PATH;
    }

    /** @throws ParseException when another provider has said it */
    static ProviderMetadata read(String issuer, String json) throws ParseException {
        Map<String, Object> members = JSONObjectUtils.parse(json);
        String named = JSONObjectUtils.getString(members, "issuer");
        if (!issuer.equals(named)) {
            throw new ParseException(
                    "it reports its issuer as " + named + "; use that value as the setting 'issuer'", 0);
        }
        return new ProviderMetadata(issuer, members);
    }

    /**
     * One of its URLs.
     *
     * @param member such as {@code jwks_uri}
     * @throws ParseException when there is none, or it is less safe than the provider's own
     */
    String needed(String member) throws ParseException {
        String url = JSONObjectUtils.getString(members, member);
        if (url == null || (issuer.startsWith("https:") && !url.startsWith("https:"))) {
            throw new ParseException("its " + member + " is " + url + "; an https URL is needed", 0);
        }
        return url;
    }

    boolean has(String member) {
        return members.get(member) != null;
    }
}
