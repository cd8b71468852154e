package io.millrace.sql;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.schema.EpochUnit;
import io.millrace.flink.json.JsonTimes;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import org.apache.flink.util.InstantiationUtil;
import org.junit.jupiter.api.Test;

/** A job is serialized with the plain classes, and a Flink cluster reads it with the bundle, whose libraries are relocated. */
class ConnectorBundleIT {

    private static final Pattern CLASS_NAME = Pattern.compile("\\w+\\.[\\w.$]+");

    @Test
    void serializedFieldsHaveTypesThatTheBundleDoesNotRename() throws Exception {
        try (JarFile bundle = new JarFile("target/connector/millrace-flink-connector.jar")) {
            Set<String> types = new TreeSet<>();
            for (String entry : bundle.stream().map(ZipEntry::getName).toList()) {
                if (entry.matches("io/millrace/flink/(?!shaded/).*\\.class")) {
                    String name = entry.replace(".class", "").replace('/', '.');
                    serializedFields(Class.forName(name, false, getClass().getClassLoader()))
                            .flatMap(field -> CLASS_NAME
                                    .matcher(field.getGenericType().getTypeName())
                                    .results())
                            .map(MatchResult::group)
                            .forEach(types::add);
                }
            }

            assertThat(types)
                    .contains("io.millrace.flink.table.Payload")
                    .filteredOn(type -> !type.startsWith("java.") && !type.startsWith("org.apache.flink."))
                    .allMatch(type -> bundle.getEntry(type.replace('.', '/') + ".class") != null);
        }
    }

    /** It could conflict with the Netty of another connector. */
    @Test
    void bundleHasNoNettyUnderItsOwnName() throws Exception {
        try (JarFile bundle = new JarFile("target/connector/millrace-flink-connector.jar")) {
            assertThat(bundle.stream().map(ZipEntry::getName))
                    .anyMatch(entry -> entry.contains("/io/netty/"))
                    .noneMatch(entry -> entry.startsWith("io/netty/"));
        }
    }

    @Test
    void timeUnitsAreSerializedByName() throws Exception {
        JsonTimes times = new JsonTimes(ZoneId.of("Europe/Berlin"), Map.of("paid", EpochUnit.MICROS));

        assertThat(new String(InstantiationUtil.serializeObject(times), ISO_8859_1))
                .doesNotContain("EpochUnit");
        assertThat(InstantiationUtil.clone(times)).isEqualTo(times);
    }

    private static Stream<Field> serializedFields(Class<?> type) {
        if (!Serializable.class.isAssignableFrom(type)
                || type.isEnum()
                || Arrays.stream(type.getDeclaredMethods())
                        .anyMatch(method -> method.getName().equals("writeReplace"))) {
            return Stream.empty();
        }
        return Arrays.stream(type.getDeclaredFields())
                .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
    }
}
