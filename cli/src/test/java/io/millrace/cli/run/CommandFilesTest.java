package io.millrace.cli.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommandFilesTest {

    @TempDir
    Path parent;

    @Test
    void aKubernetesVolumeIsReadOnce() throws IOException {
        write("root/..2027_01_09/z.millrace", "top");
        write("root/..2027_01_09/team/b.millrace", "below");
        link("root/..data", "..2027_01_09");
        link("root/z.millrace", "..data/z.millrace");
        link("root/team", "..data/team");

        assertThat(words()).containsExactly("top", "below");
    }

    @Test
    void linksThatLoopAreNotFollowed() throws IOException {
        write("outside.millrace", "outside");
        write("root/a/b.millrace/c.MILLRACE", "\uFEFFinside\r\n");
        link("root/a/b.millrace/back", "..");
        link("root/a/up", "../..");
        link("root/self", "self");

        assertThat(words()).containsExactly("inside");
    }

    @Test
    void aBrokenLinkToAFileIsNotSkipped() throws IOException {
        write("root/a.millrace", "first");
        link("root/b.millrace", "missing");

        assertThatThrownBy(this::words).hasMessageContaining("b.millrace");
    }

    @Test
    void aCommentEndsWithItsLineAlthoughThatEndsInABackslash() throws IOException {
        write("root/a.millrace", """
                topic create a \\
                  # --partitions 3 \\
                  --config cleanup.policy=compact
                topic create b # see C:\\
                topic create c \\
                  --config 'x=#' \\
                  --wait
                # topic create d \\
                topic create e
                """);

        assertThat(CommandFiles.read(parent.resolve("root")))
                .map(line -> line.place().replaceFirst(".*:", "") + " " + String.join(" ", line.words()))
                .containsExactly(
                        "1 topic create a",
                        "3 --config cleanup.policy=compact",
                        "4 topic create b",
                        "5 topic create c --config x=# --wait",
                        "9 topic create e");
    }

    private List<String> words() throws IOException {
        return CommandFiles.read(parent.resolve("root")).stream()
                .flatMap(line -> line.words().stream())
                .toList();
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(parent.resolve(name).getParent());
        Files.writeString(parent.resolve(name), text);
    }

    private void link(String name, String target) throws IOException {
        Files.createSymbolicLink(parent.resolve(name), Path.of(target));
    }
}
