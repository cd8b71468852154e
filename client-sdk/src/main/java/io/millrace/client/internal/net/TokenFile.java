package io.millrace.client.internal.net;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;

/** A token in a file that somebody else replaces before it expires, as Kubernetes does. Thread-safe. */
final class TokenFile {

    /** The file is read no more often. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** As RFC 6750 has them. */
    private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]+=*");

    private final Path file;
    private final TimeSource time;
    private volatile Latest latest;

    private record Latest(String token, long readNanos) {}

    /** @throws MillraceException INVALID_ARGUMENT when there is no token in it */
    TokenFile(Path file, TimeSource time) {
        this.file = file;
        this.time = time;
        latest = new Latest(read(), time.monotonicNanos());
    }

    /** What the file has now, or had before something went wrong with it: the server will say when that has expired. */
    String token() {
        Latest known = latest;
        long now = time.monotonicNanos();
        if (now - known.readNanos() >= PAUSE.toNanos()) {
            known = new Latest(readOr(known.token()), now);
            latest = known;
        }
        return known.token();
    }

    private String readOr(String last) {
        try {
            return read();
        } catch (MillraceException beingReplaced) {
            return last;
        }
    }

    private String read() {
        String token;
        try {
            token = TextFile.read(file).strip();
        } catch (NoSuchFileException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "there is no token file " + file, e);
        } catch (UnreadableTextException e) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT, "cannot read the token file " + file + ": " + e.getMessage(), e);
        } catch (IOException e) {
            throw new MillraceException(ErrorCode.INVALID_ARGUMENT, "cannot read the token file " + file + ": " + e, e);
        }
        if (!TOKEN.matcher(token).matches()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "there is no token in " + file + "; the file must contain only the token");
        }
        return token;
    }
}
