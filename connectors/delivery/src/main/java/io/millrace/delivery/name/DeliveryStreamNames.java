package io.millrace.delivery.name;

import io.millrace.common.delivery.FirehosePrefix;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names as Amazon Data Firehose has them: {@code PREFIX NAME-VERSION-yyyy-MM-dd-HH-mm-ss-UUID EXTENSION}. The UUID is a hash of the range.
 *
 * @param name name of the delivery
 * @param id id of the delivery
 * @param version version of the delivery
 * @param prefix beginning of objects with records
 * @param errorPrefix beginning of objects with records that cannot be delivered
 * @param zone of the times in names
 * @param extension end of the names of objects with records
 * @param errorExtension end of the names of the others
 */
public record DeliveryStreamNames(
        String name,
        String id,
        long version,
        FirehosePrefix prefix,
        FirehosePrefix errorPrefix,
        ZoneId zone,
        String extension,
        String errorExtension)
        implements ObjectNames {

    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd-HH-mm-ss", Locale.ROOT);

    @Override
    public String records(Origin origin) {
        return name(prefix, RECORDS, origin) + extension;
    }

    @Override
    public String deadLetters(Origin origin) {
        return name(errorPrefix, "errors", origin) + errorExtension;
    }

    /** The type of the error is always in the name, and each ends so. */
    @Override
    public Optional<String> idOfErrors(String key) {
        Matcher matcher = Pattern.compile("(?:.*-failed.*/)" + Pattern.quote(name)
                        + "-\\d+-\\d{4}(?:-\\d\\d){5}-([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})[^/]*")
                .matcher(key);
        return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    private String name(FirehosePrefix beginning, String what, Origin origin) {
        FirehosePrefix.Values values = FirehosePrefix.Values.at(origin.millis(), zone, origin.seed(id, what));
        return beginning.evaluate(values) + name + "-" + version + "-" + TIME.format(values.time()) + "-"
                + origin.uuid(id, what);
    }
}
