package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The log format of Kubernetes container runtimes: {@code TIME STREAM TAGS TEXT}. A runtime splits a long line into parts
 * that are tagged {@code P}, and tags the last part {@code F}. Parts of stdout and stderr may alternate, and a part may
 * end in the middle of a character, so parts are joined as bytes.
 */
final class CriLog {

    private static final Pattern PREFIX =
            Pattern.compile("(\\d{4}-\\d\\d-\\d\\dT\\S{8,30}) (stdout|stderr) ([PF])(?::\\S*)?(?: |(?=\\r?\\n|\\z))");
    private static final int MAX_PREFIX_BYTES = 128;

    private CriLog() {}

    /**
     * One line of the file.
     *
     * @param start the index of the first byte of its text
     * @param end the index after its text
     */
    record Line(String time, String stream, boolean isPartial, int start, int end) {}

    /** Parses the line between two indexes; the result is empty if it has another format. */
    static Optional<Line> line(byte[] bytes, int from, int to) {
        Matcher prefix = PREFIX.matcher(new String(bytes, from, Math.min(to - from, MAX_PREFIX_BYTES), ISO_8859_1));
        if (!prefix.lookingAt()) {
            return Optional.empty();
        }
        int start = from + prefix.end();
        int end = to > start && bytes[to - 1] == '\n' ? to - 1 : to;
        return Optional.of(
                new Line(prefix.group(1), prefix.group(2), prefix.group(3).equals("P"), start, end));
    }

    /** What a container wrote to one stream. The texts have one character for each byte. */
    static final class Message {

        private final Optional<Line> first;
        private final StringBuilder text = new StringBuilder();
        private final StringBuilder source = new StringBuilder();
        private boolean isPartial;

        private Message(Optional<Line> first) {
            this.first = first;
        }

        /** Empty if the line was not in the CRI format. */
        Optional<Line> first() {
            return first;
        }

        byte[] text() {
            return text.toString().getBytes(ISO_8859_1);
        }

        /** The lines of the file that the message came from. */
        byte[] source() {
            return source.toString().getBytes(ISO_8859_1);
        }

        /** Whether the last part is missing. */
        boolean isPartial() {
            return isPartial;
        }
    }

    /**
     * Joins a group of lines into messages, in the order of their first lines.
     *
     * @param joinsLines whether all lines of a stream form one message, as the lines of a stack trace do
     */
    static List<Message> messages(byte[] bytes, boolean joinsLines) {
        TextLayout layout = new TextLayout(UTF_8, false, true);
        List<Message> messages = new ArrayList<>(1);
        Map<String, Message> latest = new HashMap<>();
        for (int from = 0; from < bytes.length; ) {
            int after = layout.afterLine(bytes, from, bytes.length);
            int to = after < 0 ? bytes.length : after;
            Optional<Line> line = line(bytes, from, to);
            Message message = line.map(parsed -> latest.get(parsed.stream())).orElse(null);
            if (message == null || !(message.isPartial || joinsLines)) {
                message = new Message(line);
                messages.add(message);
            } else if (!message.isPartial) {
                message.text.append('\n');
            }
            message.source.append(new String(bytes, from, to - from, ISO_8859_1));
            if (line.isPresent()) {
                Line part = line.get();
                message.text.append(new String(bytes, part.start(), part.end() - part.start(), ISO_8859_1));
                message.isPartial = part.isPartial();
                latest.put(part.stream(), message);
            }
            from = to;
        }
        return messages;
    }
}
