package io.millrace.node.store.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.node.store.files.Disk;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntryFilesTest {
    private static final Locale ARABIC_DIGITS = Locale.forLanguageTag("ar-EG-u-nu-arab");
    private static final String NAME = "0000000000000000007-0000000000000000019.log";

    @TempDir
    private Path database;

    @Test
    void namesDoNotDependOnTheLocale() {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, ARABIC_DIGITS);
        try {
            assertThat(EntryFiles.name(7, 19)).isEqualTo(NAME);
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }

    @Test
    void findsTheFilesThatAReleaseNamedWithOtherDigits() throws IOException {
        assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")), "This test needs a locale with UTF-8.");
        Path directory = Files.createDirectory(database.resolve(EntryFiles.DIRECTORY));
        Path released =
                Files.writeString(directory.resolve(String.format(ARABIC_DIGITS, "%019d-%019d.log", 7, 19)), "entries");

        assertThat(EntryFiles.in(
                                database,
                                new StoreDisk(
                                        Disk.SYSTEM, new StoreFaults(database, new SimulatedEnvironment(1).time())))
                        .all())
                .containsExactly(new EntryFiles.Kept(directory.resolve(NAME), 7, 19, 7));
        assertThat(directory.resolve(NAME)).hasContent("entries");
        assertThat(released).doesNotExist();
    }
}
