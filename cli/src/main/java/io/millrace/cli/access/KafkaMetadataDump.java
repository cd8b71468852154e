package io.millrace.cli.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.input.LineReader;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.HashedPassword;
import io.millrace.common.auth.ScramMechanism;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Replays the SCRAM records in the output of {@code kafka-dump-log --cluster-metadata-decoder}. No error quotes the input. */
final class KafkaMetadataDump {
    private static final Pattern RECORD = Pattern.compile("\\{\"type\":\"(REMOVE_)?USER_SCRAM_CREDENTIAL_RECORD\"");
    private static final Pattern FILE = Pattern.compile("Dumping .*?(?:(\\d{20})\\.log|\\.checkpoint)");
    private static final String PAYLOAD = "payload: ";
    private static final ObjectMapper JSON = new ObjectMapper();

    /** The rest of a longer line is dropped. A SCRAM record has fewer than 1,000 characters. */
    private static final int MAX_LINE = 4096;

    private static final int MAX_USERS = 10_000;

    private final Map<String, Map<ScramMechanism, HashedPassword>> users = new TreeMap<>();
    private String lastLog = "";
    private long lineNumber = 1;

    private KafkaMetadataDump() {}

    /** Returns the credentials that each user has at the end of the input. */
    static Map<String, List<HashedPassword>> users(InputStream input) throws IOException {
        BufferedInputStream bytes = new BufferedInputStream(input);
        Reader text = new BufferedReader(new InputStreamReader(bytes, LineReader.encoding(bytes, Optional.empty())));
        KafkaMetadataDump dump = new KafkaMetadataDump();
        StringBuilder line = new StringBuilder();
        for (int next = text.read(); next >= 0; next = text.read()) {
            if (next == '\n' || next == '\r') {
                dump.read(line.toString());
                line.setLength(0);
                dump.lineNumber += next == '\n' ? 1 : 0;
            } else if (line.length() < MAX_LINE) {
                line.append((char) next);
            }
        }
        dump.read(line.toString());
        if (dump.users.isEmpty()) {
            throw CommandFailure.usage("the input has no SCRAM users; run kafka-dump-log --cluster-metadata-decoder"
                    + " on the latest snapshot and the logs in __cluster_metadata-0");
        }
        Map<String, List<HashedPassword>> result = new TreeMap<>();
        dump.users.forEach((user, credentials) -> result.put(user, List.copyOf(credentials.values())));
        return result;
    }

    private void read(String line) {
        Matcher file = FILE.matcher(line);
        int payload = line.indexOf(PAYLOAD);
        if (file.matches()) {
            startFile(Objects.requireNonNullElse(file.group(1), ""));
        } else if (payload >= 0) {
            String json = line.substring(payload + PAYLOAD.length());
            Matcher type = RECORD.matcher(json);
            if (type.lookingAt()) {
                apply(data(json), type.group(1) != null);
            }
        }
    }

    /** @param log the first offset of a log file, or empty for a snapshot */
    private void startFile(String log) {
        if (log.compareTo(lastLog) < 0) {
            throw invalid("starts a file that is out of order, which could bring old passwords back; dump the snapshot"
                    + " first, and then the logs from the oldest to the newest");
        }
        if (log.isEmpty()) {
            users.clear();
        }
        lastLog = log;
    }

    private JsonNode data(String json) {
        if (json.indexOf('\uFFFD') >= 0) {
            throw invalid("is not UTF-8, which would change the name of a user; save the dump as UTF-8");
        }
        try {
            return JSON.readTree(json).path("data");
        } catch (JsonProcessingException quotesTheInput) {
            throw invalid("has an incomplete record; create the dump again, without wrapping its lines");
        }
    }

    private void apply(JsonNode data, boolean removes) {
        String user = field(data, "name").asText();
        ScramMechanism mechanism = ScramMechanism.ofKafkaType(
                        field(data, "mechanism").asInt())
                .orElseThrow(
                        () -> invalid("has a mechanism other than SCRAM-SHA-256 and SCRAM-SHA-512; remove the line"));
        Map<ScramMechanism, HashedPassword> credentials =
                users.computeIfAbsent(user, absent -> new EnumMap<>(ScramMechanism.class));
        if (removes) {
            credentials.remove(mechanism);
        } else {
            credentials.put(
                    mechanism,
                    new HashedPassword(
                            mechanism.saslName(),
                            field(data, "iterations").asInt(),
                            field(data, "salt").asText(),
                            field(data, "storedKey").asText(),
                            field(data, "serverKey").asText()));
        }
        if (credentials.isEmpty()) {
            users.remove(user);
        }
        if (users.size() > MAX_USERS) {
            throw invalid(
                    "exceeds the limit of " + MAX_USERS + " users; remove the lines of those that you do not need");
        }
    }

    private JsonNode field(JsonNode data, String name) {
        if (!data.hasNonNull(name)) {
            throw invalid("has a record without " + name + "; create the dump again");
        }
        return data.get(name);
    }

    private CommandFailure invalid(String problem) {
        return CommandFailure.usage("line " + lineNumber + " " + problem);
    }
}
