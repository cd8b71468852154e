package io.millrace.agent.record;

import java.util.List;
import java.util.regex.Pattern;

/** Lines of logs that many programs write. */
public enum LogFormat {
    /** {@code LogFormat "%h %l %u %t \"%r\" %>s %b"}, https://httpd.apache.org/docs/2.4/logs.html#common. */
    COMMONAPACHELOG(Texts.COMMON + ".*", "host", "ident", "authuser", "datetime", "request", "response", "bytes"),
    /** The same with two more, https://httpd.apache.org/docs/2.4/logs.html#combined. */
    COMBINEDAPACHELOG(
            Texts.COMMON + " " + Texts.QUOTED + " " + Texts.QUOTED + ".*",
            "host",
            "ident",
            "authuser",
            "datetime",
            "request",
            "response",
            "bytes",
            "referer",
            "agent"),
    /** {@code [time] [module:level] [pid 1:tid 2] [client address] message}; older servers leave out some. */
    APACHEERRORLOG(
            "^\\[([^\\]]+)\\] \\[(?:([^\\]:]*):)?([^\\]:]+)\\](?: \\[pid (\\d+)(?::tid (\\d+))?\\])?(?: \\[client ([^\\]]+)\\])? (.*)",
            "timestamp",
            "module",
            "severity",
            "processid",
            "threadid",
            "client",
            "message"),
    /** {@code Dec 21 15:04:05 host program[123]: message}, RFC 3164. */
    SYSLOG("^(?:<\\d+>)?([A-Z][a-z]{2} [ \\d]\\d \\d\\d:\\d\\d:\\d\\d)" + Texts.AFTER_TIME, Texts.SYSLOG_FIELDS),
    /** The same with times as in RFC 3339, as rsyslog writes them by default. */
    RFC3339SYSLOG("^(?:<\\d+>)?(\\d{4}-\\d\\d-\\d\\d[Tt]\\S+)" + Texts.AFTER_TIME, Texts.SYSLOG_FIELDS);

    private final Pattern pattern;
    private final List<String> fields;

    LogFormat(String pattern, String... fields) {
        this.pattern = Pattern.compile(pattern, Pattern.DOTALL);
        this.fields = List.of(fields);
    }

    /** Matches a whole record, with one group for each field. */
    public Pattern pattern() {
        return pattern;
    }

    public List<String> fields() {
        return fields;
    }

    /** An enum's own constants cannot be used in its constants. */
    private static final class Texts {
        /** The server writes a quote inside as \". */
        static final String QUOTED = "\"([^\"\\\\]*+(?:\\\\.[^\"\\\\]*+)*+)\"";

        static final String ADDRESS = "\\d+\\.\\d+\\.\\d+\\.\\d+(?::\\d+)?|[\\da-fA-F]*:[\\da-fA-F:.]+|\\([^()]*\\)";
        /** Behind proxies, a line starts with several addresses, separated by commas or spaces. */
        static final String HOSTS = "(\\S++(?:(?<=,) \\S++| (?:" + ADDRESS + "),?(?= )| -(?= - ))*)";

        static final String COMMON = "^" + HOSTS + " (\\S+) ([^\\s\\[]\\S*+(?: [^\\s\\[]\\S*+)*+) \\[([^\\]]+)\\] "
                + QUOTED + " (\\d+|-) (\\d+|-)";
        static final String AFTER_TIME = " (\\S+) ([^\\s\\[:]+)(?:\\[([^\\]]*)\\])?: ?(.*)";
        static final String[] SYSLOG_FIELDS = {"timestamp", "hostname", "program", "processid", "message"};
    }
}
