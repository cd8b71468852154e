package io.millrace.delivery.name;

import io.millrace.common.delivery.KeyTemplate;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names by the key templates of Amazon Kinesis Data Streams.
 *
 * @param name name of the delivery
 * @param id id of the delivery
 * @param key of objects with records
 * @param deadLetterKey of objects with dead letters
 * @param extension says how objects with records are compressed, or what files they are
 * @param deadLetterExtension the same of objects with dead letters
 */
public record ChannelNames(
        String name,
        String id,
        KeyTemplate key,
        KeyTemplate deadLetterKey,
        String extension,
        String deadLetterExtension)
        implements ObjectNames {

    @Override
    public String records(Origin origin) {
        return key.key(values(origin, extension), origin.unique());
    }

    @Override
    public String deadLetters(Origin origin) {
        return deadLetterKey.key(values(origin, deadLetterExtension), origin.unique());
    }

    @Override
    public Optional<String> idOfErrors(String key) {
        Matcher matcher = Pattern.compile("(?:.*/)?" + Pattern.quote(name) + "-(\\d{6}-[0-9a-f]{16}-[0-9a-f]{12})[^/]*")
                .matcher(key);
        return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    private KeyTemplate.Values values(Origin origin, String end) {
        return new KeyTemplate.Values(name, id, origin.stream(), origin.millis(), end);
    }
}
