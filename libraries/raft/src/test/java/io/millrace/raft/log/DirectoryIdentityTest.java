package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryIdentityTest {
    @TempDir
    private Path directory;

    private DirectoryIdentity identity;

    @BeforeEach
    void start() throws IOException {
        identity = new DirectoryIdentity(directory.resolve("raft"));
        assertThat(identity.isCopy()).isFalse();
        identity.renew();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cp -R raft copy && rm -r raft && mv copy raft",
                "cp -pR raft copy && rm -r raft && mv copy raft",
                "tar cf copy.tar raft && mv raft old && tar xf copy.tar"
            })
    void aCopyIsDetectedUntilItIsRenewed(String command) throws Exception {
        run(command);
        assertThat(identity.isCopy()).isTrue();

        identity.renew();

        assertThat(identity.isCopy()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "chown -R $(id -u):$(id -g) raft && chmod -R g+w raft",
                "mkdir moved && mv raft moved && ln -s moved/raft raft",
                "cp -pR raft backup",
                "touch raft/identity/.DS_Store"
            })
    void theOriginalIsNoCopy(String command) throws Exception {
        run(command);

        assertThat(identity.isCopy()).isFalse();
    }

    @Test
    void anInterruptedRenewalMakesNoCopy() throws IOException {
        Files.createFile(directory.resolve("raft/identity/0.new"));
        assertThat(identity.isCopy()).isFalse();

        identity.renew();

        assertThat(identity.isCopy()).isFalse();
        assertThat(directory.resolve("raft/identity").toFile().list()).hasSize(3);
    }

    private void run(String command) throws Exception {
        Process shell = new ProcessBuilder("sh", "-c", command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
    }
}
