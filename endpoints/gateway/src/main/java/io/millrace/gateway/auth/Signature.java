package io.millrace.gateway.auth;

import io.millrace.common.hash.HmacSha256;
import io.millrace.common.hash.MessageDigests;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** The arithmetic of Signature Version 4. */
final class Signature {

    private Signature() {}

    /** The signature in lower-case hexadecimal digits. */
    static String of(HmacSha256 signingKey, Scope scope, String signedAt, String canonicalRequest) {
        byte[] toSign = bytes(String.join(
                "\n", SignatureFields.ALGORITHM, signedAt, scope.text(), hex(sha256(bytes(canonicalRequest)))));
        return hex(signingKey.of(toSign, toSign.length));
    }

    static byte[] sha256(byte[] bytes) {
        return MessageDigests.sha256().digest(bytes);
    }

    static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
