package io.millrace.agent.path;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.file.UserPath;
import java.io.File;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Converts between paths and strings without loss. Java decodes file names with the charset of the locale, which is ASCII
 * when {@code LANG} is not set, and cannot open a file by a name that it could not decode. A file URI keeps the bytes.
 *
 * <p>Names are read as UTF-8. A byte that is not valid UTF-8 becomes an unpaired surrogate, U+DC80 to U+DCFF.
 */
public final class FileNames {

    private static final int ESCAPE = 0xDC00;
    private static final HexFormat HEX = HexFormat.of();

    private FileNames() {}

    /** Returns the string from which {@link #path} makes the same path. */
    public static String text(Path path) {
        String text = path.toString();
        if (isPortable(text)) {
            return text;
        }
        String uri = path.toUri().getRawPath();
        int end = uri.endsWith("/") ? uri.length() - 1 : uri.length();
        ByteBuffer bytes = ByteBuffer.allocate(end);
        int at = 0;
        while (at < end) {
            boolean isEscaped = uri.charAt(at) == '%';
            bytes.put((byte) (isEscaped ? HexFormat.fromHexDigits(uri, at + 1, at + 3) : uri.charAt(at)));
            at += isEscaped ? 3 : 1;
        }
        bytes.flip();
        CharBuffer chars = CharBuffer.allocate(end);
        CharsetDecoder decoder = UTF_8.newDecoder();
        while (decoder.decode(bytes, chars, true).isError()) {
            chars.put((char) (ESCAPE | (bytes.get() & 0xFF)));
        }
        return chars.flip().toString();
    }

    /** Returns the last element of {@link #text}. */
    public static String name(Path path) {
        String text = text(path);
        return text.substring(text.lastIndexOf(File.separatorChar) + 1);
    }

    /** Returns the path for a string. A leading {@code ~} stands for the home directory. */
    public static Path path(String text) {
        if (isPortable(text)) {
            return UserPath.of(text);
        }
        String absolute = text.startsWith("/")
                ? text
                : text.startsWith("~/")
                        ? text(UserPath.of("~")) + text.substring(1)
                        : text(Path.of("").toAbsolutePath()) + "/" + text;
        StringBuilder uri = new StringBuilder("file://");
        absolute.replaceAll("/+", "/").codePoints().forEach(c -> {
            if (c == '/') {
                uri.append('/');
            } else if ((c & ~0xFF) == ESCAPE) {
                uri.append('%').append(HEX.toHexDigits((byte) c));
            } else {
                uri.append(HEX.withPrefix("%").formatHex(Character.toString(c).getBytes(UTF_8)));
            }
        });
        return Path.of(URI.create(uri.toString()));
    }

    /** Returns the path of an entry in a directory. */
    public static Path resolve(Path directory, String name) {
        return isPortable(name) ? directory.resolve(name) : path(text(directory) + "/" + name);
    }

    /** Windows stores names as Unicode, and ASCII means the same in every locale. */
    private static boolean isPortable(String text) {
        return File.separatorChar != '/' || text.chars().allMatch(c -> c < 0x80);
    }
}
