package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.raft.checkpoint.FileHash;
import io.millrace.testkit.S3Proxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;

/** The commands of the manual's recovery procedures. */
final class Recoveries {
    private Recoveries() {}

    /** Runs a command that must succeed, and returns its output. */
    static String millrace(String... arguments) {
        MillraceProcess process = attempt(arguments);
        assertThat(process.exitCode()).as(process.output()).isZero();
        return process.output();
    }

    /** Runs a command with the credentials of {@link S3Proxy}. */
    static MillraceProcess attempt(String... arguments) {
        return MillraceProcess.run(
                Map.of(
                        "AWS_ACCESS_KEY_ID",
                        S3Proxy.CREDENTIALS.get("aws.accessKeyId"),
                        "AWS_SECRET_ACCESS_KEY",
                        S3Proxy.CREDENTIALS.get("aws.secretAccessKey")),
                arguments);
    }

    static String configOf(LocalServer server) {
        return server.dataDir().resolveSibling("config.yaml").toString();
    }

    /** Restores a backup on every server of a prepared cluster, and starts them. */
    static void restore(LocalCluster fresh, Path backup) {
        fresh.servers()
                .forEach(server ->
                        millrace("cluster", "restore", "--config", configOf(server), "--from", backup.toString()));
        fresh.servers().forEach(LocalServer::launch);
        fresh.servers().forEach(LocalServer::awaitReady);
    }

    /** Returns the hash of every file below a directory. */
    static Map<Path, String> hashes(Path directory) throws IOException {
        Map<Path, String> hashes = new TreeMap<>();
        for (Path file : FileTree.childrenFirst(directory)) {
            hashes.put(file, Files.isRegularFile(file) ? HexFormat.of().formatHex(FileHash.of(file)) : "");
        }
        return hashes;
    }
}
