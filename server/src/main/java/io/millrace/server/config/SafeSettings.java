package io.millrace.server.config;

import io.millrace.common.text.DurationText;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Settings as a support bundle shows them. A text is left out unless it is declared safe here, so a new one is hidden. */
public final class SafeSettings {
    /** Stands for a value that was left out. */
    public static final String OMITTED = "[omitted]";

    private static final Set<String> SAFE_KEYS = Set.of(
            "cluster.name",
            "cluster.controllers",
            "node.id",
            "node.zone",
            "listen.host",
            "listen.admin-host",
            "listen.raft-host",
            "listen.advertised-host",
            "gateway.region",
            "kafka.advertised-address",
            "kafka.external-address",
            "kafka.topic-defaults",
            "data.dir",
            "limits.profile",
            "limits.call-rates");

    private static final Pattern URL = Pattern.compile("[a-zA-Z][a-zA-Z0-9+.:-]{0,30}://\\S+");

    private SafeSettings() {}

    /** Returns one line for each setting. */
    public static String describe(ServerConfig config) {
        return SettingKey.of(ServerConfig.class).stream()
                .map(SettingKey::key)
                .map(key -> key + ": " + show(SettingChanges.value(config, key), SAFE_KEYS.contains(key)) + "\n")
                .collect(Collectors.joining());
    }

    /** Removes URLs and the configured secrets from a sentence that may quote the response of another system. */
    public static String redact(ServerConfig config, String sentence) {
        String safe = sentence;
        for (SettingKey key : SettingKey.of(ServerConfig.class)) {
            Object value = SettingChanges.value(config, key.key());
            for (Object element : value instanceof List<?> list ? list : List.of(value)) {
                if (element instanceof Secret secret && !secret.isEmpty()) {
                    safe = safe.replace(secret.value(), OMITTED);
                }
            }
        }
        return URL.matcher(safe).replaceAll(OMITTED);
    }

    private static String show(Object value, boolean declaredSafe) {
        if (value instanceof Optional<?> optional) {
            return optional.map(present -> show(present, declaredSafe)).orElse("");
        }
        if (value instanceof List<?> list) {
            return list.stream().map(element -> show(element, declaredSafe)).collect(Collectors.joining(", "));
        }
        if (value instanceof Duration duration) {
            return DurationText.format(duration);
        }
        if (value instanceof Enum<?> constant) {
            return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
        String text = value.toString();
        return declaredSafe
                        || text.isEmpty()
                        || value instanceof Number
                        || value instanceof Boolean
                        || value instanceof DataSize
                ? text
                : OMITTED;
    }
}
