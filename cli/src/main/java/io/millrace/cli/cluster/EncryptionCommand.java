package io.millrace.cli.cluster;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.cli.terminal.Table;
import io.millrace.client.EncryptionClient;
import io.millrace.client.EncryptionStatus;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace encryption}. */
@Command(
        name = "encryption",
        description = "Show which streams are encrypted at rest, and rotate master keys.",
        synopsisSubcommandLabel = "COMMAND")
public final class EncryptionCommand {

    private static final String KEYRING = "keyring";

    @Command(
            name = "status",
            description = "List the encrypted streams and the master keys that they need.",
            footer = {
                "",
                "Exits with 1 if a stream has a key ID from an earlier version and is not encrypted.",
                "",
                "Examples:",
                "  millrace encryption status"
            })
    int status(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            EncryptionStatus status = cluster.encryption().status();
            output.print(json(status), () -> page(status));
            return status.streams().stream().anyMatch(EncryptionCommand::onlyNamesKey) ? ExitCode.REFUSED : ExitCode.OK;
        });
    }

    @Command(
            name = "rotate",
            description =
                    "Rotate the master keys, rewrap all data keys, and give each encrypted stream a new data key.",
            footer = {
                "",
                "Clients are not interrupted, and no record is rewritten. With the keyring, put a new passphrase first in"
                        + " encryption.keyring on all servers before you run this command.",
                "",
                "Examples:",
                "  millrace encryption rotate",
                "  millrace encryption rotate --rewrap-only"
            })
    int rotate(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--rewrap-only",
                            description = "Do not ask Vault or AWS KMS for new key versions; use the current ones.")
                    boolean rewrapOnly)
            throws IOException {
        return connection.run(cluster -> {
            EncryptionClient encryption = cluster.encryption();
            EncryptionStatus before = encryption.status();
            List<String> failures = new ArrayList<>();
            if (!rewrapOnly && !before.keyService().equals(KEYRING)) {
                before.streams().stream()
                        .filter(EncryptionStatus.Stream::encrypted)
                        .map(EncryptionStatus.Stream::keyId)
                        .distinct()
                        .forEach(keyId -> attempt(
                                "key " + keyId,
                                failures,
                                () -> connection.remark(
                                        "rotated the master key " + encryption.rotateMasterKey(keyId))));
            }
            // The first key of a new stream may be on its way, wrapped by the old version. A rewrap overtakes it.
            List<EncryptionStatus.Stream> streams = encryption.status().streams().stream()
                    .filter(stream -> stream.encrypted() || stream.dataKeys() > 0)
                    .toList();
            try (ProgressDisplay progress = connection
                    .terminal()
                    .progress(
                            "rewrapping data keys",
                            ProgressDisplay.Unit.ITEMS,
                            connection.verbosity(),
                            connection.context().environment().time())) {
                for (int i = 0; i < streams.size(); i++) {
                    String name = streams.get(i).name();
                    progress.update(i, streams.size(), name);
                    attempt("stream " + name, failures, () -> encryption.rewrap(name));
                }
            }
            EncryptionStatus after = encryption.status();
            Map<String, Object> json = json(after);
            json.put("failures", failures);
            output.print(
                    json,
                    () -> Stream.concat(page(after).stream(), failures.stream()).toList());
            return failures.isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
        });
    }

    /** One key that is unusable must not keep the others from being rotated. */
    private static void attempt(String what, List<String> failures, Runnable step) {
        try {
            step.run();
        } catch (MillraceException e) {
            if (!e.code().name().startsWith("KEY_") && e.code() != ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
            failures.add("Not rotated: " + what + ". " + e.getMessage());
        }
    }

    private static boolean onlyNamesKey(EncryptionStatus.Stream stream) {
        return !stream.encrypted() && !stream.keyId().isEmpty();
    }

    private static List<String> page(EncryptionStatus status) {
        List<String> page = new ArrayList<>(Table.of("", "")
                .row("key service", status.keyService())
                .row("new streams", status.encryptsNewStreams() ? "encrypted" : "not encrypted")
                .body());
        page.add("");
        if (status.streams().isEmpty()) {
            page.add("No stream is encrypted. Start with: millrace stream encrypt STREAM");
            return page;
        }
        Table table = Table.of("STREAM", "NEW RECORDS", "KEY ID", ">DATA KEYS", "MASTER KEYS");
        for (EncryptionStatus.Stream stream : status.streams()) {
            table.row(
                    stream.name(),
                    stream.encrypted() ? "encrypted" : "NOT ENCRYPTED",
                    stream.keyId().isEmpty() ? "-" : stream.keyId(),
                    String.valueOf(stream.dataKeys()),
                    stream.masterKeys().stream()
                            .map(key -> key.keyService() + ":" + key.name()
                                    + (key.version().isEmpty() ? "" : "@" + key.version()))
                            .collect(Collectors.joining(" ")));
        }
        page.addAll(table.lines());
        status.streams().stream()
                .filter(EncryptionCommand::onlyNamesKey)
                .forEach(stream -> page.add("An earlier version only stored the key ID of " + stream.name()
                        + ". Run: millrace stream encrypt " + stream.name()));
        return page;
    }

    private static Map<String, Object> json(EncryptionStatus status) {
        Map<String, Object> json = Json.object();
        json.put("keyService", status.keyService());
        json.put("encryptsNewStreams", status.encryptsNewStreams());
        json.put(
                "streams",
                status.streams().stream().map(EncryptionCommand::json).toList());
        return json;
    }

    private static Map<String, Object> json(EncryptionStatus.Stream stream) {
        Map<String, Object> json = Json.object();
        json.put("name", stream.name());
        json.put("encrypted", stream.encrypted());
        json.put("keyId", stream.keyId());
        json.put("dataKeys", stream.dataKeys());
        stream.newestKey().ifPresent(created -> json.put("newestKey", created.toString()));
        json.put("masterKeys", stream.masterKeys().stream().map(Json::of).toList());
        return json;
    }
}
