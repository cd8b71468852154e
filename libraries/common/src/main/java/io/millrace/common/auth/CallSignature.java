package io.millrace.common.auth;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HmacSha256;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Proof that the holder of an access key makes a gRPC call: an HMAC of the called method and the time. The secret itself is never
 * sent. The messages are not covered: TLS protects them.
 *
 * @param accessKeyId public part of the key
 * @param signedAtSeconds when it was signed, seconds since the epoch
 * @param signature lower-case hexadecimal digits
 */
public record CallSignature(String accessKeyId, long signedAtSeconds, String signature) {

    /** Name of the call's header. */
    public static final String HEADER = "millrace-authorization";

    private static final String SCHEME = "MILLRACE-HMAC-SHA256";
    private static final Pattern TEXT = Pattern.compile(SCHEME + " ([!-9;-~]{1,256}):([0-9]{1,12}):([0-9a-f]{64})");
    private static final Pattern ID = Pattern.compile("[!-9;-~]{1,256}");

    /**
     * Signs a call.
     *
     * @param method full name of the method, {@code millrace.api.v1.StreamService/PutRecord}
     */
    public static CallSignature of(String accessKeyId, String secret, String method, long signedAtSeconds) {
        return new CallSignature(accessKeyId, signedAtSeconds, digest(accessKeyId, secret, method, signedAtSeconds));
    }

    /** Whether a header can name such a key: visible ASCII characters without a colon. */
    public static boolean canName(String accessKeyId) {
        return ID.matcher(accessKeyId).matches();
    }

    /** The header's value. */
    public String text() {
        return SCHEME + " " + accessKeyId + ":" + signedAtSeconds + ":" + signature;
    }

    /** @throws MillraceException UNAUTHENTICATED when it is not of that form */
    public static CallSignature parse(String text) {
        Matcher matcher = TEXT.matcher(text);
        if (!matcher.matches()) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED,
                    "the header " + HEADER + " is not of the form '" + SCHEME + " ID:SECONDS:SIGNATURE'");
        }
        return new CallSignature(matcher.group(1), Long.parseLong(matcher.group(2)), matcher.group(3));
    }

    /** Whether the key with that secret signed a call of that method. */
    public boolean isOf(String secret, String method) {
        byte[] expected = bytes(digest(accessKeyId, secret, method, signedAtSeconds));
        return MessageDigest.isEqual(expected, bytes(signature));
    }

    private static String digest(String accessKeyId, String secret, String method, long signedAtSeconds) {
        String signed = String.join("\n", SCHEME, accessKeyId, Long.toString(signedAtSeconds), method);
        return HexFormat.of().formatHex(HmacSha256.of(bytes(SCHEME + secret), signed));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
