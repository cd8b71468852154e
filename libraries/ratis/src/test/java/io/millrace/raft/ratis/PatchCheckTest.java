package io.millrace.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PatchCheckTest {

    private static final String NAME = "org.apache.ratis.server.impl.LeaderElection";

    @Test
    void theClassesOfThisModulePass() {
        assertThatCode(() -> PatchCheck.requirePatches(getClass().getClassLoader()))
                .doesNotThrowAnyException();
    }

    @Test
    void oneUnpatchedClassIsEnoughToFail(@TempDir Path directory) throws IOException {
        Path source = Files.writeString(
                directory.resolve("LeaderElection.java"),
                "package org.apache.ratis.server.impl; class LeaderElection {}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-d", directory.toString(), source.toString()))
                .isZero();

        try (URLClassLoader loader =
                new URLClassLoader(
                        new URL[] {directory.toUri().toURL()}, getClass().getClassLoader()) {
                    @Override
                    public Class<?> loadClass(String name) throws ClassNotFoundException {
                        return name.equals(NAME) ? findClass(name) : super.loadClass(name);
                    }
                }) {
            assertThatThrownBy(() -> PatchCheck.requirePatches(loader))
                    .hasMessageContainingAll("LeaderElection.class is an unpatched class", "Remove ratis-server");
        }
    }
}
