package io.millrace.common.tls;

import io.millrace.common.text.TextEncoding;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;

/**
 * One thing in a file of certificates or keys. In PEM it stands between a BEGIN and an END line (RFC 7468), with anything around it. A file
 * without such lines is one block, which may be DER.
 *
 * @param label as on the BEGIN line; empty if there is none
 * @param der the thing
 */
record Block(String label, byte[] der) {

    static final String ENCRYPTED_KEY = "ENCRYPTED PRIVATE KEY";
    static final String OPENSSH_KEY = "OPENSSH PRIVATE KEY";
    static final String TRUSTED_CERTIFICATE = "TRUSTED CERTIFICATE";

    private static final Set<String> PKCS7 = Set.of("PKCS7", "PKCS #7 SIGNED DATA", "CMS");
    private static final String BEGIN = "-----BEGIN ";
    private static final String END = "-----END ";
    private static final String DASHES = "-----";

    /**
     * All blocks of a file, in order; at least one.
     *
     * @throws UnusableFileException when one is cut or corrupt
     */
    static List<Block> read(Path file, byte[] bytes) throws UnusableFileException {
        // The text around the blocks may be in any code page.
        String text = new String(bytes, TextEncoding.marked(bytes, bytes.length).orElse(StandardCharsets.ISO_8859_1));
        List<Block> blocks = new ArrayList<>();
        int at = text.indexOf(BEGIN);
        while (at >= 0) {
            int afterLabel = text.indexOf(DASHES, at + BEGIN.length());
            String label = afterLabel < 0 ? "" : text.substring(at + BEGIN.length(), afterLabel);
            String last = END + label + DASHES;
            int end = afterLabel < 0 ? -1 : text.indexOf(last, afterLabel + DASHES.length());
            if (end < 0) {
                throw new UnusableFileException(file, "is truncated: a BEGIN line has no END line");
            }
            blocks.add(of(file, label, text.substring(afterLabel + DASHES.length(), end)));
            at = text.indexOf(BEGIN, end + last.length());
        }
        return blocks.isEmpty() ? List.of(new Block("", bytes)) : blocks;
    }

    /** Lines such as {@code Proc-Type: 4,ENCRYPTED} may stand before the value (RFC 1421). */
    private static Block of(Path file, String label, String body) throws UnusableFileException {
        StringBuilder value = new StringBuilder(body.length());
        boolean encrypted = false;
        for (String line : body.lines().toList()) {
            if (line.indexOf(':') < 0) {
                value.append(line.replaceAll("\\s", ""));
            } else {
                encrypted |= line.contains("ENCRYPTED");
            }
        }
        try {
            return new Block(
                    encrypted ? ENCRYPTED_KEY : label, Base64.getDecoder().decode(value.toString()));
        } catch (IllegalArgumentException e) {
            throw new UnusableFileException(file, "is corrupt: there is no Base64 after BEGIN " + label, e);
        }
    }

    boolean isPem() {
        return !label.isEmpty();
    }

    boolean mayBeCertificates() {
        return !isPem() || label.endsWith("CERTIFICATE") || PKCS7.contains(label);
    }

    boolean mayBeKey() {
        return !isPem()
                || (label.endsWith("PRIVATE KEY") && !label.equals(ENCRYPTED_KEY) && !label.equals(OPENSSH_KEY));
    }
}
