package io.millrace.cli.access;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.HashedPassword;
import io.millrace.client.IdentityDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** {@code millrace user import}. */
record UserImport(ConnectionOptions connection, OutputOption output, String file, boolean overwrite) {

    int run() throws IOException {
        Map<String, List<HashedPassword>> users = read();
        return connection.run(cluster -> {
            Set<String> existing = overwrite ? Set.of() : existing(cluster);
            List<String> imported = new ArrayList<>();
            Map<String, String> skipped = new TreeMap<>();
            users.forEach((user, credentials) -> {
                Optional<String> problem =
                        KafkaUsers.user(user).filter(existing::contains).isPresent()
                                ? Optional.of("It exists here; add --overwrite if it is the same user.")
                                : store(cluster, user, credentials);
                problem.ifPresentOrElse(why -> skipped.put(user, why), () -> imported.add(user));
            });
            List<String> lines =
                    new ArrayList<>(List.of("Imported " + imported.size() + " of " + users.size() + " users."));
            skipped.forEach((user, why) -> lines.add("Skipped " + user + ": " + why));
            int printed = output.print(Map.of("imported", imported, "skipped", skipped), () -> lines);
            return skipped.isEmpty() ? printed : ExitCode.REFUSED;
        });
    }

    /** Returns the identities here that a Kafka user of the same name would take over. */
    private static Set<String> existing(Cluster cluster) {
        return cluster.access().identities().stream()
                .map(IdentityDescription::name)
                .collect(Collectors.toSet());
    }

    /** Returns why the cluster does not accept this user, if it does not. */
    private static Optional<String> store(Cluster cluster, String user, List<HashedPassword> credentials) {
        try {
            cluster.access().importPassword(user, credentials);
            return Optional.empty();
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.INVALID_ARGUMENT) {
                throw e;
            }
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private Map<String, List<HashedPassword>> read() throws IOException {
        if (file.equals("-")) {
            return KafkaMetadataDump.users(connection.terminal().in());
        }
        if (!Files.isRegularFile(Path.of(file))) {
            throw CommandFailure.usage("there is no file " + file);
        }
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return KafkaMetadataDump.users(in);
        }
    }
}
