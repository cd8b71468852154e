package io.millrace.server.config;

import java.lang.reflect.RecordComponent;

/** Writes docs/reference/configuration.md from the settings' types; a test keeps the file in step. */
public final class ConfigDocs {

    private static final String HEAD = """
            # Configuration

            `millrace server --config FILE` reads a YAML file. Nested maps and dotted keys are equivalent:

            ```yaml
            node:
              id: node-1
            listen.grpc-port: 7400
            ```

            An environment variable can override any setting. Its name is `MILLRACE_` followed by the key in uppercase,
            with `_` in place of `.` and `-`. For example, `MILLRACE_LISTEN_GRPC_PORT` overrides `listen.grpc-port`.
            Separate list items with commas. An unknown key is rejected, and the error suggests the closest known key.

            A duration is one or more integers with the units ms, s, m, h, d or w (`500ms`, `1h30m`). A size is a number
            with the unit B, a binary unit from KiB to TiB, or a decimal unit from kB to TB: `1GiB` is 1,073,741,824
            bytes, and `1GB` is 1,000,000,000. Units ignore case, so `1M` is a minute.
            A path can begin with `~`, which stands for the home directory. YAML
            aliases and merge keys are supported. A second document after `---` is rejected.

            Settings that are marked as live can be changed on a running server: edit the file and run
            `millrace cluster reload`. All other settings require a restart. Keep cluster-wide settings identical on
            all servers.

            This page is generated from the configuration classes, and `millrace config docs` prints it. To change the
            page, edit those classes.
            """;

    private final StringBuilder out = new StringBuilder(HEAD);

    private ConfigDocs() {}

    /** The whole page. */
    public static String markdown() {
        ConfigDocs docs = new ConfigDocs();
        docs.roles();
        for (RecordComponent component : ServerConfig.class.getRecordComponents()) {
            Section section = component.getAnnotation(Section.class);
            if (section != null) {
                docs.section(component, section);
            }
        }
        return docs.out.toString();
    }

    private void roles() {
        out.append("\n## roles\n\n");
        table();
        for (SettingKey key : SettingKey.of(ServerConfig.class)) {
            if (key.key().indexOf('.') < 0) {
                row(key, key.key());
            }
        }
    }

    private void section(RecordComponent component, Section section) {
        String name = SettingKey.kebab(component.getName());
        out.append("\n## ")
                .append(name)
                .append("\n\n")
                .append(wrap(section.doc()))
                .append("\n\n");
        table();
        for (SettingKey key : SettingKey.of(component.getType().asSubclass(Record.class))) {
            row(key, name + "." + key.key());
        }
    }

    /** Breaks a paragraph at spaces into lines of at most 120 characters. */
    private static String wrap(String paragraph) {
        return paragraph.replaceAll("(.{1,120})(?: |$)", "$1\n").stripTrailing();
    }

    private void table() {
        out.append("| Key | Type | Default | Live | Description |\n|---|---|---|---|---|\n");
    }

    private void row(SettingKey key, String fullKey) {
        String fallback = key.fallback().isEmpty() ? "" : "`" + key.fallback() + "`";
        out.append("| `").append(fullKey).append("` | ");
        out.append(key.type().describe()).append(" | ");
        out.append(fallback).append(" | ");
        out.append(key.live() ? "yes" : "").append(" | ");
        out.append(key.doc()).append(" |\n");
    }
}
