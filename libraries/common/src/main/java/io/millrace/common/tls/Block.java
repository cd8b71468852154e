package io.millrace.common.tls;

import io.millrace.common.text.TextEncoding;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * One thing in a file of certificates or keys. In text it stands between a BEGIN and an END line (RFC 7468), with anything around it; a
 * file may also be the thing itself, in DER.
 *
 * @param label as on the BEGIN line; empty in DER
 * @param der the thing; what a password protects when it is locked
 * @param locked whether the lines before it say that it needs a password, as OpenSSL wrote it before PKCS#8
 */
record Block(String label, byte[] der, boolean locked) {

    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";
    private static final byte[] JAVA_KEY_STORE = {(byte) 0xfe, (byte) 0xed, (byte) 0xfe, (byte) 0xed};

    /**
     * All blocks of a file, in order; none when there is nothing of the kind in it.
     *
     * @throws DamagedException when one is cut or corrupt
     */
    static List<Block> read(byte[] file) throws DamagedException {
        List<Der> values = Der.values(file);
        if (!values.isEmpty()) {
            return values.stream()
                    .map(value -> new Block("", value.bytes(), false))
                    .toList();
        }
        if (Arrays.equals(
                file, 0, Math.min(file.length, JAVA_KEY_STORE.length), JAVA_KEY_STORE, 0, JAVA_KEY_STORE.length)) {
            return List.of(new Block(Form.JAVA_KEY_STORE, file, false));
        }
        String text = new String(file, TextEncoding.marked(file, file.length).orElse(StandardCharsets.UTF_8));
        List<Block> blocks = new ArrayList<>();
        int at = text.indexOf(BEGIN);
        while (at >= 0) {
            int afterLabel = text.indexOf(DASHES, at + BEGIN.length());
            String label = afterLabel < 0 ? "" : text.substring(at + BEGIN.length(), afterLabel);
            String last = END + label + DASHES;
            int end = afterLabel < 0 ? -1 : text.indexOf(last, afterLabel);
            if (end < 0) {
                throw new DamagedException("is truncated: a BEGIN line has no END line");
            }
            blocks.add(of(label, text.substring(afterLabel + DASHES.length(), end)));
            at = text.indexOf(BEGIN, end + last.length());
        }
        return List.copyOf(blocks);
    }

    /** Lines such as {@code DEK-Info: …} may stand before the value (RFC 1421). */
    private static Block of(String label, String body) throws DamagedException {
        StringBuilder value = new StringBuilder(body.length());
        boolean locked = false;
        for (String line : body.lines().toList()) {
            if (line.indexOf(':') < 0) {
                value.append(line.replaceAll("\\s", ""));
            } else {
                locked |= line.contains("ENCRYPTED");
            }
        }
        try {
            Block block = new Block(label, Base64.getDecoder().decode(value.toString()), locked);
            if (Form.of(block) == Form.OTHER && (label.endsWith("CERTIFICATE") || label.endsWith("PRIVATE KEY"))) {
                throw new DamagedException("is corrupt: the content after BEGIN " + label + " is not valid");
            }
            return block;
        } catch (IllegalArgumentException notBase64) {
            throw new DamagedException("is corrupt: there is no Base64 after BEGIN " + label);
        }
    }
}
