package io.millrace.server.config;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One setting as the record types define it.
 *
 * @param key dotted key
 * @param type how its text is read
 * @param fallback text of its default
 * @param doc what it means
 * @param live true when a running server takes a new value over
 */
record SettingKey(String key, SettingType type, String fallback, String doc, boolean live) {

    /** In the keys under a map of records, this stands for the name that the operator gives an entry. */
    static final String NAME = "NAME";

    private static final String NAME_PATTERN = "([a-z][a-z0-9]*)";
    private static final String VARIABLE_PREFIX = "MILLRACE_";

    /** All settings under a record type, in order of declaration. */
    static List<SettingKey> of(Class<? extends Record> type) {
        List<SettingKey> keys = new ArrayList<>();
        collect(type, "", keys);
        return keys;
    }

    private static void collect(Class<? extends Record> type, String prefix, List<SettingKey> into) {
        for (RecordComponent component : type.getRecordComponents()) {
            String key = prefix + kebab(component.getName());
            Setting setting = component.getAnnotation(Setting.class);
            if (component.getType() == Map.class) {
                collect(entryType(component), key + "." + NAME + ".", into);
            } else if (setting == null) {
                collect(component.getType().asSubclass(Record.class), key + ".", into);
            } else {
                into.add(new SettingKey(
                        key,
                        SettingType.of(component.getGenericType()),
                        setting.fallback(),
                        setting.doc(),
                        setting.live()));
            }
        }
    }

    static Class<? extends Record> entryType(RecordComponent map) {
        return ((Class<?>) ((ParameterizedType) map.getGenericType()).getActualTypeArguments()[1])
                .asSubclass(Record.class);
    }

    /** Returns whether a key that was written means this setting. */
    boolean matches(String written) {
        return key.contains(NAME)
                ? written.matches(key.replace(".", "\\.").replace(NAME, NAME_PATTERN))
                : key.equals(written);
    }

    /** Returns this setting for the entry of a map that an environment variable names, if it names one. */
    Optional<SettingKey> namedBy(String variable) {
        if (!key.contains(NAME) || !looksLikeVariable(variable)) {
            return Optional.empty();
        }
        Matcher name = Pattern.compile(key.replaceAll("[.-]", "_").replace(NAME, NAME_PATTERN))
                .matcher(variable.substring(VARIABLE_PREFIX.length()).toLowerCase(Locale.ROOT));
        return name.matches()
                ? Optional.of(new SettingKey(key.replace(NAME, name.group(1)), type, fallback, doc, live))
                : Optional.empty();
    }

    /** Environment variable that overrides it. */
    String variable() {
        return VARIABLE_PREFIX + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    static boolean looksLikeVariable(String name) {
        return name.startsWith(VARIABLE_PREFIX);
    }

    static String kebab(String name) {
        StringBuilder out = new StringBuilder();
        for (char c : name.toCharArray()) {
            if (Character.isUpperCase(c)) {
                out.append('-').append(Character.toLowerCase(c));
            } else {
                out.append(c);
            }
        }
        return out.toString();
    }
}
